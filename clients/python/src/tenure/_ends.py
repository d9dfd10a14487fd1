"""Detects that a work function was interrupted, or that the program is exiting.

A job that calls sys.exit() has finished, but a job that a SIGTERM handler ends with sys.exit() must
be run again. The client cannot install signal handlers to tell these apart: they belong to the
program, and only its main thread can set them. So it inspects stacks and tracebacks instead.
"""

from __future__ import annotations

import _thread
import inspect
import signal
import sys
import threading
import traceback
from collections.abc import Callable, Collection
from types import FrameType

STOPS = (signal.SIGTERM, signal.SIGINT)


def is_interruption(err: BaseException, outer: BaseException | None) -> bool:
    """Report whether err came from outside the work function, such as from a signal handler.

    `outer` is the exception that was already being handled when the work began. It is ignored.
    """
    if not isinstance(err, (Exception, SystemExit)):
        return True
    seen = {id(outer)}
    cause: BaseException | None = err
    while cause is not None and id(cause) not in seen:  # click turns Ctrl-C into sys.exit(1).
        seen.add(id(cause))
        frames = [frame for frame, _ in traceback.walk_tb(cause.__traceback__)]
        exits = isinstance(cause, SystemExit)
        # An Exception from the handler of any other signal, such as SIGALRM, is a normal failure.
        signals = signal.valid_signals() if exits else STOPS
        if isinstance(cause, KeyboardInterrupt) or _has_handler(frames[1:], signals):
            return True
        if exits and any(_package(frame) in ("gevent", "eventlet") for frame in frames):
            return True  # These libraries re-raise any greenlet's SystemExit in the main greenlet.
        cause = cause.__context__
    return False


def forward_exit(err: BaseException) -> None:
    """Raise err in the main greenlet. A signal handler has raised it in a thread of the client.

    Under gevent and eventlet, a handler runs in the current greenlet, and a Thread drops its exit.
    Do not pass what the user's work raises: the main greenlet may have received that already.
    """

    def throw() -> None:
        raise err

    _thread.start_new_thread(throw, ())  # Unlike a Thread, it catches nothing.


def background_thread(loop: Callable[[], None], name: str) -> threading.Thread:
    """Return a daemon thread that runs loop. After an exit, it forwards that, and starts again."""

    def run() -> None:
        while True:
            try:
                return loop()
            except (SystemExit, KeyboardInterrupt) as err:
                forward_exit(err)

    return threading.Thread(target=run, name=name, daemon=True)


def _package(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]


def _handlers(signals: Collection[int]) -> list[object]:
    """Return the code objects of the signals' current handlers."""
    handlers = [signal.getsignal(number) for number in signals]
    return [getattr(getattr(h, "func", h), "__code__", None) for h in handlers]


def _has_handler(frames: list[FrameType], signals: Collection[int]) -> bool:
    handlers = _handlers(signals)
    for frame in frames:
        if frame.f_code in handlers:
            return True
        # A handler may have uninstalled itself, so also recognize it by its (signal, frame) args.
        names, rest, _, values = inspect.getargvalues(frame)
        more = values.get(rest or "")
        args = [*map(values.get, names), *(more if type(more) is tuple else ())]
        for number, other in zip(args, args[1:]):
            if type(other) is FrameType and isinstance(number, int) and number in signals:
                return True
    return False


def _has_main_ended() -> bool:
    # Use a private flag, because is_alive() and atexit report the exit only after Python has
    # joined the threads of thread pools, which may be waiting in a call of this client.
    return getattr(threading, "_SHUTTING_DOWN", False) or not threading.main_thread().is_alive()


def _is_main_leaving() -> bool:
    """Report whether the main thread is in exit cleanup, where it may wait for other threads."""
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
    """Tells a call whether the program is exiting. Create it in the calling thread."""

    def __init__(self) -> None:
        thread = threading.current_thread()
        pooled = getattr(sys.modules.get("concurrent.futures.thread"), "_threads_queues", ())
        # Some programs keep running in other threads after the main thread has ended. A call that
        # starts then ignores the main thread, unless it runs in a pool, which always ends with it.
        self._follows_main = thread in pooled or not _has_main_ended()

    def exits(self) -> bool:
        return self._follows_main and (_has_main_ended() or _is_main_leaving())
