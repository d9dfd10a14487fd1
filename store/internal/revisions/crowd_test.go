package revisions_test

import (
	"context"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestMembersThatStartTogetherWriteTheirTTLOnce(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		slow := faultstore.New(mem.Open())
		slow.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: time.Millisecond})
		st := revisions.New(slow, false)
		var members sync.WaitGroup
		for range 50 {
			members.Go(func() {
				if _, err := st.Grant(t.Context(), ttl); err != nil {
					t.Error(err)
				}
			})
		}
		members.Wait()
		if n := slow.Calls().Commit; n != 1 {
			t.Errorf("%d commits, want 1", n)
		}
	})
}

func TestElectionsThatBeginTogetherShareTheWriteOfTheirTTLs(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		const elections = 30
		slow := faultstore.New(mem.Open())
		slow.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: time.Second})
		st, began := revisions.New(slow, false), time.Now()
		var members sync.WaitGroup
		for i := range elections {
			members.Go(func() {
				if _, err := takeSeat(t, st, strconv.Itoa(i), time.Hour); err != nil {
					t.Error(err)
				}
			})
		}
		members.Wait()
		if trips := int(time.Since(began) / time.Second); trips > elections/2 {
			t.Errorf("%d elections took %d round trips", elections, trips)
		}
	})
}

// lateReply delays the reply to the first listing.
type lateReply struct {
	store.Store
	listed atomic.Bool
}

func (s *lateReply) List(ctx context.Context, q store.Query) (store.Listing, error) {
	l, err := s.Store.List(ctx, q)
	if !s.listed.Swap(true) {
		time.Sleep(time.Second) // virtual
	}
	return l, err
}

func TestAReplyFromBeforeTheFirstRecordIsNoError(t *testing.T) {
	bubble(t, func(t *testing.T, _ *memstore.Store) {
		for name, call := range map[string]func(store.Store) error{
			"List":  func(st store.Store) error { _, err := st.List(t.Context(), store.Keys("a")); return err },
			"Grant": func(st store.Store) error { _, err := st.Grant(t.Context(), ttl); return err },
		} {
			st, late := revisions.New(&lateReply{Store: memstore.New()}, false), make(chan error, 1)
			go func() { late <- call(st) }()
			synctest.Wait()
			if _, err := st.Grant(t.Context(), ttl); err != nil {
				t.Error(err)
			}
			if err := <-late; err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	})
}
