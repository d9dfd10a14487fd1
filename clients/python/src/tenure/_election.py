"""A campaign in the background, for programs whose framework owns the main thread."""

from __future__ import annotations

import asyncio
import contextlib
import sys
import threading
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Any

from . import _asyncio, _request, _threads
from ._asyncio import AsyncTerm
from ._ends import forward_exit
from ._link import Link, log
from ._protocol import Leader
from ._request import Options
from ._threads import Term

if TYPE_CHECKING:
    from typing_extensions import Unpack


class Election:
    """A member that campaigns from start() to stop(). It also works in `with` and `async with`.

    work(term) is called for each term. It runs in a thread or, if it is an `async def`, in the
    event loop that called start(). Errors from the work, the agent and the store are logged, and
    the member campaigns again. If you pass no work, a hand-over does not wait for your code, so
    call held() before each step.
    """

    def __init__(
        self,
        name: str,
        work: Callable[[Term], object] | Callable[[AsyncTerm], Awaitable[object]] | None = None,
        **options: Unpack[Options],
    ) -> None:
        # Only validate here. start() builds the request, with the environment as it is then.
        _request.background(name, options)
        self._name, self._options = name, options
        self._is_async = work is not None and _request.is_async(work)
        self._work: Callable[[Any], Any] = work or (lambda term: term.ended.wait())
        self._has_work = work is not None
        self._run: _InThread | _InLoop | None = None

    def start(self) -> Election:
        """Start campaigning in the background. A forked child may start its own campaign."""
        if (run := self._current()) and not run.link.closed:
            raise RuntimeError(f"the election {self._name!r} is already started: call stop() first")
        kind = _InLoop if self._is_async else _InThread
        request = _request.background(self._name, self._options)
        request.exits = request.exits and self._has_work  # Only its caller knows when it works.
        self._run = kind(request, self._work)
        return self

    def stop(self) -> None:
        """Leave the election and wait for the work. Raise the client's internal error, if any.

        It does not wait if it is called from the work itself, or from the event loop that runs
        async work. In that loop, use stop_async().
        """
        if run := self._stoppable():
            run.stop()
            run.raise_error()

    async def stop_async(self) -> None:
        """Do the same as stop(), without blocking the loop."""
        if run := self._stoppable():
            await run.stop_async()
            run.raise_error()

    def term(self) -> Term | AsyncTerm | None:
        """Return the term that this process holds now, or None. Use it for the fencing token."""
        term = self._run.term if self._run else None
        return term if term and term.held() else None

    def held(self) -> bool:
        """Report whether this process leads now."""
        return self.term() is not None

    def leader(self) -> Leader | None:
        """Return the last known leader, or None. It may be stale: use held() before working."""
        run = self._current()
        if not run or run.link.leaving:
            return None
        # The agent's "leader" events lag behind the start and end of this member's own term, so
        # trust the term instead.
        member, news = run.link.session.member, run.link.session.leader
        if term := self.term():
            return Leader(member, self._options.get("endpoint") or None, term.token)
        return None if news and news.member == member else news

    def __enter__(self) -> Election:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.stop()

    async def __aenter__(self) -> Election:
        return self.start()

    async def __aexit__(self, *_: object) -> None:
        await self.stop_async()

    def _current(self) -> _InThread | _InLoop | None:
        return self._run if self._run and not self._run.link.forked else None

    def _stoppable(self) -> _InThread | _InLoop | None:
        # A destructor may call stop() after Python has halted the campaign's threads. They never
        # end, and may hold any lock, so leave it to _agent._Exit to hang up.
        return None if sys.is_finalizing() else self._current()


class _Run:
    """One campaign of an Election."""

    def __init__(self, link: Link[Any], name: str, work: Callable[[Any], Any]) -> None:
        self.link = link
        self.term: Term | AsyncTerm | None = None
        self._name, self._work = name, work
        self._error: Exception | None = None

    def raise_error(self) -> None:
        error, self._error = self._error, None
        if error:
            raise error

    def _work_failed(self, term: Term | AsyncTerm, err: Exception) -> None:
        term._record(err)
        log.exception("tenure: the work in %r has failed; campaigning again", self._name)

    def _failed(self, err: Exception) -> None:
        if not self.link.forked:
            self._error = err
            log.error("tenure: this process has stopped campaigning in %r: %s", self._name, err)


class _InThread(_Run):
    def __init__(self, request: _request.Request, work: Callable[[Any], Any]) -> None:
        self._driver = _threads.Driver(Link(Term, request))
        super().__init__(self._driver.link, request.name, work)
        self._thread = threading.Thread(target=self._campaign, name=request.name, daemon=True)
        self._thread.start()

    def _next(self) -> Term | None:
        try:
            return self._driver.next()
        except (SystemExit, KeyboardInterrupt) as err:
            forward_exit(err)
            return None

    def _campaign(self) -> None:
        try:
            while term := self._next():
                self.term = term
                try:
                    with self.link.watch(term, self._work):
                        _threads.refuse_awaitable(self._work(term))
                except Exception as err:
                    self._work_failed(term, err)
                except SystemExit as err:  # This would end the thread silently, so log it.
                    term._record(err)
                    log.warning("tenure: sys.exit() ended the campaign in %r", self._name)
                    raise
                self._driver.finish(term)
        except Exception as err:
            self._failed(err)
        finally:
            self._driver.close()

    def stop(self) -> None:
        self._driver.leave()
        if threading.current_thread() is not self._thread:
            self._thread.join()

    async def stop_async(self) -> None:
        self._driver.leave()
        await asyncio.to_thread(self._thread.join)


class _InLoop(_Run):
    def __init__(self, request: _request.Request, work: Callable[[Any], Any]) -> None:
        loop = _running_loop()
        if loop is None:
            raise RuntimeError("work is async: call start() inside a running event loop")
        self._loop = loop
        self._driver = _asyncio.Driver(Link(AsyncTerm, request))
        super().__init__(self._driver.link, request.name, work)
        self._task = loop.create_task(self._campaign())
        self._task.add_done_callback(lambda _: self._driver.leave())  # In case it never starts.
        self._ended = threading.Event()
        self._task.add_done_callback(lambda _: self._ended.set())

    async def _campaign(self) -> None:
        async def run(term: AsyncTerm) -> None:
            self.term = term
            try:
                await self._work(term)
            except Exception as err:
                self._work_failed(term, err)

        try:
            await _asyncio.serve(self._driver, run, self._work)
        except Exception as err:
            self._failed(err)

    def stop(self) -> None:
        if _running_loop() is self._loop:
            self._driver.leave()
            return
        with contextlib.suppress(RuntimeError):  # The loop is closed.
            self._loop.call_soon_threadsafe(self._driver.leave)
        while self._loop.is_running() and not self._ended.wait(0.1):
            pass

    async def stop_async(self) -> None:
        if _running_loop() is not self._loop:
            await asyncio.to_thread(self.stop)
            return
        self._driver.leave()
        if asyncio.current_task() not in self._driver.tasks.values():
            await asyncio.wait([self._task])


def _running_loop() -> asyncio.AbstractEventLoop | None:
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None
