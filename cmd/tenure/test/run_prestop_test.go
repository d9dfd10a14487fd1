//go:build unix

package test

import (
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// orderly is a CMD that reports its start, and notes when it gets TERM.
const orderly = `trap 'echo cmd told >>order; exit 6' TERM; echo works; while :; do sleep 0.01; done`

// TestLossDuringThePreStopKillsIt checks that a pre-stop command does not work while another member
// leads, whatever has happened to the run.
func TestLossDuringThePreStopKillsIt(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		strike func(w *world, a *proc)
	}{
		{"deposed", func(w *world, _ *proc) { w.do("depose", "n", "--yes").expect(0) }},
		{"stopped", func(_ *world, a *proc) { stopUnlocked(a) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			ttl := lastingTTL.String()
			a := w.lead("a", "n", "--ttl", ttl, "--grace", "1h", "--pre-stop",
				`echo hangs; while :; do echo a >>lines; sleep 0.005; done`, "--", "sh", "-c", orderly)
			a.stdout.await(a, "works")
			b := w.member("b", "n", "--ttl", ttl, "--", "sh", "-c",
				`echo works; while :; do echo b >>lines; sleep 0.005; done`)
			w.do("drain", "a", "--yes").expect(0)
			a.stderr.await(a, "hangs")
			c.strike(w, a)
			b.stdout.await(b, "works")
			testenv.Eventually(t, "work of b", func() bool { return strings.Count(w.read("lines"), "b\n") > 20 })
			if _, after, _ := strings.Cut(w.read("lines"), "b"); strings.Contains(after, "a") {
				t.Error("the pre-stop command of one ran while another led")
			}
			a.signal(syscall.SIGCONT)
			a.stderr.await(a, "command killed; waiting to lead again")
		})
	}
}

// TestPreStopEndsWithTheRun checks that a killed run leaves no pre-stop command behind.
func TestPreStopEndsWithTheRun(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.lead("a", "n", "--ttl", keptTTL, "--grace", "1h", "--pre-stop", "trap '' TERM HUP; sleep 1000 & echo hangs; sleep 1000", "--", "sh", "-c", orderly)
	a.stdout.await(a, "works")
	a.signal(syscall.SIGTERM)
	a.stderr.await(a, "hangs")
	a.signal(syscall.SIGKILL)
	a.wait()
	w.expectNoProcess()
}
