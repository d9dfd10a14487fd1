package regstore

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/revisions"
)

// swapRegister does a compare-and-swap on a register. If the driver reports that a new primary has taken over, swapRegister records the
// failover in the store's state and retries.
func (s *Store) swapRegister(ctx context.Context, name string, old Version, value []byte) (Version, error) {
	bounded, done := s.bound(ctx)
	defer done()
	for {
		version, err := s.swapWithRetries(bounded, name, old, value)
		promoted, ok := errors.AsType[*revisions.PromotedError](err)
		if !ok {
			return version, s.fail(ctx, err)
		}
		if err := s.recordFailover(bounded, promoted); err != nil && !errors.Is(err, ErrRefused) {
			return "", s.fail(ctx, err)
		}
	}
}

// swapWithRetries repeats a swap that a busy server has failed. Otherwise a member could join only if all of its writes succeeded in a row.
// All copies name the same version, so at most one takes effect. A heartbeat's session does its own retries.
func (s *Store) swapWithRetries(ctx context.Context, name string, old Version, value []byte) (version Version, err error) {
	transient := func(err error) bool {
		wait, busy := retry.Busy(err)
		return busy && wait == 0 && !retry.IsHeartbeat(ctx) && ctx.Err() == nil
	}
	subject := name
	if old == "" && name != Book {
		subject = newRegisters
	}
	var uncertain error // the first failure that may have taken effect
	err = s.obey(ctx, subject, func() error {
		return s.swaps.Do(transient, func() (err error) {
			sent := time.Now()
			version, err = s.registers.Swap(ctx, name, old, value)
			if err == nil || errors.Is(err, ErrRefused) {
				s.pace.measured(time.Since(sent))
			}
			if _, busy := retry.Busy(err); busy && !retry.Throttled(err) {
				uncertain = cmp.Or(uncertain, err)
			}
			return err
		})
	})
	if err != nil {
		return "", cmp.Or(uncertain, err) // a later copy may have been refused because an earlier one took effect
	}
	return version, nil
}

// recordFailover makes the revision jump ahead, so that revisions lost in a failover are not reused. It also writes the keys that tell
// members about the failover; see package revisions.
func (s *Store) recordFailover(ctx context.Context, promoted *revisions.PromotedError) error {
	s.distrustCache()
	at, err := s.load(ctx)
	if err != nil {
		return err
	}
	next, ops := at.book.clone(), revisions.Jump(at.book.revision)
	if promoted.Lossless {
		ops = losslessJump(next)
	}
	var record []byte
	if e := next.entry(revisions.RecordKey); e != nil {
		record = e.Value
		ops = append(ops, store.Put(e.Key, e.Value, store.NoLease))
	}
	if !promoted.Since.IsZero() {
		ops = append(ops, revisions.PutLost(promoted.Since))
	}
	next.revision = revisions.JumpTo(next.revision, record)
	_ = next.apply(ops) // cannot fail: these ops don't refer to a lease
	next.compact(next.revision)
	value, err := s.fit(next)
	if err != nil {
		return err
	}
	return promoted.SwapBook(ctx, string(at.version), value)
}

// losslessJump returns the writes for a jump that starts no new wait, and keeps the time of the last loss. The full Redis store's script
// does the same.
func losslessJump(b *book) []store.Op {
	ops := revisions.JumpWithoutWait(b.revision)
	if b.entry(revisions.FailoverKey) != nil { // an earlier wait must not end early
		ops = revisions.Jump(b.revision)
	}
	jump, lost := b.entry(revisions.JumpKey), cmp.Or(b.entry(revisions.LostKey), new(store.Entry))
	if jump == nil || jump.Modified == lost.Modified { // otherwise the last failover has no date, and the start of its wait counts
		ops = append(ops, store.Put(revisions.LostKey, lost.Value, store.NoLease))
	}
	return ops
}
