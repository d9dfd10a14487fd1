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
// handle does not know it or knows of a hold.
func (s *Store) steady(ctx context.Context) (known, error) {
	for {
		s.mu.Lock()
		k, fresh := s.known, s.fresh
		s.mu.Unlock()
		if fresh && (s.readOnly || !k.held) {
			return k, nil
		}
		if err := s.read(ctx); err != nil {
			return known{}, err
		}
	}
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
	return s.known.Life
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
		return k, s.repair(ctx)
	}
	if k.held && !s.readOnly {
		s.tryTimer(ctx, k) // so that both waits pass together
		return k, wentBack(k.TTL)
	}
	return k, nil
}

// cache caches a record that was read at revision rev. It returns false if the record shows that
// the store has gone back. Then the handle has to raise the base.
func (s *Store) cache(k known, rev, high store.Revision) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	lost := rev < high || k.Base < s.forked || s.otherLife(k) && (k.Base < high || k.TTL < s.known.TTL)
	if lost && !s.readOnly {
		return false
	}
	if lost { // a reader has nothing to protect: show the store as it is
		s.highBeforeLoss, s.high, s.from = s.high, 0, 0
	}
	if rev >= s.from { // otherwise this reply belongs to an earlier request
		if s.from > 0 && k.Base != s.known.Base || lost {
			clear(s.memory)
			s.endEpoch(store.ErrCompacted)
			s.epoch, s.endEpoch = context.WithCancelCause(context.Background())
		}
		s.gap = s.gap || k.failover.at != 0 && s.known.failover.at == 0 // the audit finds what the failover has lost
		s.known, s.fresh, s.from = k, true, rev
	}
	s.high, s.requestFailed = max(s.high, rev), false
	return true
}

// otherLife reports whether k has another life than the known record: the record was deleted and
// made again, or another handle has raised the base. The caller holds s.mu.
func (s *Store) otherLife(k known) bool { return s.known.Life != "" && k.Life != s.known.Life }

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
	s.high, s.requestFailed = max(s.high, rev), false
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

// wentBack returns the error for every request during a hold.
func wentBack(ttl time.Duration) error {
	when := "when every earlier leader has stopped"
	if ttl > 0 {
		when = fmt.Sprintf("%v after that was noticed, %s", ttl, when)
	}
	return fmt.Errorf("%w: %w: it was restored from a backup, emptied or failed over; elections go on %s",
		store.ErrUnavailable, store.ErrWentBack, when)
}

// errOlder is the error for a request whose reply was older than an earlier reply, if a second
// check finds no loss to repair.
var errOlder = fmt.Errorf("%w: its answer was older than an earlier one; ask again", store.ErrUnavailable)

// repair raises the base above every revision that this handle remembers, and begins a hold,
// unless another handle has already done so. It returns the error for the request that showed the
// loss.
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
		if s.cache(k, l.Revision+k.Base, high) {
			if raised || k.held {
				return wentBack(k.TTL)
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
	ttl, proven := max(k.TTL, s.known.TTL), s.otherLife(k) || k.Base < s.forked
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
	var hold []store.Op
	if ttl > 0 {
		lease, err := s.raw.Grant(ctx, ttl)
		if err != nil {
			return s.failed(err)
		}
		hold = append(hold, store.Put(HoldKey, nil, lease.ID))
	}
	// The base must exceed what other handles have seen under the present one, or they would raise it again, and so on in turn.
	return s.write(ctx, k, record{Life: rand.Text(), Base: max(high, k.Base+res.Revision) + baseMargin, TTL: ttl}, hold...)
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
		if err := s.write(ctx, k, record{Life: rand.Text(), Base: above + baseMargin, TTL: k.TTL}); err != nil {
			return err
		}
	}
}

// write replaces the record k, unless another handle was first. In both cases the record must be
// read again.
func (s *Store) write(ctx context.Context, k known, next record, ops ...store.Op) error {
	if next.Life == "" {
		next.Life = rand.Text()
	}
	ops = append(ops, store.Put(RecordKey, next.encode(), store.NoLease))
	_, err := s.raw.Commit(ctx, store.Tx{If: []store.Cond{k.unchanged()}, Then: ops})
	s.mu.Lock()
	s.fresh = false
	s.mu.Unlock()
	if errors.Is(err, store.ErrConflict) {
		return nil
	}
	return s.failed(err)
}
