package revisions

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

const (
	// FailoverKey makes commits wait after a change of primary. The package documentation says how a driver writes it.
	FailoverKey = keyspace.FailoverKey

	// assumedTTL is the length of the wait after a failover if the store has no record of any lease. The old primary may still have granted
	// some.
	assumedTTL = 10 * time.Second
	// sideWriteTimeout limits the time that a listing spends on a write.
	sideWriteTimeout = ReplicaGrace + time.Second
)

// PromotedError is the error that regstore.Registers return when they find that a different server has become the primary.
type PromotedError = failover.PromotedError

// failoverOf returns the wait described by e, the entry of FailoverKey. ttl is the store's longest TTL.
func failoverOf(e store.Entry, ttl time.Duration) wait {
	timer, _ := strconv.ParseInt(string(e.Value), 10, 64) // the timer's length; a driver leaves it empty, which gives 0
	length := cmp.Or(ttl, assumedTTL)
	return wait{waitID: waitID{e.Modified, e.Lease}, length: length, timed: time.Duration(timer) >= length}
}

// needsTimer reports whether the wait after a failover has yet to be started. FailoverKey then exists, but is not on a lease (its "timer")
// that lasts longer than every term on the old primary.
func (k known) needsTimer() bool { return k.failover.exists() && !k.failover.timed }

// timer returns the lease that times the wait after a failover, or store.NoLease if none is running.
func (k known) timer() store.LeaseID {
	if !k.failover.timed {
		return store.NoLease
	}
	return k.failover.timer
}

// tryTimer is a best-effort startTimer for reads. It lets heartbeats start the wait after a failover, so that the wait has ended before the
// next hand-over. It reports whether the timer may just have started.
func (s *Store) tryTimer(ctx context.Context, k known) bool {
	if s.readOnly || !k.needsTimer() || k.TTL == 0 && k.neverFailedOver() { // the first lease of a new store decides the length of its wait
		return false
	}
	ctx, cancel := sideWrite(ctx)
	defer cancel()
	return s.startTimer(ctx, k) == nil // if this keeps failing, the next commit reports the error
}

// sideWrite returns the context for an optional write during a read. Its timeout is short, to leave time for the read.
func sideWrite(ctx context.Context) (context.Context, context.CancelFunc) {
	limit := sideWriteTimeout
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline)/2)
	}
	return context.WithTimeout(ctx, limit)
}

// startTimer starts the wait after a failover, by attaching FailoverKey to a new lease. It does nothing if another handle or call got there
// first.
func (s *Store) startTimer(ctx context.Context, k known) error {
	if !k.needsTimer() || !s.startingTimer.CompareAndSwap(false, true) {
		return nil
	}
	defer s.startingTimer.Store(false)
	lease, err := s.raw.Grant(ctx, k.failover.length)
	if err != nil {
		return s.failed(err)
	}
	// A majority has confirmed the grant, so from now on the old primary can confirm nothing. But the lease's TTL may have started before
	// that confirmation, so renew it to make the wait count from now.
	if _, err = s.raw.Renew(ctx, lease.ID); err == nil {
		_, err = s.raw.Commit(ctx, store.Tx{
			If:   []store.Cond{store.ModifiedAt(FailoverKey, k.failover.at)},
			Then: append(timerOps(lease.ID, waited{time.Now(), lease.TTL}, 0), k.putJumps(lease.ID)),
		})
	}
	if errors.Is(err, store.ErrLeaseNotFound) { // don't return this error: the caller would think its own lease was gone
		return nil
	}
	return s.failed(err)
}
