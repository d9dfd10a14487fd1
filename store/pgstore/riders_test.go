//go:build unix

package pgstore

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore/internal/pgerr"
)

// queued returns a request that waits, but does not ask for a connection before the test sends it.
func queued(t *testing.T, st *Store, readOnly bool, read func(pgx.Rows) error, sql string) *request {
	t.Helper()
	r := &request{sql: sql, read: read, readOnly: readOnly, yielded: true}
	r.waiting, r.stopWaiting = context.WithCancel(t.Context())
	st.waiting.add(r)
	return r
}

func sendQueued(t *testing.T, st *Store, r *request) error {
	t.Helper()
	_, err := st.query(t.Context(), r)
	return err
}

func TestReadsRideAndShareNoError(t *testing.T) {
	t.Parallel()
	st := open(t, newDatabase(t), Options{})
	for carrier, fails := range map[string]bool{"SELECT 1": false, "SELECT 1/0": true} {
		var value []byte
		var missing *int64
		bad := queued(t, st, true, nothing, "SELECT 1/(3-n) FROM generate_series(1, 5) n")
		good := queued(t, st, true, firstRow(&value, &missing), `SELECT '\x00ff'::bytea, NULL::bigint`)
		if err := st.call(t.Context(), nothing, carrier); (err != nil) != fails {
			t.Errorf("%s: %v", carrier, err)
		}
		testenv.Eventually(t, "the answer to the copy", func() bool { return good.waiting.Err() != nil })
		if err := sendQueued(t, st, good); err != nil || string(value) != "\x00\xff" || missing != nil {
			t.Errorf("behind %s: got %q, %v, %v", carrier, value, missing, err)
		}
		if err := sendQueued(t, st, bad); !pgerr.HasCode(err, "22012") {
			t.Errorf("a read that fails after some rows has returned %v", err)
		}
	}
}

// The row of a write arrives before its commit.
func TestAWriteWithRidersReportsItsFailedCommit(t *testing.T) {
	t.Parallel()
	st := open(t, newDatabase(t), Options{})
	must(t, st.call(t.Context(), nothing, "CREATE TABLE late (n int UNIQUE DEFERRABLE INITIALLY DEFERRED)"))
	queued(t, st, true, nothing, "SELECT")
	if st.call(t.Context(), nothing, "INSERT INTO late VALUES (1), (1) RETURNING n") == nil {
		t.Error("the write was acknowledged")
	}
}

func TestNoCallSharesTheStallOrTheEndOfAnotherBackend(t *testing.T) {
	t.Parallel()
	db := newLimited(t, -1)
	st := open(t, db.url, Options{})
	db.exec("SELECT pg_advisory_lock(1)")
	early, late, write := queued(t, st, true, nothing, "SELECT"), queued(t, st, true, nothing, "SELECT"), queued(t, st, false, nothing, "SELECT")
	ended := make(chan error, 1)
	go func() { ended <- st.ask(t.Context(), nothing, "SELECT pg_advisory_xact_lock(1)") }()
	testenv.Eventually(t, "the stall", func() bool { return len(db.blocked()) > 0 })
	must(t, sendQueued(t, st, early))
	db.exec(fmt.Sprintf("SELECT pg_terminate_backend(%d)", db.blocked()[0]))
	if err := <-ended; !pgerr.Ended(err) {
		t.Errorf("the terminated statement has returned %v", err)
	}
	must(t, sendQueued(t, st, late))
	must(t, sendQueued(t, st, write))
}

func TestARiderThatHangsDoesNotHoldUpItsCarrier(t *testing.T) {
	t.Parallel()
	db := newLimited(t, -1)
	st := open(t, db.url, Options{})
	db.exec("SELECT pg_advisory_lock(1)")
	queued(t, st, true, nothing, "SELECT pg_advisory_xact_lock(1)")
	backendOf(t, st)
	testenv.Eventually(t, "the rider's stall", func() bool { return len(db.blocked()) > 0 })
}

// In one pipeline, each write would wait for the confirmations of all before it, and leaders would lose their terms.
func TestWritesWaitForAStandbySideBySide(t *testing.T) {
	t.Parallel()
	primary, standby, _ := pair(t)
	url := primary.URL("postgres")
	st := open(t, url, Options{})
	synchronize(t, primary)
	var renewals []*request
	for range 3 {
		lease, err := st.Grant(t.Context(), time.Hour)
		must(t, err)
		renewals = append(renewals, queued(t, st, false, nothing, fmt.Sprint("UPDATE tenure.leases SET pulse = 1 WHERE id = ", int64(lease.ID))))
	}
	standby.Kill()
	var all sync.WaitGroup
	defer all.Wait()
	defer set(t, primary, "synchronous_standby_names = ''")
	for _, r := range renewals {
		all.Go(func() {
			if err := sendQueued(t, st, r); err != nil {
				t.Error(err)
			}
		})
	}
	testenv.Eventually(t, "three waits", func() bool {
		return exec1(t, url, "SELECT count(*)::text FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query LIKE '%pulse = 1%'") == "3"
	})
}

func TestEachListingOfAFarServerSeesTheCommitBeforeIt(t *testing.T) {
	t.Parallel()
	st, proxy := behindProxy(t, newDatabase(t))
	proxy.Delay(15 * time.Millisecond)
	var all sync.WaitGroup
	for writer := range 12 {
		all.Go(func() {
			key := fmt.Sprint(writer)
			for range 5 {
				res, failure := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(key, nil, store.NoLease)}})
				l, err := st.List(t.Context(), store.Keys(key))
				if failure != nil || err != nil || len(l.Entries) != 1 || l.Entries[0].Modified != res.Revision {
					t.Errorf("after revision %d: %+v, %v, %v", res.Revision, l, failure, err)
				}
			}
		})
	}
	all.Wait()
}
