package revisions

import (
	"time"

	"github.com/tenure-go/tenure/store"
)

// AfterRestore returns the writes that a handle makes when it notices a loss: a higher base, and the start of the hold. With them, a store
// that was just restored from a backup can protect itself without waiting for a handle that remembers the past. value is the value of
// RecordKey, rev is the store's own revision, and grant creates the lease that times the hold.
//
// The highest token issued since the backup is unknown, and the same backup may be restored twice. So revisions continue at the clock.
func AfterRestore(value []byte, rev store.Revision, grant func(time.Duration) (store.LeaseID, error)) ([]store.Op, error) {
	r, err := decode(value)
	if err != nil {
		return nil, err
	}
	// A restore may have bumped rev beyond the clock. Two restores of one backup would then continue at the same revision.
	next := r.rebased(rev, clockRevision()+max(r.Base+rev-r.start(), 0))
	ops := []store.Op{store.Put(RecordKey, next.encode(), store.NoLease), PutLost(time.Now())}
	if r.TTL == 0 {
		return ops, nil
	}
	timer, err := grant(r.TTL)
	return append(ops, beginHold(timer)...), err
}
