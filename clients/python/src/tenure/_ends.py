"""Tells a function's own end from an interruption, and notices that the program exits.

The client installs no signal handler: they belong to the program, and only its main thread can
set them. So it reads stacks.
"""

from __future__ import annotations

import inspect
import signal
import sys
import threading
import traceback
from collections.abc import Collection
from types import FrameType

STOPS = (signal.SIGTERM, signal.SIGINT)


def is_interruption(err: BaseException, outer: BaseException | None) -> bool:
    """Report whether an exception has come from outside the function that it has ended.

    `outer` was being handled before the function began.
    """
    if not isinstance(err, (Exception, SystemExit)):
        return True
    seen = {id(outer)}
    cause: BaseException | None = err
    while cause is not None and id(cause) not in seen:  # click turns Ctrl-C into sys.exit(1).
        seen.add(id(cause))
        frames = [frame for frame, _ in traceback.walk_tb(cause.__traceback__)]
        exits = isinstance(cause, SystemExit)
        # An Exception from another handler, such as that of an alarm, is a failure.
        signals = signal.valid_signals() if exits else STOPS
        if isinstance(cause, KeyboardInterrupt) or _has_handler(frames[1:], signals):
            return True
        if exits and any(_package(frame) in ("gevent", "eventlet") for frame in frames):
            return True  # Their hubs throw the exit of any greenlet into the main one.
        cause = cause.__context__
    return False


def _package(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]


def _handlers(signals: Collection[int]) -> list[object]:
    """Return the code of the present handlers."""
    handlers = [signal.getsignal(number) for number in signals]
    return [getattr(getattr(h, "func", h), "__code__", None) for h in handlers]


def _has_handler(frames: list[FrameType], signals: Collection[int]) -> bool:
    handlers = _handlers(signals)
    for frame in frames:
        if frame.f_code in handlers:
            return True
        # A handler may have removed itself, but it has got a signal and a frame.
        names, rest, _, values = inspect.getargvalues(frame)
        more = values.get(rest or "")
        args = [*map(values.get, names), *(more if type(more) is tuple else ())]
        for number, other in zip(args, args[1:]):
            if type(other) is FrameType and isinstance(number, int) and number in signals:
                return True
    return False


def _has_main_ended() -> bool:
    # The public signs and atexit come only after Python has waited for the threads of pools.
    return getattr(threading, "_SHUTTING_DOWN", False) or not threading.main_thread().is_alive()


def _is_main_leaving() -> bool:
    """Report whether the main thread cleans up before an exit, where it may wait for others."""
    main = threading.main_thread().ident or 0
    by_thread: dict[int, object] = getattr(sys, "_current_exceptions", dict)()  # Since Python 3.10.
    handled = by_thread.get(main)
    handled = handled[1] if isinstance(handled, tuple) else handled
    if isinstance(handled, (SystemExit, KeyboardInterrupt)):
        return True
    frame, handlers = sys._current_frames().get(main), _handlers(STOPS)
    while frame:
        code = frame.f_code
        if code in handlers or (code.co_name == "shutdown" and _package(frame) == "apscheduler"):
            return True
        frame = frame.f_back
    return False


class ExitWatch:
    """Tells one call whether its program exits. Create it in the thread of the call."""

    def __init__(self) -> None:
        thread = threading.current_thread()
        pooled = getattr(sys.modules.get("concurrent.futures.thread"), "_threads_queues", ())
        # Some programs live on in other threads after their main one. No pool does.
        self._follows_main = thread in pooled or not _has_main_ended()

    def exits(self) -> bool:
        return self._follows_main and (_has_main_ended() or _is_main_leaving())
