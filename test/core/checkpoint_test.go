package core_test

import (
	"context"
	"errors"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// lingering leads "x" with a function that returns only when finish is called. stop cancels the context of Lead.
func lingering(t *testing.T, n *node) (term tenure.Term, stop, finish func()) {
	ctx, stop := context.WithCancel(t.Context())
	terms, release, done := make(chan tenure.Term), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		_ = n.Lead(ctx, "x", func(_ context.Context, term tenure.Term) error { // the tests look at the term
			terms <- term
			<-release
			return nil
		}, tenure.LeadOptions{})
	}()
	return <-terms, stop, func() { stop(); close(release); <-done }
}

func TestCheckpointWorksUntilTheFunctionHasReturned(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.join("a")
		term, stop, finish := lingering(t, a)
		save := func(position string) error {
			_, err := tenure.Checkpoint(term.Context(), term, put("position", position))
			return err
		}
		a.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: time.Second, Count: 1})
		time.AfterFunc(time.Second/2, stop)
		if err := save("1"); err != nil || term.Held() {
			t.Errorf("the term ends during the call: %v", err)
		}
		w.pass(2 * ttl)
		if err := save("2"); err != nil {
			t.Errorf("in a long stop: %v", err)
		}
		if _, err := tenure.Commit(t.Context(), term, put("position", "3")); !errors.Is(err, term.Cause()) {
			t.Errorf("Commit: %v", err)
		}
		finish()
		if err := save("4"); !errors.Is(err, term.Cause()) || w.data("position") != "2" {
			t.Errorf("after the return: %v, position %q", err, w.data("position"))
		}
	})
}

func TestCheckpointWritesNothingAfterALoss(t *testing.T) {
	for name, lose := range map[string]func(w *world, a *node, stop func()){
		"seat deleted": func(w *world, _ *node, _ func()) { w.commit(deleteSeat("x")...) },
		"seat deleted in a clean stop": func(w *world, _ *node, stop func()) {
			stop()
			synctest.Wait()
			w.commit(deleteSeat("x")...)
		},
		"cut off in a clean stop": func(w *world, a *node, stop func()) {
			stop()
			heal := a.cut()
			w.pass(2 * ttl)
			heal()
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				a := w.join("a")
				term, stop, finish := lingering(t, a)
				defer finish()
				lose(w, a, stop)
				synctest.Wait()
				if _, err := tenure.Checkpoint(term.Context(), term, put("k", "v")); !errors.Is(err, tenure.ErrLost) || w.data("k") != "" {
					t.Errorf("got %v, wrote %q", err, w.data("k"))
				}
			})
		})
	}
}

func TestCheckpointObeysTheCallersContext(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.join("a")
		term, stop, finish := lingering(t, a)
		defer finish()
		cancelled, cancel := context.WithCancel(term.Context())
		cancel()
		if _, err := tenure.Checkpoint(cancelled, term, put("k", "v")); !errors.Is(err, context.Canceled) {
			t.Errorf("cancelled by the caller: %v", err)
		}
		stop()
		synctest.Wait()
		short, cancel := context.WithTimeout(term.Context(), time.Millisecond)
		defer cancel()
		a.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: time.Second, Count: 1})
		if _, err := tenure.Checkpoint(short, term, put("k", "v")); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("past the caller's deadline: %v", err)
		}
		if _, err := tenure.Checkpoint(t.Context(), nil, put("k", "v")); !errors.Is(err, store.ErrUnsupported) {
			t.Errorf("no term: %v", err)
		}
	})
}

// A consumer may skip its checkpoint after ErrLost.
func TestAWriteDuringACleanEndReportsNoLoss(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a, err := w.tryJoin(tenure.Options{FlapLimit: -1})
		w.must(err)
		for range 300 {
			l, spins, result := a.campaign("x"), make(chan struct{}), make(chan error)
			go func() {
				close(spins)
				for l.Held() {
					runtime.Gosched()
				}
				result <- l.Announce(t.Context(), nil)
			}()
			<-spins
			w.must(l.Resign(t.Context()))
			if err := <-result; !errors.Is(err, tenure.ErrResigned) {
				t.Fatalf("the write returned %v", err)
			}
		}
	})
}
