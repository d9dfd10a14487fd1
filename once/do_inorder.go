package once

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/once/internal/schedule"
	"github.com/tenure-go/tenure/store"
)

// doInOrder implements Do with Options.InOrder. It makes one call for each head of the job's ledger, until the head is past c's own time.
//
// A program that is started at each scheduled time must not pile up behind a long backlog. So the caller that runs the job continues, and
// any other gives up on an earlier time when it has waited for its wait limit.
func (c *call) doInOrder(ctx context.Context) (last Record, err error) {
	own := c.planned.at
	if c.opts.WaitTimeout == 0 {
		c.limit = max(c.limit, time.Minute)
	}
	if f := c.opts.Waiting; f != nil {
		c.opts.Waiting = sync.OnceFunc(f)
	}
	last.At = own
	for idleSince, tried := c.called, (time.Time{}); ; {
		k, err := c.awaitLedger(ctx)
		if err != nil {
			return last, withJob(c.job, err)
		}
		j, head := k.job(later(c.opts.Clock(), own)), k.settledLedger().head()
		r := k.runFor(head)
		mayRetry := r.isUnsuccessful() && !r.ByHand && !head.Equal(tried)
		switch {
		case head.IsZero(), head.After(own):
			return c.outcomeOf(k, last), nil
		case j.Blocked != "" && !mayRetry:
			return last, withJob(c.job, fmt.Errorf("%w, and is %s", ErrOutOfOrder, j.blockage()))
		case head.Equal(tried) && !retry.Sleep(ctx, shortestPause):
			return last, withJob(c.job, context.Cause(ctx))
		}
		tried = head
		last, err = c.doHead(ctx, head, idleSince.Add(c.limit))
		if last.Member == c.opts.Member.ID {
			idleSince = time.Now()
		}
		switch {
		case errors.Is(err, errStopped) && time.Since(idleSince) >= c.limit:
			return last, withJob(c.job, fmt.Errorf("%w for %s: %s is still outstanding after %v; a later call continues", ErrMissed, stamp(own), stamp(head), c.limit.Round(time.Second)))
		case errors.Is(err, errStopped): // the ledger has changed
		case err != nil, head.Equal(own) && (last.State != Done || last.Member == c.opts.Member.ID):
			return last, err
		} // after another host's run, syncLedger must show that somebody still asks for the order
	}
}

// doHead makes the call for one outstanding time. If that is before c's own time, no run begins after the deadline.
func (c *call) doHead(ctx context.Context, head, deadline time.Time) (Record, error) {
	step := *c
	step.owed, step.planned, step.next, step.called = true, scheduledPlace(c.job, head), time.Time{}, time.Now()
	if head.Before(c.planned.at) {
		var cancel context.CancelFunc
		step.stop, cancel = context.WithDeadline(c.stop, deadline)
		defer cancel()
	}
	return step.doStandalone(ctx)
}

// outcomeOf returns the record that Do returns if its time is no longer outstanding.
func (c *call) outcomeOf(k *jobKeys, last Record) Record {
	own := c.planned.at
	switch r := k.runFor(own).Record; {
	case r.State != "":
		return r
	case last.State == Done:
		return last
	}
	return Record{At: own, State: Covered, Note: "it was skipped, or a run with another schedule has served its period"}
}

// awaitLedger calls syncLedger until it succeeds, for at most the wait limit.
func (c *call) awaitLedger(ctx context.Context) (k *jobKeys, err error) {
	sessionless := memberapi.SessionlessOf(c.st, c.opts.Member)
	defer sessionless.StartNotifier()()
	trouble := troubleOf(sessionless, c.opts.Member, c.job, warn.RequestReadRuns)
	limited, cancel := context.WithTimeout(ctx, c.limit)
	defer cancel()
	err = store.Await(limited, func(ctx context.Context) (err error) {
		for err = store.ErrConflict; errors.Is(err, store.ErrConflict); {
			k, err = c.syncLedger(ctx)
		}
		return err
	}, trouble.failed)
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		err = fmt.Errorf("%w for %s: the store is not available: %w", ErrMissed, stamp(c.planned.at), err)
	}
	return k, err
}

// syncLedger reads the job, and gives its ledger the call's schedule and limit, unless a Scheduler has the job.
func (c *call) syncLedger(ctx context.Context) (*jobKeys, error) {
	q, key, own := keysOfJob(c.job), ledgerKey(c.job), c.planned.at
	q.Prefixes = append(q.Prefixes, keyspace.ReplicaJobsPrefix)
	listing, err := listWithin(ctx, c.st, q)
	if err != nil {
		return nil, err
	}
	k := jobIn(&listing, c.job)
	k.replicas = hostsWith(peersIn(&listing), c.job)
	switch {
	case k.ledgerErr != nil, k.ledger != nil && k.replicas != nil:
		return k, k.ledgerErr
	case k.ledger == nil:
		k.ledger = newLedger(c.schedule, own.Add(-time.Millisecond), c.opts.InOrder)
	case !k.ledger.lastEra().spec().agrees(c.schedule, own):
		k.ledger = k.settledLedger()
		k.ledger.change(c.schedule, c.startOfEra(k.ledger))
	}
	k.ledger.Limit, k.ledger.Standalone, k.ledger.Unasked = c.opts.InOrder, true, time.Time{}
	value := keyspace.Encode(k.ledger)
	if e := listing.Entry(key); e != nil && bytes.Equal(e.Value, value) {
		return k, nil
	}
	res, err := commitWithin(ctx, c.st, compareAndSwap(key, listing.Entry(key), value))
	if err == nil && !res.Committed {
		err = store.ErrConflict
	}
	return k, err
}

// startOfEra returns the time after which the call's schedule replaces the ledger's. Nobody knows when the hosts got it, so it applies from
// the call's own time on. But if the job has only moved, say from 03:00 to 04:00, then both times are for the same period, and only one
// runs: the old one if it has begun, because the hosts may disagree (see call_turn_period.go), and otherwise the new one.
func (c *call) startOfEra(l *ledger) time.Time {
	own, old := c.planned.at, l.lastEra().schedule
	at, _, _ := schedule.Latest(old, own) // at is zero if the schedule has no earlier time
	switch moved := at.After(l.Start) && isClosest(old, at, own) && isClosest(c.schedule, own, at); {
	case moved && at.After(l.Begun):
		return at.Add(-time.Millisecond)
	case moved:
		return own
	}
	return own.Add(-time.Millisecond)
}
