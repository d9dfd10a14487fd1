"""The record of a job has its result, even if the store is busy."""

from __future__ import annotations

import sys
import unittest

from test_agent import Case


class RecordTest(Case):
    @unittest.skipIf(sys.version_info < (3, 11), "ExceptionGroup needs Python 3.11")
    def test_the_record_names_the_errors_in_a_group(self) -> None:
        output = self.python("""
            def work(term):
                inner = ExceptionGroup("inner", [OSError("full"), OSError("full")])
                raise ExceptionGroup("steps", [inner, KeyError(1)])
            try:
                tenure.once("job", "@yearly", work, retry="never")
            except ExceptionGroup:
                print(tenure.once("job", "@yearly", work, retry="never").message)
            """)
        self.assertIn("steps (2 sub-exceptions): OSError: full; KeyError: 1", output)

    def test_a_program_that_stops_waits_until_the_store_has_the_result(self) -> None:
        output = self.python("""
            import sqlite3
            stop, free = threading.Event(), threading.Event()
            def work(term):
                path = os.environ["TENURE_STORE"].removeprefix("sqlite:")
                db = sqlite3.connect(path, timeout=60, check_same_thread=False)
                db.execute("BEGIN IMMEDIATE")
                threading.Timer(1, lambda: (free.set(), db.close())).start()
                stop.set()
                raise KeyError("broken")
            try:
                tenure.once("job", "@yearly", work, stop=stop, ttl=600)
            except KeyError:
                print(free.is_set(), tenure.once("job", "@yearly", work, retry="never").state)
            """)
        self.assertEqual(output, "True failed\n")

    def test_the_agent_records_a_result_after_its_program_has_exited(self) -> None:
        holder = self.folder / "hold.py"
        holder.write_text(
            "import sqlite3, sys, time\n"
            "db = sqlite3.connect(sys.argv[1], 60)\n"
            "db.execute('BEGIN IMMEDIATE')\n"
            "print(flush=True)\n"
            "time.sleep(4)  # Otherwise an agent gives the store 2 s.\n"
        )
        self.python(f"""
            import subprocess
            def exit_after(term):
                until(term._why)  # The work must not seem to have noticed a stop.
                with next(iter(tenure._agent.links)).lock:  # The result has been sent.
                    os._exit(0)
            def work(term):
                line = [sys.executable, "{holder}", "{self.folder}/tenure.db"]
                subprocess.Popen(line, stdout=subprocess.PIPE).stdout.readline()
                threading.Thread(target=exit_after, args=[term]).start()
            tenure.once("job", "@yearly", work)
            """)
        output = self.python("""print(tenure.once("job", "@yearly", print).here)""")
        self.assertEqual(output, "False\n")

    def test_a_slow_agent_is_killed_unless_it_has_got_a_result(self) -> None:
        output = self.python("""
            from tenure import _agent
            _agent._KILL_WAIT = -1
            def stop_frozen_agent():
                [process] = _agent._processes
                process.child.send_signal(signal.SIGSTOP)
                process.stop()
                _agent.reap()
                process.child.send_signal(signal.SIGCONT)
                print(process.child.wait())
                _agent._shared.clear()
                _agent.reap()
            with tenure.lead("job", timeout=0):
                pass
            stop_frozen_agent()
            tenure.once("job", "@yearly", lambda term: None)
            stop_frozen_agent()
            """)
        self.assertEqual(output, "-9\n0\n")

    def test_a_program_that_stops_waits_for_a_run_that_the_store_holds_back(self) -> None:
        output = self.python("""
            import sqlite3
            tenure.once("first", "@yearly", lambda term: None)
            path = os.environ["TENURE_STORE"].removeprefix("sqlite:")
            db = sqlite3.connect(path, timeout=60, check_same_thread=False)
            db.execute("BEGIN IMMEDIATE")
            stop = threading.Event()
            def stop_in_the_delay():
                until(lambda: any(k.session.delayed_at > 0 for k in list(tenure._agent.links)))
                stop.set()
                time.sleep(2.5)  # Longer than the last chance of a call.
                db.close()
            threading.Thread(target=stop_in_the_delay).start()
            print(tenure.once("job", "@yearly", lambda term: None, stop=stop).state)
            """)
        self.assertEqual(output, "done\n")
