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
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/unstopped"
	"github.com/tenure-go/tenure/internal/status/prefetch"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

const jobsHelp = `Without NAME, prints each job of "tenure once" and "tenure cron": its state, its schedule, its last
run and its next time. With NAME, prints that job's runs and missed times, the newest last, with
the cause of each failure or miss and any kept output. Times are in UTC. States of a job:

    ok            the last run succeeded
    new           it has not run yet
    running       it is running now
    retrying      a try has failed or was lost, and the next one waits or runs
    failed        the last finished run failed, was lost, or could not start
    blocked       with --in-order: later times wait until you repeat or skip the oldest one
    late          a scheduled time has passed, and no run has begun
    unstopped     a host fails to stop its work
    paused        see "tenure pause"; with NAME, a line says who paused it and why
    no-replica    no live "tenure cron" has the job
    unattended    it has had no replica for longer than a restart takes: 3 to 5 minutes
    differs       its replicas have different crontabs
    diverged      they have differed for more than an hour, which is longer than a rollout
    outdated      a replica has refused to reload its crontab
    retired       it was edited or removed in its crontab; these jobs come last
    unreadable    a record is corrupt; the error message names its key

Lines below the table give details. --check fails for the states failed, blocked, late,
unstopped, unattended and diverged.`

type jobsFlags struct {
	*cli.Flags
	cli.OrderFlags
	check, delete, run, stop, wait bool
	missed                         time.Duration
	again                          []string
	skip                           string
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
  tenure jobs invoice --skip 2026-12-21 --reason "no data"
  tenure jobs mailing --stop --reason "wrong text"
  tenure jobs old-report --delete --yes`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.checkUsage(args); err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			f.HandlesSignals = f.run
			st, url, err := f.OpenToReadOr(cmd, f.delete || f.run || f.stop || f.skip != "")
			if err != nil {
				return err
			}
			defer func() { _ = st.Close() }() // all writes are already acknowledged
			where := cli.Plain(storeurl.Redacted(url))
			switch {
			case f.delete:
				err = f.remove(cmd, st, args[0])
			case f.run:
				err = f.request(cmd, st, args[0])
			case f.skip != "":
				err = f.skipTimes(cmd, st, args[0])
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
	cmd.Flags().BoolVar(&f.check, "check", false, "print only the jobs that need an operator; exit 6 if any do, 4 if the store has no jobs")
	cmd.Flags().DurationVar(&f.missed, "missed", 0, "with --check: also fail if a run was missed within this period")
	cmd.Flags().BoolVar(&f.delete, "delete", false, "delete the job NAME with all its records")
	cmd.Flags().BoolVar(&f.run, "run", false, "make a live replica of \"tenure cron\" run the job NAME now")
	cmd.Flags().StringArrayVar(&f.again, "again", nil, "with --run: run for this past scheduled `time`; repeat the flag for a backfill, which implies --wait")
	cmd.Flags().StringVar(&f.skip, "skip", "", "give up the outstanding times of the job NAME, up to and including this `time`")
	cmd.Flags().BoolVar(&f.wait, "wait", false, "with --run: wait for the result; exit code 6 unless the run succeeds")
	cmd.Flags().BoolVar(&f.stop, "stop", false, "stop the current run of the job NAME, and cancel its retries")
	cmd.Flags().StringVar(&f.Reason, "reason", "", "with --stop or --skip: reason to keep in the store")
	f.AddYes(cmd)
	return cmd
}

// checkUsage returns the first mistake in the arguments and flags.
func (f *jobsFlags) checkUsage(args []string) error {
	if len(args) > 1 {
		return fmt.Errorf("want the name of one job or none, got %d arguments", len(args))
	}
	named := len(args) == 1
	if named {
		if err := cli.CheckName("job name", args[0]); err != nil {
			return err
		}
	}
	skip := f.skip != ""
	confirms := f.delete || f.stop || skip
	for _, rule := range []struct {
		given, requires bool
		mistake         string
	}{
		{f.stop, !f.run && !f.delete && !f.check, "want only one of --stop, --run, --delete and --check"},
		{f.stop, named, "--stop needs the name of a job"},
		{skip, !f.stop && !f.run && !f.delete && !f.check, "want only one of --skip, --stop, --run, --delete and --check"},
		{skip, named, "--skip needs the name of a job"},
		{f.Reason != "", f.stop || skip, "--reason needs --stop or --skip"},
		{f.run, !f.delete && !f.check, "want only one of --run, --delete and --check"},
		{f.run, named, "--run needs the name of a job"},
		{f.missed != 0, f.missed > 0, fmt.Sprintf("invalid --missed %v: want a duration such as 1h", f.missed)},
		{f.missed != 0, f.check, "--missed needs --check"},
		{len(f.again) > 0, f.run, "--again needs --run"},
		{f.wait, f.run, "--wait needs --run"},
		{f.delete, !f.check, "want --delete or --check, and not both"},
		{f.delete, named, "--delete needs the name of a job"},
		{f.Yes, confirms, "--yes needs --delete, --stop or --skip: nothing else asks for confirmation"},
	} {
		if rule.given && !rule.requires {
			return errors.New(rule.mistake)
		}
	}
	if confirms {
		return f.Check()
	}
	return nil
}

func (f *jobsFlags) remove(cmd *cobra.Command, st store.Store, job string) error {
	if err := f.Confirm("%s: delete the job with its schedule, its runs and its history?", cli.Plain(job)); err != nil {
		return err
	}
	if err := once.Delete(cmd.Context(), st, job); err != nil {
		return err
	}
	return f.PrintOrder(cmd, cli.Plain(job)+" is deleted", cli.OrderJSON{Event: "deleted", Election: job, Changed: true})
}

// jobsReport holds everything that "tenure jobs" prints.
type jobsReport struct {
	jobs      []once.Job
	unstopped []unstopped.Work // work of these jobs that a host failed to stop
	drains    store.Listing
	pause     keyspace.Control // read only for a named job
	waits     failover.Survey
	corrupt   error // describes the records that could not be decoded
}

// show prints all jobs, or the one named in args. Corrupt records are reported last, as the returned error.
func (f *jobsFlags) show(cmd *cobra.Command, st store.Store, where string, args []string) error {
	r, err := f.readReport(cmd, st, args)
	if err != nil {
		return err
	}
	if len(r.jobs) == 0 {
		cli.NoteNoStore(cmd)
		noteStoreWait(cmd, r.waits.Store())
		if f.check && r.corrupt == nil { // otherwise a monitor with the wrong URL would always pass
			return cli.ExitWith(cli.ExitNoKey, fmt.Errorf("the store %s has no jobs, so --check confirms nothing; give the store that the jobs use", where))
		}
		cmd.PrintErrf("tenure: the store %s has no jobs\n", where)
	}
	if f.check {
		healthy := func(j once.Job) bool {
			return !needsOperator(j) && !snapshot.MissedWithin(j, f.missed) && len(unstopped.Of(r.unstopped, j.Name)) == 0
		}
		r.jobs = slices.DeleteFunc(r.jobs, healthy)
	}
	if err := f.printReport(cmd, r, len(args) == 1); err != nil {
		return err
	}
	if f.check && len(r.jobs) > 0 {
		return cli.ExitWith(cli.ExitTrouble, r.corrupt)
	}
	return r.corrupt
}

func (f *jobsFlags) readReport(cmd *cobra.Command, st store.Store, args []string) (*jobsReport, error) {
	var r jobsReport
	ctx, survey := failover.Notice(cmd.Context(), st)
	err := readPromptly(cmd, st, func(st store.Store) (err error) {
		if len(args) == 0 {
			st = prefetch.With(st, prefetch.Needs(st, func(st store.Store) { _, _ = unstopped.Read(ctx, st) })) // saves a round trip
			r.jobs, err = snapshot.ListJobs(ctx, st, nil)
		} else {
			r.jobs = make([]once.Job, 1)
			r.jobs[0], err = once.ReadJob(ctx, st, args[0])
		}
		if err == nil || errors.Is(err, tenure.ErrCorrupt) {
			var unread error
			r.unstopped, unread = readUnstopped(cmd.Context(), st)
			err = errors.Join(err, unread)
		}
		r.corrupt = nil
		if errors.Is(err, tenure.ErrCorrupt) {
			r.corrupt, err = err, nil
		}
		showsDrains := !f.JSON && slices.ContainsFunc(r.jobs, func(j once.Job) bool { return len(j.Replicas) > 0 })
		if err == nil && showsDrains {
			ctx, cancel := context.WithTimeout(cmd.Context(), listTimeout)
			defer cancel()
			r.drains, _ = st.List(ctx, store.Prefix(keyspace.DrainPrefix)) // on error, show the jobs without drains
		}
		if err == nil && !f.JSON && !f.check && len(args) == 1 && r.jobs[0].Paused {
			r.pause = readPause(cmd.Context(), st, args[0])
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	r.waits = survey()
	r.unstopped = slices.DeleteFunc(r.unstopped, func(w unstopped.Work) bool {
		return !slices.ContainsFunc(r.jobs, func(j once.Job) bool { return j.Name == w.Election })
	})
	return &r, nil
}

// readPause returns the order that paused a job. It returns the zero Control if the order cannot be read, so that the job is still shown.
func readPause(ctx context.Context, st store.Store, job string) (pause keyspace.Control) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	key := keyspace.PauseKey(job)
	l, _ := st.List(ctx, store.Keys(key))
	if e := l.Entry(key); e != nil {
		pause, _ = keyspace.DecodeControl(e.Value)
	}
	return pause
}

func (f *jobsFlags) printReport(cmd *cobra.Command, r *jobsReport, named bool) (err error) {
	out := cmd.OutOrStdout()
	switch {
	case f.JSON:
		return printJobsJSON(out, r.jobs, r.unstopped, r.waits, named)
	case f.check && len(r.jobs) == 0: // all jobs are healthy, so print no table
	case f.check || !named:
		err = printJobs(out, r.jobs, r.unstopped, &r.drains)
	default:
		err = printJob(out, r.jobs[0], r.unstopped, &r.drains, r.pause)
	}
	if err != nil {
		return err
	}
	return cmp.Or(printJobNotes(out, r.jobs, max(f.missed, snapshot.RecentMiss)), printJobWaits(cmd, r.waits, r.jobs))
}

func needsOperator(j once.Job) bool {
	return j.Failed() || j.Blocked != "" || j.Late || j.Unattended || j.Diverged
}
