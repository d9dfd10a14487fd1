//go:build unix

package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/history"
	"github.com/tenure-go/tenure/store/faultstore"
)

func TestFailbackDelayFollowsTheHistory(t *testing.T) {
	t.Parallel()
	const toA = "tenure: transferred to a by --failback: it has the higher priority 2"
	type term struct {
		member string
		lasts  time.Duration
		cause  string
	}
	failed := []term{{"b", time.Minute, toA}, {"a", time.Minute, "command failed: exit code 1"}}
	for name, c := range map[string]struct {
		terms []term
		want  time.Duration
	}{
		"no failback":         {[]term{{"a", time.Second, "command failed"}}, time.Minute},
		"three have failed":   {slices.Repeat(failed, 3), 8 * time.Minute},
		"after a kill":        {[]term{{"b", time.Minute, history.Term{}.EndWith(time.Now(), toA, history.Notes{Killed: true}).Cause}, failed[1]}, 2 * time.Minute},
		"many have failed":    {slices.Repeat(failed, 49), maxFailback},
		"one has lasted":      {slices.Concat(failed, []term{{"b", time.Minute, toA}, {"a2", time.Hour, "tenure: resigned"}}, failed), 2 * time.Minute},
		"an own term lasted":  {slices.Concat(failed, []term{{"b", time.Minute, "tenure: resigned"}, {"a", time.Hour, "tenure: resigned"}}), time.Minute},
		"another term lasted": {slices.Concat(failed, []term{{"b", 2 * time.Hour, toA}, failed[1]}), 4 * time.Minute},
		"long ago":            {slices.Concat(failed, []term{{"b", failbackMemory, "tenure: resigned"}}), time.Minute},
		"another priority":    {[]term{{"b", time.Minute, toA + "0"}, failed[1]}, time.Minute},
		"transferred on":      {[]term{failed[0], {"a", time.Minute, "tenure: transferred to b by ops"}}, time.Minute},
	} {
		now := time.Now()
		var terms []tenure.PastTerm
		for _, p := range c.terms {
			terms = append(terms, tenure.PastTerm{Member: p.member, From: now, To: now.Add(p.lasts), Cause: p.cause})
			now = now.Add(p.lasts)
		}
		terms = append(terms, tenure.PastTerm{Member: "b", From: now})
		if got, _ := failbackDelay(time.Minute, terms, "a", 2, now); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestOnlyAnOperatorsTransferKeepsALeader(t *testing.T) {
	t.Parallel()
	for cause, want := range map[string]bool{
		"tenure: transferred to b":                 true,
		"tenure: transferred to b by ops: a test":  true,
		"tenure: transferred to b2 by ops":         false,
		"tenure: transferred to b by --failback: ": false,
		"tenure: drained by ops":                   false,
	} {
		terms := []tenure.PastTerm{{Token: 1, Member: "a", Cause: cause}, {Token: 2, Member: "b"}}
		if got := chosenByOperator(terms, tenure.Leader{Member: "b", Token: 2}); got != want {
			t.Errorf("%q: %v, want %v", cause, got, want)
		}
	}
}

const preferred = "--failback 15s --priority 2 "

func TestFailbackWaitsAndRespectsATransfer(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("b", "--failback 15s --priority 1")
		w.pass(20 * time.Second) // the age of the leader's term must not count
		a := w.start("a", preferred)
		w.pass(20 * time.Second)
		w.saw("37s b: sleep gets SIGTERM", "37s b: sleep exits 143", "37s a: sleep starts") // it sees its claim after one heartbeat
		w.recorded("transferred to a by --failback")
		w.transfer("b")
		w.pass(time.Minute)
		a.saysTimes(1, "b was chosen by a transfer, so it keeps leading").saysTimes(1, "asks b to hand over")
		w.depose() // the transfer counts for one term
		w.pass(5 * time.Second)
		w.working("a")
	})
}

func TestFailbackRespectsATransferThatNeededADepose(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", preferred+"--restart always --grace 10m -- stubborn")
		w.start("b", "")
		ctx, cancel := context.WithTimeout(w.Context(), 5*time.Second)
		defer cancel()
		_, err := w.view.Transfer(ctx, w.token(), "b", byOps)
		w.equal(errors.Is(err, context.DeadlineExceeded), true)
		w.depose()
		w.pass(2 * time.Minute)
		w.working("b")
		a.says("b was chosen by a transfer, so it keeps leading")
	})
}

// Each start has another ID, as under a service manager.
func TestFailbackToAFailingServiceSlowsDown(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("b", "")
		w.start("a1", preferred+"-- false").ends(1, 17*time.Second).says("will take over from b in 15s\n")
		w.start("a2", preferred+"-- false").ends(1, 49*time.Second).says("in 30s; earlier failbacks that did not last: 1")
		w.working("b")
	})
}

// The obstacles overlap, so the leader must stay until the last one has gone.
func TestFailbackWaitsForEveryObstacle(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("b", "")
		w.pause()
		a := w.start("a", preferred+"--health-cmd up --health-grace 1h")
		w.pass(21 * time.Second)
		w.drain("a")
		w.unpause()
		w.pass(20 * time.Second)
		ahead := w.start("c", "--priority 3")
		w.undrain("a")
		w.pass(20 * time.Second)
		a.set("up", "down")
		w.pass(2 * time.Second)
		ahead.term()
		w.pass(20 * time.Second)
		a.is("waiting").never("failback").set("up", "up")
		w.pass(10 * time.Second)
		w.drain("a") // between two reads; the delay begins again
		w.undrain("a")
		w.pass(15 * time.Second)
		w.working("b")
		w.pass(time.Second)
		w.working("a")
	})
}

func TestFailbackNeedsAHigherPriority(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("b", preferred)
		a := w.start("a", preferred)
		w.pass(time.Minute)
		a.never("failback")
	})
}

func TestFailbackNeedsTheHistory(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("b", "")
		a := w.start("a", preferred)
		a.st.Inject(faultstore.Fault{Match: func(c faultstore.Call) bool { return strings.Contains(fmt.Sprint(c.Query), "history/") }})
		w.pass(time.Minute)
		a.saysTimes(1, "cannot fail back, because the election's history cannot be read").never("asks b")
	})
}
