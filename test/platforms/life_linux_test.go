package platforms

import (
	"errors"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// ordinaryLife runs inside a container. It tests hand-overs and jobs over the local store.
func ordinaryLife(t *testing.T) {
	for name, test := range map[string]func(*testing.T){
		"TERM":   func(t *testing.T) { handOver(t, syscall.SIGTERM) },
		"kill":   func(t *testing.T) { handOver(t, syscall.SIGKILL) },
		"freeze": func(t *testing.T) { handOver(t, syscall.SIGSTOP) },
		"cron":   cronRunsEachTimeOnce,
		"once":   onceRunsOnce,
	} {
		t.Run(name, func(t *testing.T) {
			home := t.TempDir()
			t.Setenv("HOME", home)
			t.Setenv("TENURE_STORE", "local")
			t.Chdir(home)
			test(t)
		})
	}
}

// start starts a member. If the test fails, it prints the member's log.
func start(t *testing.T, args ...string) (*testenv.Process, *testenv.Output) {
	out := new(testenv.Output)
	cmd := testenv.Command(append([]string{"tenure"}, args...)...)
	cmd.Stdout, cmd.Stderr = out, out
	cmd.WaitDelay = time.Second // a guard that hangs keeps the pipe open
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%q:\n%s", args, out)
		}
	})
	return testenv.Run(t, cmd), out
}

// written returns the text of a file that the work may not have created yet.
func written(t *testing.T, file string) string {
	text, err := os.ReadFile(file)
	if !errors.Is(err, os.ErrNotExist) {
		testenv.Check(t, err)
	}
	return string(text)
}

// handOver sends a signal to the leader, and checks that all its workers have stopped before the next leader's begin.
func handOver(t *testing.T, signal syscall.Signal) {
	member := func(id string) (*testenv.Process, *testenv.Output) {
		// The "exit" keeps the shell as a parent, as under npm.
		return start(t, "run", "app", "--id", id, "--", "sh", "-c", `"$@"; exit`, "sh", testBinary, workArgument, strconv.Itoa(ancestors))
	}
	awaitWork := func(id string) {
		for _, worker := range workers {
			testenv.Eventually(t, id+"'s worker "+worker, func() bool { return strings.Count(written(t, workLog), id+" "+worker) >= 20 })
		}
	}
	a, _ := member("a")
	awaitWork("a")
	b, log := member("b")
	log.Await(t, b, "a leads", 1)
	if signal == syscall.SIGSTOP {
		freeze(t, a)
	} else {
		testenv.Check(t, a.Signal(signal))
	}
	awaitWork("b")

	_, afterwards, _ := strings.Cut(written(t, workLog), "\nb ")
	for _, worker := range workers {
		if late := strings.Count(afterwards, "\na "+worker); late > 0 {
			t.Errorf("a's worker %q wrote %d lines after b had begun", worker, late)
		}
	}
}

// freeze stops a member. One that stopped in the middle of a commit would block the store, so freeze holds SQLite's write lock meanwhile.
func freeze(t *testing.T, member *testenv.Process) {
	index, err := os.OpenFile(".local/state/tenure/tenure.db-shm", os.O_RDWR, 0)
	testenv.Check(t, err)
	lock := syscall.Flock_t{Type: syscall.F_WRLCK, Start: 120, Len: 1} // see https://sqlite.org/walformat.html
	testenv.Eventually(t, "the write lock", func() bool { return syscall.FcntlFlock(index.Fd(), syscall.F_SETLK, &lock) == nil })
	testenv.Check(t, errors.Join(member.Freeze(t.Context()), index.Close()))
}

func cronRunsEachTimeOnce(t *testing.T) {
	testenv.Check(t, os.WriteFile("crontab", []byte("# tenure: tick\n@every 2s echo \"$TENURE_SCHEDULED\" >>\"$HOME/ticks\"\n"), 0o600))
	for range 2 {
		start(t, "cron", "crontab", "--name", "demo")
	}
	testenv.Eventually(t, "three runs", func() bool { return strings.Count(written(t, "ticks"), "\n") >= 3 })
	times := strings.Fields(written(t, "ticks"))
	if distinct := slices.Compact(slices.Sorted(slices.Values(times))); len(distinct) != len(times) {
		t.Errorf("a scheduled time ran twice: %q", times)
	}
}

func onceRunsOnce(t *testing.T) {
	t.Setenv("TZ", "Europe/Berlin") // the container has no zone files
	for range 2 {
		output(t, "tenure", "once", "report", "--every", "8760h", "--", "sh", "-c", "echo ran >>runs")
	}
	if got := written(t, "runs"); got != "ran\n" {
		t.Errorf("the job wrote %q, want one run", got)
	}
}
