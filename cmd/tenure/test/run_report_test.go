//go:build unix

package test

import (
	"strings"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

// TestUnknownElectionsAreReported checks that a wrong election name or store does not look like an
// idle election.
func TestUnknownElectionsAreReported(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("pause", "known", "--yes").expect(0)
	for _, c := range []struct {
		command string
		code    int
	}{{"leader", cli.ExitNobody}, {"status", 0}, {"history", 0}} {
		p := w.do(c.command, "unknown").expect(c.code)
		expectOneError(t, p, "unknown: this election has no leader and no candidates in the store "+w.store, "; the nearest name is known")
		want := map[string]string{"leader": "tenure: known has no leader, because it is paused by " + cli.Operator() + "\n"}[c.command]
		if got := w.do(c.command, "known").expect(c.code).stderr.String(); got != want {
			t.Errorf("%s of an election that is there says %q", c.command, got)
		}
	}
}

func TestPauseNotesAnUnknownName(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("once", "job", "--now", "--", "true").expect(0)
	for name, want := range map[string]bool{"job": false, "typo": true} {
		if got := w.do("pause", name, "--yes").expect(0).stderr.String(); strings.Contains(got, "check the name") != want {
			t.Errorf("pause %s says %q", name, got)
		}
	}
}

func TestPauseSaysWhatHasChanged(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.ranAgo(0, "job", "a", nil)
	const unknown = "; no job, group or election with members has this name"
	for _, c := range []struct{ args, says string }{
		{"pause job --yes", "job is paused: no run begins until it is unpaused"},
		{"unpause job", "job is no longer paused: runs can begin again"},
		{"drain --host h --yes", "host h is draining: it gives up its work, and takes none until it is undrained"},
		{"undrain h", "h may work again for now, but the drain of the host h remains"},
		{"unpause n", "n was not paused; nothing has changed"},
		{"pause n --yes --reason x", "n is paused in advance" + unknown},
		{"pause n --yes --reason x", "n was already paused by " + cli.Operator() + ": x; nothing has changed" + unknown},
		{"pause n --yes --reason y", "n was already paused by " + cli.Operator() + ": x; only the reason has changed" + unknown},
		{"unpause n", "n is no longer paused: members can be elected again"},
		{"unpause n", "n was not paused; nothing has changed"},
	} {
		w.do(strings.Fields(c.args)...).expect(0).says(c.says + "\n")
	}
}
