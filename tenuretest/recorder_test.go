package tenuretest_test

import (
	"context"
	"iter"
	"testing"
	"testing/synctest"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/tenuretest"
)

// onlyEvents is a store whose watches report no progress without an event. The contract allows that.
type onlyEvents struct{ store.Store }

func (s onlyEvents) Watch(ctx context.Context, prefix string, after store.Revision) iter.Seq2[store.Changes, error] {
	return func(yield func(store.Changes, error) bool) {
		for changes, err := range s.Store.Watch(ctx, prefix, after) {
			if err == nil && len(changes.Events) == 0 {
				continue
			}
			if !yield(changes, err) {
				return
			}
		}
	}
}

func TestAnArenaEndsAfterAWriteOutsideItsPrefix(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		shared := memstore.New()
		testenv.CloseAtEnd(t, shared)
		arena := tenuretest.NewArenaWith(tenuretest.ArenaOptions{Open: func() store.Store {
			return store.Sub(onlyEvents{shared}, "arena/")
		}})
		check := func() error { return arena.Check(tenuretest.Expect{}) }
		for _, call := range []func() error{check, arena.Close} {
			_, err := shared.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("other", nil, store.NoLease)}})
			testenv.Check(t, err)
			testenv.Check(t, call())
			if left, err := shared.List(t.Context(), store.Prefix("arena/")); err != nil || len(left.Entries) > 0 {
				t.Errorf("the arena has left %v, %v; want no keys", left.Entries, err)
			}
		}
	})
}
