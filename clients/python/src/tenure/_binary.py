"""The tenure command that the wheel of a platform holds."""

from __future__ import annotations

import os
import signal
import sys


def packaged() -> str | None:
    """Returns the path of the packaged command, or None if this package has none that can run."""
    path = os.path.join(os.path.dirname(os.path.abspath(__file__)), "bin", "tenure")
    return path if os.access(path, os.X_OK) else None


def main() -> None:
    """Becomes the packaged command. The wheel of a platform installs this as `tenure`."""
    path = packaged()
    if path is None:
        sys.exit("tenure: the packaged command is missing or cannot run; install the wheel again")
    for number in (signal.SIGPIPE, signal.SIGXFSZ):  # Python ignores them, and exec keeps that
        signal.signal(number, signal.SIG_DFL)
    os.execv(path, [path, *sys.argv[1:]])
