//go:build unix

package run

import (
	"fmt"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
)

func TestFailedCheckStopsTheServiceInOrderAndHandsOver(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--health-grace 4s --check-cmd down -- orderly")
		b := w.start("b", "--check-cmd up")
		w.pass(20 * time.Second) // the grace does not apply to the start
		w.equal(a.last("down").env("TOKEN"), w.token())
		_, report := a.status()
		w.equal(report.Checks && report.Passed == 0, true)
		a.set("down", "up")
		w.pass(time.Second)
		a.says("20.55s INFO check: --check-cmd has succeeded").saysTimes(1, "has not passed yet")
		_, report = a.status()
		w.equal(report.Passed, w.token())
		w.equal(len(b.runs("up")), 0)
		a.set("down", "down")
		const cause = "--check-cmd kept failing for the --health-grace of 4s: exit code 7: no answer"
		a.exits(124).says("WARN resigned: " + cause).never("the term is over")
		w.saw("26.55s a: orderly gets SIGTERM", "27.55s a: orderly exits 6", "27.55s b: sleep starts")
		b.says("--check-cmd has succeeded")
		w.recorded("command failed: " + cause)
	})
}

func TestCheckThatFailsWithinItsGraceKeepsTheTerm(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--check-cmd up -- clean")
		a.set("up", "down")
		w.pass(11 * time.Second)
		a.set("up", "up")
		w.pass(20 * time.Second)
		a.says("--check-cmd: exit code 7: no answer", "12s INFO recovered: --check-cmd is passing again").saysTimes(1, "is passing again")
		a.term().ends(0, 31*time.Second).saysTimes(1, "elected, token")
	})
}

func TestLoneMemberRestartsAServiceThatDoesNotComeUp(t *testing.T) {
	for _, mode := range []string{"", "--slots 1"} {
		simulate(t, func(w *world) {
			a := w.start("a", mode+" --restart on-failure --check-cmd down -- clean")
			w.pass(64 * time.Second)
			a.says("has not passed yet", "1m0s WARN resigned: --check-cmd did not succeed within the --check-start of 1m0s", "command failed its --check-cmd")
			_, causes := w.history()
			if mode != "" {
				causes = fmt.Sprint(w.group().Troubles)
			}
			w.contains(causes, "command failed: --check-cmd")
			w.pass(64 * time.Second)
			a.saysTimes(2, "handing over").set("down", "up")
			w.pass(10 * time.Second)
			a.says("--check-cmd has succeeded").term().exits(0)
		})
	}
}

func TestChecksOfAStartSlowDown(t *testing.T) {
	for flags, want := range map[string]string{"": "[0s 50ms 150ms 350ms 750ms 1.55s]", "--heartbeat 500ms": "[0s 50ms 150ms 350ms 750ms 1.25s 1.75s]"} {
		simulate(t, func(w *world) {
			a := w.start("a", flags+" --check-start 2s --check-cmd down")
			w.pass(1500 * time.Millisecond)
			a.set("down", "sleep")
			a.ends(124, 2*time.Second).says("of 2s: exit code 7") // not the check that was cut short
			var times []time.Duration
			for _, p := range a.runs("down") {
				times = append(times, p.began)
			}
			w.equal(times, want)
		})
	}
}

func TestCheckEndsWhenTheStopBegins(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--check-cmd sleep -- orderly").term()
		w.equal(a.last("sleep").Wait().Killed, guard.ByKill)
		w.working("a")
		a.ends(6, time.Second).never("--check-cmd")
		w.equal(len(a.runs("sleep")), 1)
	})
}

func TestCheckThatCannotRunIsAFailure(t *testing.T) {
	const warning = "WARN check: --check-cmd cannot run, which counts as a failure: exit code 127"
	simulate(t, func(w *world) {
		a := w.start("a", "--check-cmd typo")
		b := w.start("b", "--check-cmd up")
		a.ends(124, time.Minute).saysTimes(1, warning).never("has succeeded")
		w.recorded("command failed: --check-cmd did not succeed within the --check-start of 1m0s: exit code 127")
		b.says("--check-cmd has succeeded").set("up", "typo") // its program is uninstalled
		b.exits(124).saysTimes(1, warning).says("--health-grace of 10s")
	})
}

func TestFailedCheckKeepsTheTermWhileTheElectionIsPaused(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--check-cmd up -- clean")
		w.pause()
		a.set("up", "down")
		w.pass(13 * time.Second)
		a.says("keeps the term while the election is paused").set("up", "up")
		w.pass(time.Second)
		a.says("WARN check: --check-cmd has succeeded").set("up", "down")
		w.pass(time.Minute)
		w.working("a")
		w.unpause()
		a.exits(124)
	})
}

func TestFailedCheckEndsASlotOfAPausedGroup(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--slots 1 --check-cmd down")
		w.pause()
		a.ends(124, time.Minute)
	})
}
