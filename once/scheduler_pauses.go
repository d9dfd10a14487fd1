package once

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/election/orders"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// An operator who pauses a job means its work, under whichever name it runs. So each replica that knows two versions of a job gives them the
// same pause. If only one of them is paused, the later order wins:
//
//	the other job's tombstone (keyspace.Lifted)  the replica
//	-------------------------------------------  ---------------------------------
//	is newer than the pause                      lifts the pause
//	is older, or missing                         copies the pause to the other job
//
// Invariants:
//
//   - A new job has its predecessor's pause before its first call, and no run begins while a version is paused.
//   - A pause that was lost or deleted has no tombstone, so it never lifts another.
//   - A replica that lifts a pause copies the operator's tombstone. A new one would also cover a pause that the operator has given since.
//   - A copy is as old as its original. Otherwise a copy that was made just after the operator lifted the pause under a third name would
//     count as a new order, and pause all names again. The exception is the first pause of a job that merges several lines: their
//     tombstones are of unrelated pauses.

// sharePauses writes the pauses that the scan shows to be missing, and lifts those that an operator has lifted under another name.
func (g *reconciler) sharePauses(ctx context.Context, s *scan) error {
	isPaused := func(job string) bool { return keyspace.IsOperatorOrder(s.Entry(keyspace.PauseKey(job))) }
	for _, job := range slices.Sorted(maps.Keys(s.lineages)) {
		l := s.lineages[job]
		var others []string
		for _, v := range l.versions {
			if v.sharesPause() {
				others = append(others, v.job)
			}
		}
		mutual := len(others)
		for i, other := range append(others, l.pausedAs...) {
			if isPaused(job) == isPaused(other) || i >= mutual && isPaused(job) {
				continue
			}
			if err := g.sharePause(ctx, job, other, i < mutual, l.merges); errclass.Of(err).Rejected {
				g.warnOnce(job, "pause "+other, fmt.Errorf("only one of this job and %q is paused; pause or unpause both: %w", other, err))
			} else if err != nil {
				return err
			}
		}
	}
	return nil
}

// sharePause follows the table at the top of this file. Unless mutual is true, it leaves the other job as it is. If merges is
// true, the job's copy counts as a new order.
func (g *reconciler) sharePause(ctx context.Context, job, other string, mutual, merges bool) error {
	own, theirs := keyspace.PauseKey(job), keyspace.PauseKey(other)
	inherited := false
	err := orders.Update(ctx, g.st, requestTimeout, []string{own, theirs}, func(l store.Listing) ([]store.Op, error) {
		inherited = false
		pause, missing := l.Entry(theirs), own
		if pause == nil {
			pause, missing = l.Entry(own), theirs
		}
		if !keyspace.IsOperatorOrder(pause) || l.Entry(missing) != nil {
			return nil, nil
		}
		value, given := copyOfPause(pause, merges && missing == own)
		ops := []store.Op{store.Put(missing, value, store.NoLease)}
		if lifted := keyspace.DecodeLifted(l.Entry(keyspace.LiftedKey)); lifted.Covers(missing, given) {
			lifted.Copy(missing, pause.Key)
			ops = []store.Op{store.Delete(pause.Key), store.Put(keyspace.LiftedKey, keyspace.Encode(lifted), store.NoLease)}
		}
		if ops[0].Key == theirs && !mutual {
			return nil, nil
		}
		inherited = ops[0].Key == own && !ops[0].Delete
		return ops, nil
	})
	if err == nil && inherited {
		g.warn(job, fmt.Errorf(`the job is paused, because it does the work of the paused job %q; to run it, use "tenure unpause"`, other))
	}
	return err
}

// copyOfPause returns the value for a copy of the pause, and the revision at which an operator gave the order.
func copyOfPause(pause *store.Entry, asNew bool) (value []byte, given store.Revision) {
	c, err := keyspace.DecodeControl(pause.Value)
	if err != nil {
		return pause.Value, pause.Modified
	}
	if c.CopyOf == 0 || c.CopyOf > pause.Modified || pause.Modified != pause.Created { // no copy, moved from another store, or given again
		c.CopyOf = pause.Modified
	}
	given = c.CopyOf
	if asNew {
		c.CopyOf = 0
	}
	return keyspace.Encode(c), given
}

// watchOrders shows the store's handle every pause and drain, so that it can restore them after a loss. An idle replica doesn't poll them.
// It also starts a reconciliation when the pause of a job with other versions changes.
func (r *replica) watchOrders(ctx context.Context) {
	for batch, err := range store.Follow(ctx, r.st, keyspace.ControlPrefix, nil) {
		if err != nil {
			return // not fatal, because the polls still see every pause and drain
		}
		changed := func(job string) bool {
			return slices.ContainsFunc(batch.Events, func(ev store.Event) bool { return ev.Entry.Key == keyspace.PauseKey(job) })
		}
		for job, versions := range *r.versions.Load() {
			if changed(job) || slices.ContainsFunc(versions, func(v version) bool { return changed(v.job) }) {
				signal(r.changed)
			}
		}
	}
}
