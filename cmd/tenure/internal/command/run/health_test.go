//go:build unix

package run

import (
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/times"
)

func TestUnhealthyLeaderHandsOverAndWaitsUntilItIsWell(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--health-cmd up -- orderly")
		w.start("b", "--health-cmd up")
		a.set("up", "down")
		w.pass(15 * time.Second)
		w.saw("12s a: orderly gets SIGTERM", "13s a: orderly exits 6", "13s b: sleep starts")
		a.says("health check: exit code 7: no answer", "given up: unhealthy", "command ended with exit code 6; waiting to lead again").never("WARN")
		w.drain("b")
		w.equal(w.token(), 0)
		a.set("up", "up")
		w.pass(5 * time.Second)
		w.saw("16s a: orderly starts")
		a.saysTimes(1, "INFO recovered: --health-cmd succeeds now")
	})
}

func TestMemberThatIsNotHealthyYetIsShownButNotElected(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--health-cmd down")
		w.pass(5 * time.Second)
		a.is("ineligible").never("elected").saysTimes(1, "WARN health: member a waits for its health command to succeed")
		a.says("health check: exit code 7: no answer", "check the service itself with --check-cmd").set("down", "up")
		w.pass(time.Second)
		w.working("a")
		a.says("WARN recovered: --health-cmd succeeds now").term().exits(143)
	})
}

func TestMemberOfAGroupThatIsNotHealthyYetIsShown(t *testing.T) {
	for mode, remedy := range map[string]string{"--slots": "--check-cmd", "--shards": "it must succeed before CMD runs"} {
		simulate(t, func(w *world) {
			a := w.start("a", mode+" 1 --health-cmd down")
			w.pass(5 * time.Second)
			a.is("ineligible").never("holds").says(remedy).set("down", "up")
			w.pass(5 * time.Second)
			w.working("a")
		})
	}
}

func TestWaitTimeoutOfAMemberThatIsNeverHealthy(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("a", "--health-cmd false --wait-timeout 5s").ends(124, 5*time.Second).says("not elected within 5s")
	})
}

func TestHealthCommandKnowsWhereItStands(t *testing.T) {
	simulate(t, func(w *world) {
		w.Setenv("TENURE_TOKEN", "another's")
		a := w.start("a", "--endpoint 10.0.0.1:80 --health-cmd up")
		w.equal(a.last("up").env("ELECTION MEMBER ENDPOINT STORE TOKEN"), "n a 10.0.0.1:80 mem:")
		w.equal(a.last("up").cmd.Limit, times.TTL/3)
		w.pass(2 * time.Second)
		w.equal(a.last("up").env("TOKEN"), w.token())
		w.drain("a")
		w.pass(2 * time.Second)
		w.equal(a.last("up").env("TOKEN"), "")
	})
}

func TestHealthChecksGoOnWhileTheCommandStops(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--health-cmd up --grace 9s -- stubborn").term().exits(137)
		w.equal(a.last("up").began, "8s")
	})
}
