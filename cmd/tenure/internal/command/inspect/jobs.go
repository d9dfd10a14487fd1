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
	"github.com/tenure-go/tenure/internal/failover"
	"github.com/tenure-go/tenure/internal/keyspace"
	"github.com/tenure-go/tenure/internal/snapshot"
	"github.com/tenure-go/tenure/internal/unstopped"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

const jobsHelp = `Without NAME, prints each job of "tenure once" and "tenure cron": its state, its schedule, its last
run and its next time. A job of a crontab also has its live replicas, and its file and line. With NAME,
prints each start and each missed time of that job with its cause, the newest last, and the kept output.
Times are in UTC. States of a job:

    ok            the last run succeeded
    new           it has not run yet
    running       a host runs it now
    retrying      a try has failed or was lost, and the next one waits or runs
    failed        the last run that has ended failed, was lost, or could not start
    late          a scheduled time has passed, and no run has begun
    unstopped     a host fails to stop its work; a line below the table says why
    paused        see "tenure pause"
    no-replica    no live "tenure cron" has the job
    unattended    it has had no replica for longer than a restart takes: 3 to 5 minutes
    differs       its replicas have different crontabs; a line below the table names them
    diverged      they have differed for more than an hour, which is longer than a rollout
    outdated      a replica has refused to reload its crontab; a line below the table says why
    retired       it was edited or removed in its crontab; these jobs come last
    unreadable    a record is corrupt; the error message names its key

--check fails for the states failed, late, unstopped, unattended and diverged.`

type jobsFlags struct {
	*cli.Flags
	cli.OrderFlags
	check, delete, run, stop, wait bool
	missed                         time.Duration
	again                          string
}

// NewJobs returns the command "tenure jobs".
func NewJobs(c *cli.Flags) *cobra.Command {
	f := jobsFlags{Flags: c}
	cmd := &cobra.Command{
		Use:   "jobs [NAME]",
		Short: "Print all scheduled jobs, or the runs of one",
		Long:  jobsHelp,
		Example: `  tenure jobs
  tenure jobs backup
  tenure jobs --check --missed 1h
  tenure jobs backup --run --wait
  tenure jobs backup --run --again 2026-12-21
  tenure jobs mailing --stop --reason "wrong text"
  tenure jobs old-report --delete --yes`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.checkLine(args); err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			st, url, err := f.OpenToReadOr(cmd, f.delete || f.run || f.stop, cli.ExitNoKey)
			if err != nil {
				return err
			}
			defer func() { _ = st.Close() }() // every write is acknowledged already
			where := cli.Plain(storeurl.Redacted(url))
			switch {
			case f.delete:
				err = f.remove(cmd, st, args[0])
			case f.run:
				err = f.request(cmd, st, args[0])
			case f.stop:
				err = f.stopRuns(cmd, st, args[0])
			default:
				err = f.show(cmd, st, where, args)
			}
			if errors.Is(err, once.ErrNoJob) {
				return notFound(cmd, st, url, args[0], "job", "jobs")
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&f.check, "check", false, "print only the jobs that need an operator; exit code 6 if any, 4 without jobs")
	cmd.Flags().DurationVar(&f.missed, "missed", 0, "with --check: also fail for a missed time that is at most this old")
	cmd.Flags().BoolVar(&f.delete, "delete", false, "delete the job NAME with all its records")
	cmd.Flags().BoolVar(&f.run, "run", false, "make a live replica of \"tenure cron\" run the job NAME now")
	cmd.Flags().StringVar(&f.again, "again", "", "with --run: run for this past scheduled `time`, such as a missed one")
	cmd.Flags().BoolVar(&f.wait, "wait", false, "with --run: wait for the result, and end with exit code 6 unless it is a success")
	cmd.Flags().BoolVar(&f.stop, "stop", false, "stop the run of the job NAME for good, and cancel its retries")
	cmd.Flags().StringVar(&f.Reason, "reason", "", "with --stop: reason to keep in the record of the run")
	f.AddYes(cmd)
	return cmd
}

func (f *jobsFlags) checkLine(args []string) error {
	if len(args) > 1 {
		return fmt.Errorf("want the name of one job or none, got %d arguments", len(args))
	}
	if len(args) == 1 {
		if err := cli.CheckName("job name", args[0]); err != nil {
			return err
		}
	}
	switch {
	case f.stop && (f.run || f.delete || f.check):
		return errors.New("want only one of --stop, --run, --delete and --check")
	case f.stop && len(args) == 0:
		return errors.New("--stop needs the name of a job")
	case f.Reason != "" && !f.stop:
		return errors.New("--reason needs --stop")
	case f.run && (f.delete || f.check):
		return errors.New("want only one of --run, --delete and --check")
	case f.run && len(args) == 0:
		return errors.New("--run needs the name of a job")
	case f.missed < 0:
		return fmt.Errorf("invalid --missed %v: want a duration such as 1h", f.missed)
	case f.missed > 0 && !f.check:
		return errors.New("--missed needs --check")
	case f.again != "" && !f.run:
		return errors.New("--again needs --run")
	case f.wait && !f.run:
		return errors.New("--wait needs --run")
	case f.delete && f.check:
		return errors.New("want --delete or --check, and not both")
	case f.delete && len(args) == 0:
		return errors.New("--delete needs the name of a job")
	case f.delete, f.stop:
		return f.Check()
	case f.Yes:
		return errors.New("--yes needs --delete or --stop: nothing else asks for confirmation")
	}
	return nil
}

func (f *jobsFlags) remove(cmd *cobra.Command, st store.Store, job string) error {
	if err := f.Confirm("%s: delete the job with its schedule, its runs and its history?", cli.Plain(job)); err != nil {
		return err
	}
	j, _ := once.ReadJob(cmd.Context(), st, job) // only the warning depends on it
	if err := once.Delete(cmd.Context(), st, job); err != nil {
		return err
	}
	if len(j.Replicas) > 0 {
		cmd.PrintErrf("tenure: warning: %s runs again at its next time, unless you remove it from these replicas: %s\n", cli.Plain(job), cli.NamesText(j.Replicas, 3))
	}
	return f.PrintOrder(cmd, cli.Plain(job)+" is deleted", cli.OrderJSON{Event: "deleted", Election: job, Changed: true})
}

// show prints all jobs, or the one in args. A corrupt record is reported after everything else.
func (f *jobsFlags) show(cmd *cobra.Command, st store.Store, where string, args []string) error {
	var jobs []once.Job
	var drains store.Listing
	var left []unstopped.Work
	var corrupt error
	ctx, survey := failover.Notice(cmd.Context(), st)
	err := readPromptly(cmd, st, func(st store.Store) (err error) {
		if len(args) == 0 {
			jobs, err = once.Jobs(ctx, st)
		} else {
			jobs = make([]once.Job, 1)
			jobs[0], err = once.ReadJob(ctx, st, args[0])
		}
		if err == nil || errors.Is(err, tenure.ErrCorrupt) {
			var unread error
			left, unread = readUnstopped(cmd.Context(), st)
			err = errors.Join(err, unread)
		}
		corrupt = nil
		if errors.Is(err, tenure.ErrCorrupt) {
			corrupt, err = err, nil
		}
		if err == nil && !f.JSON && slices.ContainsFunc(jobs, func(j once.Job) bool { return len(j.Replicas) > 0 }) {
			ctx, cancel := context.WithTimeout(cmd.Context(), listPatience)
			defer cancel()
			drains, _ = st.List(ctx, store.Prefix(keyspace.DrainPrefix)) // the jobs are worth showing without them
		}
		return err
	})
	if err != nil {
		return err
	}
	waits := survey()
	if len(jobs) == 0 {
		cli.NotePrivateStore(cmd)
		noteStoreWait(cmd, waits.Store())
		if f.check && corrupt == nil { // or a monitor with a wrong URL would never fail
			return cli.ExitWith(cli.ExitNoKey, fmt.Errorf("the store %s has no jobs, so --check confirms nothing; give the store that the jobs use", where))
		}
		cmd.PrintErrf("tenure: the store %s has no jobs\n", where)
	}
	left = slices.DeleteFunc(left, func(w unstopped.Work) bool {
		return !slices.ContainsFunc(jobs, func(j once.Job) bool { return j.Name == w.Election })
	})
	if f.check {
		jobs = slices.DeleteFunc(jobs, func(j once.Job) bool {
			return !needsOperator(j) && !snapshot.MissedWithin(j, f.missed) && len(unstopped.Of(left, j.Name)) == 0
		})
	}
	switch out := cmd.OutOrStdout(); {
	case f.JSON:
		err = printJobsJSON(out, jobs, left, waits, len(args) == 1)
	case f.check && len(jobs) == 0:
	case f.check || len(args) == 0:
		err = printJobs(out, jobs, left, &drains)
	default:
		err = printJob(out, jobs[0], left, &drains)
	}
	if err == nil && !f.JSON {
		err = cmp.Or(printJobNotes(cmd.OutOrStdout(), jobs, max(f.missed, snapshot.RecentMiss)), printJobWaits(cmd, waits, jobs))
	}
	switch {
	case err != nil:
		return err
	case f.check && len(jobs) > 0:
		return cli.ExitWith(cli.ExitTrouble, corrupt)
	}
	return corrupt
}

func needsOperator(j once.Job) bool { return j.Failed() || j.Late || j.Unattended || j.Diverged }
