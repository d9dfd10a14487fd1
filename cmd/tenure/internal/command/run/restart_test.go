//go:build unix

package run

import (
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// pauses expects the pauses that a host has logged: each lies between its limit in seconds and half of that. It returns their sum.
func (h *host) pauses(limits ...int) (sum time.Duration) {
	h.w.Helper()
	told := regexp.MustCompile(`; campaigning again in (.*)`).FindAllStringSubmatch(h.log.String(), -1)
	if len(told) != len(limits) {
		h.w.Fatalf("%d pauses, want %d", len(told), len(limits))
	}
	for i, limit := range limits {
		pause, _ := time.ParseDuration(told[i][1])
		if most := time.Duration(limit) * time.Second; pause < most/2 || pause > most {
			h.w.Errorf("pause %d is %v, want %v to %v", i+1, pause, most/2, most)
		}
		sum += pause
	}
	return sum
}

func TestRestart(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("a", "-- false").ends(1, 0).pauses()
		w.start("b", "--restart always -- missing").ends(127, 0).pauses()
		w.start("c", "--restart always -- true").term().ends(0, 0).pauses(1)
		w.start("d", "--restart always -- false").term().ends(1, 0).says("command ended with exit code 1; campaigning again in")
		e := w.start("e", "--restart on-failure -- false")
		w.pass(time.Second)
		e.set("false", "true")
		paused := e.exits(0).never("the term is over").pauses(1, 2)
		w.equal((e.ended-paused).Abs() <= time.Millisecond, true)
	})
}

func TestRestartLetsAnotherLeadMeanwhile(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--restart always")
		w.start("b", "")
		a.crash(guard.Exit{Code: 1})
		w.working("b")
		w.pass(time.Second)
		a.is("waiting").term().exits(143)
	})
}

func TestRestartsSlowDownUntilARunHasWorkedForAMinute(t *testing.T) {
	for flags, last := range map[string]int{"": 1, "--check-cmd up": 1, "--check-cmd down --check-start 1h": 60, "--max-hold 100s": 1} {
		simulate(t, func(w *world) {
			a := w.start("a", "--restart always "+flags)
			limits := []int{1, 2, 4, 8, 16, 32, 60, 60}
			for _, limit := range limits {
				a.crash(guard.Exit{Code: 1})
				w.pass(time.Duration(limit) * time.Second)
			}
			w.pass(101 * time.Second)
			a.crash(guard.Exit{Code: 1}).pauses(append(limits, last)...)
		})
	}
}

func TestCommandThatCannotStartHandsOver(t *testing.T) {
	for cmd, code := range map[string]int{"missing": 127, "folder": 126, "false": 1} {
		simulate(t, func(w *world) {
			a, b := w.start("a", ""), w.start("b", "-- "+cmd)
			w.start("c", "")
			a.term()
			b.ends(code, 0)
			w.working("c")
			w.recorded("command failed: ")
		})
	}
}

func TestALeaderWithoutTheStoreKillsItsCommandAndLeadsAgain(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "-- orderly")
		heal := a.cut()
		w.pass(10 * time.Second)
		w.working()
		a.says("command killed; waiting to lead again")
		heal()
		w.pass(30 * time.Second)
		w.working("a")
	})
}

// The guard has heard of a renewal too late. The member is healthy, and campaigns again.
func TestGuardIsToldTooLate(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("a", "").crash(guard.Exit{Signal: syscall.SIGKILL, Killed: guard.ByDeadline}).says("its guard learned too late")
		w.saw("0s a: sleep exits 137", "0s a: sleep starts")
	})
}

func TestMemberIDIsUnique(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("twin", "--endpoint 10.0.0.1:80")
		w.start("twin", "").exits(125).says(`"twin" is alive at 10.0.0.1:80`, "give this member another id, or stop that one", "waiting up to")
	})
}

func TestMemberIDOutlivesACrash(t *testing.T) {
	simulate(t, func(w *world) {
		first := w.start("a", "")
		first.cut()
		first.term()
		again := w.start("a", "").says("waiting up to")
		w.pass(11 * time.Second)
		w.saw("10s a: sleep starts")
		again.term().exits(143)
	})
}

func TestAMemberThatTheStoreRefusesEnds(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "")
		a.st.Inject(faultstore.Fault{Err: store.ErrDenied})
		a.exits(125).says("ERROR error: n: the store has refused this member")
	})
}
