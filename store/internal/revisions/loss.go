package revisions

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/store"
)

// baseMargin is added to a raised base, so that it also exceeds the revisions that other handles
// remember. They may have seen a few revisions more than this one.
const baseMargin = 1 << 20

// steady returns the record under which requests are to be sent. It reads the record if the
// handle does not know it or is locked out.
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

// usable returns the record, and whether it needs no further read.
func (s *Store) usable() (known, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.known, s.fresh && !s.lockedOut(s.known)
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

// againIfOvertaken repeats a read whose reply looked old only because another call has found a new
// record meanwhile. That happens when members start together on an empty store.
func (s *Store) againIfOvertaken(read func() error) error {
	before := s.life()
	if err := read(); !errors.Is(err, errOlder) || s.life() == before {
		return err
	}
	return read()
}

func (s *Store) life() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.known.life()
}

// learn takes the record from a listing. high is the highest revision that was seen before the
// listing was requested. learn returns the record whose base applies to the listing, or an error
// if the store has gone back.
func (s *Store) learn(ctx context.Context, l *store.Listing, high store.Revision) (known, error) {
	k, err := find(l.Entries)
	if err != nil {
		return k, err
	}
	if !s.cache(k, l.Revision+k.Base, high) {
		return known{}, s.repair(ctx)
	}
	return k, s.checkHold(ctx, k)
}

// cache caches a record that was read at revision rev. It returns false if the record shows that
// the store has gone back. Then the handle has to raise the base.
func (s *Store) cache(k known, rev, high store.Revision) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.checkJumps(k, rev)
	lost := rev < high || k.Base < s.forked || s.otherLife(k) && (k.Base < high || !k.covers(s.known.record))
	if lost && !s.readOnly {
		return false
	}
	if lost { // a reader has nothing to protect: show the store as it is
		s.highBeforeLoss, s.high, s.from = s.high, 0, 0
	}
	if rev >= s.from { // otherwise this reply belongs to an earlier request
		if s.from > 0 && k.Base != s.known.Base || lost {
			s.forget()
		}
		s.adopt(k, rev)
	}
	s.noteReply(rev)
	return true
}

// forget drops the facts of an earlier history, and ends its watches. The caller holds s.mu.
func (s *Store) forget() {
	clear(s.memory)
	s.endEpoch(store.ErrCompacted)
	s.epoch, s.endEpoch = context.WithCancelCause(context.Background())
}

// adopt makes a record that was read at rev the known one. The caller holds s.mu.
func (s *Store) adopt(k known, rev store.Revision) {
	s.gap = s.gap || k.failover.exists() && !s.known.failover.exists() // the audit finds what the failover has lost
	s.noteTimers(k)
	s.known, s.fresh, s.from = k, true, rev
}

// noteReply notes that a caller may see the state at rev. The caller holds s.mu.
func (s *Store) noteReply(rev store.Revision) {
	if s.high == 0 {
		s.arrived = time.Now()
	}
	s.high, s.requestFailed = max(s.high, rev), false
	s.leases.replies.Add(1)
}

// otherLife reports whether k has another life than the known record: the record was deleted and
// made again, or another handle has raised the base. The caller holds s.mu.
func (s *Store) otherLife(k known) bool {
	return s.known.Life != "" && k.Life != s.known.Life && k.life() != s.known.life()
}

func (s *Store) highest() store.Revision {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.high
}

// noteRevision records the revision of a reply. high is the highest revision that was seen before the
// request was sent. saw returns false if the store has gone back.
func (s *Store) noteRevision(rev, high store.Revision) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.noteReply(rev)
	if s.known.skipped(rev) { // a late reply of the old primary
		s.noteFork()
		return false
	}
	return rev >= high
}

// failed records a failed request: when the store answers again, it may have gone back.
func (s *Store) failed(err error) error {
	if err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.requestFailed, s.gap = true, s.gap || breaks(err)
	}
	return err
}

// errOlder is the error for a request whose reply was older than an earlier reply, if a second
// check finds no loss to repair.
var errOlder = fmt.Errorf("%w: its answer was older than an earlier one; ask again", store.ErrUnavailable)

// repair raises the base above every revision that this handle remembers, and begins a hold,
// unless another handle has already done so, or this one has noticed the loss late (F13). It returns the error for
// the request that showed the loss.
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
		k, err := find(l.Entries)
		if err != nil {
			return err
		}
		if s.catchUp(k, l.Revision+k.Base) {
			return errLate
		}
		if s.cache(k, l.Revision+k.Base, high) {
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

// raise raises the base above the revision high. If it returns nil, this handle or another one
// has changed the record, and the caller must read it again.
func (s *Store) raise(ctx context.Context, k known, high store.Revision) error {
	s.mu.Lock()
	next, proven := k.merged(s.known.record), s.otherLife(k) || k.Base < s.forked
	s.mu.Unlock()
	// A read may be stale, but a commit cannot be. So a commit shows whether the store has gone
	// back.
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
	var hold []store.Op
	if next.TTL > 0 {
		lease, err := s.raw.Grant(ctx, next.TTL)
		if err != nil {
			return s.failed(err)
		}
		hold = beginHold(lease.ID)
	}
	// The base must exceed what other handles have seen under the present one, or they would raise it again, and so on in turn.
	return s.write(ctx, k, next.reborn(max(high, k.Base+res.Revision)+baseMargin), store.Tx{Then: hold})
}

// beginHold returns the writes that begin a hold.
func beginHold(timer store.LeaseID) []store.Op {
	return []store.Op{store.Put(HoldKey, nil, timer), putProgress(timer, progress{Began: time.Now()})}
}

// Raise makes every later revision higher than the given one; see store.Raise. Nothing is lost, so no hold
// follows.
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
		if l.Revision < k.Base {
			continue // another handle has raised the base since
		}
		if err := s.write(ctx, k, k.reborn(above+baseMargin), store.Tx{}); err != nil {
			return err
		}
	}
}

// write replaces the record k, unless another handle was first. In both cases the record must be
// read again. The commit also has the conditions and writes of with.
func (s *Store) write(ctx context.Context, k known, next record, with store.Tx) error {
	if next.Life == "" {
		next.Life = rand.Text()
	}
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
