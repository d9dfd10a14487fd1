package revisions

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/store"
)

// This file detects that the store has lost commits, and recovers. It raises the base, which is the offset added to all revisions, so that
// tokens keep rising. It also starts the hold, a wait in which leaders that the store has forgotten stop.

// baseMargin is added whenever the revision offset (the base) is raised, so that new revisions also exceed those that other handles
// remember. Those handles may have seen a few more revisions than this one.
const baseMargin = 1 << 20

// steady returns the record (the value of RecordKey) that applies to new requests. It reads from the store if the cached record is stale,
// or if the handle is refusing requests after a loss.
func (s *Store) steady(ctx context.Context) (known, error) {
	if k, ok := s.usable(); ok {
		return k, nil
	}
	defer s.awaitReader(ctx)()
	for {
		if k, ok := s.usable(); ok {
			return k, nil
		}
		if err := s.read(ctx); err != nil {
			return known{}, err
		}
	}
}

// usable returns the cached record, and whether requests can use it without reading it again.
func (s *Store) usable() (known, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.known, s.fresh && !s.orders.doubtful && !s.lockedOut(s.known)
}

// awaitReader waits while another call reads the record, so that calls share one request. The wait is short, because the request may hang.
func (s *Store) awaitReader(ctx context.Context) (done func()) {
	limit := time.Second
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline)/4)
	}
	select {
	case s.reading <- struct{}{}:
		return func() { <-s.reading }
	case <-time.After(limit):
	case <-ctx.Done():
	}
	return func() {}
}

// read reads the record from the store.
func (s *Store) read(ctx context.Context) error {
	return s.againIfOvertaken(func() error {
		high := s.highest()
		l, err := s.raw.List(ctx, store.Prefix(reserved))
		if err != nil {
			return s.failed(err)
		}
		_, err = s.learn(ctx, &l, high)
		return err
	})
}

// againIfOvertaken calls the function read, and retries once if its reply only looked old because a concurrent call cached a new record.
// That happens when members start together on an empty store.
func (s *Store) againIfOvertaken(read func() error) error {
	before := s.life()
	err := read()
	if errors.Is(err, errReadAgain) {
		err = read()
	}
	if !errors.Is(err, errOlder) || s.life() == before {
		return err
	}
	return read()
}

func (s *Store) life() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.known.life()
}

// learn extracts the record (the value of RecordKey) from a listing, and caches it. high is the highest revision that was seen before the
// listing was requested. learn returns the record whose revision offset applies to the listing, or an error if the store has lost commits.
func (s *Store) learn(ctx context.Context, l *store.Listing, high store.Revision) (known, error) {
	k, err := findIn(l)
	if err != nil {
		return k, err
	}
	if high == 0 && s.tryFounding(ctx, k) {
		return known{}, errReadAgain
	}
	if !s.cache(k, l.Revision+k.Base, high) {
		return known{}, s.repair(ctx)
	}
	if err := s.restoreOrders(ctx, k); err != nil {
		return k, err
	}
	return k, s.checkHold(ctx, k)
}

// cache caches a record that was read at revision rev. It returns false if the record shows that the store has lost commits. The handle
// then has to raise the revision offset.
func (s *Store) cache(k known, rev, high store.Revision) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if k.Base == s.known.Base {
		k.From = max(k.From, s.known.From) // release 0.11.0 drops the field when it writes the record
	}
	s.checkJumps(k, rev)
	lost := rev < high || k.start() < s.forked || s.otherLife(k) && (k.First || k.start() < high || !k.covers(s.known.record))
	if lost || s.mayBeStranger(k) {
		s.recheckNames()
	}
	if lost && !s.readOnly {
		return false
	}
	if lost { // a read-only handle has no tokens to protect, so show the store as it is
		s.highBeforeLoss, s.high, s.from = s.high, 0, 0
	}
	if rev >= s.from { // don't replace the cached record with an older one from a late reply
		if s.from > 0 && k.Base != s.known.Base || lost {
			s.forget()
			if k.lostMark != s.known.lostMark || k.hold.exists() { // Store.Raise changes neither
				s.doubtOrders()
			}
		}
		s.adopt(k, rev)
	}
	s.noteReply(rev)
	return true
}

// forget drops the remembered keys after the store's history has changed, and ends all watches. The caller holds s.mu.
func (s *Store) forget() {
	clear(s.memory)
	s.endEpoch(store.ErrCompacted)
	s.epoch, s.endEpoch = context.WithCancelCause(context.Background())
}

// adopt caches k, which was read at rev. The caller holds s.mu.
func (s *Store) adopt(k known, rev store.Revision) {
	s.gap = s.gap || k.failover.exists() && !s.known.failover.exists() // after a new failover, recheck the remembered keys
	s.noteTimers(k)
	s.known, s.fresh, s.from = k, true, rev
}

// noteReply records that a reply at revision rev is about to be shown to a caller. The caller holds s.mu.
func (s *Store) noteReply(rev store.Revision) {
	if s.high == 0 {
		s.arrived = time.Now()
	}
	s.high, s.requestFailed = max(s.high, rev), false
	s.leases.replies.Add(1)
	s.orders.touch(s.known.TTL)
}

// otherLife reports whether k's random ID (Life) differs from the cached record's. Then either the record was deleted and recreated, or
// another handle raised the revision offset. The caller holds s.mu.
func (s *Store) otherLife(k known) bool {
	return s.known.Life != "" && k.Life != s.known.Life && k.life() != s.known.life()
}

func (s *Store) highest() store.Revision {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.high
}

// noteRevision records the revision of a reply, and returns false if it shows that the store has gone back. high is the highest revision
// that was seen before the request was sent.
func (s *Store) noteRevision(rev, high store.Revision) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.noteReply(rev)
	if s.known.skipped(rev) { // a late reply from the old primary
		s.noteFork()
		return false
	}
	return rev >= high
}

// failed returns err unchanged. If err is not nil, the failure is recorded, because the store may have been restored by the time it answers
// again.
func (s *Store) failed(err error) error {
	if err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.requestFailed, s.gap = true, s.gap || breaks(err)
		s.orders.touch(s.known.TTL)
	}
	return err
}

// errReadAgain is the error for a read that the handle's own write has outdated. Callers see it only if that happens twice in a row.
var errReadAgain = fmt.Errorf("%w: the store has changed during the request; try again", store.ErrUnavailable)

// errOlder is the error for a request whose reply was older than an earlier reply, if a second
// check finds no loss to repair.
var errOlder = fmt.Errorf("%w: the store returned older data than in an earlier response; try again", store.ErrUnavailable)

// repair recovers from lost commits. It raises the revision offset above every revision that this handle remembers, and starts the wait in
// which forgotten leaders stop. It skips that if another handle has already done it, or if the loss can no longer do harm (see catchUp). It
// returns the error for the request that revealed the loss.
func (s *Store) repair(ctx context.Context) error {
	select {
	case s.repairing <- struct{}{}:
		defer func() { <-s.repairing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	for raised := false; ; raised = true {
		high := s.highest()
		l, err := s.raw.List(ctx, store.Prefix(reserved))
		if err != nil {
			return s.failed(err)
		}
		k, err := findIn(&l)
		if err != nil {
			return err
		}
		if s.catchUp(k, l.Revision+k.Base) {
			return errLate
		}
		if s.cache(k, l.Revision+k.Base, high) {
			_ = s.restoreOrders(ctx, k) // this process may end after the error; if this fails, its next request tries again
			if raised || k.hold.exists() {
				return s.wentBack(k)
			}
			return errOlder
		}
		if err := s.raise(ctx, k, high); err != nil {
			return err
		}
	}
}

// raise raises the revision offset (the base) above the given revision. If it returns nil, this handle or another one has changed the
// record, and the caller must read the record again.
func (s *Store) raise(ctx context.Context, k known, high store.Revision) error {
	s.mu.Lock()
	next, proven := k.merged(s.known.record), s.otherLife(k) || k.start() < s.forked
	s.mu.Unlock()
	// A read may be stale, but a commit cannot be. So send a no-op commit to confirm that the store really has gone back.
	res, err := s.raw.Commit(ctx, store.Tx{If: []store.Cond{k.unchanged()}, Then: []store.Op{store.Delete(reserved + "none")}})
	switch {
	case errors.Is(err, store.ErrConflict), err == nil && !res.Committed:
		return nil
	case err != nil:
		return s.failed(err)
	case !proven && res.Revision+k.Base >= high:
		return errOlder
	}
	s.mu.Lock()
	s.witness = true
	s.mu.Unlock()
	hold := []store.Op{PutLost(time.Now())}
	if next.TTL > 0 {
		lease, err := s.raw.Grant(ctx, next.TTL)
		if err != nil {
			return s.failed(err)
		}
		hold = append(hold, beginHold(lease.ID)...)
	}
	// The new revisions must exceed every revision that other handles have seen with the current offset, or the handles would take turns
	// raising it forever.
	return s.write(ctx, k, next.rebased(res.Revision, max(high, s.clock())), store.Tx{Then: hold})
}

// beginHold returns the writes that start the hold, which is the wait after a data loss. The wait ends when the given lease does.
func beginHold(timer store.LeaseID) []store.Op {
	return []store.Op{store.Put(HoldKey, nil, timer), putProgress(timer, progress{Began: time.Now()})}
}

// Raise makes every later revision higher than the given one; see store.Raise. No commits were lost, so elections don't have to wait
// afterwards.
func (s *Store) Raise(ctx context.Context, above store.Revision) error {
	for {
		l, err := s.List(ctx, store.Keys("any"))
		if err != nil || l.Revision >= above {
			return err
		}
		k, err := s.steady(ctx)
		if err != nil {
			return err
		}
		if l.Revision < k.start() {
			continue // another handle has raised the offset in the meantime
		}
		if err := s.write(ctx, k, k.rebased(l.Revision-k.Base, max(above, s.clock())), store.Tx{}); err != nil {
			return err
		}
	}
}

// write replaces the record k with the record next, unless another handle changed it first. Either way, the record must be read again. The
// conditions and writes of the last argument are added to the same commit.
func (s *Store) write(ctx context.Context, k known, next record, with store.Tx) error {
	if next.Life == "" {
		next.Life = rand.Text()
	}
	with.Then = append(with.Then, s.firstWait(k)...)
	_, err := s.raw.Commit(ctx, store.Tx{
		If: append(with.If, k.unchanged()), Then: append(with.Then, store.Put(RecordKey, next.encode(), store.NoLease)),
	})
	s.mu.Lock()
	s.fresh = false
	s.mu.Unlock()
	if errors.Is(err, store.ErrConflict) {
		return nil
	}
	return s.failed(err)
}
