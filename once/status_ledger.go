package once

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/election/orders"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/store"
)

// runFor returns the run for a scheduled time, or the zero value.
func (k *jobKeys) runFor(at time.Time) storedRun {
	if i := slices.IndexFunc(k.runs, func(r storedRun) bool { return r.scheduled && r.At.Equal(at) }); i >= 0 {
		return k.runs[i]
	}
	return storedRun{}
}

// settledLedger returns a copy of the job's ledger with an up-to-date cursor, or nil if the job has none.
func (k *jobKeys) settledLedger() *ledger {
	if k.ledger == nil {
		return nil
	}
	return k.ledger.settled(func(at time.Time) Record { return k.runFor(at).Record })
}

// hasScheduler reports whether operators run the job through a Scheduler, as opposed to calling Again.
func (k *jobKeys) hasScheduler() bool { return len(k.replicas) > 0 || !k.ledger.Standalone }

// setOwed sets the fields of j that come from the ledger. An outstanding time is not missed, because it will still run.
func (k *jobKeys) setOwed(j *Job, now time.Time) {
	l := k.settledLedger()
	if l == nil {
		return
	}
	if j.Retired {
		now = k.origin.Retired
	}
	j.InOrder, j.Skipped = l.Limit, slices.Clone(l.Skips)
	j.Outstanding, j.Owed = l.owed(now)
	j.Missed = slices.DeleteFunc(j.Missed, l.Start.Before)
	if j.LastMissed.After(l.Start) {
		j.LastMissed = slices.MaxFunc(append(slices.Clone(j.Missed), time.Time{}), time.Time.Compare)
	}
	j.Late = false
	if j.Retired {
		if j.Owed > 0 && k.leading == 0 { // it stays in sight until an operator has dealt with these times
			j.Retired, j.Blocked = false, "it was removed from its schedulers, or replaced by an unrelated job"
			j.again, j.skip = jobrecord.AgainCommand(k.name, l.head(), false), jobrecord.SkipCommand(k.name, now)
		}
		return
	}
	head := l.head()
	j.Next, j.Due = l.Next(now), head
	if j.Owed == 0 {
		return
	}
	j.again, j.skip = jobrecord.AgainCommand(k.name, head, k.hasScheduler()), jobrecord.SkipCommand(k.name, head)
	switch r := k.runFor(head); {
	case r.State == Running, r.isUnsuccessful() && !j.RetryAt.IsZero():
		j.Due = l.after(head)
	case r.State == Failed:
		j.Blocked = jobrecord.BlockedByRun + "has failed"
	case r.State == Lost:
		j.Blocked = jobrecord.BlockedByRun + "was lost, and may have done its work"
	case r.State == Covered:
		j.Blocked = "a host that ignores the order has run it under another name or schedule"
	case !head.After(later(k.spec.Trimmed, k.horizon(k.runs))):
		j.Blocked = "a host that ignores the order has run later times, and may have run this one"
	case j.Owed > l.Limit:
		j.Blocked, j.again = fmt.Sprintf("more than %d times are outstanding", l.Limit), ""
		j.skip = jobrecord.SkipCommand(k.name, lastBeyondLimit(l, now))
	}
	if j.Blocked == "" && !j.Paused && !j.Due.IsZero() {
		if l.Standalone {
			now = now.Add(-lastStartDelay(l.lastEra().schedule, k.runs))
		}
		j.Late = now.Sub(later(j.Due, k.lastProgress(head))) > allowance(l, j.Due)
	}
}

// lastBeyondLimit returns the time up to which an operator must skip, so that at most half of the limit remains outstanding. The rest is
// room for the times that pass until then.
func lastBeyondLimit(l *ledger, now time.Time) time.Time {
	if times := timesBetween(l, l.Settled, now.Add(time.Nanosecond), l.Limit/2+1); len(times) > 0 {
		return times[0]
	}
	return l.head()
}

// lastProgress returns when a run up to the time head last began or ended. A job that is working through its backlog is not late.
func (k *jobKeys) lastProgress(head time.Time) (t time.Time) {
	for _, r := range k.runs {
		if r.scheduled && !r.At.After(head) {
			t = later(t, later(r.Began, r.Ended))
		}
	}
	return t
}

// Unblock returns the shell commands that let a blocked job continue. The first runs the oldest outstanding time again, and the second
// skips it. If too many times are outstanding, the first is empty, and the second skips enough of them. Both are empty unless the job is
// blocked.
func (j Job) Unblock() (again, skip string) {
	if j.Blocked == "" {
		return "", ""
	}
	return j.again, j.skip
}

// blockage describes a blocked job, and says how to unblock it.
func (j Job) blockage() string {
	return fmt.Sprintf("blocked at %s, because %s; %s", stamp(j.Outstanding[0]), j.Blocked, unblockAdvice(j.Unblock()))
}

// takeBlock is like take, for a blocked job. It reports the block once for each time that the job is blocked at.
func (c *claim) takeBlock(ctx context.Context, k *jobKeys, j Job) (Missed, error) {
	p := k.spec
	c.blockID = cmp.Or(c.blockID, rand.Text()[:8])
	if p.Reporter != c.blockID { // otherwise our earlier commit succeeded, but its reply was lost
		p.Blocked, p.Reporter = j.Outstanding[0], c.blockID
		if err := c.commit(ctx, k, p); err != nil {
			return Missed{}, err
		}
	}
	k.spec, c.blockID = p, ""
	return Missed{Job: j.Name, Times: j.Outstanding, Reason: j.blockage(), Blocked: true}, nil
}

// Skip gives up the outstanding times of a job with InOrder, from the oldest up to and including through. The job then continues with the
// next time. Job.Skipped shows the times and the first 100 bytes of the reason.
//
// Errors: [ErrNoJob], [ErrRunning], tenure.ErrInvalid, tenure.ErrCorrupt, and errors from the store and ctx.
func Skip(ctx context.Context, st store.Store, job string, through time.Time, reason string) (s Skipped, err error) {
	for err = store.ErrConflict; errors.Is(err, store.ErrConflict); {
		s, err = trySkip(ctx, st, job, through, reason)
	}
	if err != nil {
		return Skipped{}, withJob(job, err)
	}
	return s, nil
}

func trySkip(ctx context.Context, st store.Store, job string, through time.Time, reason string) (s Skipped, err error) {
	k, err := readJob(ctx, st, job)
	switch {
	case err != nil:
		return s, err
	case k == nil:
		return s, ErrNoJob
	case k.ledgerErr != nil:
		return s, k.ledgerErr
	}
	now := time.Now()
	j, l := k.job(now), k.settledLedger()
	switch {
	case l == nil:
		return s, invalid("the job does not run in order, so no time blocks it, and nothing needs to be skipped")
	case through.After(now):
		return s, invalid("cannot skip up to %s; specify a time in the past", stamp(through))
	case j.Owed == 0:
		return s, invalid("cannot skip %s, because no time is outstanding", stamp(through))
	case through.Before(j.Outstanding[0]):
		return s, invalid("cannot skip %s, because the oldest outstanding time is %s", stamp(through), stamp(j.Outstanding[0]))
	case k.leading != 0 || !j.RetryAt.IsZero():
		return s, fmt.Errorf(`%w: a run or a retry is in progress; pause the job and wait for it, or end it with "tenure jobs NAME --stop"`, ErrRunning)
	}
	s = l.skip(j.Outstanding[0], through, reason)
	l.settle(s.To)
	key, seat := ledgerKey(job), keyspace.SeatKey(job)
	res, err := orders.Commit(ctx, st, requestTimeout, compareAndSwap(key, k.listing.Entry(key), keyspace.Encode(l), unchanged(seat, k.listing.Entry(seat))))
	if err == nil && !res.Committed {
		err = store.ErrConflict
	}
	return s, err
}
