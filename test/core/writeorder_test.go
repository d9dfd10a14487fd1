package core_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// abandon makes a Commit whose request reaches the store a second after the call has failed.
func (n *node) abandon(t tenure.Term, tx store.Tx) {
	n.w.t.Helper()
	n.st.Inject(faultstore.Fault{Kind: faultstore.Late, Ops: faultstore.OpCommit, Delay: time.Second, Count: 1})
	if _, err := tenure.Commit(n.w.t.Context(), t, tx); !errors.Is(err, store.ErrUnavailable) {
		n.w.t.Fatalf("the abandoned Commit returned %v", err)
	}
}

// write makes a Commit that must succeed, and returns the number of its requests.
func (n *node) write(t tenure.Term, tx store.Tx) int {
	n.w.t.Helper()
	before := n.st.Calls().Commit
	if res, err := tenure.Commit(n.w.t.Context(), t, tx); err != nil || !res.Committed {
		n.w.t.Errorf("Commit returned %+v, %v", res, err)
	}
	return n.st.Calls().Commit - before
}

func TestACommitThatAStopHasCancelledDoesNotOverwriteTheCheckpoint(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.join("a")
		term, stop, finish := lingering(t, a)
		defer finish()
		a.st.Inject(faultstore.Fault{Kind: faultstore.Late, Ops: faultstore.OpCommit, Delay: 3 * time.Second, Hang: true, Count: 1})
		began := time.Now()
		time.AfterFunc(time.Second, stop)
		if _, err := tenure.Commit(term.Context(), term, put("position", "1")); !errors.Is(err, context.Canceled) {
			t.Fatalf("Commit returned %v", err)
		}
		_, err := tenure.Checkpoint(term.Context(), term, put("position", "2"))
		w.must(err)
		w.about("the checkpoint", time.Since(began), time.Second, 0)
		w.pass(ttl)
		if got := w.data("position"); got != "2" {
			t.Errorf("the position is %q", got)
		}
	})
}

func TestTheOrderOfWritesCostsNoRequest(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.join("a")
		l := a.campaign("x")
		first := a.write(l, put("k", "1"))
		a.abandon(l, put("k", "2"))
		equal(t, "requests", []int{first, a.write(l, put("k", "3")), a.write(l, put("k", "4"))}, []int{1, 1, 1})
	})
}

func TestARefusedCommitLeavesTheOrderToTheNextOne(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.join("a")
		l := a.campaign("x")
		a.abandon(l, put("k", "older"))
		refused := put("k", "refused")
		refused.If = []store.Cond{store.Exists("missing")}
		if res, err := l.Commit(t.Context(), refused); err != nil || res.Committed || len(res.Entries) > 0 {
			t.Errorf("Commit returned %+v, %v", res, err)
		}
		a.write(l, put("k", "newer"))
		w.pass(ttl)
		if got := w.data("k"); got != "newer" {
			t.Errorf("the value is %q", got)
		}
	})
}

func TestWritesUnderWaySucceedOnceWhenAnAbandonedOneIsVoided(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.join("a")
		x, y := a.campaign("x"), a.campaign("y")
		a.abandon(x, put("k", "older"))
		a.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: time.Millisecond})
		began := time.Now()
		var writers sync.WaitGroup
		for i := range 64 {
			tx := put(fmt.Sprint(i), "")
			tx.If = []store.Cond{store.Absent(fmt.Sprint(i))}
			writers.Go(func() { a.write(y, tx) })
		}
		writers.Wait()
		w.about("the last write", time.Since(began), 2*time.Millisecond, 0)
	})
}

func TestAWriteNeitherNeedsNorTakesARecordThatTheSessionHasLost(t *testing.T) {
	for name, op := range map[string]store.Op{"deleted": store.Delete("members/a"), "replaced": store.Put("members/a", nil, store.NoLease)} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				a := w.join("a")
				l := a.campaign("x")
				w.commit(op)
				for range 2 {
					a.abandon(l, put("k", "older"))
					a.write(l, put("k", "newer"))
				}
				all, err := w.st.List(t.Context(), store.Keys(op.Key))
				w.must(err)
				if e := all.Entry(op.Key); e != nil && e.Lease != store.NoLease {
					t.Errorf("the session has written its record again: %s", e.Value)
				}
			})
		})
	}
}
