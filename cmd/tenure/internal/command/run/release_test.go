//go:build unix

package run

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

// pod starts a member of the release that the first letter of its ID names, and lets the time of a trial pass.
func (w *world) pod(id, line string, prepare ...func(*host)) *host {
	h := w.start(id, "--release "+id[:1]+" --check-start 5s "+line, prepare...)
	w.pass(8 * time.Second)
	return h
}

func TestAGoodReleaseTakesOneHandOver(t *testing.T) {
	simulate(t, func(w *world) {
		a1, a2 := w.pod("a1", "").ready(), w.pod("a2", "").ready()
		b1 := w.pod("b1", "--check-start 10s --priority 3").notReady("CMD must run for the --check-start of 10s")
		b2 := w.pod("b2", "--priority 2").says("is on trial on the leader b1").ready()
		c, _ := b2.status()
		w.equal(c.Priority, 2)
		for _, standby := range []*host{a1, a2, b2} {
			standby.term().exits(0)
		}
		w.pod("a2", "").ready() // its container restarts
		c, _ = w.pod("b3", "").ready().status()
		w.equal(c.Priority, 0)
		w.terms("a1", "b1")
		_, m := b1.says("27s INFO ready: release b is proved").saysTimes(1, "CMD must run").status()
		w.equal([]any{m.Release, m.Version, m.Proved}, []any{"b", cli.Version().Version, true})
		b1.term().exits(143)
	})
}

func TestAReleaseThatExitsGivesTheWorkBack(t *testing.T) {
	simulate(t, func(w *world) {
		old := w.start("old", "") // it knows nothing of releases
		w.pod("b1", "-- false").exits(1)
		b := w.pod("b1", "").notReady("has failed its trial on b1", "exit code 1", "kubectl rollout restart", "tenure transfer n --to b1").says("WARN unready")
		w.start("newer", "")
		old.term()
		w.terms("old", "b1", "old", "newer") // although b1 has waited longer
		w.transfer("b1")
		w.pass(8 * time.Second)
		b.ready()
	})
}

// minReadySeconds keeps the old pods for such a crash.
func TestAReleaseThatCrashesSoonAfterItsTrialIsNotReadyAgain(t *testing.T) {
	simulate(t, func(w *world) {
		w.pod("a", "")
		w.pod("b", "").ready().crash(guard.Exit{Code: 3}).exits(3)
		w.pod("b", "").notReady("has failed its trial on b", "exit code 3")
		w.pod("a2", "").ready()
		w.terms("a", "b", "a")
	})
}

func TestAReleaseThatHangsGivesTheWorkBack(t *testing.T) {
	simulate(t, func(w *world) {
		w.pod("a", "")
		b := w.pod("b", "--restart always --check-cmd down")
		w.pass(time.Minute)
		b.notReady("has failed its trial on b", "--check-start of 5s")
		w.terms("a", "b", "a")
	})
}

func TestOnlyACheckThatRunsProvesARelease(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.pod("a", "--check-cmd typo --check-start 1m")
		w.pass(20 * time.Second)
		a.notReady("--check-cmd cannot run").set("typo", "up")
		w.pass(6 * time.Second)
		a.set("typo", "down") // one failure, and the time begins again
		w.pass(2 * time.Second)
		a.set("typo", "up")
		w.pass(10 * time.Second)
		a.notReady("must pass for 10s")
		w.pass(4 * time.Second) // the trial can see the last check a second late, and its report follows after a pause
		a.ready()
	})
}

func TestARefusalDoesNotUseUpTheTrial(t *testing.T) {
	simulate(t, func(w *world) {
		w.pod("a", "")
		w.pause()
		path := filepath.Join(w.TempDir(), "program")
		b := w.pod("b", "--health-cmd down -- "+path).notReady("tenure unpause", path)
		w.unpause()
		w.pass(5 * time.Second)
		b.notReady("until this member can lead").set("down", "up")
		w.pass(5 * time.Second)
		b.is("waiting")
		w.terms("a")
		w.check(os.WriteFile(path, nil, 0o700))
		w.pass(10 * time.Second)
		b.ready().says("can start now")
		w.terms("a", "b")
	})
}

func TestAnEvictedPodLeavesItsTrialToTheNext(t *testing.T) {
	for _, next := range []string{"b1", "b2"} {
		simulate(t, func(w *world) {
			w.pod("a", "")
			for _, id := range []string{"b1", next} {
				w.pod(id, "--check-start 1h").notReady("CMD must run for").term().exits(143)
				w.working("a")
			}
			w.pod("b3", "").notReady("has failed its trial on " + next) // a liveness probe that kills it must not cause a loop
		})
	}
}

func TestATrialThatNeverBeganDoesNotCount(t *testing.T) {
	simulate(t, func(w *world) {
		w.pod("a", "-- sh stubborn")
		for _, id := range []string{"b1", "b2"} {
			w.pod(id, "").notReady("for the leader a to stop").term().exits(0)
			w.pass(5 * time.Second)
		}
		b := w.pod("b3", "")
		w.pass(10 * time.Second)
		b.ready()
	})
}

func TestADeletedPodGivesItsReleaseOneMoreTrial(t *testing.T) {
	simulate(t, func(w *world) {
		w.pod("a", "")
		w.pod("b1", "-- false").exits(1)
		w.pod("b2", "-- false").exits(1)
		w.pod("b3", "").notReady("has failed its trial on b2")
		w.working("a")
		w.start("other", "")
		w.transfer("other") // a later term has another cause
		w.pod("b4", "").notReady("on b2 (command failed: exit code 1)")
	})
}

// A StatefulSet keeps the names of its pods.
func TestAReleaseStaysProvedIfItsMembersHaveTheOldIDs(t *testing.T) {
	simulate(t, func(w *world) {
		old, prover := w.pod("web-0", "--release a").ready(), w.pod("web-1", "--release b").ready()
		old.term()
		w.pod("web-0", "--release b").ready()
		w.pause()
		prover.term()
		w.pod("web-1", "--release b").ready()
	})
}

func TestALostSessionRepeatsATrialAndAnOperatorEndsIt(t *testing.T) {
	simulate(t, func(w *world) {
		w.pod("a", "")
		b := w.pod("b", "--check-start 1h")
		heal := b.cut()
		w.pass(15 * time.Second)
		heal()
		w.pass(time.Minute)
		w.working("b")
		b.says("release b waits for the store").term()
		c := w.pod("c", "--check-start 1h")
		w.depose()
		w.pass(time.Minute)
		c.notReady("has failed its trial on c")
	})
}

func TestTheTimeOfAStopProvesNoRelease(t *testing.T) {
	simulate(t, func(w *world) {
		w.pod("a", "")
		b := w.pod("b", "--check-start 10s -- sh stubborn")
		w.drain("b")
		w.pass(20 * time.Second)
		b.never("is proved")
	})
}

func TestEachTermBeginsTheTimeOfATrialAgain(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.pod("a", "--restart always --check-cmd up").crash(guard.Exit{Code: 1})
		w.pass(10 * time.Second)
		a.never("is proved")
		w.pass(3 * time.Second)
		a.ready()
	})
}
