"""Leader election, shards and jobs for Python programs, through `tenure agent`."""

from ._asyncio import AsyncTerm, TermEnded, campaign_async, lead_async, once_async, shards_async
from ._election import Election
from ._leader import leader, leader_async
from ._protocol import Error, Leader, Outcome, Taken
from ._request import LeaderOptions, OnceOptions, Options, ShardOptions
from ._threads import Term, campaign, lead, once, shards

__all__ = [
    "AsyncTerm",
    "Election",
    "Error",
    "Leader",
    "LeaderOptions",
    "OnceOptions",
    "Options",
    "Outcome",
    "ShardOptions",
    "Taken",
    "Term",
    "TermEnded",
    "campaign",
    "campaign_async",
    "lead",
    "lead_async",
    "leader",
    "leader_async",
    "once",
    "once_async",
    "shards",
    "shards_async",
]
