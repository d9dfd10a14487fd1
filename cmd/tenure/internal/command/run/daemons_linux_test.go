package run

import (
	"fmt"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
)

const restartWarning = "WARN warning: --check-cmd still passes"

func TestExitCodeAfterTheDaemonsEnd(t *testing.T) {
	for _, c := range []struct {
		flags string
		exit  guard.Exit
		code  int
		cause string
	}{
		{"--daemons --check-cmd up", guard.Exit{DaemonCode: 139}, 139, "command failed"},
		{"--daemons --check-cmd down", guard.Exit{DaemonCode: 1}, 1, "command failed"},
		{"--daemons --check-cmd down", guard.Exit{}, 124, "command failed: the daemons ended before --check-cmd passed"},
		{"--daemons --check-cmd down", guard.Exit{Code: 3}, 3, "command failed"},
		{"--daemons --check-cmd up", guard.Exit{}, 0, "resigned"},
		{"--daemons --check-cmd typo", guard.Exit{}, 124, "command failed"},
		{"--daemons --restart on-failure", guard.Exit{DaemonCode: 2}, 0, "resigned"},
		{"--restart no", guard.Exit{HadDaemons: true, DaemonCode: 139}, 139, "command failed"},
		{"--restart no", guard.Exit{HadDaemons: true, DaemonCode: 143}, 0, "resigned"},
		{"--check-cmd down", guard.Exit{}, 0, "resigned"},
		{"--check-cmd up", guard.Exit{HadDaemons: true, DaemonCode: 139}, 139, "command failed"},
		{"--check-cmd down", guard.Exit{HadDaemons: true}, 124, "command failed: the daemons ended before --check-cmd passed"},
	} {
		t.Run(fmt.Sprint(c.flags, " ", c.code), func(t *testing.T) {
			simulate(t, func(w *world) {
				w.start("a", c.flags).crash(c.exit).ends(c.code, 0).never(restartWarning)
				w.recorded(c.cause)
			})
		})
	}
}

func TestDaemonsThatWereAskedToStopHaveNotFailed(t *testing.T) {
	for _, check := range []string{"up", "down"} {
		simulate(t, func(w *world) {
			line := "--daemons --restart always --check-cmd " + check + " -- clean"
			a, b := w.start("a", line), w.start("b", line)
			w.transfer("b")
			w.pass(20 * time.Second)
			a.never("WARN").term().exits(143)
			b.term().exits(0).never("WARN")
		})
	}
}

func TestRestartFromOutsideCausesAWarning(t *testing.T) {
	for _, mode := range []string{"", "--slots 1"} {
		for _, code := range []int{0, 143} {
			simulate(t, func(w *world) {
				a := w.start("a", mode+" --daemons --restart always --check-cmd up")
				w.pass(5 * time.Second)
				w.start("b", mode)
				a.set("up", "down")
				a.crash(guard.Exit{HadDaemons: true, DaemonCode: code})
				w.pass(10 * time.Second)
				w.working("b")
				a.never(restartWarning).set("up", "up")
				w.pass(time.Minute)
				a.saysTimes(1, restartWarning)
			})
		}
	}
}

func TestWatchForARestartEnds(t *testing.T) {
	for name, end := range map[string]func(*world, *host){
		"after its time":  func(w *world, _ *host) { w.pass(restartWindow + time.Second) },
		"with a new term": func(w *world, _ *host) { w.pass(2 * time.Second); w.transfer("a"); w.working("a") },
		"with the member": func(w *world, a *host) { a.term().ends(0, w.now()) },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				a := w.start("a", "--daemons --restart always --check-cmd up")
				w.start("b", "")
				a.set("up", "down")
				a.crash(guard.Exit{HadDaemons: true})
				w.working("b") // the hand-over does not wait
				end(w, a)
				a.set("up", "up")
				w.pass(time.Minute)
				a.never(restartWarning)
			})
		})
	}
}

func TestNoWatchForARestartIfTheCheckNeverPassed(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--daemons --restart always --check-cmd down")
		w.start("b", "")
		a.crash(guard.Exit{HadDaemons: true, DaemonCode: 1}).set("down", "up")
		w.pass(time.Minute)
		a.never(restartWarning)
	})
}

func TestCommandWithoutDaemonsCausesNoWarningOfARestart(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--daemons --restart always --check-cmd up")
		w.start("b", "")
		a.crash(guard.Exit{})
		w.pass(time.Minute)
		a.never(restartWarning)
	})
}
