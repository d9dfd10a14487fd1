package revisions

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/tenure-go/tenure/store"
)

// A restored store can catch up with the highest revision that a handle has seen, so revisions alone don't reveal every loss. This file
// detects such a diverged history (a "fork") by comparing replies with remembered keys; see memory.go. A restore is only likely during a
// "gap" in the replies, so after each gap the handle rereads ("audits") those keys.

const (
	maxAudited = 64          // the maximum number of remembered keys that one listing rereads
	minGap     = time.Second // a shorter time without a reply never counts as a gap
)

// agrees calls the function add to merge a reply into s.memory. k is the record that applied to the reply. The result is false if the reply
// contradicts earlier ones. The store has then lost commits, and the handle has to raise the revision offset (the base).
func (s *Store) agrees(k known, add func(memory) bool) bool {
	if s.readOnly {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if k.Base != s.known.Base || add(s.memory) { // a late reply from before the revision offset changed proves nothing
		return true
	}
	s.noteFork()
	return false
}

// noteFork records that the store's history has diverged from what the handle saw, so that the next read raises the revision offset. The
// caller holds s.mu.
func (s *Store) noteFork() {
	if !s.readOnly {
		s.forked, s.fresh = max(s.forked, s.high, s.known.start()+1), false
	}
}

// breaks reports whether err is an error that a store may return while it is being restored.
func breaks(err error) bool {
	return errors.Is(err, store.ErrUnavailable) || errors.Is(err, context.DeadlineExceeded) ||
		errors.Is(err, store.ErrCompacted) || errors.Is(err, store.ErrLeaseNotFound)
}

// noteGapInReplies sets s.gap if the handle has had no reply for longer than any member's heartbeat interval. It checks the wall clock too,
// because the monotonic clock stops while the host is suspended. The caller holds s.mu.
func (s *Store) noteGapInReplies() {
	now := time.Now()
	if max(now.Sub(s.heard), now.Round(0).Sub(s.heard)) > max(s.known.TTL/2, minGap) {
		s.gap = true
	}
	s.heard = now
}

// inDoubt reports whether the store may have been restored since the last listing, because replies were interrupted.
func (s *Store) inDoubt() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.noteGapInReplies()
	return s.gap && len(s.memory) > 0
}

// audit returns extra keys to read along with q, to compare them with s.memory. After a gap in the replies, the next listings together
// reread each remembered key once. They also reread pauses and drains; see orders.go.
func (s *Store) audit(q store.Query) []string {
	room := maxAudited
	if most := s.raw.Capabilities().MaxOps; most > 0 {
		room = min(room, most-len(q.Keys)-len(q.Prefixes))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.noteGapInReplies()
	if s.gap {
		s.gap = false
		s.unaudited = slices.DeleteFunc(s.memory.ranked(), func(key string) bool { return s.memory[key].large })
	}
	var keys []string
	for ; len(s.unaudited) > 0 && len(keys) < room; s.unaudited = s.unaudited[1:] {
		if key := s.unaudited[0]; !q.Selects(key) {
			keys = append(keys, key)
		}
	}
	q.Keys = append(slices.Clip(q.Keys), keys...)
	return append(keys, s.orders.stale(q, room-len(keys))...)
}

// postpone puts back the keys that Store.audit returned, so that they are reread later. It is called when their listing has failed.
func (s *Store) postpone(audited []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unaudited = append(audited, s.unaudited...)
}

// checkConditions rereads the keys in tx's ModifiedAt conditions, if the store may have been restored since the last listing. After a
// restore, the same revision may belong to a different value, and the condition would hold by accident.
func (s *Store) checkConditions(ctx context.Context, tx store.Tx) error {
	if !s.inDoubt() {
		return nil
	}
	var keys []string
	for _, c := range tx.If {
		if c.Kind == store.CondModifiedAt && s.hasRoom(len(keys)+1) {
			keys = append(keys, c.Key)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	_, err := s.List(ctx, store.Keys(keys...))
	return err
}
