package once_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/store"
)

// distantStore counts requests and their prefixes. Each request takes perKey for every key that it returns.
type distantStore struct {
	store.Store
	perKey             time.Duration
	requests, prefixes int
}

func (s *distantStore) List(ctx context.Context, q store.Query) (store.Listing, error) {
	s.requests++
	s.prefixes += len(q.Prefixes)
	l, err := s.Store.List(ctx, q)
	if err != nil {
		return l, err
	}
	time.Sleep(time.Duration(len(l.Entries)) * s.perKey) // virtual time
	return l, ctx.Err()
}

const longName = "billing-production/nightly-invoice-export-customer-"

// writeLongNames adds n jobs whose names start alike, each with a schedule and no runs.
func (m *manyJobs) writeLongNames(n int) {
	for i := range n {
		m.commit(store.Put(keyspace.DataPrefix+keyspace.JobSpecKey(fmt.Sprint(longName, i)), []byte(`{"v":1,"schedule":"@every 1h"}`), store.NoLease))
	}
}

func TestAOneTimeListingOfLongNamesIsCheap(t *testing.T) {
	t.Parallel()
	withManyJobs(t, 1, func(t *testing.T, m *manyJobs) {
		m.writeLongNames(200)
		st := &distantStore{Store: m.Store}
		jobs, _ := snapshot.ListJobs(t.Context(), st, nil) // some random jobs are corrupt
		if len(jobs) < 200 || st.requests > 3 || st.prefixes > 2*len(jobs) {
			t.Errorf("%d jobs took %d requests with %d prefixes", len(jobs), st.requests, st.prefixes)
		}
	})
}

func TestLargePagesOmitNoJobWithoutNotes(t *testing.T) {
	t.Parallel()
	withManyJobs(t, 1, func(_ *testing.T, m *manyJobs) {
		m.writeLongNames(600)
		for _, job := range []string{"!", "billing", "billing-staging/x", longName, longName + "1x", longName + "é", "zz"} {
			key := keyspace.DataPrefix + keyspace.RunsOf(job) + time.Now().UTC().Format(time.RFC3339)
			m.commit(store.Put(key, []byte(`{"v":1,"state":"done","member":"m","token":1}`), store.NoLease))
		}
		m.compare(nil)
	})
}

// Redis needs a round trip for every 200 keys, so a larger page takes longer.
func TestALargePageMayTakeLongerThanOneRequest(t *testing.T) {
	t.Parallel()
	withManyJobs(t, 1, func(t *testing.T, m *manyJobs) {
		all, err := m.Store.List(t.Context(), store.Prefix(keyspace.DataPrefix))
		if err != nil {
			t.Fatal(err)
		}
		st := &distantStore{Store: m.Store, perKey: 15 * time.Second / time.Duration(len(all.Entries))}
		if jobs, err := snapshot.ListJobs(t.Context(), st, nil); jobs == nil {
			t.Errorf("no jobs: %v", err)
		}
	})
}
