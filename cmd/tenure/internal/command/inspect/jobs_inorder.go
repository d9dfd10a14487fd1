package inspect

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job/jobopt"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// SkipJSON is the output of "tenure jobs --skip --json".
type SkipJSON struct {
	cli.OrderJSON
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// skipTimes implements --skip.
func (f *jobsFlags) skipTimes(cmd *cobra.Command, st store.Store, job string) error {
	j, err := once.ReadJob(cmd.Context(), st, job)
	if err != nil && !errors.Is(err, tenure.ErrCorrupt) {
		return err
	}
	zone, err := time.LoadLocation(j.Zone)
	if err != nil && j.InOrder > 0 {
		return fmt.Errorf("%s: this host does not know the job's time zone: %w; install the package tzdata", cli.Plain(job), err)
	}
	through, err := jobopt.SkipThrough(f.skip, cmp.Or(zone, time.UTC), time.Now())
	if err != nil {
		return err
	}
	if err := f.Confirm("%s: never run its outstanding times up to and including %s?", cli.Plain(job), moment(through)); err != nil {
		return err
	}
	s, err := once.Skip(cmd.Context(), st, job, through, f.Reason)
	if err != nil {
		return err
	}
	if f.JSON {
		order := cli.OrderJSON{Event: "skipped", Election: job, Why: s.Reason, Changed: true}
		return cli.PrintJSON(cmd.OutOrStdout(), SkipJSON{order, s.From, s.To})
	}
	times := moment(s.From)
	if s.To.After(s.From) {
		times = "the times from " + times + " to " + moment(s.To)
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s: skipped %s\n", cli.Plain(job), times)
	return err
}

// orderRows returns the timeline's rows for a job's skips, and for its outstanding times that have no run.
func orderRows(j once.Job) (rows []once.Record) {
	for _, s := range j.Skipped {
		why := cmp.Or(s.Reason, "no reason was given")
		if s.To.After(s.From) {
			why = "up to " + moment(s.To) + ": " + why
		}
		rows = append(rows, once.Record{At: s.From, State: skipped, Error: why})
	}
	for _, at := range j.Outstanding {
		if !slices.ContainsFunc(j.Runs, func(r once.Record) bool { return r.At.Equal(at) }) {
			rows = append(rows, once.Record{At: at, State: outstanding})
		}
	}
	return rows
}

// owedText says how many times of a job are outstanding.
func owedText(j once.Job) string {
	switch {
	case j.Owed > j.InOrder: // the count stops there
		return fmt.Sprintf("more than %d outstanding", j.InOrder)
	case j.Owed == 0:
		return "nothing outstanding"
	}
	return fmt.Sprintf("%d outstanding", j.Owed)
}

// backlogText describes a job's block and how to end it, or else its backlog. It returns "" if the job keeps up with its schedule.
func backlogText(j once.Job) string {
	switch {
	case len(j.Outstanding) == 0:
		return ""
	case j.Blocked == "" && j.Owed == 1 && !j.Paused: // the current time
		return ""
	case j.Blocked == "":
		return owedText(j) + ", from " + moment(j.Outstanding[0])
	}
	text := "blocked at " + moment(j.Outstanding[0]) + ", because " + cli.Plain(j.Blocked)
	again, skip := j.Unblock()
	if again == "" {
		return text + "; raise the limit of --in-order, or skip old times with: " + cli.Plain(skip)
	}
	return text + "; " + owedText(j) + "; to repeat it, run: " + cli.Plain(again) + "; to skip it, run: " + cli.Plain(skip)
}
