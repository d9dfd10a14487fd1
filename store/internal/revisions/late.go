package revisions

import (
	"fmt"

	"github.com/tenure-go/tenure/store"
)

// errLate reports a loss that needs no hold.
var errLate = fmt.Errorf("%w: %w: a failover has lost commits that this process had seen; the wait after it is over, so elections go on",
	store.ErrUnavailable, store.ErrWentBack)

// catchUp makes a handle that notices a loss late forget the lost history, and adopt a record that was read at rev (F13).
// It reports whether the handle was one. A higher base would only end the terms that have begun since, and bring back no commit.
func (s *Store) catchUp(k known, rev store.Revision) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isLate(k, rev) {
		return false
	}
	s.forget()
	s.adopt(k, rev)
	s.high, s.forked = rev, 0
	return true
}

// isLate reports whether the handle has seen a commit that a failover has lost, and whether that loss can do no more harm. The caller
// holds s.mu.
func (s *Store) isLate(k known, rev store.Revision) bool {
	oneFailover := k.Base == s.known.Base && !s.otherLife(k) && k.skipped(s.high) && !k.missesFailover(s.known)
	tokensHaveRisen := rev > s.high
	outlasted := k.TTL >= s.known.TTL || k.waited.Length > 0 && k.waited.longAgo(s.known.TTL)
	holdersHaveStopped := !k.failover.exists() && outlasted
	return oneFailover && tokensHaveRisen && holdersHaveStopped && !s.leases.anyInformed()
}
