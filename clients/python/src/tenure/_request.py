"""Validates a call's arguments, and builds the request that is sent to the agent."""

from __future__ import annotations

import inspect
import math
import os
from collections.abc import Mapping
from datetime import timedelta
from typing import Any, Literal, TypedDict

from . import _timers
from ._binary import packaged

_LOOKUP_WAIT = 10  # Timeout of leader() in seconds. Only a frozen agent takes this long.


class LeaderOptions(TypedDict, total=False):
    """The keyword arguments that choose the agent. They are the only options of leader()."""

    agent: str | os.PathLike[str]
    """The socket of a running agent. The default is TENURE_AGENT."""
    program: str | os.PathLike[str]
    """The binary to start if no socket is set. Default: TENURE_BIN, the bundled one, then PATH."""
    store: str
    """The store's URL, for an agent that the client starts. The default is TENURE_STORE."""


class _AgentOptions(LeaderOptions, total=False):
    ttl: float
    """The lease's time to live, in seconds. Default: the agent's --ttl, or 15; for a job, 33."""
    heartbeat: float
    """Seconds between lease renewals. Default: derived from ttl if set, else 3 (3.3 for a job)."""
    peer_listen: str
    """The UDP address for heartbeats between members. A bare IP address takes any free port."""
    peer_advertise: str
    """The address at which other members reach peer_listen, if it differs."""
    peer_timeout: float
    """Seconds without a peer heartbeat after which a member is replaced. The default is 3."""
    never_exit: bool
    """Keep the process alive even if work still runs when another member is about to lead."""


class _MemberOptions(_AgentOptions, total=False):
    id: str
    """The member's ID. The default is unique."""
    endpoint: str
    """The address at which others can reach this member. It is published with the leader."""


class Options(_MemberOptions, total=False):
    """The keyword arguments for an election."""

    priority: int
    """A candidate with a higher priority is elected first."""


class ShardOptions(_MemberOptions, total=False):
    """The keyword arguments for a group of shards."""

    max: int
    """The maximum number of shards that this member holds."""
    weight: int
    """This member's share, relative to the others."""


class OnceOptions(_AgentOptions, total=False):
    """The keyword arguments for a job. They mean the same as the flags of `tenure once`."""

    time_zone: str
    """The zone of the schedule, such as "Asia/Tokyo". The default is the local one."""
    host: str
    """The name of this host in job records and for `tenure drain`."""
    retry: Literal["never", "lost", "failed"]
    """Which runs are retried. By default, only one that gave up or raised its cancellation."""
    retries: int
    """The maximum number of retries for one scheduled time."""
    retry_delay: float
    """The delay before a retry, in seconds."""
    max_runtime: float
    """A run's time limit in seconds. When it is reached, the term ends and the run fails."""
    wait_timeout: float
    """Seconds to wait for the job to start on any host, at most until its next scheduled time."""
    in_order: bool | int
    """Run each outstanding time, oldest first. A number limits those times; True means 1000."""


class Request:
    """The settings of one call: its first protocol message, and which agent to send it to."""

    def __init__(
        self, name: str, first: dict[str, object], options: Mapping[str, Any], kind: type
    ) -> None:
        known = kind.__annotations__
        if unknown := sorted(options.keys() - known.keys()):
            raise TypeError(f"unknown option {unknown[0]!r}; the options are {', '.join(known)}")
        given = {key: value for key, value in options.items() if value is not None}
        times = {"ttl", "heartbeat", "peer_timeout", "retry_delay", "max_runtime", "wait_timeout"}
        for key in given.keys() & times:
            given[f"{key}_ms"] = _milliseconds(key, given.pop(key))
        if given.get("in_order") is False:
            del given["in_order"]
        elif not isinstance(limit := given.get("in_order", True), int):
            raise TypeError(f"in_order is {limit!r}; it must be True, False or a whole number")
        for key in "program", "store":
            if given.get(key) == "":  # Probably from an empty environment variable.
                del given[key]
        own = "program" in given or "store" in given
        if own and given.get("agent"):
            raise ValueError("a running agent has its own store: omit agent, or store and program")
        program = given.pop("program", None) or os.getenv("TENURE_BIN") or packaged() or "tenure"
        self.name = name
        self.program: str = os.fspath(program)
        self.path: str = os.fspath(given.pop("agent", "" if own else os.getenv("TENURE_AGENT", "")))
        self.store: str | None = given.pop("store", os.getenv("TENURE_STORE"))
        self.election = self.path or self.store, name
        """A key that is equal for all calls that refer to the same election."""
        self.exits = not _flag("never_exit", given.pop("never_exit", False))
        """Whether late work ends the process."""
        self.first = {**first, "v": 1, **given}
        if not self.path:
            self.first["stay"] = True
            if self.exits and first["op"] == "once":
                self.first["pid"] = os.getpid()
                self.first["signal"] = _timers.exit_signal() if os.getpid() == 1 else None
        self.warnings = [
            f"the call for {name!r} ignores {key}=0, and uses the default:"
            " pass a positive number, or leave it out"
            for key in ("max", "weight")
            if given.get(key) == 0
        ]
        self.timeout = math.inf
        """The seconds that the call waits for its first term."""
        self.persistent = False
        """Whether the call reconnects after any error from the agent, even a permanent one."""


def election(name: str, options: Options, timeout: float | None = None) -> Request:
    request = Request(name, {"op": "lead", "election": name, "bye": True}, options, Options)
    if timeout is not None:
        if math.isnan(timeout):
            raise ValueError("timeout is nan; it must be a number of seconds, or None")
        if timeout > 0:
            request.timeout = timeout
        else:
            request.first["try"] = True
    return request


def background(name: str, options: Options) -> Request:
    """Build an Election's request. Check types now: no caller would see the agent reject it."""
    if not isinstance(name, str) or not name:
        raise TypeError(f"name is {name!r}; it must be a string that is not empty")
    request = election(name, options)
    for key, kind in ("id", str), ("endpoint", str), ("priority", int):
        if not isinstance(value := request.first.get(key, kind()), kind):
            raise TypeError(f"{key} is {value!r}; it must be of type {kind.__name__}")
    request.persistent = True
    return request


def lookup(name: str, options: LeaderOptions) -> Request:
    request = Request(name, {"op": "leader", "election": name}, options, LeaderOptions)
    request.timeout = _LOOKUP_WAIT
    return request


def group(name: str, count: int, options: ShardOptions) -> Request:
    if count < 1:
        raise ValueError(f"count is {count}; a group needs at least 1 shard")
    first = {"op": "lead", "election": name, "shards": count, "bye": True}
    return Request(name, first, options, ShardOptions)


def job(name: str, schedule: str | float | timedelta, options: OnceOptions) -> Request:
    first: dict[str, object] = {"op": "once", "job": name, "patient": True}
    if isinstance(schedule, str):
        first["schedule"] = schedule
    else:
        first["every_ms"] = _milliseconds("schedule", schedule)
    return Request(name, first, options, OnceOptions)


def _flag(name: str, value: object) -> bool:
    if not isinstance(value, bool):  # The string "false" would count as true.
        raise TypeError(f"{name} is {value!r}; it must be True or False")
    return value


def _milliseconds(name: str, value: object) -> int:
    seconds = value.total_seconds() if isinstance(value, timedelta) else value
    problem = f"{name} is {value!r}; it must be a positive number of seconds"
    if isinstance(seconds, (str, bool)) or not hasattr(seconds, "__float__"):
        raise TypeError(problem)
    if not 0 < float(seconds) < math.inf:
        raise ValueError(problem)
    return math.ceil(float(seconds) * 1000)


def is_async(work: object) -> bool:
    """Report whether work is an `async def`. Raise TypeError for a generator or a non-callable."""
    if not callable(work):
        raise TypeError(
            f"work is {work!r}; pass a function that takes the term, without calling it"
        )
    if inspect.isgeneratorfunction(work) or inspect.isasyncgenfunction(work):
        raise TypeError("work is a generator, so calling it would not run it: remove its yield")
    return inspect.iscoroutinefunction(work) or inspect.iscoroutinefunction(type(work).__call__)
