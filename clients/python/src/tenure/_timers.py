"""Kernel timers that end the process without the GIL. They exist only on Linux.

A POSIX timer with SIGEV_THREAD calls a C function with one argument in a thread of the C library.
Here one timer calls warnx(line), and another _exit(1). The alternatives all fail somewhere:

- faulthandler.dump_traceback_later is one timer for the whole process. Programs and pytest replace
  and cancel it, and a child that is forked while it is set can hang at its exit.
- The kernel drops a fatal signal to process 1 of a container, even from a helper process.

A forked child does not inherit the timers.
"""

from __future__ import annotations

import contextlib
import faulthandler
import functools
import signal
import sys
import threading
import time
from typing import Any

_SIGEV_SIGNAL, _SIGEV_THREAD = 0, 2
_MAX_LINE = 4096
_stack_signal = 0


def prepare_stacks() -> None:
    """Let an unused real-time signal print the stacks of all threads, which needs no GIL."""
    global _stack_signal
    # The first use of faulthandler gives the calling thread the stack on which it reports stack
    # overflows. That must not be a thread of ours, or the program's later enable() would miss it.
    is_main = threading.current_thread() is threading.main_thread()
    if sys.platform == "linux" and not _stack_signal and (is_main or faulthandler.is_enabled()):
        number = signal.SIGRTMAX - 3
        if signal.getsignal(number) == signal.SIG_DFL:
            with contextlib.suppress(OSError, RuntimeError, ValueError):
                faulthandler.register(number, file=2)
                _stack_signal = number


@functools.cache
def exit_signal() -> int | None:
    """Return a signal that ends the process without the GIL, even if it is process 1."""
    if (
        sys.platform == "linux"
        and signal.getsignal(number := signal.SIGRTMAX - 4) == signal.SIG_DFL
    ):
        with contextlib.suppress(ImportError, AttributeError, OSError):
            import ctypes

            libc = ctypes.PyDLL(None)
            libc.signal(number, libc["_exit"])  # The exit code is then the signal's number.
            return number
    return None


class Timers:
    """Prints the stacks, prints a line, and exits. The caller serializes all calls."""

    def __init__(self) -> None:
        import ctypes

        class Event(ctypes.Structure):  # struct sigevent of glibc and musl, with ample padding
            _fields_ = (
                ("argument", ctypes.c_void_p),
                ("signal", ctypes.c_int),
                ("notify", ctypes.c_int),
                ("function", ctypes.c_void_p),
                ("rest", ctypes.c_char * 64),
            )

        libc = ctypes.PyDLL(None)
        self._rt = libc if hasattr(libc, "timer_create") else ctypes.PyDLL("librt.so.1")
        self._spec = ctypes.c_long * 4  # struct itimerspec
        self._line = ctypes.create_string_buffer(_MAX_LINE)
        ctypes.pythonapi.Py_IncRef(ctypes.py_object(self._line))  # It must outlive finalization.

        def timer(*fields: object) -> Any:
            event, created = Event(*fields), ctypes.c_void_p()
            if self._rt.timer_create(time.CLOCK_MONOTONIC, *map(ctypes.byref, (event, created))):
                raise OSError("timer_create has failed")
            return created

        def call(function: str, argument: int) -> Any:
            return timer(argument, 0, _SIGEV_THREAD, ctypes.cast(libc[function], ctypes.c_void_p))

        self._exit = call("_exit", 1)
        self._print = call("warnx", ctypes.addressof(self._line))
        self._stacks = timer(0, _stack_signal, _SIGEV_SIGNAL) if _stack_signal else None

    def set(self, seconds: float, step: float, line: str) -> None:
        """Take the three actions `step` apart, beginning one step after `seconds`."""
        self._line.value = line.encode(errors="replace")[: _MAX_LINE // 2 - 1].replace(b"%", b"%%")
        for steps, timer in enumerate((self._stacks, self._print, self._exit), 1):
            self._arm(timer, max(seconds + steps * step, 1e-6))

    def silence(self) -> None:
        """Keep only the exit."""
        self._arm(self._stacks, 0)
        self._arm(self._print, 0)

    def clear(self) -> None:
        self._arm(self._exit, 0)
        self.silence()

    def _arm(self, timer: Any, seconds: float) -> None:
        if timer is not None:
            spec = self._spec(0, 0, *divmod(int(seconds * 1e9), 10**9))
            self._rt.timer_settime(timer, 0, spec, None)


def create() -> Timers | None:
    """Return new timers, or None if this system or this build of Python cannot have them."""
    if sys.platform == "linux":
        with contextlib.suppress(ImportError, AttributeError, OSError):
            return Timers()
    return None
