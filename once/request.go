package once

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/keyspace"
	"github.com/tenure-go/tenure/internal/retry"
	"github.com/tenure-go/tenure/store"
)

// ErrNoReplica means that no live [Scheduler] can take a request for the job.
var ErrNoReplica = errors.New("once: no live replica can run the job")

// requestTTL is how long a request outlives a caller that has died.
const requestTTL = 5 * time.Second

// Request makes one live [Scheduler] run a job by hand, at most once, with its own task. The store carries only the name of
// the job. If the job runs, the request waits for the end of that run.
//
// Request returns the record when the run has begun or, with wait, when it has ended. A run that has failed or was lost is no
// error. The end of ctx or of this process withdraws the request, but a run that has begun goes on.
//
// Errors: [ErrNoJob], [ErrNoReplica], tenure.ErrPaused, [ErrMissed] if the store has dropped the request,
// tenure.ErrInvalid, and those of the store and of ctx. The record is not zero if the run is known to have begun.
func Request(ctx context.Context, st store.Store, job string, wait bool) (Record, error) {
	q := &requester{st: st, job: job, key: keyspace.RunRequestsPrefix + rand.Text()[:16] + "/" + keyspace.Escape(job)}
	err := checkJob(job)
	if st == nil {
		err = invalid("nil store; open one first")
	}
	if err == nil {
		err = q.place(ctx)
	}
	if err == nil && wait {
		err = q.await(ctx, func(context.Context) (bool, error) { return q.run.State != Running, nil })
	}
	return q.run, withJob(job, err)
}

// requestID returns the ID in the key of a request, or "" for an empty key.
func requestID(key string) string {
	id, _, _ := strings.Cut(strings.TrimPrefix(key, keyspace.RunRequestsPrefix), "/")
	return id
}

func requestedJob(key string) string {
	return keyspace.Unescape(key[strings.LastIndexByte(key, '/')+1:])
}

// requester is the state of one Request. poll sets run, placed and obstacle.
type requester struct {
	st       store.Store
	job, key string

	run      Record // zero until it has begun
	placed   bool   // the store has the request
	obstacle error  // why no replica can take it
}

// place writes the request, and keeps it until the run has begun.
func (q *requester) place(ctx context.Context) (err error) {
	if err := q.poll(ctx); err != nil || q.obstacle != nil {
		return cmp.Or(err, q.obstacle)
	}
	granting, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	lease, err := q.st.Grant(granting, requestTTL)
	if err != nil {
		return err
	}
	defer func() {
		leaving, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTTL)
		defer cancel()
		_ = q.st.Revoke(leaving, lease.ID) // otherwise it ends by itself
		begunAnyway := err != nil && q.poll(leaving) == nil && q.run.State != ""
		if begunAnyway && ctx.Err() == nil {
			err = nil // a replica has taken it in the last moment
		}
	}()
	// Only a write without an effect is repeated. Otherwise a request that a replica has taken could come back.
	for err = store.ErrConflict; errors.Is(err, store.ErrConflict); {
		_, err = commitWithin(ctx, q.st, store.Tx{Then: []store.Op{store.Put(q.key, []byte("{}"), lease.ID)}})
	}
	if err != nil {
		return err
	}
	renewed := time.Now()
	return q.await(ctx, func(ctx context.Context) (bool, error) {
		switch {
		case q.run.State != "":
			return true, nil
		case !q.placed:
			return false, fmt.Errorf("%w: the request is gone without a run; ask again", ErrMissed)
		case time.Since(renewed) > lease.TTL/4:
			ctx, cancel := context.WithTimeout(ctx, requestTTL)
			defer cancel()
			renewed = time.Now()
			_, _ = q.st.Renew(ctx, lease.ID) // the next poll shows a loss
		}
		return false, q.obstacle
	})
}

// await looks at the store until check ends the wait. It outlasts an outage.
func (q *requester) await(ctx context.Context, check func(context.Context) (done bool, err error)) error {
	for pauses := (retry.Backoff{Min: shortestPause, Max: time.Second}); ; {
		if err := store.Await(ctx, q.poll, nil); err != nil {
			return err
		}
		if done, err := check(ctx); done || err != nil {
			return err
		}
		if !retry.Sleep(ctx, pauses.Next()) {
			return context.Cause(ctx)
		}
	}
}

// poll reads the request, its run, and the replicas.
func (q *requester) poll(ctx context.Context) error {
	l, err := listWithin(ctx, q.st, store.Query{
		Keys:     []string{q.key, keyspace.SeatKey(q.job), keyspace.PauseKey(q.job)},
		Prefixes: []string{keyspace.DataPrefix + keyspace.NotesOf(q.job), keyspace.ReplicaJobsPrefix, keyspace.DrainPrefix, keyspace.MembersPrefix},
	})
	if err != nil {
		return err
	}
	keys := jobsIn(&l)[q.job]
	if q.run.State == Running { // unless the store still has it
		q.run.State = Lost
	}
	if keys != nil {
		runs := keys.job(time.Now()).Runs
		if i := slices.IndexFunc(runs, func(r Record) bool { return r.marks.Request == requestID(q.key) }); i >= 0 {
			q.run = runs[i]
		}
	}
	q.placed, q.obstacle = l.Entry(q.key) != nil, ErrNoJob
	if keys != nil {
		q.obstacle = fmt.Errorf("%w: each replica with this job is stopped or drained; start or undrain one, or run the job on its host", ErrNoReplica)
	}
	for _, p := range peersIn(&l) {
		if p.has(q.job) && !p.isDrained(&l) {
			q.obstacle = nil
		}
	}
	if pause := l.Entry(keyspace.PauseKey(q.job)); pause != nil && q.obstacle == nil {
		q.obstacle = fmt.Errorf("%w%s; end the pause first", tenure.ErrPaused, controlIn(pause).Order)
	}
	return nil
}
