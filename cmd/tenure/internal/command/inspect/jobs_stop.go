package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job/jobstop"
	"github.com/tenure-go/tenure/internal/keyspace"
	"github.com/tenure-go/tenure/internal/keyspace/jobrecord"
	"github.com/tenure-go/tenure/internal/memberapi"
	"github.com/tenure-go/tenure/internal/name"
	"github.com/tenure-go/tenure/internal/unstopped"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// stopPatience is how long --stop waits for the end of the work.
const stopPatience = 2 * time.Minute

// StopJSON is a line of "tenure jobs --stop --json".
type StopJSON struct {
	Event     string    `json:"event"`
	Job       string    `json:"job"`
	Scheduled time.Time `json:"scheduled,omitzero"`
	Host      string    `json:"host,omitempty"`
}

// stopRuns stops the run of a job for good, and cancels its retries. It prints a line for each of them.
func (f *jobsFlags) stopRuns(cmd *cobra.Command, st store.Store, job string) error {
	j, err := once.ReadJob(cmd.Context(), st, job)
	if err != nil && !errors.Is(err, tenure.ErrCorrupt) {
		return err
	}
	idle := "nothing runs"
	if last, hosts := runsWith(j, func(r once.Record) bool { return r.Note == jobrecord.WentOn }); hosts != "" {
		idle = "no run holds the job"
		defer cmd.PrintErrf("tenure: %s: runs up to the one for %s went on beside later ones (--overlap), and this order does not reach them; "+
			"if they still run, end their processes on %s\n", cli.Plain(job), moment(last.At), hosts)
	}
	if _, hosts := runsWith(j, hasRest); hosts != "" {
		idle = "no run holds the job"
	}
	runs, err := jobstop.Find(cmd.Context(), st, job)
	if err != nil {
		return err
	}
	if _, hosts := runsWith(j, hasRest); len(runs) == 0 && hosts != "" {
		return f.reportRest(cmd, j)
	}
	if len(runs) == 0 {
		return f.printStop(cmd, StopJSON{Event: "idle", Job: job}, idle+", and no retry is pending; nothing was changed")
	}
	last := runs[len(runs)-1]
	question := "%s: " + idle + ". Cancel all further tries of %s?"
	if last.Seated {
		question = "%s: stop %s for good?"
	}
	if err := f.Confirm(question, cli.Plain(job), runText(last)); err != nil {
		return err
	}
	var errs []error
	for _, r := range runs {
		errs = append(errs, f.stopRun(cmd, st, job, r))
	}
	if now, err := once.ReadJob(cmd.Context(), st, job); err == nil {
		j = now
	}
	errs = append(errs, f.reportRest(cmd, j))
	if j.Last != nil && j.Last.State == once.Running && !hasRest(*j.Last) && !j.Last.At.Equal(last.At) {
		cmd.PrintErrf("tenure: %s: the run for %s has begun meanwhile; to hold the job, run \"tenure pause %s\", and stop it again\n",
			cli.Plain(job), moment(j.Last.At), name.ForShell(job))
	}
	return errors.Join(errs...)
}

func (f *jobsFlags) stopRun(cmd *cobra.Command, st store.Store, job string, found jobstop.Run) error {
	ctx, cancel := context.WithTimeout(cmd.Context(), stopPatience)
	defer cancel()
	ordered := false
	r, outcome, err := jobstop.Stop(ctx, st, found, keyspace.Order(f.Order()), func(r jobstop.Run) {
		ordered = true
		cmd.PrintErrf("tenure: %s: the store has the order; waiting for the end of %s\n", cli.Plain(job), runText(r))
	})
	switch {
	case err != nil && ordered && ctx.Err() != nil:
		return cli.ExitWith(cli.ExitTimeout, fmt.Errorf("%s: %s has not been seen to end within %v; the order stays, so repeat this command to wait, or end its process on that host",
			cli.Plain(job), runText(r), stopPatience))
	case err != nil:
		return fmt.Errorf("%s: the order may not have reached the store; repeat this command: %w", cli.Plain(job), err)
	}
	line := StopJSON{Job: job, Scheduled: r.At, Host: cmp.Or(r.Host, r.Member)}
	doubt := "its host has not confirmed the end of the work; if that host still runs, check it"
	if r.Note == jobrecord.WentOn || r.Rest == jobrecord.RestCommand {
		outcome, doubt = jobstop.Unconfirmed, "it has just made way for the next run, and goes on; end its processes on that host"
	}
	if outcome == jobstop.Stopped {
		left, err := readUnstopped(ctx, st)
		if i := slices.IndexFunc(left, func(w unstopped.Work) bool { return w.Election == job }); i >= 0 {
			outcome, doubt = jobstop.Unconfirmed, unstoppedNotes(left[i:i+1], 1)[0]
		} else if err != nil {
			outcome, doubt = jobstop.Unconfirmed, "the reports of its stop command cannot be read: "+err.Error()
		}
	}
	var text string
	switch {
	case outcome == jobstop.Unconfirmed:
		line.Event = "unconfirmed"
		return cli.ExitWith(cli.ExitTrouble, f.printStop(cmd, line, runText(r)+" does not begin again, but "+doubt))
	case outcome == jobstop.Stopped:
		line.Event, text = "stopped", "stopped "+runText(r)+"; it does not begin again"
	case outcome == jobstop.Cancelled:
		line.Event, text = "cancelled", "cancelled the next try of "+runText(r)
	case r.State == jobrecord.Done:
		line.Event, text = "ended", runText(r)+" has succeeded before the order reached it"
	default:
		line.Event, text = "ended", runText(r)+" had ended without success already; no host tries it again"
	}
	return f.printStop(cmd, line, text)
}

func (f *jobsFlags) printStop(cmd *cobra.Command, line StopJSON, text string) error {
	if f.JSON {
		return cli.PrintJSON(cmd.OutOrStdout(), line)
	}
	_, err := fmt.Fprintf(cmd.OutOrStdout(), "%s: %s\n", cli.Plain(line.Job), text)
	return err
}

// reportRest fails if work of the job goes on that no order reaches.
func (f *jobsFlags) reportRest(cmd *cobra.Command, j once.Job) error {
	last, hosts := runsWith(j, hasRest)
	if hosts == "" {
		return nil
	}
	line := StopJSON{Event: "unconfirmed", Job: j.Name, Scheduled: last.At, Host: cmp.Or(last.Host, last.Member)}
	return cli.ExitWith(cli.ExitTrouble, f.printStop(cmd, line, fmt.Sprintf(
		"the work of runs up to the one for %s goes on (--overlap or --background), and this order does not reach it; end its processes on %s",
		moment(last.At), hosts)))
}

// runsWith returns the last matching run, and the hosts of all such runs. Without one, hosts is "".
func runsWith(j once.Job, matches func(once.Record) bool) (last once.Record, hosts string) {
	var all []string
	for _, r := range j.Runs {
		if matches(r) {
			all, last = append(all, hostOf(r)), r
		}
	}
	slices.Sort(all)
	return last, strings.Join(slices.Compact(all), ", ")
}

func runText(r jobstop.Run) string {
	return fmt.Sprintf("the run for %s on %s", moment(r.At), orDash(cmp.Or(r.Host, r.Member)))
}

// hasRest reports whether work of a run goes on without the seat.
func hasRest(r once.Record) bool { return memberapi.MarksOf(r).RestLives }
