package revisions

import (
	"context"
	"encoding/json"
	"strconv"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// The wait after a failover lasts for the longest TTL that the store has recorded. But the failover can lose that record, together with the
// first leader that used a longer TTL. The wait is then too short for that leader. Other candidates in its election use the same TTL, so
// the wait is extended or resumed when one of them records it (rule F12 of package failover).
const (
	// waitedKey records how long the last failover's wait was.
	waitedKey = keyspace.WaitedKey
	// clockError is the largest difference between two wall clocks that longAgo tolerates (rules F12 and F13 of package failover).
	clockError = time.Hour
	// shortestTimer is the minimum TTL of the lease that times a resumed wait. It leaves time to commit FailoverKey before the lease
	// expires.
	shortestTimer = time.Second
)

// waited is the value of waitedKey: when the last failover's wait began, and how long it is. It is zero if the key is absent.
type waited struct {
	Began  time.Time     `json:"began"`  // the old primary has acknowledged nothing since this time
	Length time.Duration `json:"length"` // once FailoverKey is gone, at least this much has passed since Began
}

// waitedOf decodes e, the entry of waitedKey. It returns zero if e is invalid, or older than the last failover.
func waitedOf(e store.Entry, last jump) (w waited) {
	if e.Modified <= last.To || json.Unmarshal(e.Value, &w) != nil || w.Length <= 0 {
		return waited{}
	}
	return w
}

// longAgo reports whether the wall clock shows that a TTL has passed since the failover.
func (w waited) longAgo(ttl time.Duration) bool { return time.Since(w.Began) > ttl+clockError }

// timerOps returns the writes that attach FailoverKey to the lease that times the wait. passed is the part of the wait that earlier leases
// have already timed.
func timerOps(timer store.LeaseID, w waited, passed time.Duration) []store.Op {
	value, _ := json.Marshal(w) // after an error the value is empty, which counts as a failover long ago
	return []store.Op{
		store.Put(FailoverKey, strconv.AppendInt(nil, int64(w.Length), 10), timer),
		putProgress(timer, progress{Waited: passed, Began: time.Now().Add(-passed)}),
		store.Put(waitedKey, value, store.NoLease),
	}
}

// prolong returns the conditions and writes to add to a commit that raises the store's longest TTL to ttl. If the last failover's wait was
// too short for ttl, these writes extend or resume the wait.
func (s *Store) prolong(ctx context.Context, k known, ttl time.Duration) (store.Tx, error) {
	switch {
	case k.failover.exists() && (ttl > k.failover.length || k.TTL == 0 && k.neverFailedOver()): // a write may have timed a new store by a guess
		return store.Tx{ // detach the key from its lease, so that it stays until a longer timer starts
			If:   []store.Cond{store.ModifiedAt(FailoverKey, k.failover.at)},
			Then: []store.Op{store.Put(FailoverKey, nil, store.NoLease)},
		}, nil
	case k.failover.exists(), ttl <= k.waited.Length, k.waited.longAgo(ttl):
		return store.Tx{}, nil
	}
	return s.resume(ctx, k, ttl)
}

// resume returns a commit that restarts a finished wait for the part of ttl that it did not cover. The time already waited counts, so
// elections with shorter TTLs are not blocked again.
func (s *Store) resume(ctx context.Context, k known, ttl time.Duration) (store.Tx, error) {
	lease, err := s.raw.Grant(ctx, max(ttl-k.waited.Length, shortestTimer))
	if err != nil {
		return store.Tx{}, s.failed(err)
	}
	return store.Tx{
		If:   []store.Cond{store.Absent(FailoverKey)},
		Then: timerOps(lease.ID, waited{k.waited.Began, ttl}, k.waited.Length),
	}, nil
}
