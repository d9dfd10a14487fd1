package once

import (
	"context"
	"time"

	"github.com/tenure-go/tenure/internal/keyspace"
	"github.com/tenure-go/tenure/store"
)

// Now runs a job by hand, on this host, for no scheduled time. If the job runs somewhere, Now waits for
// the end of that run; scheduled runs wait for this one in the same way. Run.At is the time at which
// the run begins. The last 10 records of such runs are kept, apart from those of scheduled times.
//
// Now calls work at most once, so the options for retries have no effect, and give a warning. It waits while
// the job's election is paused, without a limit unless Options.WaitTimeout sets one. A drain of Options.Host does not stop it.
// All else is as for [Do].
func Now(ctx context.Context, st store.Store, job string, work func(context.Context, Run) error, opts Options) (Record, error) {
	c, err := newHandCall(st, job, work, opts)
	if err != nil {
		return Record{}, withJob(job, err)
	}
	c.planned = placeAt(keyspace.HandRunsOf(job), c.now())
	return c.doStandalone(ctx)
}

// Again is like [Now], but runs the job for a past scheduled time, whatever the record of that time says.
// It does not know the schedule, so the caller must make sure that at is one of its times.
//
// The run replaces the record of that time, so a success makes up for a failed, lost or missed run. But "done"
// is final: after a success the run gets a record like those of Now, with at as its time. So if it
// fails, no host that waits runs the job once more.
func Again(ctx context.Context, st store.Store, job string, at time.Time, work func(context.Context, Run) error, opts Options) (Record, error) {
	c, err := newHandCall(st, job, work, opts)
	if err == nil {
		err = checkPast(at, c.opts.Clock())
	}
	if err != nil {
		return Record{}, withJob(job, err)
	}
	c.again, c.planned = true, placeAt(keyspace.RunsOf(job), at)
	return c.doStandalone(ctx)
}

func newHandCall(st store.Store, job string, work func(context.Context, Run) error, opts Options) (*call, error) {
	c, err := newCall(st, job, work, opts)
	if err != nil {
		return nil, err
	}
	if y := c.now().Year(); y < 1 || y > 9998 {
		return nil, invalid("clock in the year %d; correct it", y)
	}
	c.byHand = true
	return c, nil
}
