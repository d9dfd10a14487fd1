"""The asyncio API.

The event loop itself talks to the agent, so blocking the loop loses the term, except in a job.
"""

from __future__ import annotations

import asyncio
import functools
import inspect
import sys
from collections.abc import Awaitable, Callable
from contextlib import AbstractAsyncContextManager
from datetime import timedelta
from typing import TYPE_CHECKING, Any, Literal, cast

from . import _request, _watchdog
from ._link import OVERDUE, Link
from ._protocol import BaseTerm, Error, Outcome, V
from ._request import OnceOptions, Options, ShardOptions

if TYPE_CHECKING:
    from typing_extensions import Unpack


class _Ended(asyncio.Event):
    """An event that checks the term's deadline, so is_set() is right even in a blocked loop."""

    def __init__(self, term: BaseTerm) -> None:
        super().__init__()
        self._term = term

    def is_set(self) -> bool:
        return self._term.cause is not None or super().is_set()

    async def wait(self) -> Literal[True]:
        return True if self.is_set() else await super().wait()


class AsyncTerm(BaseTerm):
    """One period of leadership, of an election or of a shard."""

    def __init__(self, token: int, shard: str | None, index: int, count: int) -> None:
        super().__init__(token, shard, index, count)
        self.ended: asyncio.Event = _Ended(self)
        """Set when the work should stop, just before its task is cancelled."""
        self._cancels = 0
        self._cancelled_at = 0.0


class TermEnded(Error):
    """The body of lead_async() was cancelled because the term ended. `code` is the cause."""


# Driver runs the link from event loop callbacks instead of a task. On exit, asyncio.run() cancels
# all tasks, but the client must keep extending its deadline while the work cleans up.
class Driver:
    def __init__(self, link: Link[AsyncTerm]) -> None:
        self.link = link
        self.tasks: dict[AsyncTerm, asyncio.Task[Any]] = {}
        """The tasks to cancel when their terms end."""
        self._loop = asyncio.get_running_loop()
        self._changed = asyncio.Event()
        self._fd: int | None = None
        self._timer = self._loop.call_later(0, self._step)

    def _step(self) -> None:
        if not self.link.forked:  # A forked child must not touch its parent's selector.
            self._timer.cancel()
            try:
                with self.link.lock:  # held() can use the link in another thread.
                    wait = self._drive()
            except Exception as err:
                self.link.abort(err)
                wait = 0.05
            if not self.link.closed:
                self._timer = self._loop.call_later(wait, self._step)
        for term, task in list(self.tasks.items()):
            # Work can swallow a cancellation, so keep cancelling once the term is lost. After a
            # clean stop, cancel only once, so that the work can clean up.
            again = self.link.is_overdue(term) and self._loop.time() > term._cancelled_at + OVERDUE
            if term._why() is not None and (again or not term._cancels):
                term._observed = True
                term.ended.set()
                term._cancels += 1
                term._cancelled_at = self._loop.time()
                task.cancel()
        self._changed.set()

    def _drive(self) -> float:
        fd, self._fd = self._fd, None
        if fd is not None:
            self._loop.remove_reader(fd)
        wait = self.link.step()
        if (fd := self.link.fileno()) is not None:
            self._loop.add_reader(fd, self._step)
            self._fd = fd
        return wait

    async def _change(self) -> None:
        self._changed.clear()
        await self._changed.wait()

    async def next(self) -> AsyncTerm | None:
        """Wait for a term. Return None when the member leaves."""
        link = self.link
        while not (term := link.take()) and not link.leaving and not link.forked:
            await self._change()
        link.check()
        return term

    def finish(self, term: AsyncTerm) -> None:
        self.tasks.pop(term, None)
        if not self.link.forked and term in self.link.session.running:
            with self.link.lock:
                self.link.finish(term)
            term.ended.set()
            self._step()

    def leave(self) -> None:
        if not self.link.forked:
            with self.link.lock:
                self.link.leave()
            self._step()

    async def close(self) -> None:
        """Leave, and wait for the work and the agent. If cancelled, leaving still continues."""
        self.leave()
        while not self.link.closed and not self.link.forked:
            await self._change()


class _Lead:
    def __init__(self, name: str, timeout: float | None, options: Options) -> None:
        self._name, self._timeout, self._options = name, timeout, options
        self._entered = False

    async def __aenter__(self) -> AsyncTerm:
        task = asyncio.current_task()
        if task is None or self._entered:
            raise RuntimeError("call lead_async() again for each `async with`, and inside a task")
        self._entered = True
        request = _request.election(self._name, self._options, self._timeout)
        self._driver = Driver(Link(AsyncTerm, request))
        try:
            term = await self._driver.next()
            assert term  # next() returns None only after leave(), and here that means an error.
        except GeneratorExit:
            raise
        except BaseException:
            await self._driver.close()
            raise
        self._term, self._task = term, task
        if sys.version_info >= (3, 11):
            self._cancelling = task.cancelling()
        self._driver.tasks[term] = task
        self._driver.link.watch(term, "the body of lead_async()")
        return term

    async def __aexit__(
        self, kind: type[BaseException] | None, err: BaseException | None = None, *_: object
    ) -> None:
        term = self._term
        _watchdog.unwatch(term)
        term._record(err)
        ours = term._cancels > 0
        if sys.version_info >= (3, 11):
            for _count in range(term._cancels):
                ours = self._task.uncancel() <= self._cancelling
        if kind is GeneratorExit and self._task.get_loop().is_closed():
            return  # The garbage collector is closing an abandoned task.
        self._driver.link.leaving = True  # Otherwise finish() could reconnect.
        self._driver.finish(term)
        await self._driver.close()
        if self._driver.link.is_broken() and (
            not kind or (ours and kind is asyncio.CancelledError)
        ):
            self._driver.link.check()
        if ours and kind is asyncio.CancelledError:
            raise TermEnded(f"the term in {self._name!r} has ended: {term.cause}", term.cause or "")


def lead_async(
    name: str, *, timeout: float | None = None, **options: Unpack[Options]
) -> AbstractAsyncContextManager[AsyncTerm, None]:
    """Wait until elected, and lead for one term: `async with tenure.lead_async(...) as term:`.

    The end of the term cancels the body, and the statement then raises TermEnded.
    Raises TimeoutError if `timeout` seconds pass before the term begins. With `timeout=0` it
    tries once: it raises Taken if the election is not free, and Error if it cannot tell.
    """
    return _Lead(name, timeout, options)


async def campaign_async(
    name: str, work: Callable[[AsyncTerm], Awaitable[object]], **options: Unpack[Options]
) -> None:
    """Run work(term) in a task for each term, until the call is cancelled or work raises.

    The end of a term cancels its task. When the task ends, the member rejoins the queue.
    """
    await _serve(_request.election(name, options), work)


async def once_async(
    job: str,
    schedule: str | float | timedelta,
    work: Callable[[AsyncTerm], Awaitable[V]],
    **options: Unpack[OnceOptions],
) -> Outcome[V]:
    """Do the same as once(), but run work(term) in a task.

    The end of the term cancels the task. If it raises CancelledError, it is repeated elsewhere.
    """
    error: BaseException | None = None
    value: V | None = None

    async def run(term: AsyncTerm) -> None:
        nonlocal error, value
        error = None
        try:
            value = await _call(work, term)
        except (Exception, SystemExit) as err:
            error = err
        term._record(error)
        if error and not term._completed:
            raise error
        # Report the result now, because another task may exit the program before this task's done
        # callbacks run. But if the work swallowed a cancellation, leave it to the callback: the
        # driver must first learn whether the program is stopping.
        if sys.version_info >= (3, 11) and not driver.tasks[term].cancelling():
            driver.finish(term)

    _request.is_async(work)
    driver = Driver(Link(AsyncTerm, _request.job(job, schedule, options)))
    try:
        await serve(driver, run, work)
    except Error as err:
        if isinstance(error, SystemExit):
            raise error from err
        if error and error is not err:
            raise err from error
        raise
    return driver.link.outcome(error, value)


async def shards_async(
    name: str,
    count: int,
    work: Callable[[AsyncTerm], Awaitable[object]],
    **options: Unpack[ShardOptions],
) -> None:
    """Run work(term) in a task for each shard that this member gets, as campaign_async does."""
    await _serve(_request.group(name, count, options), work)


async def _call(work: Callable[[AsyncTerm], Awaitable[V]], term: AsyncTerm) -> V:
    result = work(term)
    if not inspect.isawaitable(result):
        raise TypeError("work is not async: make it an async def, or use the call without _async")
    try:
        return await result
    except asyncio.CancelledError:
        if not asyncio.isfuture(result) or not result.done() or result.cancelled():
            raise
        if sys.version_info >= (3, 11) and (task := asyncio.current_task()):
            task.uncancel()  # The work finished before the cancellation arrived.
        return cast(V, result.result())


async def _serve(request: _request.Request, work: Callable[[AsyncTerm], Awaitable[object]]) -> None:
    _request.is_async(work)  # Only validates: a lambda that returns a coroutine is fine too.
    await serve(Driver(Link(AsyncTerm, request)), work, work)


async def serve(
    driver: Driver, work: Callable[[AsyncTerm], Awaitable[object]], users_work: object
) -> None:
    """Run work in a task for each term. It calls users_work, which messages name."""
    errors: list[BaseException] = []
    tasks: set[asyncio.Task[None]] = set()  # The loop keeps only weak references.

    async def run(term: AsyncTerm) -> None:
        if term not in driver.tasks:
            # An eager task starts inside create_task(). Wait until it has been registered.
            await asyncio.sleep(0)
        if term.held():
            try:
                with driver.link.watch(term, users_work):
                    await _call(work, term)
            except SystemExit as err:
                term._record(err)  # Record it before the loop's shutdown cancels the term.
                raise

    def finished(term: AsyncTerm, task: asyncio.Task[None]) -> None:
        tasks.discard(task)
        if not task.cancelled() and (err := task.exception()):
            errors.append(err)
            if not isinstance(err, SystemExit):
                term._record(err)
            driver.leave()
        driver.finish(term)

    try:
        while term := await driver.next():
            task = driver.tasks[term] = asyncio.create_task(run(term))
            tasks.add(task)
            task.add_done_callback(functools.partial(finished, term))
    finally:
        await driver.close()
    if errors:
        raise errors[0]
