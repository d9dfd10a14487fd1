"""Options without an effect, and due jobs that a program gives up."""

from __future__ import annotations

from test_agent import Case

import tenure


def typed() -> tenure.Outcome:
    """Only mypy reads it. It fails if the comment is unused."""
    outcome = tenure.once("job", 1, lambda term: term.token)
    _: str | None = outcome.value  # type: ignore[assignment]
    return outcome


class OptionsTest(Case):
    def test_an_empty_option_counts_as_absent(self) -> None:
        output = self.python("""
            with tenure.lead("job", id="a", ttl=600):
                print(tenure.leader("job", agent="", store=os.environ["TENURE_STORE"]).member)
                print(tenure.leader("job", store="").member)
            """)
        self.assertEqual(output, "a\na\n")

    def test_a_zero_gets_one_warning(self) -> None:
        output = self.python("""
            stop = threading.Event()
            stop.set()
            for _ in range(2):
                tenure.shards("group", 2, print, stop=stop, max=0, weight=0)
            print(len(logs), logged("max=0"), logged("weight=0"))
            """)
        self.assertEqual(output, "2 True True\n")


class DueTest(Case):
    def test_a_cancelled_call_names_its_job_only_if_that_is_due(self) -> None:
        output = self.python("""
            async def cancel(job, when):
                call = asyncio.create_task(tenure.once_async(job, "@yearly", print))
                await asyncio.sleep(0)
                while not when():
                    await asyncio.sleep(0.01)
                call.cancel()
                await asyncio.wait([call])
            def waits():
                return any(not k.session.due for k in list(tenure._agent.links))
            tenure.once("runs", "@yearly", lambda term: asyncio.run(cancel("runs", waits)))
            asyncio.run(cancel("due", lambda: True))
            print(logged("due job 'runs'"), logged("due job 'due'"))
            """)
        self.assertEqual(output, "False True\n")

    def test_an_exit_names_the_job_of_a_daemon_thread(self) -> None:
        mute = self.script("mute", "cat >/dev/null")
        output = self.python(f"""
            handler.emit = lambda record: print(record.trouble)
            def call():
                tenure.once("job", "@yearly", print, program={mute!r})
            threading.Thread(target=call, daemon=True).start()
            until(lambda: tenure._agent.links)
            """)
        self.assertEqual(output, "skipped\n")

    def test_stop_leaves_a_new_call_its_last_chance(self) -> None:
        output = self.python("""
            tenure._link._LAST_CHANCE = 600
            stop = threading.Event()
            stop.set()
            print(tenure.once("job", "@yearly", lambda term: None, stop=stop).state)
            """)
        self.assertEqual(output, "done\n")
