//go:build unix

package test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
)

func (w *world) read(name string) string {
	w.t.Helper()
	text, err := os.ReadFile(w.path(name))
	testenv.Check(w.t, err)
	return string(text)
}

func (w *world) remove(name string) {
	w.t.Helper()
	testenv.Check(w.t, os.Remove(w.path(name)))
}

// stubborn is a CMD that ignores TERM, and writes lines for as long as it works.
var stubborn = []string{"--", "sh", "-c", `trap '' TERM; echo works; while :; do echo $TENURE_MEMBER >>lines; sleep 0.005; done`}

// Soon after a leader was deposed, the next one works. The two never work at the same time, even
// if the first one does not respond.
func TestDeposeOfALeaderThatDoesNotStop(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		ttl    string
		strike func(w *world, a *proc)
		says   string // logged by the first run, once it can
	}{
		// The TTL and the grace are too long to end the command: depose must do it.
		{"its command ignores TERM", keptTTL, func(*world, *proc) {}, "command killed; waiting to lead again"},
		{"it is stopped", lastingTTL.String(), func(_ *world, a *proc) { stopUnlocked(a) }, "waiting to lead again"},
		{"it is draining for a transfer", lastingTTL.String(), func(w *world, a *proc) {
			w.start("transfer", "n", "--to", "b", "--yes")
			a.stderr.await(a, "given up")
		}, "command killed; waiting to lead again"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			a := w.lead("a", append([]string{"n", "--ttl", c.ttl, "--grace", "1h"}, stubborn...)...)
			a.stdout.await(a, "works")
			b := w.member("b", append([]string{"n"}, stubborn...)...)
			c.strike(w, a)
			w.do("depose", "n", "--yes").expect(0)
			b.stdout.await(b, "works")
			testenv.Eventually(t, "work of b", func() bool { return strings.Count(w.read("lines"), "b\n") > 3 })
			if first := strings.Index(w.read("lines"), "b"); strings.Contains(w.read("lines")[first:], "a") {
				t.Error("both work")
			}
			a.signal(syscall.SIGCONT)
			a.stderr.await(a, c.says)
			w.awaitCandidate("a")
		})
	}
}

// stopUnlocked stops a process at a moment when it does not lock the store. With the lock, it
// would keep every member from being elected.
func stopUnlocked(p *proc) {
	p.t.Helper()
	testenv.Eventually(p.t, "a stop without a lock", func() bool {
		p.signal(syscall.SIGSTOP)
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", p.cmd.Process.Pid)) // the pattern is valid
		for _, thread := range threads {
			if stat, err := os.ReadFile(thread); err == nil && !strings.Contains(string(stat), ") T ") {
				return false // it can still take the lock
			}
		}
		if holdsLock(p.cmd.Process.Pid) {
			p.signal(syscall.SIGCONT)
			return false
		}
		return true
	})
}

// If tenure run gets a signal during a transfer, it ends with the exit code of its command.
func TestSignalDuringATransfer(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.lead("a", "n", "--restart", "always", "--grace", "1h", "--", "sh", "-c",
		`trap 'echo told' TERM; trap 'echo interrupted; exit 8' INT; echo works; while :; do sleep 0.01; done`)
	a.stdout.await(a, "works")
	b := w.member("b", append([]string{"n"}, forever...)...)
	transfer := w.start("transfer", "n", "--to", "b", "--yes")
	a.stdout.await(a, "told")
	a.signal(syscall.SIGINT)
	a.stdout.await(a, "interrupted")
	a.expect(8)
	if got := a.stderr.String(); strings.Contains(got, "waiting to lead again") {
		t.Errorf("it says that it goes on:\n%s", got)
	}
	transfer.expect(0)
	b.stdout.await(b, "works")
}

// If a drain stops the command, tenure run ignores the command's exit code and waits to lead
// again.
func TestExitCodeAfterADrainIsNotTheRuns(t *testing.T) {
	t.Parallel()
	for _, restart := range []string{"no", "on-failure", "always"} {
		t.Run(restart, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			a := w.lead("a", "n", "--restart", restart, "--", "sh", "-c",
				`trap 'exit 7' TERM; echo works; while [ ! -e done ]; do sleep 0.01; done; exit 5`)
			for n := 1; n <= 3; n++ {
				a.stdout.awaitTimes(a, "works", n)
				w.do("drain", "a", "--yes").expect(0)
				a.stderr.awaitTimes(a, "command ended with exit code 7; waiting to lead again", n)
				w.do("undrain", "a").expect(0)
			}
			a.stdout.awaitTimes(a, "works", 4)
			if restart == "no" { // run ends if the command ends by itself
				w.write("done", "")
				a.expect(5)
			}
		})
	}
}

func TestStandingBackIsTold(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.lead("a", append([]string{"n", "--ttl", lastingTTL.String()}, forever...)...)
	for n := 1; n <= tenure.DefaultFlapLimit+1; n++ {
		a.stdout.awaitTimes(a, "works", n)
		w.do("depose", "n", "--yes").expect(0)
	}
	a.stderr.await(a, fmt.Sprintf("lost %d times recently", tenure.DefaultFlapLimit+1))
}
