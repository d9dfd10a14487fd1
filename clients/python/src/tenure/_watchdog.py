"""Exits the process if work is still running when another member is about to lead.

A member that has lost the store cannot ask its successor to wait, and nothing can interrupt a
thread. So each term has an exit time, BaseTerm._exit_at, which moves forward with every answer of
the agent. Three things enforce it, and each covers a gap of the one before:

- A thread prints the work's stack and exits. It runs even if an event loop is blocked.
- Kernel timers fire a moment later, in case a C call holds the GIL or a greenlet never yields.
- A job may block past its deadline while the agent holds its lease, so it has no exit time until
  the run is lost. If it also holds the GIL, nothing here can learn of the loss. The agent then
  kills the process; see "pid" in docs/agent-protocol.md.

A term is watched only while the user's function runs, and never in a forked child.
"""

from __future__ import annotations

import asyncio
import contextlib
import math
import os
import sys
import threading
import traceback
from collections.abc import Callable, Iterator
from types import FrameType
from typing import Any

from . import _timers
from ._ends import background_thread
from ._protocol import BaseTerm, uptime

_STEP = 0.05  # Seconds between polls for a blocked job, and between the kernel timers.
_LONGEST_WAIT = 1


class Work:
    """A running call of the user's function. Create it in the calling thread or task."""

    def __init__(self, term: BaseTerm, what: str, listen: Callable[[], None]) -> None:
        self.term, self.listen = term, listen
        self.step = min(_STEP, (term._stop_within or 0) / 8)
        self.line = (
            f"tenure: the process exits, because {what} is still running after its term"
            f" {term.token} has ended: make it return when term.ended is set, and do not block the"
            " event loop or hold the GIL; if the work is fenced, pass never_exit=True"
        )
        self._thread = threading.get_ident()
        self._task: asyncio.Task[Any] | None = None
        if isinstance(getattr(term, "ended", None), asyncio.Event):
            self._task = asyncio.current_task()
        self._spared_until = -math.inf

    def __enter__(self) -> None:
        pass

    def __exit__(self, *_: object) -> None:
        unwatch(self.term)

    def exit_at(self) -> float:
        if self._task and not self._task.get_loop().is_running():
            # The task is suspended, maybe forever: test runners abandon tasks with their loops.
            self._spared_until = uptime() + 3 * _LONGEST_WAIT
        return max(self.term._exit_at, self._spared_until)

    def stack(self) -> str:
        frames = list(_awaiting(self._task.get_coro())) if self._task else []
        if not frames and (top := sys._current_frames().get(self._thread)):
            frames = [frame for frame, _ in traceback.walk_stack(top)][::-1]
        lines = traceback.StackSummary.extract((f, f.f_lineno) for f in frames).format()
        return "".join(["Stack of the work (most recent call last):\n", *lines] if lines else [])


def _awaiting(coroutine: Any) -> Iterator[FrameType]:
    """Yield the frames of a suspended coroutine, outermost first. A running one has none."""
    while getattr(coroutine, "cr_frame", None) and not coroutine.cr_running:
        yield coroutine.cr_frame
        coroutine = coroutine.cr_await


class _Watchdog:
    """Its thread runs only while there is work to watch."""

    def __init__(self) -> None:
        self.pid = os.getpid()
        self.works: dict[BaseTerm, Work] = {}
        self._lock = threading.RLock()
        self._timers = _timers.create()
        self._changed = threading.Event()
        self._thread: threading.Thread | None = None
        self._wakes_at = -math.inf
        self._exiting = False

    def update(self) -> Work | None:
        """Set the timers for the work that must end first, and return that work."""
        with self._lock:
            first = min(self.works.values(), key=Work.exit_at, default=None)
            at = first.exit_at() if first else math.inf
            if self._timers and not self._exiting:
                if first and at < math.inf:
                    self._timers.set(max(at - uptime(), 0), first.step, first.line)
                else:
                    self._timers.clear()
            if not first or at < self._wakes_at:
                self._changed.set()
            return first

    def add(self, work: Work) -> None:
        with self._lock:
            self.works[work.term] = work
            self.update()
            self._changed.set()
            if not (self._thread and self._thread.is_alive()):
                self._thread = background_thread(self._run, "tenure-exit")
                with contextlib.suppress(RuntimeError):  # Python is exiting. The timers remain.
                    self._thread.start()

    def remove(self, term: BaseTerm) -> None:
        if sys.is_finalizing():  # Python has halted the other threads, which may hold any lock.
            self.works.pop(term, None)
            if self._timers and not self.works:
                self._timers.clear()
            return
        with self._lock:
            if self.works.pop(term, None):
                self.update()

    def _run(self) -> None:
        while os.getpid() == self.pid:  # Unlike a thread, a greenlet survives a fork.
            with self._lock:
                jobs = [work for work in self.works.values() if work.term._confirm]
            for job in jobs:
                if job.term._has_lapsed():
                    job.listen()
            with self._lock:
                first = self.update()
                if not first:
                    self._thread = None
                    return
                self._changed.clear()
                left = first.exit_at() - uptime()
                self._exiting = left <= 0
                polls = [max(job.term._left(), job.step, 0.001) for job in jobs]
                wait = min(left, _LONGEST_WAIT, *polls)
                self._wakes_at = uptime() + wait
            if self._exiting:
                self._exit(first)
            self._changed.wait(wait)

    def _exit(self, work: Work) -> None:
        # Bypass logging: its handlers may be stuck, or write only after the process has gone.
        try:
            text = f"{work.stack()}{work.line}\n"
            if self._timers:
                self._timers.silence()
            os.write(2, text.encode(errors="replace"))
        finally:
            os._exit(1)


_watchdogs: dict[int, _Watchdog] = {}  # By process ID, because a fork in C may skip the hook below.


def watch(term: BaseTerm, what: str, listen: Callable[[], None]) -> Work:
    """Exit the process at the exit time of the term, unless unwatch() comes first."""
    pid, work = os.getpid(), Work(term, what, listen)
    (_watchdogs.get(pid) or _watchdogs.setdefault(pid, _Watchdog())).add(work)
    return work


def unwatch(term: BaseTerm) -> None:
    if watchdog := _watchdogs.get(os.getpid()):
        watchdog.remove(term)


def update() -> None:
    """Call this after an exit time has changed."""
    if watchdog := _watchdogs.get(os.getpid()):
        watchdog.update()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_watchdogs.clear)
