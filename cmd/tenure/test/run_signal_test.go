//go:build unix

package test

import (
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/command/run"
)

var endings = []syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT}

func TestSignalsEndAWaitForTheMemberID(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.lead("twin", append([]string{"n"}, forever...)...)
	p := w.start("run", "n", "--id", "twin", "--", "true")
	p.stderr.await(p, "waiting up to")
	p.signal(syscall.SIGTERM)
	p.expect(128 + 15)
}

// traps prints the signals that it gets, and ends by itself after TERM or INT.
const traps = `
for s in HUP USR1 USR2 QUIT WINCH; do trap "echo got $s" $s; done
trap 'echo got TERM; exit 7' TERM
trap 'echo got INT; exit 8' INT
echo works
while :; do sleep 0.01; done`

func TestSignalsReachTheCommand(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.lead("a", "n", "--", "sh", "-c", traps)
	p.stdout.await(p, "works")
	for sig, name := range map[syscall.Signal]string{
		syscall.SIGHUP: "HUP", syscall.SIGUSR1: "USR1", syscall.SIGUSR2: "USR2", syscall.SIGQUIT: "QUIT", syscall.SIGWINCH: "WINCH",
	} {
		p.signal(sig)
		p.stdout.await(p, "got "+name+"\n")
	}
	p.signal(syscall.SIGTERM)
	p.expect(7)
	p.stdout.await(p, "got TERM\n")
	w.expectEmpty()
}

func TestInterruptEndsTheCommandAndTheRun(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.lead("a", "n", "--restart", "always", "--", "sh", "-c", traps)
	p.stdout.await(p, "works")
	p.signal(syscall.SIGINT)
	p.expect(8)
	p.stdout.await(p, "got INT\n")
	w.expectEmpty()
}

// stopsOn returns a CMD that only one signal ends in order. Its helper ignores that signal.
func stopsOn(name string) []string {
	return []string{"--", "sh", "-c", "ulimit -c 0; trap 'echo in order; exit 0' " + name + "; (trap '' " + name + "; echo works; exec sleep 1000) & wait"}
}

func TestTheStopSignalStopsStandbysLeadersAndTheirWork(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, spelt string
		sig         syscall.Signal
	}{{"QUIT", "3", syscall.SIGQUIT}, {"USR1", "SIGUSR1", syscall.SIGUSR1}, {"WINCH", "winch", syscall.SIGWINCH}} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			line := args("n", "--ttl", keptTTL, "--restart", "always", "--grace", "1h", "--stop-signal", c.spelt, stopsOn(c.name))
			a, b, standby := w.lead("a", line...), w.member("b", line...), w.member("standby", line...)
			standby.signal(c.sig)
			standby.expect(128 + int(c.sig))
			a.stdout.await(a, "works")
			w.do("transfer", "n", "--to", "b", "--yes").expect(0)
			b.stdout.await(b, "works")
			b.signal(c.sig)
			b.expect(0).says("works\nin order\n")
			a.stdout.awaitTimes(a, "works", 2)
			a.signal(syscall.SIGINT)
			a.expect(0).says("works\nin order\nworks\nin order\n")
		})
	}
}

func TestTheStopSignalStopsShards(t *testing.T) {
	t.Parallel()
	p := newWorld(t).start(args("run", "n", "--ttl", keptTTL, "--shards", "2", "--grace", "1h", "--stop-signal", "WINCH", stopsOn("WINCH"))...)
	p.stdout.awaitTimes(p, "works", 2)
	p.signal(syscall.SIGWINCH)
	p.expect(0).says("works\nworks\nin order\nin order\n")
}

func TestAProgramStopsInOrderAfterTheStopSignalHasKilledItsScript(t *testing.T) {
	t.Parallel()
	p := newWorld(t).lead("a", "n", "--ttl", keptTTL, "--grace", "1h", "--stop-signal", "USR1", "--", "sh", "-c",
		`(trap 'sleep 0.3; echo in order; exit' USR1; echo works; while :; do sleep 0.01; done); echo unreached`)
	p.stdout.await(p, "works")
	p.signal(syscall.SIGUSR1)
	p.expect(128 + int(syscall.SIGUSR1)).says("works\nin order\n")
}

// A request in flight may wait for a helper.
func TestTheStopSignalSparesTheHelpersOfAProgram(t *testing.T) {
	t.Parallel()
	p := newWorld(t).lead("a", "n", "--ttl", keptTTL, "--grace", "1h", "--stop-signal", "USR1", "--", "sh", "-c",
		`(until [ -e stops ]; do sleep 0.01; done; echo helped) & trap 'touch stops; wait; exit 0' USR1; echo works; while :; do sleep 0.01; done`)
	p.stdout.await(p, "works")
	p.signal(syscall.SIGUSR1)
	p.expect(0).says("works\nhelped\n")
}

func TestBadStopSignals(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, name := range []string{"", "0", "KILL", "CHLD", "QIUT"} {
		w.refuse(args("run", "n", "--stop-signal", name, forever)...).expectSays("--stop-signal", "want one of")
	}
	w.refuse("run", "n", "--stop-signal", "QUIT", "--unit", "nginx").expectSays("KillSignal=")
}

// TestTermStopsThenHandsOver checks that the next member begins only when the old command has
// ended, and then at once.
func TestTermStopsThenHandsOver(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	first := w.lead("first", "n", "--", "sh", "-c",
		`trap 'sleep 0.3; echo first ended >>order; exit 0' TERM; echo works; while :; do sleep 0.01; done`)
	first.stdout.await(first, "works")
	next := w.member("next", "n", "--", "sh", "-c", "echo next began >>order; cat order")
	first.signal(syscall.SIGTERM)
	first.expect(0)
	next.expect(0).says("first ended\nnext began\n")
	w.expectEmpty()
}

func TestSecondTermKillsACommandThatIgnoresTheFirst(t *testing.T) {
	t.Parallel()
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		t.Run(sig.String(), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			p := w.lead("a", "n", "--", "sh", "-c",
				`trap 'echo no' TERM; trap 'echo no' INT; echo works; while :; do sleep 0.01; done`)
			next := w.member("next", "n", "--", "echo", "works")
			p.stdout.await(p, "works")
			p.signal(sig)
			p.stdout.await(p, "no\n")
			asked := time.Now()
			p.signalAgain(sig)
			p.expect(128 + 9)
			if took := time.Since(asked); took >= run.StopGrace {
				t.Errorf("it took %v, as if asked once", took)
			}
			next.expect(0)
			w.expectEmpty()
		})
	}
}

// TestStoppedRunJoinsAgain checks that a leader that was suspended for longer than its TTL loses
// its command, and returns as a candidate.
func TestStoppedRunJoinsAgain(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.lead("a", append([]string{"n", "--ttl", shortTTL.String()}, forever...)...)
	next := w.member("next", append([]string{"n"}, forever...)...)
	p.stdout.await(p, "works")
	p.signal(syscall.SIGSTOP)
	time.Sleep(2 * shortTTL) // the TTL must pass; no event marks that if the store is locked
	p.signal(syscall.SIGCONT)
	next.stdout.await(next, "works")
	p.stderr.await(p, "waiting to lead again")
	w.awaitCandidate("a")
	next.signal(syscall.SIGTERM)
	p.stdout.awaitTimes(p, "works", 2)
}
