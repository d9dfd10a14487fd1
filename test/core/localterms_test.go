package core_test

import (
	"context"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

// A view knows a leader in its own process from the call of the leader's function to the end of the
// term. That holds even if its Observe is behind or was never called.
func TestEveryViewKnowsALeaderOfItsProcessAtOnce(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		m, err := tenure.Join(t.Context(), w.st, tenure.Options{ID: "a", Endpoint: "10.0.0.1:80"})
		w.must(err)
		view := tenure.NewView(w.st, "n")
		for range 3 {
			w.must(m.Lead(t.Context(), "n", func(ctx context.Context, term tenure.Term) error {
				got, ok := view.Leader()
				if !ok || got.Token != term.Token() {
					t.Errorf("the view says %v, %v in the term %d", got, ok, term.Token())
				}
				want, _, err := tenure.NewView(w.st, "n").Read(ctx)
				if err != nil || got != want {
					t.Errorf("the view says %+v, the store %+v, %v", got, want, err)
				}
				if other, ok := tenure.NewView(w.st, "other").Leader(); ok {
					t.Errorf("the view of another election says %+v", other)
				}
				w.must(term.Resign(ctx))
				if got, ok := view.Leader(); ok {
					t.Errorf("after the end of the term the view says %+v", got)
				}
				return nil
			}, tenure.LeadOptions{}))
		}
		w.must(m.Close())
	})
}

func TestAViewBelievesAMemberOfItsProcessBeforeAnOlderRead(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a, old := w.join("a"), w.join("b").campaign("n")
		view := tenure.NewView(a.st, "n")
		_, _, err := view.Read(t.Context())
		w.must(err)
		w.must(old.Resign(t.Context()))
		a.campaign("n")
		if got, _ := view.Leader(); got.Member != "a" {
			t.Errorf("a leads, but the view names %q", got.Member)
		}
	})
}

// If a view has read that a term is over, it does not trust the member that still holds the term.
func TestAViewBelievesTheStoreBeforeAMemberOfItsProcess(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.join("a")
		l := a.campaign("n")
		view := tenure.NewView(a.st, "n")
		a.st.Inject(faultstore.Fault{Kind: faultstore.Stall}) // its watches are late
		w.must(view.Depose(t.Context(), l.Token(), tenure.Reason{}))
		if _, ok, err := view.Read(t.Context()); ok || err != nil {
			t.Fatalf("the store has a leader: %v, %v", ok, err)
		}
		if got, ok := view.Leader(); ok || !l.Held() {
			t.Errorf("the view says %+v, %v; the member holds its term: %v", got, ok, l.Held())
		}
	})
}

// If a store cannot be compared, a view must read the leader first. Nothing else changes.
func TestAViewOverAStoreThatCannotBeCompared(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		type odd struct {
			store.Store
			_ []int
		}
		st := odd{Store: memstore.New()}
		view := tenure.NewView(st, "n")
		w.must(tenure.Lead(t.Context(), st, "n", func(ctx context.Context, _ tenure.Term) error {
			if _, ok := view.Leader(); ok {
				t.Error("the view knows a leader that it has not read")
			}
			if _, _, err := view.Read(ctx); err != nil {
				return err
			}
			if _, ok := view.Leader(); !ok {
				t.Error("the view does not know the leader that it has read")
			}
			return nil
		}))
		w.must(st.Close())
	})
}
