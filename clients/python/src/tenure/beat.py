"""A scheduler for Celery beat under `tenure run`. Only this module needs Celery.

The broker holds the time of each task's last run, as a message in a queue without a consumer.
These rules always hold:

- Only the leader uses the queue. Each message has the times of all tasks.
- A time is saved after its task was sent. So a kill can repeat a task, but cannot lose one.
- TERM and INT wait until the task has been sent and its time has been saved.
- A new message enters the queue before the older ones leave it. The latest time of a task counts.

Tenure's store would not do: its jobs need a cron schedule, and Celery's schedules are code.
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
    """Sends the tasks of `beat_schedule`, also those that fell due while no host was leading."""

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
            super().apply_entry(entry, producer)
            self._last_runs[entry.name] = self.schedule[entry.name].last_run_at.timestamp()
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
        except Exception as err:  # Each broker has its own errors, and beat must go on.
            log.warning(
                "tenure: cannot save the last runs in the queue %r,"
                " so the next leader may repeat tasks: %r",
                self._queue,
                err,
            )

    @contextlib.contextmanager
    def _open(self, retries: int | None) -> Iterator[Any]:
        """Connect anew, because a broker closes a connection that is idle until the next task."""

        def report(err: Exception, pause: float) -> None:
            log.warning("tenure: cannot reach the broker: %r; trying again in %s s", err, pause)

        with self.app.connection_for_write() as connection:
            connection.ensure_connection(report, retries)
            with connection.SimpleQueue(self._queue, serializer="json") as queue:
                yield queue

    def _read(self, message: Any) -> dict[str, float]:
        try:
            return {name: float(at) for name, at in message.payload.items()}
        except Exception as err:  # Otherwise one foreign message would stop every leader.
            log.warning("tenure: dropping a foreign message in the queue %r: %r", self._queue, err)
            return {}


def _length(queue: Any) -> int:
    return int(queue.queue.queue_declare().message_count)  # qsize() fails for an empty Redis list.


@contextlib.contextmanager
def _undisturbed() -> Iterator[None]:
    """Delay TERM and INT until the end of the block. A mask would not cover other threads."""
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
