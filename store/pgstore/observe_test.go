//go:build unix

package pgstore

import (
	"testing"
	"time"
)

// A full disk, for example, lets each attempt fail at once.
func TestAnObserverBacksOffIfItCannotEndALease(t *testing.T) {
	t.Parallel()
	st := open(t, newDatabase(t), Options{})
	lease, err := st.Grant(t.Context(), time.Minute)
	must(t, err)
	st.observer.record(time.Now().Add(-time.Hour), []leaseState{{lease.ID, 1, lease.TTL}})
	_, err = st.pool.Exec(t.Context(), "DROP FUNCTION tenure.end_1")
	must(t, err)
	before := time.Now()
	if (database{st}).endDue(t.Context()) {
		t.Fatal("the lease has ended")
	}
	if wait := st.observer.next(before); wait <= 0 || !st.observer.anyDue(time.Now().Add(time.Second)) {
		t.Errorf("the next attempt is due in %v, want a short pause", wait)
	}
}
