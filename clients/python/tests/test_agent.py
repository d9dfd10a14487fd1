"""The public API against the real command in TENURE_BIN, over SQLite."""

from __future__ import annotations

import asyncio
import os
import queue
import signal
import subprocess
import sys
import tempfile
import textwrap
import threading
import unittest
from pathlib import Path
from unittest import mock

import tenure
from tenure import _agent

LIMIT = 120  # Only a failing test waits this long.
TENURE = os.environ.get("TENURE_BIN", "tenure")
PRELUDE = """
import asyncio, logging, os, signal, sys, threading, time, tenure

logs = []  # The client's warnings.
handler = logging.Handler()
handler.emit = lambda record: logs.append(record.getMessage())
logging.getLogger("tenure").addHandler(handler)

def until(condition):
    while not condition():
        time.sleep(0.01)

def logged(text):
    return any(text in line for line in logs)

def agents():
    with open(os.path.join(os.path.dirname(os.environ["TENURE_BIN"]), "pids")) as pids:
        return [int(pid) for pid in pids]
"""


class Case(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.pids = self.folder / "pids"
        self.pids.touch()
        program = self.script("tenure", f'echo $$ >>"{self.pids}"; exec "{TENURE}" "$@"')
        store = f"sqlite:{self.folder}/tenure.db"
        patch = mock.patch.dict(os.environ, TENURE_STORE=store, TENURE_BIN=program, TENURE_AGENT="")
        patch.start()
        self.addCleanup(patch.stop)

    def tearDown(self) -> None:
        for process in _agent._processes:
            if process.stopped and not process.is_ending():  # The call has given up the wait.
                process.child.wait(LIMIT)
        with self.assertRaises(ChildProcessError, msg="an agent runs or is a zombie"):
            os.waitpid(-1, os.WNOHANG)

    def script(self, name: str, text: str) -> str:
        path = self.folder / name
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o700)
        return str(path)

    def kill_agent(self) -> None:
        os.kill(int(self.pids.read_text().split()[-1]), signal.SIGKILL)

    def python(self, text: str, *before: str) -> str:
        """Run a program. Its agent shares its stderr, so an orphan fails the test."""
        command = [*before, sys.executable, "-c", PRELUDE + textwrap.dedent(text)]
        result = subprocess.run(command, capture_output=True, text=True, timeout=LIMIT)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout


class AgentTest(Case):
    def test_one_leads_at_a_time_and_an_exception_resigns(self) -> None:
        with self.assertRaises(KeyError), tenure.lead("job", ttl=600) as first:
            with self.assertRaises(TimeoutError), tenure.lead("job", timeout=0.2):
                self.fail("two leaders")
            self.assertTrue(first.held())
            raise KeyError
        self.assertEqual((first.held(), first.cause), (False, "resigned"))
        with tenure.lead("job", timeout=LIMIT) as second:
            self.assertGreater(second.token, first.token)

    def test_ctrl_c_ends_the_wait(self) -> None:
        output = self.python("""
            import signal
            signal.signal(signal.SIGALRM, signal.default_int_handler)
            with tenure.lead("job", ttl=600):
                try:
                    signal.setitimer(signal.ITIMER_REAL, 0.2)
                    with tenure.lead("job"):
                        print("two leaders")
                except KeyboardInterrupt:
                    print("interrupted")
            """)
        self.assertEqual(output, "interrupted\n")

    def test_a_forked_child_neither_leads_nor_disturbs_its_parent(self) -> None:
        output = self.python("""
            import os, sys
            def files():
                return sum(os.path.exists(f"/dev/fd/{fd}") for fd in range(64))
            before = files()
            with tenure.lead("job", ttl=600) as term:
                if os.fork() == 0:
                    print(term.held(), term.ended.is_set(), term.cause, files() - before)
                    sys.exit()
                os.wait()
                print(term.ended.wait(0.1), term.held())
            """)
        self.assertEqual(output, "False True forked 0\nFalse True\n")

    def test_garbage_collection_keeps_the_seat_and_exit_frees_it(self) -> None:
        output = self.python("""
            import gc
            term = tenure.lead("job", ttl=600).__enter__()
            gc.collect()
            print(term.ended.wait(0.1), term.held())
            """)
        self.assertEqual(output, "False True\n")
        with tenure.lead("job", timeout=LIMIT) as term:
            self.assertTrue(term.held())

    def test_a_campaign_replaces_a_killed_agent_after_the_work(self) -> None:
        stop = threading.Event()
        tokens = []

        def work(term: tenure.Term) -> None:
            tokens.append(term.token)
            if len(tokens) == 2:
                stop.set()
                return
            self.kill_agent()
            self.assertTrue(term.ended.wait(LIMIT))
            self.assertFalse(term.held())

        with self.assertLogs("tenure", "WARNING"):
            tenure.campaign("job", work, stop=stop, ttl=2)
        self.assertGreater(tokens[1], tokens[0])

    def test_an_error_in_one_shard_ends_the_others_and_waits_for_them(self) -> None:
        started = threading.Barrier(3)
        ended: queue.Queue[tuple[str | None, bool]] = queue.Queue()

        def work(term: tenure.Term) -> None:
            started.wait(LIMIT)
            if term.index == 0:
                raise KeyError
            term.ended.wait(LIMIT)
            ended.put((term.cause, term.held()))

        with self.assertRaises(KeyError):
            tenure.shards("orders", 3, work, ttl=30)
        self.assertEqual(list(ended.queue), [("cancelled", False)] * 2)

    def test_the_end_of_the_term_cancels_the_body(self) -> None:
        async def main() -> None:
            with self.assertRaises(tenure.TermEnded) as caught:
                async with tenure.lead_async("job", ttl=600) as term:
                    self.kill_agent()
                    await asyncio.sleep(LIMIT)
            self.assertEqual(caught.exception.code, "disconnected")
            self.assertTrue(term.ended.is_set())
            if sys.version_info >= (3, 11):
                task = asyncio.current_task()
                self.assertEqual(task and task.cancelling(), 0)

        asyncio.run(main())

    def test_cancellation_ends_the_wait_and_passes_through_the_body(self) -> None:
        async def rival() -> None:
            async with tenure.lead_async("job"):
                self.fail("two leaders")

        async def main() -> None:
            async with tenure.lead_async("job", ttl=600):
                with self.assertRaises(asyncio.TimeoutError):
                    await asyncio.wait_for(rival(), 0.2)
                with self.assertRaises(TimeoutError):
                    async with tenure.lead_async("job", timeout=0.1):
                        self.fail("two leaders")
                task = asyncio.current_task()
                assert task
                task.cancel()
                await asyncio.sleep(LIMIT)

        with self.assertRaises(asyncio.CancelledError):
            asyncio.run(main())

    def test_errors_name_the_remedy(self) -> None:
        old = self.script("old", "exit 2")
        cases: list[tuple[tenure.Options, str]] = [
            ({"program": self.folder / "missing"}, "No such file.*go install"),
            ({"program": old}, "too old.*go install"),
            ({"agent": self.folder / "missing"}, "tenure agent --socket"),
            ({"agent": self.folder / ("x" * 200)}, "too long"),
            ({"store": "nonsense:"}, "nonsense"),
        ]
        for options, message in cases:
            with self.assertRaisesRegex(tenure.Error, message), tenure.lead("job", **options):
                self.fail("elected")
