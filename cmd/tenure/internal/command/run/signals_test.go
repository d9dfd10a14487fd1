//go:build unix

package run

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/cmd/tenure/internal/times"
)

func TestSignalsEndAWaitForTheMemberID(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("twin", "")
		w.start("twin", "").says("waiting up to").term().ends(143, 0)
	})
}

func TestInterruptEndsTheCommandAndTheRun(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("a", "--restart always -- orderly").signal(syscall.SIGHUP).signal(syscall.SIGINT).ends(6, time.Second).never("campaigning again")
		w.saw("0s a: orderly gets SIGHUP", "0s a: orderly gets SIGINT", "1s a: orderly exits 6")
	})
}

func TestTheStopSignalStopsStandbysLeadersAndTheirWork(t *testing.T) {
	for spelt, sig := range map[string]syscall.Signal{"3": syscall.SIGQUIT, "SIGUSR1": syscall.SIGUSR1, "winch": syscall.SIGWINCH} {
		simulate(t, func(w *world) {
			line := "--restart always --stop-signal " + spelt + " -- clean"
			a, b := w.start("a", line), w.start("b", line)
			w.start("standby", line).signal(sig).ends(128+int(sig), 0)
			w.transfer("b")
			b.signal(sig).ends(0, 0)
			a.signal(syscall.SIGINT).ends(0, 0)
			w.equal(strings.Count(w.events.String(), "gets"), 3)
			w.equal(strings.Count(w.events.String(), "gets "+child.SignalName(sig)), 3)
		})
	}
}

func TestSignalsReachAllShards(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--shards 2 --stop-signal WINCH -- orderly")
		w.pass(time.Second) // a new group waits for more members
		a.signal(syscall.SIGHUP).signal(syscall.SIGWINCH).ends(0, 2*time.Second).says("stopped by a signal; left the group").never("restart")
		w.saw("1s a: orderly gets SIGHUP", "1s a: orderly gets SIGHUP", "1s a: orderly gets SIGWINCH", "1s a: orderly gets SIGWINCH")
	})
}

func TestTermStopsThenHandsOver(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "-- orderly")
		w.start("b", "")
		a.term().exits(6)
		w.saw("0s a: orderly gets SIGTERM", "1s a: orderly exits 6", "1s b: sleep starts")
		w.recorded("told to stop by a signal")
	})
}

func TestSecondTermKillsACommandThatIgnoresTheFirst(t *testing.T) {
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		simulate(t, func(w *world) {
			a := w.start("a", "-- stubborn").signal(sig).signal(sig) // these two count as one
			w.start("b", "")
			w.pass(member.SameSignal)
			a.signal(sig).ends(137, member.SameSignal)
			w.working("b")
		})
	}
}

func TestGraceIsForACommandThatIgnoresTerm(t *testing.T) {
	for flags, grace := range map[string]time.Duration{"": 10 * time.Second, "--grace 0s": 0, "--grace 2m": 2 * time.Minute} {
		simulate(t, func(w *world) {
			w.start("a", flags+" -- stubborn").term().ends(137, grace).says("stopped by a signal; the command was killed, and the term is over")
		})
	}
}

func TestGraceOfAnInterrupt(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("a", "-- stubborn").signal(syscall.SIGINT).exits(137)
		w.saw("0s a: stubborn gets SIGINT", "10s a: stubborn exits 137")
	})
}

func TestASignalDuringAHandOverEndsTheRun(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--restart always -- orderly")
		w.drain("a")
		a.term().ends(6, time.Second).never("waiting to lead again")
	})
}

func TestTheLeaseLimitsTheGrace(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--grace 1h --pre-stop sleep -- stubborn").term()
		w.start("b", "")
		a.cut()
		a.exits(137).says("killed before its grace period ended").never("too late")
		w.pass(10 * time.Second)
		w.saw("10s b: sleep starts")
	})
}

func TestAStopWithoutTheStoreClaimsNoHandOver(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "")
		a.cut()
		a.signal(syscall.SIGINT).exits(130).says("stopped by a signal; the store has not confirmed the end of its lease")
		w.pass(times.TTL)
	})
}
