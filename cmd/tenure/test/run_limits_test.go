//go:build unix

package test

import (
	"os"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
)

// expectSays fails unless standard error contains all parts.
func (p *proc) expectSays(parts ...string) {
	p.t.Helper()
	p.wait()
	for _, part := range parts {
		if !strings.Contains(p.stderr.String(), part) {
			p.t.Errorf("%q does not say %q on standard error, but:\n%s", p.cmd.Args[1:], part, p.stderr.String())
		}
	}
}

// expectLeader fails unless the election has a leader.
func (w *world) expectLeader(election string) {
	w.t.Helper()
	if p := w.do("leader", election); p.wait() != 0 {
		w.t.Errorf("nobody leads: %s", p.stderr.String())
	}
}

func (w *world) awaitFile(name string) {
	w.t.Helper()
	testenv.Eventually(w.t, name, func() bool {
		_, err := os.Stat(w.path(name))
		return err == nil
	})
}

// Package run tests the decisions behind these flags.
func TestFlagsThatEndATermOrAWait(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do(args("run", "n", "--max-hold", "1s", forever)...).expect(cli.ExitRunTimeout).expectSays("the --max-hold")
	w.lead("a", args("n", forever)...)
	w.do("run", "n", "--priority", "1", "--failback", "1s", "--", "true").expect(0).expectSays("asks a to hand over")
	away := "etcd://" + testenv.Addresses(t, 1)[0]
	w.do("run", "n", "--store", away, "--wait-timeout", "1s", "--", "true").expect(cli.ExitRunTimeout).expectSays("not elected within 1s")
}
