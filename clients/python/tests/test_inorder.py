"""Jobs that run their times in order. They need an agent that is newer than 0.11.0."""

from __future__ import annotations

import textwrap

from test_agent import Case


class InOrderTest(Case):
    def with_backlog(self, text: str) -> str:
        """Run a program after at least two times of a job have become outstanding."""
        return self.python(
            textwrap.dedent("""
            def call(work, once=tenure.once):
                # On a slow machine, a call can reach the next scheduled time first.
                while True:
                    try:
                        outcome = once("bill", 1, work, in_order=True)
                        if outcome.state == "done" or stop.is_set():
                            return outcome
                    except tenure.Error as err:
                        if err.code != "unreachable":
                            raise
            def offset(at):
                return (at - first).seconds
            stop = threading.Event()
            first = call(lambda term: None).at
            until(lambda: time.time() >= first.timestamp() + 2)
            runs = []
            """)
            + textwrap.dedent(text)
        )

    def test_each_outstanding_time_runs_and_learns_the_previous_one(self) -> None:
        output = self.with_backlog("""
            async def work(term):
                runs.append((offset(term.previous), offset(term.at)))
            outcome = call(work, lambda *a, **k: asyncio.run(tenure.once_async(*a, **k)))
            print(runs[:2], offset(outcome.at) == len(runs))
            """)
        self.assertEqual(output, "[(0, 1), (1, 2)] True\n")

    def test_a_failure_blocks_later_calls(self) -> None:
        output = self.with_backlog("""
            for work in lambda term: 1 / 0, print:
                try:
                    call(work)
                except ZeroDivisionError:
                    print("failed")
                except tenure.Error as err:
                    print(err.code, "--skip" in str(err))
            """)
        self.assertEqual(output, "failed\nout_of_order True\n")

    def test_a_stopping_program_gets_no_further_time(self) -> None:
        output = self.with_backlog("""
            until(lambda: time.time() >= first.timestamp() + 3)
            once = lambda *a, **k: tenure.once(*a, stop=stop, **k)
            print(call(lambda term: (print(offset(term.at)), stop.set()), once).state)
            stop.clear()
            try:
                call(lambda term: (print(offset(term.at)), sys.exit()))
            except SystemExit:
                print("exits")
            call(lambda term: runs.append(offset(term.at)))
            print(runs[0])
            """)
        self.assertEqual(output, "1\npending\n2\nexits\n3\n")

    def test_a_wrong_limit_is_refused(self) -> None:
        output = self.python("""
            for limit in 0, 100001, "true":
                try:
                    tenure.once("bill", "@yearly", print, in_order=limit)
                except (tenure.Error, TypeError) as err:
                    print("in_order" in str(err))
            """)
        self.assertEqual(output, "True\n" * 3)
