"""Writes the client's wheel without the command: plainwheel.py FOLDER WHEEL.

It needs only the standard library, because Debian's pip refuses to install build tools.
A release uses setuptools instead, which also writes the source archive and the page for PyPI.
"""

import re
import sys
from pathlib import Path

from platforms import pack_wheel

FIELDS = {
    "Name": "name",
    "Version": "version",
    "Summary": "description",
    "Requires-Python": "requires-python",
}

client, wheel = map(Path, sys.argv[1:])
# Python 3.9 has no tomllib.
project = dict(re.findall(r'(?m)^([\w-]+) = "(.*)"$', (client / "pyproject.toml").read_text()))
metadata = "".join(f"{field}: {project[key]}\n" for field, key in FIELDS.items())
source = client / "src"
files = {
    path.relative_to(source).as_posix(): path.read_bytes()
    for path in sorted(source.rglob("*"))
    if path.is_file()
}
info = wheel.name.replace("-py3-none-any.whl", ".dist-info")
files[f"{info}/METADATA"] = f"Metadata-Version: 2.1\n{metadata}".encode()
files[f"{info}/LICENSE"] = (client / "LICENSE").read_bytes()
pack_wheel(wheel.parent, info, ["any"], files)
