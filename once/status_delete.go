package once

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/orders"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// ErrRunning means that a job cannot be deleted, because a host has it, or cannot be run manually, because a retry is pending.
var ErrRunning = errors.New("once: the job is in use")

// deletesAtOnce is the maximum number of keys that Delete removes in one transaction.
const deletesAtOnce = 32

// Delete removes a job from the store: its schedule, source, records and their output, and its election's history and pause. It works even
// if the store is full. Remove the job from all hosts first, because a host that still has it may repeat the run for the current scheduled
// time. Delete refuses while a [Scheduler] has the job, or a host runs it.
//
// If the job was moved from st to another store (see package move), it stays paused in st, so that a host that still uses st cannot run it.
//
// Errors: [ErrNoJob], [ErrRunning], tenure.ErrInvalid, and errors from the store and ctx. After an error, the job may be partly deleted;
// call Delete again.
func Delete(ctx context.Context, st store.Store, job string) error {
	if err := deleteJob(ctx, st, job); err != nil {
		return &tenure.Error{Op: "delete", Election: job, Err: err}
	}
	return nil
}

// deleteJob implements Delete. Each of its transactions also requires conds to hold.
func deleteJob(ctx context.Context, st store.Store, job string, conds ...store.Cond) error {
	if st == nil {
		return invalid("nil store; open one first")
	}
	if err := checkJob(job); err != nil {
		return err
	}
	keys, pause, err := keysToDelete(ctx, st, job)
	if errors.Is(err, ErrRunning) {
		if dead, _ := store.AwaitOverdue(ctx, st); len(dead) > 0 { // the host may have been dead; on error, assume it is alive
			keys, pause, err = keysToDelete(ctx, st, job)
		}
	}
	if err != nil {
		return err
	}
	size := min(deletesAtOnce, cmp.Or(st.Capabilities().MaxOps, deletesAtOnce))
	for some := range slices.Chunk(keys, size) {
		if err := deleteKeys(ctx, st, job, some, pause, conds); err != nil {
			return err
		}
	}
	return nil
}

// keysToDelete returns a job's keys in the order in which to delete them, and the job's pause, if any. That order makes an interrupted
// deletion safe. The election's keys come first, so that the job can still be found until they are all gone. The source comes last, so that
// a retired job stays retired.
func keysToDelete(ctx context.Context, st store.Store, job string) (keys []string, pause *store.Entry, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	q := keysOfJob(job)
	q.Prefixes = append(q.Prefixes, keyspace.CandidatesOf(job), keyspace.HistoryPagesOf(job), keyspace.ReplicaJobsPrefix)
	l, err := st.List(ctx, q)
	if err != nil {
		return nil, nil, err
	}
	election := []string{keyspace.HistoryKey(job), keyspace.AnnounceKey(job)}
	var data, source []string
	var busy error
	for _, e := range l.Entries {
		switch {
		case strings.HasPrefix(e.Key, keyspace.ReplicaJobsPrefix):
		case e.Key == keyspace.DataPrefix+keyspace.JobSourceKey(job):
			source = []string{e.Key}
		case strings.HasPrefix(e.Key, keyspace.DataPrefix):
			data = append(data, e.Key)
		case strings.HasPrefix(e.Key, keyspace.HistoryPagesOf(job)):
			election = append(election, e.Key)
		case e.Key == keyspace.PauseKey(job):
			election, pause = append(election, e.Key), &e
		case e.Key == keyspace.SeatKey(job):
			seat, _ := keyspace.DecodeSeat(e.Value) // a decoding error only affects the message
			busy = fmt.Errorf("%w: %q runs it; remove the job from all hosts, and wait for the run to end", ErrRunning, seat.Member)
		case busy == nil:
			if c, _ := keyspace.DecodeCandidate(e.Value); c.State != keyspace.Withdrawn {
				busy = fmt.Errorf("%w: %q is waiting to run it; remove the job from all hosts, and stop that member", ErrRunning, c.Member)
			}
		}
	}
	if hosts := hostsWith(peersIn(&l), job); hosts != nil && busy == nil {
		busy = fmt.Errorf("%w: the replica on %q has it, and could repeat a run; remove the job from all hosts first", ErrRunning, hosts[0])
	}
	data = append(data, source...)
	if len(data) == 0 {
		return nil, nil, ErrNoJob
	}
	return append(election, data...), pause, busy
}

// deleteKeys deletes keys, provided that the job has no leader. It only retries a request that is known to have had no effect, because a
// delayed duplicate could delete the record of a new run.
func deleteKeys(ctx context.Context, st store.Store, job string, keys []string, pause *store.Entry, conds []store.Cond) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	for {
		tx := deletion(job, keys, pause, conds)
		res, err := orders.Commit(ctx, st, requestTimeout, tx)
		switch now := res.Entry(keyspace.PauseKey(job)); {
		case errors.Is(err, store.ErrConflict):
		case err != nil || res.Committed:
			return err
		case len(tx.Else) > 0 && modified(now) != modified(pause):
			pause = now
		default:
			return fmt.Errorf("%w: a run has just begun; remove the job from all hosts, and delete it again", ErrRunning)
		}
	}
}

// deletion builds the transaction for deleteKeys. It deletes the pause only if it is unchanged since it was read, and never deletes a pause
// that marks the job as moved to another store.
func deletion(job string, keys []string, pause *store.Entry, conds []store.Cond) store.Tx {
	tx := store.Tx{If: append([]store.Cond{store.Absent(keyspace.SeatKey(job))}, conds...)}
	for _, key := range keys {
		if key == keyspace.PauseKey(job) {
			if pause == nil {
				continue
			}
			if c, _ := keyspace.DecodeControl(pause.Value); c.Move != "" { // an unreadable pause marks no move, so it is deleted
				continue
			}
			tx.If, tx.Else = append(tx.If, orders.Unchanged(key, pause)), []string{key}
		}
		tx.Then = append(tx.Then, store.Delete(key))
	}
	return tx
}
