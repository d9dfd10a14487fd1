//go:build unix

package test

import (
	"syscall"
	"testing"
)

var endings = []syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT}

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

// stopsOn returns a CMD that only one signal ends in order. Its helper ignores that signal.
func stopsOn(name string) []string {
	return []string{"--", "sh", "-c", "ulimit -c 0; trap 'echo in order; exit 0' " + name + "; (trap '' " + name + "; echo works; exec sleep 1000) & wait"}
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

// TestStoppedRunJoinsAgain checks that a leader that was suspended for longer than its TTL loses
// its command, and returns as a candidate.
func TestStoppedRunJoinsAgain(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.lead("a", append([]string{"n", "--ttl", lastingTTL.String()}, forever...)...)
	next := w.member("next", append([]string{"n"}, forever...)...)
	p.stdout.await(p, "works")
	stopUnlocked(p)
	next.stdout.await(next, "works")
	p.signal(syscall.SIGCONT)
	p.stderr.await(p, "waiting to lead again")
	w.awaitCandidate("a")
	next.signal(syscall.SIGTERM)
	p.stdout.awaitTimes(p, "works", 2)
}
