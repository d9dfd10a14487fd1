//go:build unix

package run

import (
	"fmt"
	"testing"
	"time"
)

func TestPreStopRunsBeforeTheCommandIsTold(t *testing.T) {
	const waits = "ended with exit code 6; waiting to lead again"
	for _, end := range []func(w *world, a *host){
		func(_ *world, a *host) { a.term().exits(6) },
		func(w *world, a *host) { w.transfer("b"); a.says(waits) },
		func(w *world, a *host) { w.drain("a"); w.pass(4 * time.Second); a.says(waits) },
		func(_ *world, a *host) { a.exits(124) },
	} {
		simulate(t, func(w *world) {
			a, b := w.start("a", "--endpoint 10.0.0.1:80 --pre-stop brief --max-hold 1m -- orderly"), w.start("b", "")
			token := w.token()
			end(w, a)
			p := a.last("brief")
			w.equal(p.env("ELECTION MEMBER ENDPOINT TOKEN"), fmt.Sprint("n a 10.0.0.1:80 ", token))
			w.equal(b.last("sleep").began-p.began, "4s") // 3 s for the pre-stop command, and then 1 s for CMD
		})
	}
}

func TestPreStopDoesNotRunForACommandThatIsGone(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--pre-stop true -- false").ends(1, 0)
		b := w.start("b", "--pre-stop true")
		w.depose()
		w.pass(2 * time.Second)
		b.says("command killed; waiting to lead again")
		w.equal(len(a.runs("true"))+len(b.runs("true")), 0)
	})
}

func TestPreStopThatFailsIsToldAndTheCommandStopped(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("a", "--pre-stop false -- orderly").term().ends(6, time.Second).says("pre-stop command: exit code 1")
	})
}

func TestPreStopThatHangsIsKilledWithinTheGrace(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("a", "--pre-stop sleep -- orderly").term().ends(6, 9*time.Second).says("pre-stop command: has not ended in time, and was killed")
		w.saw("8s a: sleep exits 137", "8s a: orderly gets SIGTERM")
		w.start("b", "--grace 2s --pre-stop sleep -- stubborn").term().ends(137, 11*time.Second)
		w.saw("10s b: sleep exits 137", "10s b: stubborn gets SIGTERM")
	})
}

func TestASecondSignalKillsThePreStopToo(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--pre-stop sleep -- orderly").term()
		w.pass(time.Second)
		a.term().ends(137, time.Second)
		w.saw("1s a: orderly exits 137", "1s a: sleep exits 137")
	})
}

func TestPreStopMayOutlastTheTTL(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--grace 1h --pre-stop long -- orderly").term()
		a.ends(6, 61*time.Second).never("pre-stop")
	})
}
