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

// request implements --run. It asks a replica to run the job, and prints the run.
func (f *jobsFlags) request(cmd *cobra.Command, st store.Store, job string) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM) // a signal withdraws the request
	defer stop()
	r, err := f.sendRequest(ctx, cmd, st, job)
	switch {
	case errors.Is(err, once.ErrNoReplica):
		return cli.ExitWith(cli.ExitNobody, f.withoutReplica(ctx, st, job, err))
	case r.State == "" && ctx.Err() != nil && !errors.Is(err, orders.ErrUnknown):
		return fmt.Errorf("%s: interrupted; if a run has already started, it goes on; see \"tenure jobs NAME\"", cli.Plain(job))
	case r.State == "":
		return err
	}
	if f.JSON {
		err = cmp.Or(cli.PrintJSON(cmd.OutOrStdout(), snapshot.NewRunWithOutput(r)), err)
	} else {
		t := table{runColumns}
		t.addRun(r)
		err = cmp.Or(t.print(cmd.OutOrStdout()), err)
	}
	switch {
	case r.State == once.Running && err != nil:
		return fmt.Errorf("%s: stopped waiting, but the run goes on: %w", cli.Plain(job), err)
	case r.State == once.Running, r.State == once.Done:
		return err
	case f.wait:
		return cli.ExitWith(cli.ExitTrouble, nil) // the printed run already shows the reason
	}
	return nil // without --wait, the exit code must not depend on how quickly the run ends
}

func (f *jobsFlags) sendRequest(ctx context.Context, cmd *cobra.Command, st store.Store, job string) (once.Record, error) {
	j, unread := once.ReadJob(ctx, st, job)
	for _, host := range slices.Sorted(maps.Keys(j.Refused)) {
		cmd.PrintErrf("tenure: %s is outdated on %s, which would run its earlier command: %s\n", cli.Plain(job), cli.Plain(host), cli.Plain(j.Refused[host]))
	}
	if !cmd.Flags().Changed("again") {
		sayIfRunning(cmd, j)
		return once.Request(ctx, st, job, f.wait)
	}
	if errors.Is(unread, once.ErrNoJob) { // RequestAgain reports any other error
		return once.Record{}, unread
	}
	at, err := jobopt.Again{Text: f.again, Zone: time.UTC}.Time(ctx, st, job)
	if err != nil {
		return once.Record{}, err
	}
	sayIfRunning(cmd, j)
	return once.RequestAgain(ctx, st, job, at, f.wait)
}

// withoutReplica returns the error for a --run that found no live replica. The original error advises starting a replica, which is wrong
// for a job that never has any, such as a "tenure once" job. For such a job, the returned error explains how to run it directly.
func (f *jobsFlags) withoutReplica(ctx context.Context, st store.Store, job string, err error) error {
	if j, unread := once.ReadJob(ctx, st, job); unread != nil || snapshot.NeedsReplicas(j) {
		return err
	}
	when := []string{"--now"}
	if f.again != "" {
		when = []string{"--again", f.again}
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
