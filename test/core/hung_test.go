package core_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/unstopped"
)

// test/members has the report of hung work for services, clusters, shards and jobs.

func (w *world) reportsOfHungWork() int {
	w.t.Helper()
	all, err := unstopped.Read(w.t.Context(), w.st)
	w.must(err)
	return len(all)
}

// leadAndHang starts a leader whose work ignores the end of its term until release is called.
func (n *node) leadAndHang(opts tenure.LeadOptions) (release func()) {
	hanging, release := context.WithCancel(n.w.t.Context())
	go func() { // ends with the test
		_ = n.Lead(n.w.t.Context(), "job", func(context.Context, tenure.Term) error { <-hanging.Done(); return nil }, opts)
	}()
	n.w.pass(time.Second)
	return release
}

func TestHungWorkIsReportedUntilItReturns(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		start func(*node) (release func())
		after time.Duration // 0: never
	}{
		"Lead":           {func(n *node) func() { return n.leadAndHang(tenure.LeadOptions{}) }, 15 * time.Minute},
		"DrainTimeout":   {func(n *node) func() { return n.leadAndHang(tenure.LeadOptions{DrainTimeout: time.Hour}) }, time.Hour},
		"ReleaseOverrun": {func(n *node) func() { return n.leadAndHang(tenure.LeadOptions{ReleaseOverrun: true}) }, 0},
		"Campaign": {func(n *node) func() {
			l := n.campaign("job")
			return func() { n.w.must(l.Resign(n.w.t.Context())) }
		}, 15 * time.Minute},
		"Callbacks": {func(n *node) func() {
			hanging, release := context.WithCancel(n.w.t.Context())
			callbacks := tenure.Callbacks{
				Elected: func(context.Context, tenure.Term) error { return nil },
				Lost:    func(tenure.Term, error) { <-hanging.Done() },
			}
			go func() { _ = callbacks.Run(n.w.t.Context(), n.Member, "job", tenure.LeadOptions{}) }() // ends with the test
			n.w.pass(time.Second)
			return release
		}, 15 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				release := c.start(w.join("a"))
				w.must(tenure.Drain(t.Context(), w.st, "a", tenure.Reason{}))
				if c.after == 0 {
					w.pass(time.Hour)
				} else {
					w.pass(c.after - time.Second)
					same(t, "reports just before the limit", w.reportsOfHungWork(), 0)
					w.pass(2 * time.Second)
					same(t, "reports after the limit", w.reportsOfHungWork(), 1)
					release()
					w.pass(time.Second)
				}
				same(t, "reports at the end", w.reportsOfHungWork(), 0)
			})
		})
	}
}

func TestCallerOfCampaignNeedNotResignAfterALoss(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		l := w.join("a").campaign("job")
		w.must(tenure.NewView(w.st, "job").Depose(t.Context(), l.Token(), tenure.Reason{}))
		w.pass(time.Hour)
		same(t, "reports", w.reportsOfHungWork(), 0)
	})
}

func TestReportOfHungWorkSurvivesALostSession(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.join("a")
		a.leadAndHang(tenure.LeadOptions{})
		for range 2 {
			heal := a.cut()
			w.pass(2 * ttl)
			heal()
			w.pass(16 * time.Minute)
			same(t, "reports", w.reportsOfHungWork(), 1)
		}
	})
}

func TestHistoryOfWorkThatIgnoresATransfer(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		hangs    time.Duration
		depose   bool
		from, to string        // how the cause begins and ends
		lasted   time.Duration // from the transfer to the recorded end
	}{
		"a quick stop": {10 * time.Second, false, "tenure: transferred", "to b", 10 * time.Second},
		"a slow stop":  {5 * time.Minute, false, "tenure: transferred", "to b (its work took 5m0s to stop)", 5 * time.Minute},
		"a depose":     {5 * time.Minute, true, "tenure: transferred to b (before its work had stopped: tenure: deposed", "stuck)", 0},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				a, err := w.tryJoin(tenure.Options{ID: "a", History: true})
				w.must(err)
				release := a.leadAndHang(tenure.LeadOptions{})
				next, view := w.join("b").queue("job", 0), tenure.NewView(w.st, "job")
				asked := time.Now()
				ctx, cancel := context.WithTimeout(t.Context(), c.hangs)
				defer cancel()
				if _, err := view.Transfer(ctx, 0, "b", tenure.Reason{}); !errors.Is(err, context.DeadlineExceeded) {
					t.Fatalf("the transfer has ended with %v", err)
				}
				if c.depose {
					w.must(view.Depose(t.Context(), 0, tenure.Reason{Why: "stuck"}))
					w.pass(2 * ttl)
				}
				release()
				w.pass(ttl)
				next.leads()
				term := w.history("job")[0]
				if !strings.HasPrefix(term.Cause, c.from) || !strings.HasSuffix(term.Cause, c.to) || term.To.Sub(asked).Round(time.Second) != c.lasted {
					t.Errorf("the term has ended %v after the transfer, with %q", term.To.Sub(asked), term.Cause)
				}
			})
		})
	}
}

func TestDeferredResignIsNoSlowStop(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		l := w.scribe("a").campaign("job")
		w.join("b").queue("job", 0)
		w.must(l.TransferTo(t.Context(), "b"))
		w.pass(20 * time.Minute)
		w.must(l.Resign(t.Context()))
		w.pass(time.Second)
		same(t, "cause", w.history("job")[0].Cause, "tenure: transferred to b")
	})
}
