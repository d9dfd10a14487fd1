package test

import (
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// These tests check what docs/coming-from/locks.md says about flock(1), and compare it with "tenure
// run".

// flock runs the flock of this host on a lock file of this world.
func (w *world) flock(options string, cmd ...string) *proc {
	w.t.Helper()
	path := testenv.Program(w.t, "flock", "util-linux")
	p := w.command()
	p.cmd.Path, p.cmd.Args = path, append(append([]string{"flock"}, strings.Fields(options)...), append([]string{"lock"}, cmd...)...)
	return p.begin()
}

// left leaves a process running, which has written its id to a file and keeps no output open.
const left = `sleep 1000 >/dev/null 2>&1 & echo $! >pid`

// endLeft ends the process that has written its id. It fails if that process is not alive.
func (w *world) endLeft() {
	w.t.Helper()
	pid, err := strconv.Atoi(strings.TrimSpace(w.read("pid")))
	if err == nil {
		err = syscall.Kill(pid, syscall.SIGKILL)
	}
	if err != nil {
		w.t.Errorf("what was left does not live: %v", err)
	}
}

func TestFlockLeavesItsCommandWhenItIsKilled(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		options string
		free    int // exit code of "flock -n" while the command lives
	}{
		"the command keeps the lock": {"", 1},
		"nobody keeps the lock":      {"-o", 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			p := w.flock(c.options, "sh", "-c", "echo $$ >new && mv new pid && exec sleep 1000 >/dev/null 2>&1")
			testenv.Eventually(t, "the command's id", func() bool { return slices.Contains(w.files(), "pid") })
			p.signal(syscall.SIGKILL)
			p.expect(-1)
			w.flock("-n", "true").expect(c.free)
			w.endLeft()
		})
	}
}

func TestFlockIsHeldByWhatItsCommandHasLeft(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.flock("", "sh", "-c", left).expect(0)
	w.flock("-n", "true").expect(1)
	w.endLeft()

	w.do("run", "-q", "n", "--", "sh", "-c", left).expect(0)
	w.expectEmpty()
}

func TestExitCodesOfFlock(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.flock("", "sh", "-c", "exit 3").expect(3)
	w.flock("", "sh", "-c", "kill -TERM $$").expect(128 + 15)
	w.flock("", "./no-such-command").expect(69)
	holder := w.flock("-F", "sh", "-c", "echo holds; exec sleep 1000") // ends with the test
	holder.stdout.await(holder, "holds")
	w.flock("-n", "true").expect(1)
	w.flock("-w 0.05", "true").expect(1)
	w.flock("-w 0.05 -E 5", "true").expect(5)
}

// TestCommandOfARunWithinARunKnowsTheInnerTerm checks a nested run. In the same case, the inner
// command of "etcdctl lock" gets the key of the outer lock.
func TestCommandOfARunWithinARunKnowsTheInnerTerm(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("run", "-q", "outer", "--", "sh", "-c", `exec "$TENURE" run -q inner -- sh -c 'echo "$TENURE_ELECTION"'`).expect(0).says("inner\n")
	w.expectEmpty()
}
