"""A scheduler for Celery beat under `tenure run`. Only this module needs Celery.

A new leader must know when each task last ran, so that it neither skips nor repeats a task. These
times are kept in the broker, as a message in a queue that has no consumer. Invariants:

- Only the leader uses the queue. Each message holds the times of all tasks.
- A time is saved before its task is sent. So a kill can lose a task, but cannot repeat one.
- SIGTERM and SIGINT are deferred until the time has been saved and its task has been sent.
- A new message is added before the older ones are removed. If they disagree, the latest time wins.

Tenure's own jobs cannot be used here: they need a cron schedule, but Celery's schedules are code.
"""

from __future__ import annotations

import contextlib
import os
import signal
import threading
from collections.abc import Iterator
from datetime import datetime
from typing import Any

from celery import beat

from ._ends import STOPS
from ._link import log

__all__ = ["Scheduler"]


class Scheduler(beat.Scheduler):
    """Sends the tasks of `beat_schedule`, including those that came due while no host led."""

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        self._queue = f"tenure.beat.{os.getenv('TENURE_ELECTION', '')}"
        self._last_runs: dict[str, float] = {}
        self._unsaved = False
        super().__init__(*args, **kwargs)

    def setup_schedule(self) -> None:
        if "TENURE_ELECTION" not in os.environ:
            log.warning("tenure: beat runs without `tenure run`, so each host sends every task")
        self.merge_inplace(self.app.conf.beat_schedule)
        self.install_default_entries(self.schedule)
        retries = self.app.conf.broker_connection_max_retries
        with self._open(retries) as queue, _undisturbed():
            messages = [queue.get_nowait() for _ in range(_length(queue))]
            saved = [self._read(message) for message in messages]
            for name, entry in self.schedule.items():
                if known := [times[name] for times in saved if name in times]:
                    entry.last_run_at = datetime.fromtimestamp(max(known), entry.last_run_at.tzinfo)
                self._last_runs[name] = entry.last_run_at.timestamp()
            queue.put(self._last_runs)
            for message in messages:
                message.ack()

    def apply_entry(self, entry: Any, producer: Any = None) -> None:
        with _undisturbed():
            self._last_runs[entry.name] = self.schedule[entry.name].last_run_at.timestamp()
            self._save()
            super().apply_entry(entry, producer)
            if self._unsaved:  # Sending waits for a broker that is down, and saving does not.
                self._save()

    def close(self) -> None:
        if self._unsaved:
            self._save()

    def sync(self) -> None:
        """Save the times again, because a restart of the broker can lose them."""
        self._save()

    def _save(self) -> None:
        self._unsaved = True
        try:
            with _undisturbed(), self._open(retries=0) as queue:
                older = _length(queue)
                queue.put(self._last_runs)
                for _ in range(older):
                    queue.get_nowait().ack()
            self._unsaved = False
        except Exception as err:  # Exception types vary by broker, and beat must keep running.
            log.warning(
                "tenure: cannot save the last runs in the queue %r,"
                " so the next leader may repeat tasks: %r",
                self._queue,
                err,
            )

    @contextlib.contextmanager
    def _open(self, retries: int | None) -> Iterator[Any]:
        """Open the queue on a new connection, because brokers close idle ones between tasks."""

        def report(err: Exception, pause: float) -> None:
            log.warning("tenure: cannot reach the broker: %r; trying again in %s s", err, pause)

        with self.app.connection_for_write() as connection:
            connection.ensure_connection(report, retries)
            with connection.SimpleQueue(self._queue, serializer="json") as queue:
                yield queue

    def _read(self, message: Any) -> dict[str, float]:
        try:
            return {name: float(at) for name, at in message.payload.items()}
        except Exception as err:  # Otherwise one malformed message would crash every leader.
            log.warning("tenure: dropping a foreign message in the queue %r: %r", self._queue, err)
            return {}


def _length(queue: Any) -> int:
    return int(queue.queue.queue_declare().message_count)  # qsize() fails for an empty Redis list.


@contextlib.contextmanager
def _undisturbed() -> Iterator[None]:
    """Defer SIGTERM and SIGINT until the block ends. A signal mask would cover only one thread."""
    came: list[int] = []
    stops = STOPS if threading.current_thread() is threading.main_thread() else ()
    handlers = {stop: signal.signal(stop, lambda number, _: came.append(number)) for stop in stops}
    try:
        yield
    finally:
        for stop, handler in handlers.items():
            signal.signal(stop, handler)
        if came:
            signal.raise_signal(came[0])
