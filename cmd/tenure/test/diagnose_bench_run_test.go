//go:build unix

package test

import (
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// expectFull fails the test unless there are figures of n measurements, and the histogram has all of
// them.
func expectFull(t *testing.T, f *diagnose.FiguresJSON, what string, n int) {
	t.Helper()
	if f == nil {
		t.Errorf("%s: no figures", what)
		return
	}
	sum, inside := 0, true
	for i, b := range f.Histogram {
		sum += b.Count
		inside = inside && b.From < b.To && (i == 0 || b.From == f.Histogram[i-1].To)
	}
	if f.N != n || sum != n || !inside || f.P50 < f.Min || f.P90 < f.P50 || f.P99 < f.P90 || f.Max < f.P99 {
		t.Errorf("%s: want %d, got %+v", what, n, *f)
	}
	if first, last := f.Histogram[0], f.Histogram[len(f.Histogram)-1]; f.Min < first.From || f.Min >= first.To || f.Max < last.From || f.Max >= last.To {
		t.Errorf("%s: the histogram does not reach from the least to the most: %+v", what, *f)
	}
}

// benched fails the test unless bench has measured this many hand-overs and fail-overs.
func benched(t *testing.T, p *proc, handOvers, failOvers int) {
	t.Helper()
	if code := p.endWithin(t, trialTime); code != 0 {
		t.Fatalf("exit code %d; stderr:\n%s", code, p.stderr.String())
	}
	b := decode[diagnose.BenchmarkJSON](t, p.stdout.String())
	expectFull(t, b.HandOver, "hand-over", handOvers)
	expectFull(t, b.FailOver, "fail-over", failOvers)
	if b.BeyondTTL == nil || b.BeyondTTL.N != failOvers {
		t.Errorf("beyond the TTL: %+v", b.BeyondTTL)
	} else if b.BeyondTTL.Min < 0 {
		// The store counts the TTL from when it receives the renewal, so it never frees the seat
		// earlier.
		t.Errorf("another was elected %v s before the TTL had passed", -b.BeyondTTL.Min)
	}
}

func TestBenchOverSQLite(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.inUse()
	p := w.start("bench", "-n", "12", "--fail-overs", "3", "--json", "--quiet")
	benched(t, p, 12, 3)
	if p.stderr.String() != "" {
		t.Errorf("--quiet, and it says %s", p.stderr.String())
	}
	w.expectAsBefore(w.sqliteLeases)
}

func TestBenchOverEtcd(t *testing.T) {
	round.Also(t, "stores/breadth")
	testenv.Representative(t, false) // TestBenchOverSQLite stands for it
	t.Parallel()
	c, hosts := startEtcd(t, etcdtest.Options{})
	w := newWorldOver(t, t.TempDir(), "etcd://"+hosts+"/bench")
	w.inUse()
	benched(t, w.start("bench", "-n", "12", "--fail-overs", "2", "--members", "2", "--json"), 12, 2)
	w.expectAsBefore(func() int { return etcdLeases(t, c) })
}

func TestBenchDrawsHistograms(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.start("bench", "-n", "10", "--fail-overs", "0", "--ttl", lastingTTL.String())
	if code := p.endWithin(t, trialTime); code != 0 {
		t.Fatalf("exit code %d: %s", code, p.stderr.String())
	}
	text := p.stdout.String()
	for _, part := range []string{
		"sqlite store " + w.store + ", 3 members, TTL " + lastingTTL.String() + "\nThe members are of this process, ", "MEDIAN", "hand-over: function returned to next called ",
		"fail-over: leader killed to next called        -", "\nhand-over: function returned to next called\n", " to ", " #",
	} {
		if !strings.Contains(text, part) {
			t.Errorf("does not say %q:\n%s", part, text)
		}
	}
	longest := 0
	for line := range strings.Lines(text) {
		if bar := strings.Count(line, "#"); bar > 0 {
			longest = max(longest, len(strings.TrimSuffix(line, "\n")))
		}
	}
	if longest < 70 || longest > 80 {
		t.Errorf("the longest bar reaches column %d of 80:\n%s", longest, text)
	}
}

// The leader that bench kills is another process. It may be running when the signal arrives.
func TestBenchThatIsInterruptedLeavesNothingBehind(t *testing.T) {
	t.Parallel()
	for phase, sig := range map[string]syscall.Signal{
		"hand-overs: 0 of": syscall.SIGINT, "fail-overs: 0 of": syscall.SIGTERM,
	} {
		t.Run(phase, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.inUse()
			args := []string{"bench", "-n", "100", "--fail-overs", "100", "--ttl", lastingTTL.String()}
			if strings.HasPrefix(phase, "fail") {
				args[2] = "0"
			}
			p := w.start(args...)
			p.awaitLong(t, phase)
			if strings.HasPrefix(phase, "fail") {
				testenv.Eventually(t, "its leader runs", func() bool { return len(p.children()) > 0 })
			}
			p.signal(sig)
			p.expect(cli.ExitFailed).says("")
			w.expectAsBefore(w.sqliteLeases)
		})
	}
}

// If bench itself is killed, nothing else ends the leader that it has started.
func TestTheLeaderOfABenchEndsWithIt(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.inUse()
	p := w.start("bench", "-n", "0", "--fail-overs", "100", "--ttl", "10s")
	p.awaitLong(t, "fail-overs: 0 of")
	testenv.Eventually(t, "its leader runs", func() bool { return len(p.children()) > 0 })
	p.signal(syscall.SIGKILL)
	w.expectNoProcess()
}
