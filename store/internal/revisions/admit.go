package revisions

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/store"
)

// After a failover or a data loss, a leader may still be running although the store has lost its seat (the key that names the leader). So
// some requests must wait until that "hidden holder" has stopped. This file decides which ones. F1 to F17 are the rules in the
// documentation of package failover.

// admit returns an error if tx has to wait after a failover or a data loss. Otherwise it returns the record (the value of RecordKey) that
// applies to tx, and extra conditions. These make tx fail if a wait has ended or been replaced since this check (rule F4 of package
// failover).
func (s *Store) admit(ctx context.Context, tx store.Tx) (known, []store.Cond, error) {
	for reread := false; ; {
		k, err := s.steady(ctx)
		if err != nil {
			return k, nil, err
		}
		if news := s.unrecorded(k, tx); len(news) > 0 {
			if err := s.extend(ctx, k, record{Scopes: news}); err != nil {
				return k, nil, err
			}
			continue
		}
		sameWaits, err := s.passWaits(ctx, k, tx)
		if _, waits := errors.AsType[*failover.Error](err); !waits {
			return k, sameWaits, err
		}
		if reread {
			if failed := s.startTimer(ctx, k); failed != nil {
				err = failed
			}
			return k, nil, err
		}
		if err := s.read(ctx); err != nil { // our cache may be stale: the wait may have ended, at least for this election
			return k, nil, err
		}
		reread = true
	}
}

// passWaits returns a *failover.Error if tx must wait. Otherwise it returns one condition per active wait, which holds while that wait
// lasts.
func (s *Store) passWaits(ctx context.Context, k known, tx store.Tx) (sameWaits []store.Cond, err error) {
	waits := k.waits()
	if len(waits) == 0 || s.readOnly {
		return nil, nil
	}
	claim := failover.ClaimOf(tx)
	if claim.Empty() {
		return nil, nil
	}
	for _, w := range waits {
		ttl, err := s.requiredWait(ctx, k, w, claim)
		if err != nil {
			return nil, err
		}
		if !s.hasRoom(len(tx.If) + len(waits)) {
			ttl = w.length
		}
		if !s.outlasts(w, ttl) {
			return nil, s.refusal(k, w, ttl)
		}
		if err := s.saveProgress(ctx, k, w, ttl); err != nil {
			return nil, err
		}
		sameWaits = append(sameWaits, store.Exists(progressKey(w.timer)))
	}
	if !k.failover.exists() {
		return sameWaits, nil
	}
	if err := s.refresh(ctx, k); err != nil {
		return nil, err
	}
	return sameWaits, s.refreshSuccessors(ctx, tx)
}

// requiredWait returns how long w must have been running before a commit that touches the keys in c is safe.
func (s *Store) requiredWait(ctx context.Context, k known, w wait, c failover.Claim) (time.Duration, error) {
	unaffected := !w.loss && w.timed && failover.UnaffectedBy(ctx) == w.timer
	newSession := w.loss && !c.EndsSession // during the wait after a data loss, all leases in use are new (rule F10 of package failover)
	if len(c.Appointments) > 0 && !unaffected && !newSession {
		if recent, err := s.writtenDuring(ctx, w, c.Appointments); !recent {
			return w.length, err // a deputy was appointed before the wait began, so wait in full (rules F8 and F9 of package failover)
		}
	}
	return s.hiddenTTL(k, w, c, unaffected), nil
}

// writtenDuring reports whether all keys exist, and were written after w's timer started.
func (s *Store) writtenDuring(ctx context.Context, w wait, keys []string) (bool, error) {
	l, err := s.raw.List(ctx, store.Keys(keys...))
	older := slices.ContainsFunc(l.Entries, func(e store.Entry) bool { return e.Modified <= w.at })
	return w.timed && len(l.Entries) == len(keys) && !older, s.failed(err)
}

// hiddenTTL returns the longest TTL of any member that may still believe it holds a key in c. That happens if the store lost the commit
// that gave the member the key. The result is 0 if there can be no such member (rules F1, F3 and F11 of package failover).
func (s *Store) hiddenTTL(k known, w wait, c failover.Claim, unaffected bool) (ttl time.Duration) {
	seats := slices.Clone(c.Groups)
	if !unaffected {
		seats = append(seats, c.Shards...)
	}
	for _, seat := range c.Elections {
		exempt := c.Result || k.cleared(seat)
		if w.loss || !w.timed || !exempt {
			seats = append(seats, seat)
		}
	}
	for _, seat := range seats {
		ttl = max(ttl, k.ttlOf(failover.Scope(seat)))
	}
	if c.Names { // job names can only conflict between replicas of one crontab, so our own TTL is enough
		ttl = max(ttl, k.floor(), s.leases.longest())
	}
	if c.Shared {
		ttl = max(ttl, k.ttlOf(failover.Shared))
	}
	return ttl
}

// withClearance handles the write-free commit with which a leader confirms that its term survived a failover. It adds a "clearance" key,
// which ends the wait for that election (rule F2 of package failover). Other commits are returned unchanged.
func (s *Store) withClearance(ctx context.Context, k known, own store.Tx) (store.Tx, error) {
	timer := failover.UnaffectedBy(ctx)
	if len(own.Then) > 0 || timer == store.NoLease || timer != k.timer() {
		return own, nil
	}
	for _, c := range own.If {
		if c.Kind == store.CondModifiedAt && failover.IsSeat(c.Key) && !k.cleared(c.Key) {
			own.Then = append(own.Then, store.Put(clearanceKey(timer, c.Key), nil, timer))
		}
	}
	return own, s.refresh(ctx, k)
}

// waitsChanged reports whether a wait in sameWaits has ended. If so, that alone may be why the commit was refused.
func (s *Store) waitsChanged(ctx context.Context, sameWaits []store.Cond) (bool, error) {
	if len(sameWaits) == 0 {
		return false, nil
	}
	if err := s.read(ctx); err != nil {
		return false, err
	}
	k, err := s.steady(ctx)
	return slices.ContainsFunc(sameWaits, func(c store.Cond) bool {
		_, exists := k.timers[c.Key]
		return !exists
	}), err
}

// lockedOut reports whether the handle must still refuse all requests after a data loss (rule F10 of package failover). The caller holds
// s.mu.
func (s *Store) lockedOut(k known) bool {
	return k.hold.exists() && !s.readOnly && s.admittedIn != k.hold.waitID
}

// checkHold returns an error while the handle must refuse all requests after a data loss. That lasts until the handle's own leases have
// expired, and enough time has passed for the elections with the shortest TTL to resume.
func (s *Store) checkHold(ctx context.Context, k known) error {
	s.mu.Lock()
	lockedOut := s.lockedOut(k)
	s.mu.Unlock()
	if !lockedOut {
		return nil
	}
	s.tryTimer(ctx, k) // start the wait for a failover now, so that it overlaps with the wait for the data loss
	if !s.outlasts(k.hold, k.floor()) {
		return s.wentBack(k)
	}
	saving, cancel := sideWrite(ctx)
	defer cancel()
	_ = s.saveProgress(saving, k, k.hold, k.floor()) // best effort: if this fails, a new process waits from scratch
	if s.leases.anyLive() {
		return s.wentBack(k)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.admittedIn = k.hold.waitID
	return nil
}

// wentBack returns the error that requests get while lockedOut is true.
func (s *Store) wentBack(k known) error {
	return s.refusal(k, k.hold, max(k.floor(), s.leases.longest()))
}
