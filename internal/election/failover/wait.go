package failover

import (
	"cmp"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/internal/storectx/handlestate"
	"github.com/tenure-go/tenure/store"
)

// Conditions is the maximum number of conditions that a store adds to a commit after a failover. A commit that has no room for them cannot
// skip any part of the wait.
const Conditions = 3

// Wait describes a store that is refusing some commits after a failover or data loss.
type Wait struct {
	// Timer is the lease that times the wait after a failover. It is store.NoLease until the timer has started, and after data loss without
	// a failover.
	Timer store.LeaseID
	// Query is the List query as it reached the underlying store, so its keys include the prefix that wrappers add.
	Query store.Query
	// Delay returns the error that a commit with this claim would get, or nil. It relies on wall clocks, so use it only for display.
	Delay func(Claim) *Error
	// Longest is the result of Delay for a claim with the store's longest TTL.
	Longest *Error
}

// Error is returned for a request that is refused during a wait. Unless Loss is set, the request had no effect.
type Error struct {
	Loss   bool          // the store has definitely lost commits, not just possibly
	Cause  string        // CauseEmpty or CauseLease; empty after a failover or a loss
	Timer  store.LeaseID // see Wait.Timer
	Length time.Duration // total length of the wait for this request
	Left   time.Duration // estimated time remaining; 0 if the wait should be over
}

func (e *Error) Error() string {
	if !e.Loss {
		return fmt.Sprintf("%v: it %s and may have forgotten a leader; writes and elections without a known leader resume %v after this was noticed",
			store.ErrUnavailable, events[cmp.Or(e.Cause, CauseFailover)], e.Length)
	}
	when := "when every earlier leader has stopped"
	if e.Length > 0 {
		when = fmt.Sprintf("%v after that was noticed, %s", e.Length, when)
	}
	return fmt.Sprintf("%v: %v: it was restored from a backup, emptied or failed over; elections go on %s", store.ErrUnavailable, store.ErrWentBack, when)
}

func (e *Error) Unwrap() []error {
	if e.Loss {
		return []error{store.ErrUnavailable, store.ErrWentBack}
	}
	return []error{store.ErrUnavailable, handlestate.ErrFailedOver}
}

// RetryAfter returns the longest that a caller should back off before retrying.
func (e *Error) RetryAfter() time.Duration { return max(e.Left, time.Second) }
