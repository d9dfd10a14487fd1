"""Tries, jobs, handles and the shared agent, in whole programs with a real command."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import textwrap
import unittest

from test_agent import LIMIT, PRELUDE, TENURE, Case

import tenure


class TryTest(Case):
    def test_a_try_leads_if_free_and_names_the_leader_if_not(self) -> None:
        output = self.python("""
            async def attempt():
                async with tenure.lead_async("job", timeout=0) as term:
                    print(term.held())
            for _ in range(2):
                asyncio.run(attempt())
                with tenure.lead("job", timeout=0, id="a", endpoint="a:80", ttl=600):
                    try:
                        asyncio.run(attempt())
                    except TimeoutError as taken:
                        print(taken.leader.member, taken.leader.endpoint)
            print(len(agents()))
            """)
        self.assertEqual(output, "True\na a:80\n" * 2 + "1\n")

    def test_the_options_of_peers_reach_the_agent(self) -> None:
        output = self.python("""
            peers = {"ttl": 600, "peer_listen": "127.0.0.1"}
            with tenure.lead("job", timeout=0, peer_timeout=60, **peers) as term:
                print(term.held())
            for wrong in {"peer_timeout": 601}, {"peer_advertise": "127.0.0.1:70000"}:
                try:
                    with tenure.lead("job", timeout=0, **peers, **wrong):
                        pass
                except tenure.Error as err:
                    print(err.code)
            """)
        self.assertEqual(output, "True\ninvalid\ninvalid\n")

    def test_the_agent_confirms_the_heartbeat_and_peers(self) -> None:
        output = self.python("""
            import logging, sys
            logging.getLogger("tenure").addHandler(logging.StreamHandler(sys.stdout))
            with tenure.lead("job", timeout=0, ttl=600, heartbeat=60, peer_listen="127.0.0.1"):
                print("leads")
            """)
        self.assertIn("leads", output)
        self.assertNotIn("too old", output)


class OnceTest(Case):
    def test_one_call_runs_the_job_and_later_ones_find_its_record(self) -> None:
        output = self.python("""
            async def again(term):
                print("twice")
            def work(term):
                return term.at.month
            first = tenure.once("job", "@yearly", work, time_zone="UTC")
            second = asyncio.run(tenure.once_async("job", "@yearly", again, time_zone="UTC"))
            print(first.value, first.at.day, second.value)
            print(first.state, first.here, second.state, second.here, len(agents()))
            """)
        self.assertEqual(output, "1 1 None\ndone True done False 1\n")

    def test_a_failure_is_retried_recorded_and_raised(self) -> None:
        output = self.python("""
            def work(term):
                print(term.attempt)
                raise KeyError("broken")
            async def awork(term):
                work(term)
            options = dict(retries=1, retry_delay=0.01)
            for job, call in ("a", tenure.once), ("b", tenure.once_async):
                try:
                    asyncio.run(call(job, "@yearly", work if job == "a" else awork, **options))
                except KeyError:
                    print(tenure.once(job, "@yearly", work, retry="never").state)
            """)
        self.assertEqual(output, "1\n2\nfailed\n" * 2)

    def test_a_run_that_a_signal_handler_interrupts_is_repeated(self) -> None:
        output = self.python("""
            signal.signal(signal.SIGTERM, lambda *_: sys.exit())
            try:
                tenure.once("job", "@yearly", lambda term: signal.raise_signal(signal.SIGTERM))
            except SystemExit:
                print(tenure.once("job", "@yearly", lambda term: print("again")).state)
            """)
        self.assertEqual(output, "again\ndone\n")

    @unittest.skipIf(sys.version_info < (3, 12), "eager tasks need Python 3.12")
    def test_an_eager_task_that_never_waits_is_recorded(self) -> None:
        output = self.python("""
            async def work(term):
                print("runs")
            async def leave(term):
                sys.exit()
            async def main():
                asyncio.get_running_loop().set_task_factory(asyncio.eager_task_factory)
                for _ in range(2):
                    print((await tenure.once_async("job", "@yearly", work)).state)
                await tenure.campaign_async("election", leave)
            asyncio.run(main())
            """)
        self.assertEqual(output, "runs\ndone\ndone\n")


class FinalizationTest(Case):
    """Python halts daemon threads before it destroys a program's objects."""

    def exits_silently(self, text: str, *flags: str) -> None:
        program = "import asyncio, threading, time, tenure\n" + textwrap.dedent(text)
        command = [sys.executable, *flags, "-c", program]
        result = subprocess.run(command, capture_output=True, text=True, timeout=LIMIT)
        self.assertEqual((result.returncode, result.stderr), (0, ""))

    def test_a_destructor_stops_an_election(self) -> None:
        for start in "election.start()", "loop.call_soon_threadsafe(election.start)":
            with self.subTest(start):
                self.exits_silently(f"""
                    class Service:
                        def __del__(self):
                            self.election.stop()
                    loop = asyncio.new_event_loop()
                    threading.Thread(target=loop.run_forever, daemon=True).start()
                    # A function of this module would keep the service alive.
                    work = {{}}
                    exec("async def wait(term): await term.ended.wait()", work)
                    service = Service()
                    election = tenure.Election("job", work["wait"] if {"loop" in start} else None)
                    service.election = election
                    {start}
                    while not election.held():
                        time.sleep(0.01)
                    """)

    def test_a_generator_is_left_inside_lead(self) -> None:
        self.exits_silently("""
            def batches():
                with tenure.lead("job"):
                    yield
            rest = batches()
            next(rest)
            """)

    @unittest.skipIf(sys.version_info < (3, 15), "lazy imports need Python 3.15")
    def test_no_lazy_import_is_left_for_the_exit(self) -> None:
        lazy = "-X", "lazy_imports=all"
        self.exits_silently("tenure.Election('job')", *lazy)
        self.exits_silently("tenure.leader('job')", *lazy)
        os.environ["TENURE_BIN"] = self.script("mute", "while read -r _; do :; done")
        waits = """
            tenure.Election("job").start()
            while not tenure._agent.links:
                time.sleep(0.01)
            """
        self.exits_silently(waits, *lazy)


class ElectionTest(Case):
    def test_handles_share_an_agent_and_know_the_leader(self) -> None:
        output = self.python("""
            a = tenure.Election("job", id="a", endpoint="a:80", ttl=600).start()
            until(a.held)
            with tenure.Election("job", id="b", ttl=600) as b:
                until(b.leader)
                print(b.held(), b.leader() == tenure.Leader("a", "a:80", a.term().token))
                a.stop()
                until(b.held)
                print(a.held(), a.leader(), len(agents()))
            """)
        self.assertEqual(output, "False True\nFalse None 1\n")

    def test_failed_work_is_logged_and_async_work_is_awaited(self) -> None:
        output = self.python("""
            async def main():
                tries, working = [], asyncio.Event()
                async def work(term):
                    tries.append(term)
                    if len(tries) == 1:
                        raise KeyError
                    try:
                        working.set()
                        await asyncio.Event().wait()
                    finally:
                        await asyncio.sleep(0.05)
                        print("cleaned up")
                async with tenure.Election("job", work, ttl=600) as election:
                    await working.wait()
                    print(election.held(), logged("has failed"))
                print(election.held())
            asyncio.run(main())
            """)
        self.assertEqual(output, "True True\ncleaned up\nFalse\n")

    def test_errors_at_the_start_are_logged_once_and_the_campaign_goes_on(self) -> None:
        mended, tries = self.folder / "mended", self.folder / "tries"
        tries.touch()
        text = f'echo >>"{tries}"; [ -e "{mended}" ] && exec "{TENURE}" "$@"'
        output = self.python(f"""
            with tenure.Election("job", program={self.script("late", text)!r}) as election:
                until(lambda: os.path.getsize({str(tries)!r}) > 5)
                open({str(mended)!r}, "w").close()
                until(election.held)
            print(sum("cannot run" in line for line in logs))
            """)
        self.assertEqual(output, "1\n")

    def test_the_history_has_the_error_of_the_work(self) -> None:
        self.python("""
            import contextlib, subprocess
            def work(term):
                raise KeyError("broken")
            async def body():
                async with tenure.lead_async("c") as term:
                    work(term)
            def recorded(name):
                command = [os.environ["TENURE_BIN"], "history", name]
                return b"KeyError: 'broken'" in subprocess.run(command, capture_output=True).stdout
            with tenure.Election("a", work):
                with contextlib.suppress(KeyError), tenure.lead("b") as term:
                    work(term)
                with contextlib.suppress(KeyError):
                    asyncio.run(body())
                with contextlib.suppress(KeyError):
                    tenure.campaign("d", work)
                until(lambda: all(map(recorded, "abcd")))
            """)


class SharingTest(Case):
    def test_a_forked_child_starts_its_own_agent(self) -> None:
        output = self.python("""
            election = tenure.Election("job", ttl=600).start()
            until(election.held)
            if os.fork() == 0:
                print(election.held(), election.leader())
                with election:
                    until(election.leader)
                sys.exit()
            os.wait()
            print(election.held(), len(agents()))
            """)
        self.assertEqual(output, "False None\nTrue 2\n")

    def test_an_idle_agent_that_has_died_is_replaced(self) -> None:
        output = self.python("""
            tenure.once("a", "@yearly", lambda term: None)
            os.kill(agents()[0], signal.SIGKILL)
            os.waitpid(agents()[0], 0)
            print(tenure.once("b", "@yearly", lambda term: None).state, len(agents()))
            """)
        self.assertEqual(output, "done 2\n")

    def test_without_a_folder_for_the_socket_each_call_has_its_own_agent(self) -> None:
        program = self.script("bare", f'TMPDIR=/missing XDG_RUNTIME_DIR= exec "{TENURE}" "$@"')
        with tenure.lead("job", program=program, ttl=600) as term:
            self.assertTrue(term.held())

    def test_process_1_waits_for_its_agent_even_if_work_goes_on(self) -> None:
        box = ["unshare", "--pid", "--fork", "--kill-child"]
        if not shutil.which("unshare") or subprocess.run([*box, "true"]).returncode:
            self.skipTest("it needs Linux and root")
        ended = self.folder / "ended"
        program = self.script("slow", f'"{TENURE}" "$@" && sleep 0.2 && touch "{ended}"')
        text = f"""
            tenure._agent.EXIT_WAIT = {LIMIT}  # The machine may stall.
            work = lambda term: time.sleep({LIMIT})
            until(tenure.Election("job", work, program={program!r}, ttl=600).start().held)
            """
        self.python(text, *box)
        self.assertTrue(ended.exists())


class NeverSilentTest(Case):
    def test_hasty_work_is_logged(self) -> None:
        self.python("""
            codes = set()
            handler.emit = lambda record: codes.add(getattr(record, "trouble", None))
            with tenure.Election("job", lambda term: None):
                until(lambda: "hasty" in codes)
            """)

    def test_uwsgi_without_threads_is_logged(self) -> None:
        if not shutil.which("uwsgi"):
            self.skipTest("it needs uWSGI")
        code = "import os, tenure; os.write(1, b'loaded\\n'); "
        code += "tenure.Election('job').start(); os._exit(0)"
        command = ["uwsgi", "--plugin", "python3", "--socket", f"{self.folder}/s", "--need-app"]
        command += ["--pythonpath", os.path.dirname(tenure.__path__[0]), "--eval", code]
        env = {**os.environ, "TENURE_AGENT": f"{self.folder}/none"}
        for flags in [], ["--enable-threads"]:
            run = subprocess.run(command + flags, env=env, capture_output=True, timeout=LIMIT)
            output = run.stdout + run.stderr
            if b"loaded\n" not in output:
                self.skipTest("it needs uWSGI's plugin for Python")
            disabled = b"threads support is disabled" in output
            self.assertEqual(b"tenure: uWSGI runs no threads" in output, disabled, output)

    def test_a_swallowed_cancellation_is_repeated_and_reported(self) -> None:
        output = self.python("""
            async def main():
                try:
                    async with tenure.lead_async("job", ttl=600, never_exit=True):
                        os.kill(agents()[-1], signal.SIGKILL)
                        try:
                            await asyncio.Event().wait()
                        except asyncio.CancelledError:
                            await asyncio.Event().wait()
                except tenure.TermEnded:
                    until(lambda: logged("goes on after its term"))
                    print("ended")
            asyncio.run(main())
            """)
        self.assertEqual(output, "ended\n")

    def test_a_blocked_loop_sees_the_end_and_gets_the_blame(self) -> None:
        output = self.python("""
            async def main():
                async with tenure.lead_async("job", ttl=2, never_exit=True) as term:
                    until(term.ended.is_set)
                    time.sleep(1)  # Longer than the client's own timers.
            asyncio.run(main())
            print(logged("this program did not run"))
            """)
        self.assertEqual(output, "True\n")

    def test_a_failure_of_the_client_reaches_the_caller(self) -> None:
        output = self.python("""
            import select
            def refuse(*_):
                raise NotImplementedError
            async def main():
                asyncio.get_running_loop().add_reader = refuse
                await tenure.campaign_async("job", asyncio.sleep)
            select.poll = refuse
            for call in lambda: asyncio.run(main()), lambda: tenure.campaign("job", print):
                try:
                    call()
                except tenure.Error as err:
                    print(err.code, type(err.__cause__).__name__)
            """)
        self.assertEqual(output, "internal NotImplementedError\n" * 2)

    def test_work_that_would_not_run_and_bad_options_are_refused(self) -> None:
        async def work(_: object) -> None:
            self.fail("it has run")

        for call, message in (
            (lambda: tenure.campaign("job", work), "_async"),
            (lambda: tenure.campaign("job", lambda term: work(term)), "_async"),
            (lambda: tenure.shards("job", 2, work), "_async"),
            (lambda: tenure.once("job", 1, work), "_async"),
            (lambda: tenure.campaign("job", lambda _: (yield)), "generator"),
            (lambda: tenure.once("job", 0, print), "positive"),
            (lambda: tenure.Election("job", work).start(), "event loop"),
            (lambda: tenure.Election(""), "not empty"),
            (lambda: tenure.Election("job", id=7), "type str"),  # type: ignore[arg-type]
            (lambda: tenure.Election("job", tll=1), "unknown option"),  # type: ignore[call-arg]
        ):
            with self.assertRaisesRegex((TypeError, ValueError, RuntimeError), message):
                call()


class OutageTest(Case):
    def test_only_a_crash_of_the_last_member_is_recorded_as_a_failure(self) -> None:
        lead = 'with tenure.lead("{name}", ttl=600):\n    {end}'
        ends = {
            "returns": (lead, "pass", False),
            "exits": (lead, "sys.exit(0)", False),
            "raises": (lead, "raise KeyError", True),
            "killed": (lead, "os.kill(os.getpid(), signal.SIGKILL)", True),
            "group": ('tenure.shards("{name}", 2, lambda _: {end})', "os._exit(1)", True),
        }
        for name, (program, end, failed) in ends.items():
            with self.subTest(name):
                # The agent shares the program's stderr, so this also waits for the agent.
                command = [sys.executable, "-c", PRELUDE + program.format(name=name, end=end)]
                subprocess.run(command, capture_output=True, timeout=LIMIT)
                status = subprocess.getoutput(f'"{TENURE}" status {name}')
                self.assertEqual("outage:" in status, failed, status)
