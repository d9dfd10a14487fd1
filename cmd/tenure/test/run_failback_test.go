//go:build unix

package test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// preferring returns the arguments of a member with --failback.
func preferring(priority string, rest ...string) []string {
	return slices.Concat([]string{"n", "--ttl", keptTTL, "--heartbeat", "200ms", "--failback", "1s", "--priority", priority}, rest)
}

func TestFailbackWaitsAndRespectsATransfer(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := w.lead("b", preferring("1", stopsCleanly...)...)
	b.stdout.await(b, "works")
	time.Sleep(time.Second) // the age of the leader's term must not count
	returned := time.Now()
	a := w.member("a", preferring("2", stopsCleanly...)...)
	b.stdout.await(b, "stops")
	if waited := time.Since(returned); waited < time.Second {
		t.Errorf("the leader stopped after %v", waited)
	}
	a.stdout.await(a, "works")
	w.awaitCause("transferred to a by --failback")

	w.do("transfer", "n", "--to", "b", "--yes").expect(0)
	a.stderr.await(a, "b leads by a transfer, so it stays")
	b.stdout.awaitTimes(b, "works", 2)
	time.Sleep(1500 * time.Millisecond) // no event shows that nothing happens
	if n := count(a, "asks b to hand over"); n != 1 {
		t.Errorf("%d failbacks", n)
	}
	// The transfer counts for one term.
	w.do("depose", "n", "--yes").expect(0)
	a.stdout.awaitTimes(a, "works", 2)
}

// TestFailbackToAFailingServiceSlowsDown gives each start another ID, as a service manager would.
func TestFailbackToAFailingServiceSlowsDown(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := w.lead("b", preferring("1", forever...)...)
	b.stdout.await(b, "works")
	for i, wait := range []string{"1s\n", "2s; earlier failbacks that have not lasted: 1"} {
		w.do(append([]string{"run"}, preferring("2", "--", "false")...)...).expect(1).expectSays("takes over from b in " + wait)
		b.stdout.awaitTimes(b, "works", i+2)
	}
}

// TestFailbackWaitsForEveryObstacle lets the obstacles overlap, so that the leader must stay until the last one has gone.
func TestFailbackWaitsForEveryObstacle(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := w.lead("b", preferring("1", forever...)...)
	w.do("pause", "n", "--yes").expect(0)
	a := w.member("a", preferring("2", append([]string{"--health-cmd", `if [ -e sick ]; then echo down >>checks-a; false; else echo up >>checks-a; fi`}, forever...)...)...)
	stays := func(obstacle, result string) {
		t.Helper()
		w.awaitChecks("a", result, 8) // one per heartbeat, so the --failback has passed
		if count(a, "asks b") > 0 || count(b, "given up") > 0 {
			t.Fatalf("a failback despite %s:\n%s", obstacle, a.stderr.String())
		}
	}
	stays("a pause", "up")
	w.do("drain", "a", "--yes").expect(0)
	w.do("unpause", "n").expect(0)
	stays("a drain", "up")
	w.write("sick", "")
	w.awaitChecks("a", "down", 2)
	w.do("undrain", "a").expect(0)
	testenv.Eventually(t, "a waits", func() bool { return strings.Contains(w.do("status", "n").stdout.String(), "waiting") })
	stays("a check that fails within its grace", "down")
	w.remove("sick")
	a.stdout.await(a, "works")
}
