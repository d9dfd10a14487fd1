package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job/jobopt"
	"github.com/tenure-go/tenure/internal/election/orders"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// request implements --run. It asks a replica to run the job, once or for each time of --again, and prints the runs.
func (f *jobsFlags) request(cmd *cobra.Command, st store.Store, job string) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM) // a signal withdraws the request
	defer stop()
	f.wait = f.wait || len(f.again) > 1 // each time of a backfill needs the success of the one before
	runs, r, err := f.sendRequests(ctx, cmd, st, job)
	err = cmp.Or(f.printRuns(cmd, runs), err)
	switch {
	case errors.Is(err, once.ErrNoReplica):
		return cli.ExitWith(cli.ExitNobody, f.withoutReplica(ctx, st, job, err))
	case r.State == "" && ctx.Err() != nil && !errors.Is(err, orders.ErrUnknown):
		return fmt.Errorf("%s: interrupted; if a run has already started, it goes on; see \"tenure jobs NAME\"", cli.Plain(job))
	case r.State == once.Running && err != nil:
		return fmt.Errorf("%s: stopped waiting, but the run goes on: %w", cli.Plain(job), err)
	case r.State == "", r.State == once.Running, r.State == once.Done:
		return err
	case f.wait:
		return cli.ExitWith(cli.ExitTrouble, nil) // the printed run already shows the reason
	}
	return nil // without --wait, the exit code must not depend on how quickly the run ends
}

func (f *jobsFlags) printRuns(cmd *cobra.Command, runs []once.Record) error {
	t := table{runColumns}
	for _, r := range runs {
		if r.State == "" {
			continue
		}
		if !f.JSON {
			t.addRun(r)
		} else if err := cli.PrintJSON(cmd.OutOrStdout(), snapshot.NewRunWithOutput(r)); err != nil {
			return err
		}
	}
	if len(t) == 1 {
		return nil
	}
	return t.print(cmd.OutOrStdout())
}

// sendRequests sends one request at a time, until one does not succeed. It returns the run of each, and the last one separately. A run that
// has not begun is zero.
func (f *jobsFlags) sendRequests(ctx context.Context, cmd *cobra.Command, st store.Store, job string) (runs []once.Record, last once.Record, err error) {
	j, unread := once.ReadJob(ctx, st, job)
	for _, host := range slices.Sorted(maps.Keys(j.Refused)) {
		cmd.PrintErrf("tenure: %s is outdated on %s, which would run its earlier command: %s\n", cli.Plain(job), cli.Plain(host), cli.Plain(j.Refused[host]))
	}
	if len(f.again) == 0 {
		sayIfRunning(cmd, j)
		last, err = once.Request(ctx, st, job, f.wait)
		return []once.Record{last}, last, err
	}
	if errors.Is(unread, once.ErrNoJob) { // RequestAgain reports any other error
		return nil, last, unread
	}
	times, err := jobopt.Again{Zone: time.UTC}.Times(ctx, st, job, f.again)
	if err != nil {
		return nil, last, err
	}
	sayIfRunning(cmd, j)
	for i, at := range times {
		if len(times) > 1 {
			cmd.PrintErrf("tenure: %s: requesting the run for %s (%d of %d)\n", cli.Plain(job), moment(at), i+1, len(times))
		}
		last, err = once.RequestAgain(ctx, st, job, at, f.wait)
		runs = append(runs, last)
		if err == nil && last.State == once.Done {
			continue
		}
		left := times[i:]
		if last.State == once.Running || last.State == once.Done { // repeating it would double its work
			left = left[1:]
		}
		if len(times) > 1 && len(left) > 0 {
			cmd.PrintErrf("tenure: %s: %s\n", cli.Plain(job), jobopt.Remaining(left))
		}
		break
	}
	return runs, last, err
}

// withoutReplica returns the error for a --run that found no live replica. The original error advises starting a replica, which is wrong
// for a job that never has any, such as a "tenure once" job. For such a job, the returned error explains how to run it directly.
func (f *jobsFlags) withoutReplica(ctx context.Context, st store.Store, job string, err error) error {
	if j, unread := once.ReadJob(ctx, st, job); unread != nil || snapshot.NeedsReplicas(j) {
		return err
	}
	when := []string{"--now"}
	if len(f.again) > 0 {
		when = nil
	}
	for _, text := range f.again {
		when = append(when, "--again", text)
	}
	return fmt.Errorf(`%s: no live replica has the job; --run needs "tenure cron" or a program's scheduler; `+
		`without one, run "%s -- CMD" on a host of the job`, cli.Plain(job), name.Command("tenure once", job, when...))
}

// sayIfRunning tells the user if the requested run has to wait for one that is in progress.
func sayIfRunning(cmd *cobra.Command, j once.Job) {
	if j.Last != nil && j.Last.State == once.Running && !hasDetachedWork(*j.Last) && !j.Paused && len(j.Replicas) > 0 {
		cmd.PrintErrf("tenure: %s has been running on %s since %s; waiting for that run to finish\n", cli.Plain(j.Name), hostOf(*j.Last), moment(j.Last.Began))
	}
}
