"""The program through which the shared cases in ../cases.json test this client; see ../README.md.

Usage: probe.py [--asyncio] (lead NAME | try NAME | once JOB SCHEDULE | shards NAME COUNT)
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent / "src"))

import tenure

terms: dict[str, tenure.Term | tenure.AsyncTerm] = {}
finish: dict[str, Callable[[], object]] = {}
failing: set[str] = set()


def say(line: str) -> None:
    os.write(1, f"{line}\n".encode())


class Troubles(logging.Handler):
    def emit(self, record: logging.LogRecord) -> None:
        if hasattr(record, "trouble"):
            say(f"trouble {record.getMessage()}")
        else:
            print(record.getMessage(), file=sys.stderr)


def finished_job(outcome: tenure.Outcome) -> None:
    say(f"finished {outcome.state} {str(outcome.here).lower()}")


def start(term: tenure.Term | tenure.AsyncTerm, on_finish: Callable[[], object]) -> str:
    key = f"{term.token} {term.shard or '-'}"
    terms[key], finish[key] = term, on_finish
    say(f"start {key}")
    return key


def obey(line: str, on_quit: Callable[[], object]) -> None:
    command, *words = line.split()
    key = " ".join(words[-2:])
    if command == "block":
        time.sleep(int(words[0]) / 1000)
    if command in ("block", "held"):
        say(f"held {key} {str(terms[key].held()).lower()}")
    elif command == "epoch":
        say(f"epoch {key} {terms[key].epoch}")
    elif command in ("finish", "fail"):
        if command == "fail":
            failing.add(key)
        finish[key]()
    elif command == "quit":
        on_quit()


def leave(key: str) -> None:
    if key in failing:
        raise RuntimeError("broken")


def read_commands(handle: Callable[[str], object]) -> None:
    def read() -> None:
        # Avoid sys.stdin: the interpreter cannot exit while a daemon thread holds its lock.
        with open(0, "rb", buffering=0) as commands:
            for line in commands:
                handle(line.decode())
        os._exit(0)

    threading.Thread(target=read, daemon=True).start()


def with_threads(args: list[str]) -> None:
    def work(term: tenure.Term) -> None:
        finished = threading.Event()
        key = start(term, finished.set)
        while not term.ended.is_set():
            if finished.wait(0.005):
                leave(key)
                return
        say(f"ended {key} {term.cause}")
        finished.wait()

    stop = threading.Event()
    read_commands(lambda line: obey(line, stop.set))
    if args[0] == "lead":
        tenure.campaign(args[1], work, stop=stop, never_exit=True)
    elif args[0] == "try":
        with tenure.lead(args[1], timeout=0, never_exit=True) as term:
            work(term)
    elif args[0] == "once":
        finished_job(tenure.once(args[1], args[2], work, never_exit=True))
    else:
        tenure.shards(args[1], int(args[2]), work, stop=stop, never_exit=True)


async def with_asyncio(args: list[str]) -> None:
    async def work(term: tenure.AsyncTerm) -> None:
        finished = asyncio.Event()
        key = start(term, finished.set)
        try:
            await finished.wait()
            leave(key)
        except asyncio.CancelledError:
            say(f"ended {key} {term.cause}")
            while not finished.is_set():
                with contextlib.suppress(asyncio.CancelledError):
                    await finished.wait()

    async def run() -> None:
        if args[0] == "lead":
            await tenure.campaign_async(args[1], work, never_exit=True)
        elif args[0] == "try":
            async with tenure.lead_async(args[1], timeout=0, never_exit=True) as term:
                await work(term)
        elif args[0] == "once":
            finished_job(await tenure.once_async(args[1], args[2], work, never_exit=True))
        else:
            await tenure.shards_async(args[1], int(args[2]), work, never_exit=True)

    call = asyncio.create_task(run())
    loop = asyncio.get_running_loop()
    read_commands(lambda line: loop.call_soon_threadsafe(obey, line, call.cancel))
    with contextlib.suppress(asyncio.CancelledError):
        await call


if __name__ == "__main__":
    logging.getLogger("tenure").addHandler(Troubles())
    try:
        if sys.argv[1] == "--asyncio":
            asyncio.run(with_asyncio(sys.argv[2:]))
        else:
            with_threads(sys.argv[1:])
    except tenure.Taken:
        say("taken")
    except (tenure.Error, RuntimeError) as err:
        say("unreachable" if getattr(err, "code", "") == "unreachable" else f"error {err}")
        sys.exit(1)
