"""The job. It reports to the test's ledger, and works until the ledger answers."""

import os
import socket
import time
from pathlib import Path
from typing import Any, Optional


def work(name: str, term: Optional[Any] = None, host: str = socket.gethostname()) -> None:
    address, port = os.environ["LEDGER"].split(":")
    due = f"{term.at:%FT%TZ}" if term else ""
    with socket.create_connection((address, int(port))) as ledger:
        ledger.sendall(f"{name} {host} {due}\n".encode())
        ledger.recv(1)
        if name == "minutely":
            Path(f"result{time.time_ns()}").write_text(name)
        ledger.sendall(b"done\n")
