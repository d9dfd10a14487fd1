"""The agents that this process has started, and what a fork and an exit do to them.

All calls for one store share an agent. It stops with its last call, unless a short call (a try,
a job or leader()) has used it: those come again, so their agent stays until the program exits.
"""

from __future__ import annotations

import _socket  # gevent and eventlet do not replace it, so its calls never switch greenlets.
import atexit
import contextlib
import json
import os
import subprocess
import sys
import threading
import time
import types
from typing import Any, Protocol

from ._protocol import MAX_LINE, Session

HELLO_WAIT = 30
EXIT_WAIT = 2.5
_KILL_WAIT = 30
_REFUSAL_LASTS = 60
_MAX_IDLE = 4

lock = threading.RLock()
"""Guards the collections below, and keeps a fork away from a socket that is not in them yet."""
links: set[Connection] = set()
_processes: set[Process] = set()
_shared: dict[tuple[str, str | None], Shared] = {}


class Connection(Protocol):
    """The part of a link that a fork and an exit need."""

    session: Session[Any]

    def disown(self) -> None: ...

    def report_skipped(self, why: str) -> None: ...

    def announce_exit(self) -> None: ...

    def abandon(self) -> None: ...


class Socket(_socket.socket):
    def __del__(self) -> None:
        """Stay open: closing says that the work has stopped, which a collector cannot know."""

    def disown(self) -> None:
        """Let go in a forked child. Not by shutdown(), which would end the parent's connection."""
        if "greenlet" not in sys.modules or self.fileno() < 0:
            self.close()
            return
        # An inherited greenlet may poll the descriptor, and gevent aborts if that is closed.
        # So it becomes a pipe at its end, which also wakes the greenlet.
        ended, other = os.pipe()
        os.dup2(ended, self.fileno(), inheritable=False)
        os.close(ended)
        os.close(other)

    def offer(self, data: bytes | bytearray) -> int:
        """Send what fits. After a failure, the next read gets the agent's error or the end."""
        try:
            return self.send(data, getattr(_socket, "MSG_NOSIGNAL", 0))
        except OSError:
            return 0

    def available(self) -> bytes | None:
        """Return the input so far: None if there is none, and no bytes at its end."""
        try:
            return self.recv(MAX_LINE)
        except BlockingIOError:
            return None
        except OSError:
            return b""


def connect(path: str) -> Socket:
    sock = Socket(_socket.AF_UNIX)
    try:
        sock.setblocking(False)
        sock.connect(path)
    except BaseException:
        sock.close()
        raise
    return sock


class Patience:
    """A time limit for the agent. A pause of this program counts as one second at most."""

    def __init__(self, seconds: float) -> None:
        self._left, self._last = seconds, time.monotonic()

    def is_over(self) -> bool:
        last, self._last = self._last, time.monotonic()
        self._left -= min(self._last - last, 1)
        return self._left <= 0


class Process:
    """One `tenure agent --stdio`. The caller holds `lock` to start and to stop it."""

    def __init__(self, program: str, store: str | None) -> None:
        ours, theirs = _socket.socketpair()
        self.socket = Socket(fileno=ours.detach())
        self.stopped: float | None = None
        self.records = False
        """It has got the result of a job, and may wait for the store for any time."""
        try:
            self.socket.setblocking(False)
            theirs.setblocking(True)  # socket.setdefaulttimeout() changes the default.
            self.child = subprocess.Popen(
                [program, "agent", "--stdio", "-q"],
                stdin=theirs.fileno(),
                stdout=theirs.fileno(),
                env=None if store is None else {**os.environ, "TENURE_STORE": store},
                start_new_session=True,  # Ctrl-C must reach only the client.
            )
        except BaseException:
            self.socket.close()
            raise
        finally:
            theirs.close()
        _processes.add(self)

    def stop(self) -> None:
        if self.stopped is None:
            self.stopped = time.monotonic()
            self.socket.close()

    def is_ending(self) -> bool:
        """Report whether it was stopped a moment ago, and is still worth a wait."""
        recent = self.stopped is not None and time.monotonic() < self.stopped + EXIT_WAIT
        return recent and self in _processes


def reap() -> None:
    """Collect the stopped agents that have ended, and kill those that hang."""
    with lock:
        for process in [process for process in _processes if process.stopped is not None]:
            if process.child.poll() is not None:
                _processes.discard(process)
            elif not process.records and time.monotonic() > (process.stopped or 0) + _KILL_WAIT:
                process.child.kill()


class Shared:
    """An agent that is asked to serve all calls for one store. The caller holds `lock`."""

    def __init__(self, key: tuple[str, str | None]) -> None:
        self.process: Process | None = None
        self._key = key
        self._users = 0
        self._stays = False
        self._path: str | None = None
        self._input = b""
        self._patience = Patience(HELLO_WAIT)
        self._replace_at = float("inf")

    @staticmethod
    def acquire(program: str, store: str | None, *, stays: bool) -> Shared:
        key = program, store
        old = _shared.pop(key, None)
        if old:
            old.path()  # Notices its death.
        self = _shared[key] = old if old and time.monotonic() < old._replace_at else Shared(key)
        self._users += 1
        self._stays = self._stays or stays
        for idle in [other for other in _shared.values() if not other._users][:-_MAX_IDLE]:
            del _shared[idle._key]
            idle._stop_if_unused()
        if self is not old:
            if old:
                old._stop_if_unused()
            try:
                self.process = Process(program, store)
            except (OSError, ValueError):
                self._fail()
        return self

    def release(self) -> None:
        self._users -= 1
        if not self._users and not self._stays and _shared.get(self._key) is self:
            del _shared[self._key]
        self._stop_if_unused()

    def retire(self) -> None:
        """Give later calls another agent. The present ones keep this one."""
        self._replace_at = 0

    def refused(self) -> None:
        """Retire it in a while: a new agent reads all settings again, also the environment."""
        self._replace_at = min(self._replace_at, time.monotonic() + _REFUSAL_LASTS)

    def path(self) -> str | None:
        """Return the socket, or None while the agent starts.

        After any failure the path is empty. A call then starts its own agent, which reports it.
        """
        while self.process and self._path != "":
            data = self.process.socket.available()
            if data is None:
                if self._path is None and self._patience.is_over():
                    self._fail()
                break
            *lines, self._input = (self._input + data).split(b"\n")
            try:
                for line in lines:
                    self._handle(json.loads(line), self.process.socket)
            except (ValueError, TypeError, KeyError, RecursionError):
                self._fail()
            if not data or len(self._input) > MAX_LINE:
                self._fail()
        return self._path

    def _handle(self, line: dict[str, Any], sock: Socket) -> None:
        if line["ev"] == "hello" and "share" in line.get("ops", ()):
            sock.offer(b'{"op":"share","v":1,"stay":true}\n')
        elif line["ev"] == "hello" or (line["ev"] == "error" and line["code"] == "share"):
            self._fail(_REFUSAL_LASTS)
        elif line["ev"] == "error":
            self._fail()
        elif line["ev"] == "shared" and self._path is None:
            self._path = str(line["socket"])

    def _fail(self, lasts: float = 0) -> None:
        if self._path != "":
            self._path, self._replace_at = "", time.monotonic() + lasts
        if self.process:
            self.process.stop()

    def _stop_if_unused(self) -> None:
        if self.process and not self._users and _shared.get(self._key) is not self:
            self.process.stop()


def _after_fork_in_child() -> None:
    global lock
    lock = threading.RLock()
    _shared.clear()
    while _processes:
        process = _processes.pop()
        process.socket.disown()
        process.child.returncode = 0  # The agent is the parent's child.
    while links:
        links.pop().disown()


class _Exit(types.ModuleType):
    """Lets the agents free their seats before this process ends.

    The end of a container's first process kills its agents, so it has to wait for them. An atexit
    function would be too early, because daemon threads still work then. Python drops its modules
    after it has halted those threads. They may own any lock, so this takes none.
    """

    def __init__(self, name: str) -> None:
        super().__init__(name)
        # Python clears this before it drops the modules.
        self._crashed = isinstance(getattr(sys, "last_value", None), Exception)

    def __del__(self) -> None:
        if not sys.is_finalizing():
            return
        if not self._crashed:
            for link in links:
                link.announce_exit()
        working = any(link.session.running for link in links)
        if working and 1 not in (os.getpid(), os.getppid()):
            return  # A thread may be inside a C call, so the kernel's close is the safer one.
        for link in links:
            link.abandon()
        sockets = [process.socket for process in _processes if process.stopped is None]
        for sock in sockets:
            with contextlib.suppress(OSError):
                sock.shutdown(_socket.SHUT_WR)
        end = time.monotonic() + EXIT_WAIT
        for sock in sockets:
            with contextlib.suppress(OSError):
                while (left := end - time.monotonic()) > 0:
                    sock.settimeout(left)
                    if not sock.recv(MAX_LINE):
                        break
        for process in _processes:
            process.child.returncode = 0  # Or Python warns that it still runs.


@atexit.register
def _prepare_exit() -> None:
    sys.modules["tenure._exit"] = _Exit("tenure._exit")
    for link in list(links):  # Python will not wait for the calls of daemon threads.
        link.report_skipped("the program exits")


if hasattr(os, "register_at_fork"):
    os.register_at_fork(  # Lambdas, because a fork and eventlet replace the lock.
        before=lambda: lock.acquire(),
        after_in_parent=lambda: lock.release(),
        after_in_child=_after_fork_in_child,
    )
