"""The client where threads are greenlets. It needs gevent, eventlet, and TENURE_BIN."""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
import textwrap
import unittest

PATCHES = (
    "from gevent import monkey; monkey.patch_all()",
    "import eventlet; eventlet.monkey_patch()",
)


class GreenTest(unittest.TestCase):
    def check(self, program: str, want: str) -> None:
        """Run a program under each library, patched before and after the import of the client."""
        for patch in PATCHES:
            for start in f"{patch}\nimport tenure", f"import tenure\n{patch}":
                with self.subTest(start), tempfile.TemporaryDirectory() as folder:
                    text = f"{start}\nimport os, threading, time\n{textwrap.dedent(program)}"
                    env = {**os.environ, "TENURE_STORE": f"sqlite:{folder}/db", "TENURE_AGENT": ""}
                    result = subprocess.run(
                        [sys.executable, "-uc", text],
                        env=env,
                        capture_output=True,
                        text=True,
                        timeout=120,
                    )
                    self.assertEqual((result.returncode, result.stdout), (0, want), result.stderr)

    def test_greenlets_lead_try_and_run_jobs(self) -> None:
        program = """
            with tenure.Election("job", ttl=600) as a, tenure.Election("job", ttl=600) as b:
                while not a.held() and not b.held():
                    time.sleep(0.01)
                try:
                    with tenure.lead("job", timeout=0):
                        print("two leaders")
                except tenure.Taken:
                    print(tenure.once("report", "@yearly", lambda term: None).state)
            """
        self.check(program, "done\n")

    def test_calls_share_an_agent_that_is_still_starting(self) -> None:
        program = """
            subprocess, agents = tenure._agent.subprocess, []
            def start(*args, start=subprocess.Popen, **options):
                time.sleep(0.1)  # The library's own Popen switches greenlets only now and then.
                agents.append(start(*args, **options))
                return agents[-1]
            subprocess.Popen = start
            threads = [threading.Thread(target=tenure.leader, args=(name,)) for name in "abc"]
            for thread in threads:
                thread.start()
            for thread in threads:
                thread.join()
            print(len(agents))
            """
        self.check(program, "1\n")

    def test_exit_from_a_signal_handler_in_any_greenlet_of_the_client(self) -> None:
        program = """
            import signal, sys
            def interrupt(frame, event, _):
                caller = frame.f_back.f_globals["__name__"] if frame.f_back else ""
                if event == "call" and caller in ("tenure._threads", "tenure._watchdog"):
                    if threading.current_thread().name == name:
                        sys.setprofile(None)
                        signal.raise_signal(signal.SIGTERM)
            signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
            for name in "tenure", "tenure-exit", "job":
                election = tenure.Election("job", lambda term: term.ended.wait(), ttl=600)
                try:
                    sys.setprofile(interrupt)
                    election.start()
                    time.sleep(60)
                except SystemExit:
                    print(name)
                election.stop()
            """
        self.check(program, "tenure\ntenure-exit\njob\n")

    def test_exit_that_interrupts_a_request_or_its_answer_loses_no_run(self) -> None:
        program = """
            import signal, sys
            def interrupt(frame, event, function):
                global left
                name = function.__name__ if event == "c_return" else frame.f_code.co_name
                if name == call and event in ("call", "c_return"):
                    if (left := left - 1) == 0:
                        sys.setprofile(None)
                        signal.raise_signal(signal.SIGTERM)
            def job():
                store = f"{os.environ['TENURE_STORE']}-{call}{nth}"  # So a new agent starts.
                print(tenure.once("job", "@yearly", runs.append, ttl=600, store=store).state)
            signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
            tenure._agent.HELLO_WAIT = 600
            # The agent's start, its hello, the hello of the call, and the ask that begins the run.
            for call, nth in ("socketpair", 1), ("_handle", 1), ("_handle", 3), ("send", 3):
                thread, left, runs = threading.Thread(target=job), nth, []
                try:
                    sys.setprofile(interrupt)
                    thread.start()
                    time.sleep(60)
                except SystemExit:
                    pass
                thread.join()
                print(len(runs))
            """
        self.check(program, "done\n1\n" * 4)

    def test_exit_that_interrupts_the_stop_of_a_shard_does_not_lose_it(self) -> None:
        program = """
            import signal, subprocess, sys
            def interrupt(frame, event, _):
                if frame.f_code.co_name == "_handle" and frame.f_locals["line"]["ev"] == "stop":
                    sys.setprofile(None)
                    signal.raise_signal(signal.SIGTERM)
            def work(term):
                terms.setdefault(term.index, term)
                term.ended.wait()
            signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
            terms, stop = {}, threading.Event()
            options = {"ttl": 600, "stop": stop}
            thread = threading.Thread(target=tenure.shards, args=("g", 2, work), kwargs=options)
            thread.start()
            while len(terms) < 2:
                time.sleep(0.01)
            command = [os.environ["TENURE_BIN"], "depose", "g/0", "--yes"]
            depose = subprocess.Popen(command, stdout=subprocess.DEVNULL)
            try:
                sys.setprofile(interrupt)
                time.sleep(60)
            except SystemExit:
                print(terms[0].ended.wait(60), terms[1].held())
            stop.set()
            thread.join()
            depose.kill()
            depose.wait()
            """
        self.check(program, "True True\n")

    def test_exit_from_a_greenlet_of_the_work_arrives_once(self) -> None:
        program = """
            import sys
            def work(term):
                if "gevent" in sys.modules:
                    sys.modules["gevent"].spawn(sys.exit).get()
                else:
                    sys.modules["eventlet"].spawn(sys.exit).wait()
            election = tenure.Election("job", work, ttl=600)
            try:
                election.start()
                time.sleep(60)
            finally:
                election.stop()
                time.sleep(0.1)
                print("cleaned up")
            """
        self.check(program, "cleaned up\n")

    def test_a_fork_ends_the_work_and_the_wait_of_inherited_greenlets(self) -> None:
        program = """
            events = []
            def work(term):
                events.append("working")
                term.ended.wait()
                events.append(term.cause)
            def campaign():
                try:
                    tenure.campaign("job", work, ttl=600, stop=stop)
                except tenure.Error as err:
                    events.append(err.code)
            stop = threading.Event()
            threads = [threading.Thread(target=campaign, daemon=True) for _ in range(2)]
            for thread in threads:
                thread.start()
            while not events:
                time.sleep(0.01)
            if (child := os.fork()) == 0:
                while len(events) < 4:
                    time.sleep(0.01)
                print(*events)
                os._exit(0)
            os.waitpid(child, 0)
            print(*events)
            stop.set()
            for thread in threads:
                thread.join()
            """
        self.check(program, "working forked forked forked\nworking\n")
