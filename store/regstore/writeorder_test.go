package regstore_test

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/suites/latewrites"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// leading runs f in a term over a small store.
func leading(t *testing.T, f func(*testing.T, store.Store, tenure.Term)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := open(small{regstore.NewMemory()})
		defer func() { _ = st.Close() }()
		m, err := tenure.Join(t.Context(), latewrites.Wrap(st), tenure.Options{})
		testenv.Check(t, err)
		defer func() { _ = m.Close() }()
		l, err := m.Campaign(t.Context(), "x", tenure.CampaignOptions{})
		testenv.Check(t, err)
		f(t, st, l)
	})
}

func putting(key any, lease store.LeaseID) store.Tx {
	return store.Tx{Then: []store.Op{store.Put(fmt.Sprint(key), []byte("value"), lease)}}
}

func TestWritesKeepTheirOrderInAFullStore(t *testing.T) {
	leading(t, func(t *testing.T, st store.Store, l tenure.Term) {
		lease, err := st.Grant(t.Context(), tenure.MaxTTL)
		testenv.Check(t, err)
		keys := 0
		for _, on := range []store.LeaseID{store.NoLease, lease.ID} {
			for latewrites.Commit(l, putting(keys, on))(t.Context()) == nil {
				keys++
			}
		}
		replace := latewrites.Commit(l, putting(0, store.NoLease))
		testenv.Check(t, latewrites.Overtake(t.Context(), replace, replace))
		if err := latewrites.Overtake(t.Context(), replace, latewrites.Commit(l, putting(keys, lease.ID))); !errors.Is(err, store.ErrTooLarge) {
			t.Errorf("a new key must not take the room of elections: %v", err)
		}
		testenv.Check(t, latewrites.Overtake(t.Context(), replace, latewrites.Commit(l, store.Tx{Then: []store.Op{store.Delete("0")}})))
	})
}

func TestTheLargestTransactionsVoidEarlierWrites(t *testing.T) {
	leading(t, func(t *testing.T, st store.Store, l tenure.Term) {
		one := putting("k", store.NoLease)
		writes, conditions, reads := one, one, one
		for i := range st.Capabilities().MaxOps - 1 {
			key := fmt.Sprint(i)
			writes.Then = append(writes.Then, store.Delete(key))
			conditions.If = append(conditions.If, store.Absent(key))
			reads.Else = append(reads.Else, key)
			for _, pair := range [][2]store.Tx{{writes, writes}, {one, conditions}, {one, reads}} {
				if err := latewrites.Overtake(t.Context(), latewrites.Commit(l, pair[0]), latewrites.Commit(l, pair[1])); err != nil {
					t.Fatalf("%d conditions, %d writes and %d reads: %v", len(pair[1].If), len(pair[1].Then), len(pair[1].Else), err)
				}
			}
		}
	})
}
