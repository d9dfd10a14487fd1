"""The blocking API. Each member has a background thread that talks to the agent."""

from __future__ import annotations

import contextlib
import functools
import inspect
import math
import select
import sys
import threading
import time
from collections.abc import Callable
from contextlib import AbstractContextManager
from datetime import timedelta
from typing import TYPE_CHECKING

from . import _request, _watchdog
from ._ends import background_thread
from ._link import Link, log
from ._protocol import BaseTerm, Error, Outcome, V
from ._request import OnceOptions, Options, ShardOptions

if TYPE_CHECKING:
    from typing_extensions import Unpack


class _Ended(threading.Event):
    """An event that checks the term's deadline itself, so it fires even if other threads stall.

    Each waiter blocks on its own lock. This lets a forked child wake the greenlets that it
    inherited without taking a shared lock, which a thread of the parent may have held at the fork.
    """

    def __init__(self, term: BaseTerm) -> None:
        super().__init__()
        self._term = term
        self._gates: list[threading.Lock] = []

    def is_set(self) -> bool:
        return self._term.cause is not None or super().is_set()

    isSet = is_set

    def set(self) -> None:
        if self._gates:
            self._term._observed = True
        super().set()
        self._wake()

    def wait(self, timeout: float | None = None) -> bool:
        end = math.inf if timeout is None else time.monotonic() + timeout
        gate = threading.Lock()
        gate.acquire()
        self._gates.append(gate)
        try:
            while not self.is_set():
                if (left := end - time.monotonic()) <= 0:
                    return False
                gate.acquire(timeout=max(0.001, min(left, self._term._left(), 1)))
            return True
        finally:
            with contextlib.suppress(ValueError):
                self._gates.remove(gate)

    def _wake(self) -> None:
        with contextlib.suppress(IndexError):
            while True:
                self._gates.pop().release()


class Term(BaseTerm):
    """One period of leadership, of an election or of a shard."""

    def __init__(self, token: int, shard: str | None, index: int, count: int) -> None:
        super().__init__(token, shard, index, count)
        self.ended: threading.Event = _Ended(self)
        """Set when the work should stop."""

    def _signal(self) -> None:
        self.ended.set()

    def _disown(self) -> None:
        super()._disown()
        if isinstance(self.ended, _Ended):
            self.ended._wake()


_ASYNC_WORK = "work is async, so this function would not run it: use its _async variant"


def _check(work: object) -> None:
    if _request.is_async(work):
        raise TypeError(_ASYNC_WORK)


def refuse_awaitable(result: object) -> object:
    """Catch async work that _check() cannot see, such as a lambda that returns a coroutine."""
    if inspect.iscoroutine(result):
        result.close()
        raise TypeError(_ASYNC_WORK)
    return result


@functools.cache  # Cached so that it warns only once.
def _check_uwsgi() -> None:
    if not getattr(sys.modules.get("uwsgi"), "has_threads", True):
        log.warning(
            "tenure: uWSGI runs no threads between requests, so this process cannot lead:"
            " start it with --enable-threads --lazy-apps"
        )


_apscheduler_warning = threading.Lock()  # Never released, so that only one call warns.


def _check_apscheduler() -> None:
    """Warn if the caller is an APScheduler job with the default misfire_grace_time of 1 s."""
    frame = inspect.currentframe()
    while frame and frame.f_globals.get("__name__") != "apscheduler.executors.base":
        frame = frame.f_back
    limit = frame and getattr(frame.f_locals.get("job"), "misfire_grace_time", None)
    if limit == 1 and _apscheduler_warning.acquire(blocking=False):
        log.warning(
            "tenure: calls that wait for the store can fill APScheduler's threads, and it then"
            ' drops other jobs after 1 s: give it job_defaults={"misfire_grace_time": None}'
        )


def _await_input(fd: int, seconds: float) -> None:
    if hasattr(select, "poll"):
        poll = select.poll()
        poll.register(fd, select.POLLIN)
        poll.poll(seconds * 1000)
    else:  # eventlet removes poll. Its select accepts descriptors of any number.
        select.select([fd], [], [], seconds)


class Driver:
    def __init__(self, link: Link[Term], stop: threading.Event | None = None) -> None:
        _check_uwsgi()
        self.link = link
        self._stop = stop
        self._changed = threading.Condition(link.lock)
        self._thread = background_thread(self._pump, "tenure")

    def _pump(self) -> None:
        link = self.link
        while not link.closed and not link.forked:  # Unlike a thread, a greenlet survives a fork.
            try:
                self._step()
            except Exception as err:
                if not link.forked:
                    with self._changed:
                        link.abort(err)
                    time.sleep(0.05)
        with self._changed:
            self._changed.notify_all()

    def _step(self) -> None:
        with self._changed:
            is_job = self.link.session.short == "once"
            if self._stop and self._stop.is_set() and (not is_job or self.link.only_waits()):
                self.link.leave()
            wait = min(self.link.step(), 0.1 if self._stop else 1)
            self._changed.notify_all()
            if (fd := self.link.fileno()) is None:
                self._changed.wait(wait)
                return
        _await_input(fd, wait)

    def next(self) -> Term | None:
        """Wait for a term. Return None when the member leaves."""
        link, found = self.link, None
        if not link.forked:
            with self._changed:
                if self._thread.ident is None:
                    self._thread.start()
                found = self._changed.wait_for(lambda: link.take() or link.leaving or link.forked)
        link.check()
        return found if isinstance(found, Term) else None

    def finish(self, term: Term) -> None:
        if not self.link.forked:
            with self._changed:
                self.link.finish(term)
                self._changed.notify_all()

    def leave(self) -> None:
        with self._changed:
            self.link.leave()
            self._changed.notify_all()

    def close(self, working: Callable[[Term], bool] = lambda _: False) -> None:
        """Leave, and wait for the work and the agent. If interrupted, leaving still continues."""
        if self.link.forked or sys.is_finalizing():  # _agent._Exit hangs up during finalization.
            return
        with self._changed:
            # Finish terms whose work never started because of an interrupt right after take().
            for term in [term for term in self.link.session.running if not working(term)]:
                self.link.finish(term)
            self.leave()
        if self._thread.is_alive():
            self._thread.join()


# This is not a @contextmanager generator, because the garbage collector could run the generator's
# "finally" block, and so resign, while the work is still running.
class _Lead:
    def __init__(self, name: str, timeout: float | None, options: Options) -> None:
        self._name, self._timeout, self._options = name, timeout, options
        self._driver: Driver | None = None
        self._term: Term | None = None

    def __enter__(self) -> Term:
        if self._driver:
            raise RuntimeError("this lead() is already in use: call lead() again for each `with`")
        request = _request.election(self._name, self._options, self._timeout)
        driver = self._driver = Driver(Link(Term, request))
        try:
            term = self._term = driver.next()
            assert term  # next() returns None only after leave(), and here that means an error.
            driver.link.watch(term, "the body of lead()")
            return term
        except BaseException as err:
            self.__exit__(type(err))
            raise

    def __exit__(
        self, kind: type[BaseException] | None = None, err: BaseException | None = None, *_: object
    ) -> None:
        driver, term, self._driver, self._term = self._driver, self._term, None, None
        if term:
            _watchdog.unwatch(term)
            term._record(err)
        if driver:
            driver.close()
            if kind is None and driver.link.is_broken():
                driver.link.check()


def lead(
    name: str, *, timeout: float | None = None, **options: Unpack[Options]
) -> AbstractContextManager[Term, None]:
    """Wait until elected, and lead for one term: `with tenure.lead("nightly") as term:`.

    Nothing interrupts the body, so it must watch `term.ended` or `term.held()`. If it still runs
    when another member is about to lead, the process exits.
    Raises TimeoutError if `timeout` seconds pass before the term begins. With `timeout=0` it
    tries once: it raises Taken if the election is not free, and Error if it cannot tell.
    """
    return _Lead(name, timeout, options)


def campaign(
    name: str,
    work: Callable[[Term], object],
    *,
    stop: threading.Event | None = None,
    **options: Unpack[Options],
) -> None:
    """Call work(term) in this thread for each term, until `stop` is set or work raises.

    When work returns, the member resigns and goes to the back of the queue.
    """
    _check(work)
    driver = Driver(Link(Term, _request.election(name, options)), stop)
    try:
        while term := driver.next():
            try:
                with driver.link.watch(term, work):
                    refuse_awaitable(work(term))
            except BaseException as err:
                term._record(err)
                raise
            driver.finish(term)
    finally:
        driver.close()


def once(
    job: str,
    schedule: str | float | timedelta,
    work: Callable[[Term], V],
    *,
    stop: threading.Event | None = None,
    **options: Unpack[OnceOptions],
) -> Outcome[V]:
    """Call work(term) for the current scheduled time, in only one of the calling processes.

    Call it from every process's scheduler at each scheduled time. `schedule` is a cron expression
    or a period. The other processes wait, so that they can report a lost run, and return before
    the next scheduled time.

    If work raises, the run is recorded as failed, and the exception is re-raised unless a retry in
    this call succeeds. The same goes for sys.exit(), except that code 0 is recorded as a success.
    Setting `stop` or exiting the program ends the wait with the state "pending", but does not
    interrupt a run in progress.

    With `in_order`, work is called for each outstanding time, oldest first, and the result is that
    of the last one. If the job is blocked, the call raises Error with the code "out_of_order".
    """
    _check(work)
    _check_apscheduler()
    driver = Driver(Link(Term, _request.job(job, schedule, options)), stop)
    error: BaseException | None = None
    value: V | None = None
    try:
        while term := driver.next():
            error = None
            try:
                with driver.link.watch(term, work):
                    value = work(term)
                    # Set this before any other call, during which a signal handler could raise.
                    term._completed = True
                refuse_awaitable(value)
            except (Exception, SystemExit) as err:
                error = err
            term._record(error)
            if error and (not term._completed or driver.link.forked):
                raise error
            term._last |= stop is not None and stop.is_set()
            driver.finish(term)
    except Error as err:
        if isinstance(error, SystemExit):
            raise error from err
        if error and error is not err:
            raise err from error
        raise
    finally:
        driver.close()
    return driver.link.outcome(error, value)


def shards(
    name: str,
    count: int,
    work: Callable[[Term], object],
    *,
    stop: threading.Event | None = None,
    **options: Unpack[ShardOptions],
) -> None:
    """Call work(term) in a new thread for each shard that this member gets.

    When `stop` is set or work raises, it ends all terms and waits for their work.
    """
    _check(work)
    driver = Driver(Link(Term, _request.group(name, count, options)), stop)
    errors: list[BaseException] = []
    working: set[Term] = set()

    def run(term: Term) -> None:
        working.add(term)  # Add before checking held(), so that close() misses no starting work.
        try:
            if term.held():
                with driver.link.watch(term, work):
                    refuse_awaitable(work(term))
        except BaseException as err:
            errors.append(err)
            term._record(err)
            if not driver.link.forked:
                driver.leave()
        finally:
            driver.finish(term)
            working.discard(term)

    def started(term: Term) -> bool:
        with term._lock:
            if term not in working:
                term._end("cancelled", lost=True)
            return term in working

    try:
        while term := driver.next():
            threading.Thread(target=run, args=(term,), name=f"{name}/{term.shard}").start()
    finally:
        driver.close(started)
    if errors:
        raise errors[0]
