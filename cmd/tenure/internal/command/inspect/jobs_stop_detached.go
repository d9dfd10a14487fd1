package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job/jobstop"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// A crontab job's work can continue after its run has given up leadership: the command itself with --overlap, or the processes it leaves
// behind with --background. Such "detached" work has no term that could be ended. So --stop writes a separate stop order, which the
// replicas poll for, and then watches the job's records until the work has ended.

// hasDetachedWork reports whether some of r's work is still running although the run has given up leadership.
func hasDetachedWork(r once.Record) bool { return jobapi.MarksOf(r).DetachedAlive }

// detachedToStop returns the runs whose work continues without leadership and can be ended by --stop. It includes lost runs, because their
// replica may be frozen or cut off rather than dead, unless an earlier --stop already covers them.
func detachedToStop(ctx context.Context, st store.Store, j once.Job) (detached []once.Record, err error) {
	ordered, err := jobstop.StoppedUpTo(ctx, st, j.Name)
	for _, r := range j.Runs {
		if jobapi.MarksOf(r).Stoppable && (hasDetachedWork(r) || r.State == once.Lost && r.Token > ordered) {
			detached = append(detached, r)
		}
	}
	return detached, err
}

// stopDetached tells the replicas to stop the detached work of all runs whose token is at most upTo. A full store may reject the write, so
// an error is reported only if such work is known to exist.
func (f *jobsFlags) stopDetached(cmd *cobra.Command, st store.Store, job string, upTo tenure.Token, known bool) error {
	ctx, cancel := context.WithTimeout(cmd.Context(), stopTimeout)
	defer cancel()
	if err := jobstop.StopDetached(ctx, st, job, upTo, keyspace.Order(f.Order())); err != nil && known {
		return fmt.Errorf("%s: the stop is not confirmed; repeat this command: %w", cli.Plain(job), err)
	}
	return nil
}

// awaitDetached waits until the detached work of the given runs has ended, and prints a line for each run. It returns the latest state of
// the job.
func (f *jobsFlags) awaitDetached(cmd *cobra.Command, st store.Store, job string, awaited []once.Record, upTo tenure.Token) (j once.Job, err error) {
	ctx, cancel := context.WithTimeout(cmd.Context(), stopTimeout)
	defer cancel()
	read := func(ctx context.Context) (err error) {
		if j, err = once.ReadJob(ctx, st, job); errors.Is(err, tenure.ErrCorrupt) {
			return nil
		}
		return err
	}
	if err := store.Await(ctx, read, nil); err != nil {
		return j, err
	}
	errs := []error{f.reportUnreached(cmd, j)}
	for _, r := range j.Runs { // also wait for runs that have detached in the meantime
		known := slices.ContainsFunc(awaited, func(a once.Record) bool { return a.Token == r.Token })
		if !known && r.Token <= upTo && hasDetachedWork(r) && jobapi.MarksOf(r).Stoppable {
			awaited = append(awaited, r)
		}
	}
	for len(awaited) > 0 {
		if !retry.Sleep(ctx, time.Second/4) || store.Await(ctx, read, nil) != nil {
			return j, notSeenToEnd(job, asRun(awaited[0]))
		}
		var left []once.Record
		for _, before := range awaited {
			if r, outcome := detachedOutcome(st, j, before); outcome == 0 {
				left = append(left, before)
			} else {
				errs = append(errs, f.printOutcome(cmd, st, job, asRun(r), outcome))
			}
		}
		awaited = left
	}
	return j, errors.Join(errs...)
}

// detachedOutcome returns the current record of a run that had detached work, and the outcome of the stop order. The outcome is 0 while the
// work is still running.
func detachedOutcome(st store.Store, j once.Job, before once.Record) (once.Record, jobstop.Outcome) {
	i := slices.IndexFunc(j.Runs, func(r once.Record) bool { return r.Token == before.Token })
	if i < 0 && st.Capabilities().MaxTotal == 0 { // only a size-limited store drops the record of running work
		return before, jobstop.Stopped
	}
	if i < 0 {
		return before, jobstop.Unconfirmed
	}
	r := j.Runs[i]
	switch marks := jobapi.MarksOf(r); {
	case marks.DetachedAlive:
		return r, 0
	case marks.Detached != "": // the replica disappeared without reporting an end
		return r, jobstop.Unconfirmed
	case jobapi.MarksOf(before).Detached == jobrecord.DetachedCommand && !marks.IsStopped(r.Error):
		return r, jobstop.Finished
	}
	return r, jobstop.Stopped
}

func asRun(r once.Record) jobstop.Run {
	return jobstop.Run{At: r.At, State: string(r.State), Host: r.Host, Member: r.Member}
}

// reportUnreached prints a line and returns an error if detached work is running on a replica that is too old to obey stop orders.
func (f *jobsFlags) reportUnreached(cmd *cobra.Command, j once.Job) error {
	last, hosts := runsWith(j, func(r once.Record) bool { return hasDetachedWork(r) && !jobapi.MarksOf(r).Stoppable })
	if hosts == "" {
		return nil
	}
	line := StopJSON{Event: "unconfirmed", Job: j.Name, Scheduled: last.At, Host: cmp.Or(last.Host, last.Member)}
	return cli.ExitWith(cli.ExitTrouble, f.printStop(cmd, line, fmt.Sprintf(
		"the work of runs up to the one for %s continues (--overlap or --background), and its replica is too old for --stop; end its processes on %s",
		moment(last.At), hosts)))
}
