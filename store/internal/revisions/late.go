package revisions

import (
	"fmt"

	"github.com/tenure-go/tenure/store"
)

// errLate reports lost commits that were noticed so late that elections no longer have to wait.
var errLate = fmt.Errorf("%w: %w: a failover lost commits that this process had seen; the wait after the failover has already ended, so elections continue",
	store.ErrUnavailable, store.ErrWentBack)

// catchUp handles a data loss that is noticed when it can no longer do harm (rule F13 of package failover), and reports whether that was
// the case. The handle then just forgets the lost history, and adopts k, which was read at rev. Raising the revision offset would bring
// back no commit, and would needlessly end the terms that have begun since.
func (s *Store) catchUp(k known, rev store.Revision) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isLate(k, rev) {
		return false
	}
	s.forget()
	s.doubtOrders()
	s.adopt(k, rev)
	s.high, s.forked = rev, 0
	return true
}

// isLate reports whether the handle has seen a commit that was lost in a failover, and that loss can no longer do any harm. The caller
// holds s.mu.
func (s *Store) isLate(k known, rev store.Revision) bool {
	oneFailover := k.Base == s.known.Base && !s.otherLife(k) && k.skipped(s.high) && !k.missesFailover(s.known)
	tokensHaveRisen := rev > s.high
	outlasted := k.TTL >= s.known.TTL || k.waited.Length > 0 && k.waited.longAgo(s.known.TTL)
	holdersHaveStopped := !k.failover.exists() && outlasted
	return oneFailover && tokensHaveRisen && holdersHaveStopped && !s.leases.anyInformed()
}
