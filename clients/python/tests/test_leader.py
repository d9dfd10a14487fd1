"""Asking who leads, and calls that wait for their own process, with a real command."""

from __future__ import annotations

from test_agent import Case


class LeaderTest(Case):
    def test_both_calls_name_the_leader_through_one_agent(self) -> None:
        output = self.python("""
            print(tenure.leader("job"), asyncio.run(tenure.leader_async("job")))
            with tenure.lead("job", id="a", endpoint="a:80", ttl=600) as term:
                want = tenure.Leader("a", "a:80", term.token)
                print(tenure.leader("job") == asyncio.run(tenure.leader_async("job")) == want)
            until(lambda: tenure.leader("job") is None)
            print(len(agents()), logs)
            """)
        self.assertEqual(output, "None None\nTrue\n1 []\n")

    def test_a_burst_fits_a_small_sidecar_and_outlasts_a_cancelled_caller(self) -> None:
        output = self.python("""
            import subprocess
            path = os.environ["TENURE_AGENT"] = os.environ["TENURE_BIN"] + ".sock"
            command = [os.environ["TENURE_BIN"], "agent", "--socket", path, "--max-clients", "2"]
            async def burst():
                calls = [asyncio.create_task(tenure.leader_async("job")) for _ in range(500)]
                await asyncio.sleep(0)
                calls.pop(0).cancel()
                print({leader.member for leader in await asyncio.gather(*calls)})
            with subprocess.Popen(command) as sidecar:
                try:
                    with tenure.Election("job", id="a", ttl=600) as election:
                        until(election.held)
                        print(election.leader().member)
                        asyncio.run(burst())
                finally:
                    sidecar.terminate()
            """)
        self.assertEqual(output, "a\n{'a'}\n")

    def test_an_old_agent_and_a_bad_name_are_errors(self) -> None:
        old = self.script("old", """echo '{"ev":"hello","v":1,"agent":"v0.6.0"}'; read -r line""")
        output = self.python(f"""
            for name, program in ("job", {old!r}), ("", None):
                try:
                    tenure.leader(name, program=program)
                except tenure.Error as err:
                    print(err.code, err)
            """)
        self.assertRegex(output, r"^version .*v0.6.0.*upgrade.*\ninvalid ")

    def test_an_agent_that_the_store_refuses_is_replaced(self) -> None:
        output = self.python("""
            def ask():
                try:
                    tenure.leader("job", store="nonsense:")
                except tenure.Error as err:
                    assert err.code == "store", err
                return set(agents())
            first = ask()
            print(ask() == first)
            tenure._agent._REFUSAL_LASTS = 0
            ask()
            print(len(ask() - first))
            """)
        self.assertEqual(output, "True\n1\n")

    def test_a_nested_lead_says_what_it_waits_for(self) -> None:
        output = self.python("""
            async def inner():
                async with tenure.lead_async("job"):
                    print("leads")
            async def main():
                async with tenure.lead_async("job", ttl=600):
                    waiting = asyncio.create_task(inner())
                    await asyncio.to_thread(until, lambda: logs)
                await waiting
            asyncio.run(main())
            print(*logs)
            """)
        self.assertRegex(output, r"^leads\n.*'job'.*this process.*nested")
