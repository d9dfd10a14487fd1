package guard

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// runScript runs a bash script in a new directory, and waits until it prints "ready". The function next returns its next line of output,
// or "" at the end.
func runScript(t *testing.T, script string) (pr *Process, next func() string) {
	t.Helper()
	return runScriptWith(t, testenv.Program(t, "bash", "bash"), script)
}

func runScriptWith(t *testing.T, bash, script string) (pr *Process, next func() string) {
	t.Helper()
	r, w, err := os.Pipe()
	testenv.Check(t, err)
	t.Cleanup(func() { _ = r.Close() })
	testenv.Check(t, r.SetReadDeadline(time.Now().Add(patience)))
	// The function "started" waits until a process of the script's session has executed a program.
	const started = `started() { until grep -qs "^[0-9]* ($1) . [0-9]* [0-9]* $$ " /proc/[0-9]*/stat; do sleep 0.01; done; }; `
	cmd := Command{Args: []string{bash, "-c", started + script}, Dir: t.TempDir(), NoTerminal: true}
	pr, err = startPool(t).Run(t.Context(), cmd, Streams{Out: w}, in(time.Hour))
	testenv.Check(t, err)
	testenv.Check(t, w.Close())
	lines := bufio.NewScanner(r)
	next = func() string {
		lines.Scan()
		testenv.Check(t, lines.Err())
		return lines.Text()
	}
	if line := next(); line != "ready" {
		t.Fatalf("the script printed %q", line)
	}
	return pr, next
}

func TestAStopSparesALogger(t *testing.T) {
	const script = `exec > >(exec tee); trap 'sleep 0.1; echo cleaned; exit' TERM INT
		started tee; sleep 1000 & started sleep; echo ready; wait`
	for name, stop := range map[string]func(*Process){
		"TERM": func(pr *Process) { pr.Stop(time.Hour) },
		"INT":  func(pr *Process) { _ = pr.Signal(syscall.SIGINT) },
	} {
		t.Run(name, func(t *testing.T) {
			pr, next := runScript(t, script)
			stop(pr)
			if line := next(); line != "cleaned" {
				t.Errorf("the script printed %q, and ended with %+v", line, pr.Wait())
			}
		})
	}
}

func TestAStopSparesNoOtherReader(t *testing.T) {
	pr, next := runScript(t, `sleep 1000 | tee | { trap 'echo stopped; exit' TERM; started tee; echo ready; cat; echo committed; }`)
	pr.Stop(time.Hour)
	if line := next(); line != "stopped" {
		t.Errorf("the reader printed %q", line)
	}
}

func TestALoggerWhosePipeStaysOpenDoesNotDelayAStop(t *testing.T) {
	pr, next := runScript(t, `exec > >(exec tee); started tee; echo ready; echo $$; exec sleep 1000`)
	pipe, err := os.OpenFile("/proc/"+next()+"/fd/1", os.O_WRONLY, 0)
	testenv.Check(t, err)
	defer pipe.Close()
	pr.Stop(patience)
	if exit := pr.Wait(); exit.Killed != NotKilled {
		t.Errorf("got %+v", exit)
	}
}

func TestAReloadSparesWorkers(t *testing.T) {
	// The subshell is a fork without a handler, and tail is its subprocess. The program head is no fork, so it gets the signal.
	const script = `trap 'reloaded=1' HUP USR1 USR2; mkfifo fifo; exec 3<>fifo
		(tail -f /dev/null; :) & worker=$!
		head -c 1 <&3 & other=$!
		started tail; started head; echo ready; until [ "$reloaded" ]; do sleep 0.01; done
		wait $other; kill $worker $(cat /proc/$worker/task/*/children); wait $worker; echo $?`
	master := filepath.Join(t.TempDir(), "master") // under this name, bash does not count as a shell
	testenv.Check(t, exec.CommandContext(t.Context(), "cp", testenv.Program(t, "bash", "bash"), master).Run())
	for _, sig := range []syscall.Signal{syscall.SIGHUP, syscall.SIGUSR2} {
		pr, next := runScriptWith(t, master, script)
		testenv.Check(t, pr.Signal(sig))
		if code := next(); code != "143" {
			t.Errorf("after %v, the worker exited with %q, want 143 for the script's own TERM", sig, code)
		}
	}
}

func TestAReloadEndsASubshellSoThatTheTrapRuns(t *testing.T) {
	pr, next := runScript(t, `trap 'echo reloaded; exit' HUP; (echo ready; sleep 1000; :)`)
	testenv.Check(t, pr.Signal(syscall.SIGHUP))
	if line := next(); line != "reloaded" {
		t.Errorf("the script printed %q", line)
	}
}

func TestAStopEndsALoggerThatItsScriptWaitsFor(t *testing.T) {
	pr, next := runScript(t, `trap 'echo cleaned; exit' TERM; mkfifo fifo; exec 3<>fifo; (started tee; echo ready) & tee <fifo`)
	pr.Stop(time.Hour)
	if line := next(); line != "cleaned" {
		t.Errorf("the script printed %q", line)
	}
}
