package revisions

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/tenure-go/tenure/internal/handlestate"
	"github.com/tenure-go/tenure/store"
)

const (
	// FailoverKey makes commits wait after a change of primary. The package documentation says how a driver writes it.
	FailoverKey = reserved + "failover"
	// FailoverJump is the number of revisions that a driver skips when it writes FailoverKey. The old primary may have used them.
	FailoverJump = 1 << 20

	// assumedTTL is the length of the wait in a store that has had no lease. The old primary may have had some.
	assumedTTL = 10 * time.Second
	// timerPatience limits the time that a listing spends on starting the timer.
	timerPatience = ReplicaGrace + time.Second
)

// PromotedError is the error of registers whose server has changed. They accept no swap before regstore has called SwapBook.
type PromotedError struct {
	// SwapBook swaps the book, and records the server in the same step.
	SwapBook func(ctx context.Context, old string, book []byte) error
}

func (*PromotedError) Error() string { return "another server has written last" }

// failover is the state of FailoverKey.
type failover struct {
	at    store.Revision // the store's own revision of the key's last Put; 0: there is no key
	timer time.Duration  // the TTL of the key's lease; 0: no handle has started the timer
}

func failoverOf(e store.Entry) failover {
	timer, _ := strconv.ParseInt(string(e.Value), 10, 64) // a driver writes no value
	return failover{at: e.Modified, timer: time.Duration(timer)}
}

// failoverWait returns how long commits wait after a failover.
func (k known) failoverWait() time.Duration {
	if k.TTL == 0 {
		return assumedTTL
	}
	return k.TTL
}

// needsTimer reports whether FailoverKey lacks a lease that outlasts every term on the old primary.
func (k known) needsTimer() bool { return k.failover.at != 0 && k.failover.timer < k.failoverWait() }

// checkFailover returns nil if the wait after a failover is over.
func (s *Store) checkFailover(ctx context.Context) error {
	if err := s.read(ctx); err != nil {
		return err
	}
	k, err := s.steady(ctx)
	if err != nil || k.failover.at == 0 {
		return err
	}
	if err := s.startTimer(ctx, k); err != nil {
		return err
	}
	return fmt.Errorf("%w: %w, and the new primary may lack the last commits; writes and elections go on %v after that was noticed",
		store.ErrUnavailable, handlestate.ErrFailedOver, k.failoverWait())
}

// tryTimer is startTimer for a call that needs no commit. Heartbeats start the timer that way, so that the wait is over before the
// next hand-over.
func (s *Store) tryTimer(ctx context.Context, k known) {
	if s.readOnly || !k.needsTimer() {
		return
	}
	limit := timerPatience
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline)/2)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_ = s.startTimer(ctx, k) // the next commit reports the failure
}

// startTimer puts FailoverKey on a lease, unless another handle or call is first.
func (s *Store) startTimer(ctx context.Context, k known) error {
	if !k.needsTimer() || !s.startingTimer.CompareAndSwap(false, true) {
		return nil
	}
	defer s.startingTimer.Store(false)
	lease, err := s.raw.Grant(ctx, k.failoverWait())
	if err != nil {
		return s.failed(err)
	}
	// A majority has confirmed the grant, so the old primary confirms nothing from now on. The lease was visible before that. The
	// renewal makes its time count from now.
	if _, err = s.raw.Renew(ctx, lease.ID); err == nil {
		_, err = s.raw.Commit(ctx, store.Tx{
			If:   []store.Cond{store.ModifiedAt(FailoverKey, k.failover.at)},
			Then: []store.Op{store.Put(FailoverKey, strconv.AppendInt(nil, int64(lease.TTL), 10), lease.ID)},
		})
	}
	if errors.Is(err, store.ErrLeaseNotFound) { // the caller would take it for its own lease
		return nil
	}
	return s.failed(err)
}
