"""Work that outlives its term, in whole programs."""

from __future__ import annotations

import json
import socket
import subprocess
import sys
import textwrap
import threading
import unittest
from unittest import mock

from test_agent import LIMIT, PRELUDE, TENURE, Case

from tenure import _protocol

HOUR = 3_600_000
LOST = {"cause": "expired", "lost": True}
CLEAN = {"cause": "drained", "lost": False}
# Each function reports that it has begun, and then never returns.
WORK = """
import ctypes, faulthandler

def begin():
    os.write(1, b"begun\\n")

def sleeps(term):
    begin()
    time.sleep(600)

def holds_gil(term):
    libc = ctypes.PyDLL(None)
    libc.write(1, b"begun\\n", 6)
    while True:
        libc.sleep(600)

async def blocks(term):
    sleeps(term)

async def swallows(term):
    begin()
    while True:
        try:
            await asyncio.sleep(600)
        except asyncio.CancelledError:
            pass

def pauses():
    ctypes.PyDLL(None).system(b"sleep 3")  # Unlike sleep(3), no signal cuts this short.

def lingers(term):  # This one returns, but only long after the exit was due.
    begin()
    term.ended.wait()
    time.sleep(0.5)
"""
# On a busy machine the kernel timers could overtake the thread, whose message is being tested.
NO_TIMERS = "tenure._timers.create = lambda: None\n"
linux = unittest.skipUnless(sys.platform == "linux", "only Linux has the kernel timers")


class LateTest(Case):
    def start(self, program: str) -> subprocess.Popen[str]:
        command = [sys.executable, "-c", PRELUDE + WORK + textwrap.dedent(program)]
        child = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        limit = threading.Timer(LIMIT, child.kill)
        limit.start()
        self.addCleanup(limit.cancel)
        assert child.stdout
        return child

    def play(
        self, program: str, stop: dict[str, object] | None, left_ms: int = HOUR, **elected: object
    ) -> tuple[int, str]:
        """Grant a term, and end it with `stop` once the work has begun, or else hang up."""
        path = self.folder / "s"
        path.unlink(missing_ok=True)
        with socket.socket(socket.AF_UNIX) as server:
            server.bind(str(path))
            server.listen()
            server.settimeout(LIMIT)
            child = self.start(f"os.environ['TENURE_AGENT'] = {str(path)!r}\n{program}")
            with child, server.accept()[0] as conn, conn.makefile() as lines:

                def send(**event: object) -> None:
                    conn.sendall(json.dumps({"token": 7, "shard": "0", **event}).encode() + b"\n")

                send(ev="hello", v=1, ops=["due"])
                lines.readline()
                send(ev="elected", **{"stop_ms": 200, **elected})
                lines.readline()
                send(ev="valid", left_ms=left_ms)
                assert child.stdout
                self.assertEqual(child.stdout.readline(), "begun\n")
                if stop is None:
                    conn.shutdown(socket.SHUT_RDWR)
                elif stop:
                    send(ev="stop", **stop)
                errors = child.communicate()[1]
        return child.returncode, errors

    def assert_exits(self, result: tuple[int, str], what: str, frame: str) -> None:
        code, errors = result
        self.assertEqual(code, 1, errors)
        self.assertRegex(errors.splitlines()[-1], f"process exits.*{what}.*never_exit")
        self.assertIn(f" in {frame}", errors)

    def test_each_call_exits_after_a_loss(self) -> None:
        for program, what, frame in [
            ("with tenure.lead('e') as t: sleeps(t)", r"body of lead\(\) for 'e'", "sleeps"),
            ("tenure.campaign('e', sleeps)", "sleeps for 'e'", "sleeps"),
            ("tenure.shards('e', 1, sleeps)", "sleeps for shard 0 of 'e'", "sleeps"),
            ("tenure.once('e', 60, sleeps)", "sleeps", "sleeps"),
            ("tenure.Election('e', sleeps).start(); time.sleep(600)", "sleeps", "sleeps"),
            ("asyncio.run(tenure.campaign_async('e', swallows))", "swallows", "swallows"),
            ("asyncio.run(tenure.once_async('e', 60, swallows))", "swallows", "swallows"),
            (
                "async def main():\n async with tenure.lead_async('e') as t: await swallows(t)\n"
                "asyncio.run(main())",
                "body of lead_async",
                "swallows",
            ),
        ]:
            with self.subTest(program):
                self.assert_exits(self.play(NO_TIMERS + program, LOST), what, frame)

    def test_a_blocked_loop_exits_without_an_agent(self) -> None:
        for call in "campaign_async('e', blocks)", "once_async('e', 60, blocks)":
            with self.subTest(call):
                result = self.play(f"{NO_TIMERS}asyncio.run(tenure.{call})", None, 2000)
                self.assert_exits(result, "blocks", "sleeps")

    @linux
    def test_a_held_gil_exits_whatever_the_program_does_with_faulthandler(self) -> None:
        program = textwrap.dedent("""
            with tenure.lead("100%s") as term:
                faulthandler.dump_traceback_later(600)
                faulthandler.cancel_dump_traceback_later()
                holds_gil(term)
            """)
        longer_steps = "tenure._watchdog._STEP = 0.5\n"  # So a busy machine keeps their order.
        result = self.play(longer_steps + program, None, 2000, stop_ms=4000)
        self.assert_exits(result, "for '100%s'", "holds_gil")

    @linux
    def test_the_agent_kills_a_lost_job_that_holds_the_gil(self) -> None:
        with self.start("tenure.once('e', '@yearly', holds_gil, ttl=3)") as child:
            assert child.stdout
            self.assertEqual(child.stdout.readline(), "begun\n")
            subprocess.run([TENURE, "depose", "--yes", "e"], capture_output=True, timeout=LIMIT)
            errors = child.communicate()[1]
        self.assertEqual(child.returncode, -9, errors)
        self.assertRegex(errors, "kills process.*job e.*never_exit")

    def test_an_agent_with_a_socket_kills_nobody(self) -> None:
        program = """
            import json, socket, subprocess
            path = os.path.join(os.path.dirname(os.environ["TENURE_BIN"]), "s")
            agent = subprocess.Popen([os.environ["TENURE_BIN"], "agent", "-q", "--socket", path])
            conn = socket.socket(socket.AF_UNIX)
            until(lambda: conn.connect_ex(path) == 0)
            first = dict(op="once", v=1, job="e", schedule="@yearly", patient=True, ttl_ms=2000)
            conn.sendall(json.dumps({**first, "pid": os.getpid()}).encode() + b"\\n")
            for line in conn.makefile():
                if '"ev":"elected"' in line:
                    conn.sendall(b'{"op":"ask"}\\n')
                elif '"ev":"valid"' in line:
                    subprocess.run([os.environ["TENURE_BIN"], "depose", "--yes", "e"])
                elif '"ev":"stop"' in line:
                    break
            time.sleep(2.5)
            conn.close()
            agent.terminate()
            agent.wait()
            """
        self.python(program)

    def test_a_hung_leader_exits_after_a_clean_stop(self) -> None:
        result = self.play(f"{NO_TIMERS}tenure.campaign('e', sleeps)", CLEAN, hung_ms=1)
        self.assert_exits(result, "sleeps", "sleeps")

    def test_other_programs_live_on(self) -> None:
        def work(body: str, call: str = "campaign('e', work)") -> str:
            return f"def work(term):\n {body}\n os._exit(0)\ntenure.{call}"

        handle = "e = tenure.Election('e').start(); until(e.held); begin()\n"
        returned = "with tenure.lead('e') as t: begin()\ntime.sleep(0.5)"
        abandoned = textwrap.dedent("""
            loop = asyncio.new_event_loop()
            loop.run_until_complete(tenure.lead_async("e").__aenter__())
            loop.close()
            begin()
            time.sleep(3)
            """)
        for name, program, stop, left_ms in [
            ("never_exit", work("lingers(term)", "campaign('e', work, never_exit=True)"), LOST, 0),
            ("a shard after a clean stop", work("lingers(term)", "shards('e', 1, work)"), CLEAN, 0),
            ("deposed", work("lingers(term)"), {"cause": "deposed", "lost": True}, 0),
            ("disconnected", work("lingers(term)"), None, 0),
            ("a handle", handle + "pauses()", {}, 2000),
            (
                "a job",
                work("begin(); pauses()", "once('e', 60, work)"),
                {},
                2000,
            ),
            ("work that has returned", returned + "; time.sleep(2.5)", {}, 2000),
            ("a closed loop", abandoned, {}, 2000),
        ]:
            with self.subTest(name):
                self.assertEqual(self.play(program, stop, left_ms or HOUR)[0], 0)

    def test_a_forked_child_outlives_its_parent(self) -> None:
        program = textwrap.dedent("""
            with tenure.lead("e") as term:
                parent = os.getpid()
                if os.fork() == 0:
                    until(lambda: os.getppid() != parent)
                    time.sleep(0.5)
                    sys.exit("the child has ended normally")
                sleeps(term)
            """)
        code, errors = self.play(program, LOST)
        self.assertEqual((code, errors.splitlines()[-1]), (1, "the child has ended normally"))

    def test_work_has_the_whole_time_to_return(self) -> None:
        clock = mock.patch.object(_protocol, "now", return_value=(0, 0))
        with clock, mock.patch.object(_protocol, "uptime", return_value=100):
            for stop, want in (LOST, 103.25), (CLEAN, 100 + 3600 + 3.25):
                session = _protocol.Session(_protocol.BaseTerm, {"op": "lead"})
                session.feed(b'{"ev":"hello","v":1,"ops":["due"]}\n')
                session.feed(b'{"ev":"elected","token":7,"stop_ms":3250}\n')
                session.tick()
                session.feed(b'{"ev":"valid","token":7,"left_ms":3600000}\n')
                session.feed(json.dumps({"ev": "stop", "token": 7, **stop}).encode() + b"\n")
                self.assertEqual(session.terms[None, 7]._exit_at, want)
