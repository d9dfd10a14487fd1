package revisions_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/memstore"
)

// failOver does what a driver does on a new primary, except for the jump.
func failOver(t *testing.T, mem *memstore.Store) {
	t.Helper()
	l, err := mem.List(t.Context(), store.Keys(revisions.RecordKey))
	testenv.Check(t, err)
	_, err = mem.Commit(t.Context(), store.Tx{Then: []store.Op{
		store.Put(revisions.FailoverKey, nil, store.NoLease), store.Put(revisions.RecordKey, l.Entries[0].Value, store.NoLease),
	}})
	testenv.Check(t, err)
}

// waitsFor checks that commits fail for this time, and no longer.
func waitsFor(t *testing.T, st store.Store, d time.Duration) {
	t.Helper()
	time.Sleep(d - time.Millisecond) // virtual
	if _, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("a", nil, store.NoLease)}}); !errors.Is(err, store.ErrUnavailable) {
		t.Fatalf("during the wait: %v", err)
	}
	time.Sleep(time.Millisecond) // virtual
	synctest.Wait()
	put(t, st, "a")
}

func TestTheWaitAfterAFailoverCountsFromAConfirmedWrite(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		raw := faultstore.New(mem.Open())
		st := revisions.New(raw, false)
		defer st.Close()
		_, err := st.Grant(t.Context(), ttl)
		testenv.Check(t, err)
		failOver(t, mem)
		raw.Inject(faultstore.Fault{Kind: faultstore.LoseReply, Count: 1, Ops: faultstore.OpGrant})
		list(t, st)
		time.Sleep(2 * ttl) // virtual
		list(t, st)
		waitsFor(t, st, ttl)
	})
}

// The old primary may have had that TTL, too.
func TestALongerTTLProlongsTheWaitAfterAFailover(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		st := revisions.New(mem.Open(), false)
		_, err := st.Grant(t.Context(), ttl)
		testenv.Check(t, err)
		failOver(t, mem)
		list(t, st)
		lease, err := st.Grant(t.Context(), 3*ttl)
		testenv.Check(t, err)
		_, err = st.Renew(t.Context(), lease.ID)
		testenv.Check(t, err)
		if _, err = st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("a", nil, lease.ID)}}); !errors.Is(err, store.ErrUnavailable) {
			t.Fatalf("a key on the new lease: %v", err)
		}
		waitsFor(t, st, 3*ttl)
	})
}
