"""Checks the arguments of a call, and turns them into the first line for the agent."""

from __future__ import annotations

import inspect
import math
import os
from collections.abc import Mapping
from datetime import timedelta
from typing import Any, Literal, TypedDict

from ._binary import packaged

_LOOKUP_WAIT = 10  # The agent answers sooner, unless it is frozen.


class LeaderOptions(TypedDict, total=False):
    """The keyword arguments that choose the agent. leader() has no others."""

    agent: str | os.PathLike[str]
    """The socket of a running agent. The default is TENURE_AGENT."""
    program: str | os.PathLike[str]
    """The command to start without a socket. Default: TENURE_BIN, the packaged one, PATH."""
    store: str
    """The store's URL for that command. The default is TENURE_STORE."""


class _AgentOptions(LeaderOptions, total=False):
    ttl: float
    """The lease's time to live, in seconds. Default: the agent's --ttl, or 10; for a job, 30."""
    heartbeat: float
    """The seconds between two renewals. Default: 2, or 3.3 for a job; it follows a given TTL."""
    peer_listen: str
    """The UDP address for heartbeats between members. A bare IP address takes any free port."""
    peer_advertise: str
    """The address at which other members reach peer_listen, if it differs."""
    peer_timeout: float
    """The seconds after which a silent member with peers is replaced. The default is 3."""


class _MemberOptions(_AgentOptions, total=False):
    id: str
    """The member's ID. The default is unique."""
    endpoint: str
    """An address that others can read."""


class Options(_MemberOptions, total=False):
    """The keyword arguments for an election."""

    priority: int
    """A higher priority stands earlier in line."""


class ShardOptions(_MemberOptions, total=False):
    """The keyword arguments for a group of shards."""

    max: int
    """The most shards for this member."""
    weight: int
    """This member's share, relative to the others."""


class OnceOptions(_AgentOptions, total=False):
    """The keyword arguments for a job. They mean the same as the flags of `tenure once`."""

    time_zone: str
    """The zone of the schedule, such as "Asia/Tokyo". The default is the local one."""
    host: str
    """The name of this host in records and for drains."""
    retry: Literal["never", "lost", "failed"]
    """Which runs are repeated. The default is "lost"."""
    retries: int
    """The most further tries for one scheduled time."""
    retry_delay: float
    """The seconds between two tries."""
    max_runtime: float
    """The seconds after which the term ends, and the run has failed."""
    wait_timeout: float
    """The seconds within which the job must begin on some host. The next time is the limit."""


class Request:
    """One call: its first line, and the agent that gets it."""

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
        for key in "program", "store":
            if given.get(key) == "":  # As from an empty variable.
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
        """Equal for calls that mean the same election."""
        self.first = {**first, "v": 1, **given}
        if not self.path:
            self.first["stay"] = True
        self.warnings = [
            f"the call for {name!r} ignores {key}=0, and uses the default:"
            " pass a positive number, or leave it out"
            for key in ("max", "weight")
            if given.get(key) == 0
        ]
        self.timeout = math.inf
        """The seconds that the call waits for its first term."""
        self.persistent = False
        """Whether the call connects again after every error of the agent."""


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
    """No caller waits for the agent's refusal of this request, so check its types here."""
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


def _milliseconds(name: str, value: object) -> int:
    seconds = value.total_seconds() if isinstance(value, timedelta) else value
    problem = f"{name} is {value!r}; it must be a positive number of seconds"
    if isinstance(seconds, (str, bool)) or not hasattr(seconds, "__float__"):
        raise TypeError(problem)
    if not 0 < float(seconds) < math.inf:
        raise ValueError(problem)
    return math.ceil(float(seconds) * 1000)


def is_async(work: object) -> bool:
    """Report whether work is an `async def`. Refuse it if a call would not run it."""
    if not callable(work):
        raise TypeError(
            f"work is {work!r}; pass a function that takes the term, without calling it"
        )
    if inspect.isgeneratorfunction(work) or inspect.isasyncgenfunction(work):
        raise TypeError("work is a generator, so a call would not run it: remove its yield")
    return inspect.iscoroutinefunction(work) or inspect.iscoroutinefunction(type(work).__call__)
