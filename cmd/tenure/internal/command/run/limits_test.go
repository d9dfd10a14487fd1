//go:build unix

package run

import (
	"context"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

func TestWaitTimeoutWhileAnotherLeads(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "")
		w.pass(5 * time.Second)
		before := w.keys("")
		w.start("late", "--wait-timeout 1m").ends(124, 65*time.Second).says("n: not elected within 1m0s")
		w.equal(w.keys(""), before)
		w.start("next", "")
		a.term()
		w.working("next")
	})
}

func TestWaitTimeoutBoundsEachWait(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--wait-timeout 4s")
		w.pass(10 * time.Second)
		b := w.start("b", "--wait-timeout 5s --max-hold 20s --restart always")
		w.start("c", "")
		w.transfer("b")
		a.ends(124, 14*time.Second).says("n: not elected within 4s")
		b.ends(124, 35*time.Second).says("n: not elected within 5s")
	})
}

func TestWaitTimeoutWhileTheStoreIsAway(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("leader", "")
		away := func(h *host) { h.open = func() (store.Store, error) { return nil, store.ErrUnavailable } }
		w.start("a", "--wait-timeout 30s", away).ends(124, 30*time.Second).says("n: not elected within 30s")
		b := w.start("b", "--wait-timeout 30s")
		b.cut()
		b.exits(124).says("n: not elected within 30s", "the store is not available")
	})
}

// overdueStore needs 7 s to find a dead member.
type overdueStore struct{ store.Store }

func (overdueStore) AwaitOverdue(context.Context) ([]store.LeaseID, error) {
	time.Sleep(7 * time.Second) // virtual time
	return []store.LeaseID{1}, nil
}

func TestWaitTimeoutGoesOnOnceAfterADeadMember(t *testing.T) {
	for limit, end := range map[string]time.Duration{"1s": 10 * time.Second, "5s": 17 * time.Second} {
		simulate(t, func(w *world) {
			w.pause()
			w.start("a", "--wait-timeout "+limit, func(h *host) { h.st = faultstore.New(overdueStore{h.st}) }).ends(124, end)
		})
	}
}

func TestMaxHoldHandsOverAndEndsTheRun(t *testing.T) {
	for cmd, end := range map[string]time.Duration{"clean": 60 * time.Second, "orderly": 61 * time.Second, "stubborn": 70 * time.Second} {
		simulate(t, func(w *world) {
			a, b := w.start("a", "--max-hold 1m -- "+cmd), w.start("b", "")
			a.ends(124, end).says("has led for 1m0s, the --max-hold")
			w.equal(b.last("sleep").began, end)
		})
	}
}

func TestMaxHoldWithRestartTakesTurns(t *testing.T) {
	simulate(t, func(w *world) {
		for _, id := range []string{"a", "b", "c"} {
			defer w.start(id, "--max-hold 1m --restart on-failure -- clean").never("campaigning again in")
		}
		w.pass(6 * time.Minute)
		w.terms("a", "b", "c", "a", "b", "c", "a")
	})
}

func TestMaxHoldOfTheOnlyMember(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--max-hold 1m --restart on-failure")
		first := w.token()
		w.pass(time.Minute)
		w.saw("1m0s a: sleep exits 143", "1m0s a: sleep starts")
		w.equal(w.token() > first, true)
		w.equal(a.last("sleep").env("TOKEN"), w.token())
		a.crash(guard.Exit{}).ends(0, time.Minute) // the limit of the first term no longer counts
	})
}

func TestMaxHoldOfAShortCommand(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("a", "--max-hold 1m -- false").ends(1, 0)
	})
}

func TestASignalAfterMaxHoldGivesTheCommandsExitCode(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--max-hold 1m -- orderly")
		w.pass(time.Minute)
		a.term().ends(6, 61*time.Second)
	})
}

func TestMaxStoppedCountsFromTheLastSuspension(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--max-stopped 1m")
		for _, sig := range []syscall.Signal{syscall.SIGSTOP, 0, syscall.SIGSTOP} {
			a.last("sleep").stops <- sig
			w.pass(40 * time.Second)
		}
		a.ends(124, 140*time.Second).says("the command continues", "has been suspended for 1m0s, the --max-stopped")
	})
}

// Tools such as cpulimit throttle a command by suspending it many times a second.
func TestOnlyALastingSuspensionMakesAMemberUnready(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "")
		for range 3 {
			a.last("sleep").stops <- syscall.SIGSTOP
			w.pass(900 * time.Millisecond)
			a.ready().last("sleep").stops <- 0
			w.pass(100 * time.Millisecond)
		}
		a.last("sleep").stops <- syscall.SIGSTOP
		w.pass(2 * time.Second)
		a.notReady("the command is suspended").last("sleep").stops <- 0
		w.pass(time.Second)
		a.ready()
	})
}

func TestMaxHoldEndsTheRunAlthoughTheDeadlineKillsTheCommand(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--max-hold 1m --pre-stop long")
		w.pass(time.Minute)
		a.crash(guard.Exit{Signal: syscall.SIGKILL, Killed: guard.ByDeadline}).ends(124, time.Minute)
	})
}
