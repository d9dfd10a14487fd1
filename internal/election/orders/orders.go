// Package orders writes operators' orders, such as pauses and drains, to the store.
//
// A request that times out may still take effect at any later time. For example, a delayed unpause could remove a pause that the operator
// has issued since. So orders are written with revision checks, and a delayed request behaves as follows:
//
//	the delayed request           the key by then          effect
//	----------------------------  -----------------------  --------------------------------------------------
//	removes or replaces an order  unchanged                applied
//	removes or replaces an order  rewritten or deleted     none
//	creates an order              present                  none
//	creates a pause or a drain    lifted since             none, because lifting it has changed keyspace.LiftedKey
//	creates an order              absent otherwise         applied
//
// Invariants:
//
//   - A commit that removes or replaces an order is conditional on the revision that was read.
//   - A repeated order is written again, even if its value is the same. The new revision invalidates all earlier requests.
//   - An error matches [ErrUnknown] only if a commit was passed to the store and may take effect.
package orders

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// Update reads keys, and commits the writes that the callback decide returns, provided that none of the keys has changed. If a key has
// changed, Update starts over. The timeout applies to each request.
//
// Update could skip the read and get the keys from a failed commit. It reads first so that, if the store is unreachable, the order fails
// before anything is written and its outcome is certain.
func Update(ctx context.Context, st store.Store, timeout time.Duration, keys []string, decide func(store.Listing) ([]store.Op, error)) error {
	if slices.ContainsFunc(keys, isPauseOrDrain) {
		keys = append(slices.Clip(keys), keyspace.LiftedKey)
	}
	for {
		reading, cancel := context.WithTimeout(ctx, timeout)
		l, err := st.List(reading, store.Keys(keys...))
		cancel()
		if err != nil {
			return err
		}
		ops, err := decide(l)
		if err != nil || len(ops) == 0 {
			return err
		}
		tx := store.Tx{Then: withTombstones(ops, l)}
		for _, key := range keys {
			tx.If = append(tx.If, Unchanged(key, l.Entry(key)))
		}
		res, err := Commit(ctx, st, timeout, tx)
		if len(tx.Then) > len(ops) && (errors.Is(err, store.ErrTooLarge) || errclass.Of(err).NeedsPerson) { // a full server accepts only deletions
			res, err = Commit(ctx, st, timeout, store.Tx{If: tx.If, Then: ops})
		}
		switch {
		case errors.Is(err, store.ErrConflict):
		case err != nil || res.Committed:
			return err
		}
	}
}

func isPauseOrDrain(key string) bool {
	_, _, ok := keyspace.CutOrder(key)
	return ok
}

// withTombstones adds a tombstone to ops for each pause or drain that they delete, unless they write the tombstones themselves. l is the
// listing on which they are conditional.
func withTombstones(ops []store.Op, l store.Listing) []store.Op {
	lifted, lifts := keyspace.DecodeLifted(l.Entry(keyspace.LiftedKey)), false
	for _, op := range ops {
		if op.Key == keyspace.LiftedKey {
			return ops
		}
		if op.Delete && isPauseOrDrain(op.Key) {
			lifted.Add(op.Key, l.Revision)
			lifts = true
		}
	}
	if !lifts {
		return ops
	}
	return append(slices.Clip(ops), store.Put(keyspace.LiftedKey, keyspace.Encode(lifted), store.NoLease))
}

// Write is like Update, for a single key. The callback receives nil if the key is absent.
func Write(ctx context.Context, st store.Store, timeout time.Duration, key string, next func(before *store.Entry) store.Op) error {
	return Update(ctx, st, timeout, []string{key}, func(l store.Listing) ([]store.Op, error) {
		return []store.Op{next(l.Entry(key))}, nil
	})
}

// Lift deletes an operator's order, such as a pause. It commits even if the key is already absent, because the read may show a deletion
// that a failover could still undo.
func Lift(ctx context.Context, st store.Store, timeout time.Duration, key string) error {
	return Write(ctx, st, timeout, key, func(*store.Entry) store.Op { return store.Delete(key) })
}

// Repeat returns a write that bumps an order's revision and changes nothing else. It succeeds even if the store is full.
func Repeat(e *store.Entry) store.Op { return store.Put(e.Key, e.Value, e.Lease) }

// Unchanged returns a condition that key has not changed since it was read as e. e is nil if the key was absent.
func Unchanged(key string, e *store.Entry) store.Cond {
	if e == nil {
		return store.Absent(key)
	}
	return store.ModifiedAt(key, e.Modified)
}
