//go:build unix

package clients

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

var (
	releasedClients = flag.String("released-clients", "", "absolute path of the directory clients of the last release")
	releasedTenure  = flag.String("released-tenure", "", "absolute path of the command of that release")
)

// bothWays runs a test with the clients of the release and today's command, and the other way round.
func bothWays(t *testing.T, test func(t *testing.T, clients, command string)) {
	if *releasedClients == "" {
		t.Skip(`"make clients" runs it`)
	}
	needCommand(t)
	if *releasedTenure == "" {
		t.Fatal("-released-clients needs -released-tenure")
	}
	t.Parallel()
	for name, pair := range map[string][2]string{
		"old clients, new agent": {*releasedClients, *tenurePath},
		"new clients, old agent": {todaysClients, *releasedTenure},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, pair[0], pair[1])
		})
	}
}

// unittestMain is "python -m unittest" without the tests of 0.11.0 that expect an agent to run without a store, or to repeat every lost run.
const unittestMain = `import unittest
outdated = "test_a_missing_store_and_hasty_work_are_logged", "test_an_interrupted_run_is_lost_and_runs_again"
class Loader(unittest.TestLoader):
    def getTestCaseNames(self, case):
        return [name for name in super().getTestCaseNames(case) if name not in outdated]
unittest.main(None, testLoader=Loader())`

// TestReleasesPassTheTestsOfTheClients runs the tests in which a client starts its own agent: terms,
// shards, errors, tries, jobs, peers, the shared agent, and an agent that dies. The current versions of these files must pass with the
// last release's agent, so a test that needs a newer agent belongs in another file.
func TestReleasesPassTheTestsOfTheClients(t *testing.T) {
	python, node := []string{"tests/test_agent.py", "tests/test_calls.py"}, []string{"test/start.test.js", "test/shared.test.js"}
	if testenv.FullBreadth() {
		python, node = append(python, "tests/test_leader.py"), append(node, "test/leader.test.js")
	}
	bothWays(t, func(t *testing.T, clients, command string) {
		probes := clientProbes(t, clients)
		for language, line := range map[string][]string{
			"python": append([]string{probes["python"][0], "-S", "-c", unittestMain}, python...),
			"node":   append([]string{probes["node"][0], "--test", "--test-timeout=180000"}, node...),
		} {
			t.Run(language, func(t *testing.T) {
				t.Parallel()
				cmd := testenv.Command(line...)
				var out testenv.Output
				cmd.Dir, cmd.Stdout, cmd.Stderr = filepath.Join(clients, language), &out, &out
				cmd.Env = append(os.Environ(), "TENURE_BIN="+command, "TENURE_AGENT=", "TENURE_STORE=",
					"PYTHONPATH=src:tests", "PYTHONDONTWRITEBYTECODE=1")
				if err := testenv.Run(t, cmd).Wait(); err != nil {
					t.Errorf("%q: %v\n%s", line, err, &out)
				}
			})
		}
	})
}

// TestReleasesHandOverThroughSockets lets each client lead until its agent stops. No lease expires
// within the test, so each successor shows that a client has understood the stop and has answered it.
func TestReleasesHandOverThroughSockets(t *testing.T) {
	bothWays(t, func(t *testing.T, clients, command string) {
		url := storeenv.Own(t, storeenv.SQLite).URL
		e := &election{t: t, name: "nightly", ttl: 5 * testenv.Patience, command: command}
		probes := clientProbes(t, clients)
		for kind, probe := range probes {
			e.add(kind, probe, url, true)
		}
		last := &term{}
		for range probes {
			last = e.after(last.token)
			e.ask(last, 0)
			e.awaitAnswers(last)
			testenv.Check(t, last.member.agent.Signal(syscall.SIGTERM))
			testenv.Eventually(t, "the end of the agent of "+last.member.kind, last.member.agent.HasEnded)
		}
		if breaches, held := e.breaches(); len(breaches) > 0 || held != len(probes) {
			t.Errorf("%d of %d clients have held a term; breaches: %q", held, len(probes), breaches)
		}
	})
}

// releasedEnds holds one way for a job to end for each word of the protocol that affects the outcome.
var releasedEnds = map[string]end{
	"give_up":  {kind: "job", function: "gives up", want: "try 1"},
	"patient":  {kind: "job", function: "blocks", event: "silence", want: "done"},
	"stay":     {kind: "job", function: "returns", program: "goes on", event: "TERM to all", want: "done"},
	"complete": {kind: "job", function: "returns", event: "TERM to a shared agent", want: "done"},
	"bye":      {kind: "job", function: "hangs", program: "exits", event: "TERM", want: "try 1"},
	"stop":     {kind: "job", function: "returns", program: "cancels", event: "TERM", want: "done"},
}

// TestReleasesAgreeOnHowAJobEnds plays those ends. 0.11.0 has another default for retries, so the calls choose a policy.
func TestReleasesAgreeOnHowAJobEnds(t *testing.T) {
	bothWays(t, func(t *testing.T, clients, command string) {
		probes := clientProbes(t, clients)
		clients, err := filepath.Abs(clients)
		testenv.Check(t, err)
		programs, err := filepath.Abs("testdata")
		testenv.Check(t, err)
		for runtime, line := range map[string][]string{
			"threads": {probes["python"][0], programs + "/ends.py", "threads"},
			"node":    {probes["node"][0], programs + "/ends.cjs", "node"},
		} {
			for word, e := range releasedEnds {
				t.Run(runtime+"/"+word, func(t *testing.T) {
					t.Parallel()
					testenv.Check(t, testenv.Retry(t, func(scale testenv.Scale) error {
						s := newScene(t, clients, "lost")
						testenv.Check(t, os.WriteFile(s.dir+"/agent", fmt.Appendf(nil, `echo $$ >pid; exec '%s' agent "$@"`, command), 0o600))
						return s.play(e, line, scale)
					}))
				})
			}
		}
	})
}
