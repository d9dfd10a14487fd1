package once

import (
	"context"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// Now runs a job manually on this host, outside its schedule. If the job is running somewhere, Now waits for that run to end; scheduled
// runs wait for this one in the same way. Run.At is the time at which the run begins. The store keeps the last 10 records of manual runs,
// separately from those of scheduled times.
//
// Now calls work at most once, so the retry options have no effect, and Retries and RetryDelay cause a warning. Now waits while the job's
// election is paused, indefinitely unless Options.WaitTimeout is set. It ignores a drain of Options.Host. While a retry of a scheduled
// run is pending, it fails with [ErrRunning]; [Again] replaces that retry. In all other respects Now behaves like [Do].
func Now(ctx context.Context, st store.Store, job string, work func(context.Context, Run) error, opts Options) (Record, error) {
	c, err := newHandCall(st, job, work, opts)
	if err != nil {
		return Record{}, withJob(job, err)
	}
	c.planned = placeAt(keyspace.HandRunsOf(job), c.now())
	return c.doStandalone(ctx)
}

// Again is like [Now], but runs the job for a past scheduled time, even if the job has already run for that time. Again does not know the
// schedule, so the caller must make sure that at is a scheduled time.
//
// If that time was missed, or its run failed or was lost, the new run becomes the record of that time. If the time already has a recorded
// success, that record stays, and the new run gets a separate record like those of Now, with at as its time. Otherwise a failure of the new
// run could make waiting hosts repeat a job that had succeeded.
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
		return nil, invalid("this host's clock says the year is %d; correct the clock", y)
	}
	c.byHand = true
	return c, nil
}
