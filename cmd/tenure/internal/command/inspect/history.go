package inspect

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/format/history"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

const historyHelp = `Prints the last terms of the election NAME, the newest last: the leader, its token, when the
term began and ended, how long it lasted, and why it ended. "-" marks what is unknown or
has not happened yet.

For a job, the cause is the result of the run, and hosts that only waited are left out.`

type historyFlags struct {
	*cli.Flags
	cli.OrderFlags
	last  int
	clear bool
}

// NewHistory returns the command "tenure history".
func NewHistory(c *cli.Flags) *cobra.Command {
	f := historyFlags{Flags: c}
	cmd := &cobra.Command{
		Use:   "history NAME",
		Short: "Print the last leaders of an election, and why each term ended",
		Long:  historyHelp,
		Example: `  tenure history web -n 10
  tenure history web --clear`,
		Args: cli.OneElection,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.check(cmd); err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			st, url, err := f.OpenToReadOr(cmd, f.clear)
			if err != nil {
				return err
			}
			defer func() { _ = st.Close() }() // all writes are already acknowledged
			if f.clear {
				return f.forget(cmd, st, args[0])
			}
			var terms []tenure.PastTerm
			var job *once.Job
			var incomplete error
			err = readPromptly(cmd, st, func(st store.Store) (err error) {
				terms, err = tenure.NewView(st, args[0]).History(cmd.Context())
				if len(terms) > 0 {
					job, incomplete = snapshot.ReadJob(cmd.Context(), st, args[0])
				}
				return err
			})
			if len(terms) > 0 {
				noteIncomplete(cmd, incomplete)
			} else if err == nil {
				checkUnknown(cmd, st, url, args[0])
			}
			if n := len(terms); err == nil && !f.JSON && job == nil && n > 0 && !isRecorded(terms[n-1]) {
				cmd.PrintErrf("tenure: note: %s has not recorded its term, so the times are unknown; "+
					"Go programs record terms only with Options.History\n", cli.Plain(terms[n-1].Member))
			}
			if printed := f.print(cmd, args[0], terms, job); printed != nil {
				return printed
			}
			return err
		},
	}
	cmd.Flags().IntVarP(&f.last, "lines", "n", 100, "print at most this many recent terms")
	cmd.Flags().BoolVar(&f.clear, "clear", false, "delete the recorded terms, and print nothing")
	f.AddYes(cmd)
	return cmd
}

func (f *historyFlags) check(cmd *cobra.Command) error {
	switch {
	case f.last < 1:
		return fmt.Errorf("invalid -n %d: want 1 or more", f.last)
	case f.clear && cmd.Flags().Changed("lines"):
		return errors.New("--clear deletes all terms: leave -n out")
	case f.clear:
		return f.Check()
	case f.Yes:
		return errors.New("--yes needs --clear: nothing else asks for confirmation")
	}
	return nil
}

func (f *historyFlags) forget(cmd *cobra.Command, st store.Store, election string) error {
	if err := f.Confirm("%s: delete what is written of its terms?", cli.Plain(election)); err != nil {
		return err
	}
	ctx, view := cmd.Context(), tenure.NewView(st, election)
	terms, unread := view.History(ctx) // an error only suppresses the note below
	if err := view.ClearHistory(ctx); err != nil {
		return err
	}
	if unread == nil && !slices.ContainsFunc(terms, isRecorded) {
		text := cli.Plain(election) + " has no recorded terms; nothing has changed"
		cmd.PrintErrln("tenure: note:", strings.TrimSuffix(text+"; "+cli.ReadElections(ctx, st).Unknown(election), "; "))
	}
	return nil
}

// isRecorded reports whether t comes from the stored history. If not, t is the current term of a leader that has not recorded it.
func isRecorded(t tenure.PastTerm) bool { return !t.From.IsZero() || t.Cause != "" }

// TermJSON is the JSON form of a term in the output of "tenure history".
type TermJSON struct {
	snapshot.TermJSON
	// Ran is set only for a job's terms. It is false if no run is recorded for the term.
	Ran *bool             `json:"ran,omitempty"`
	Run *snapshot.RunJSON `json:"run,omitempty"`
}

// print prints the most recent terms. job is nil unless the election belongs to a job.
func (f *historyFlags) print(cmd *cobra.Command, election string, terms []tenure.PastTerm, job *once.Job) error {
	if f.JSON {
		for _, t := range terms[max(len(terms)-f.last, 0):] {
			out := TermJSON{TermJSON: snapshot.NewTermJSON(election, t)}
			if job != nil {
				r, ran := runIn(*job, t)
				out.Ran = &ran
				if ran {
					out.Run = snapshot.NewRunJSON(r)
				}
			}
			if err := cli.PrintJSON(cmd.OutOrStdout(), out); err != nil {
				return err
			}
		}
		return nil
	}
	if job != nil {
		all := len(terms)
		terms = asRuns(*job, terms)
		if len(terms) < all {
			cmd.PrintErrf("tenure: %d of %d terms are not shown: they ended cleanly, and have no run on record\n", all-len(terms), all)
		}
	}
	if len(terms) == 0 {
		return nil
	}
	rows := table{{"TOKEN", "MEMBER", "ENDPOINT", "FROM", "TO", "LASTED", "CAUSE"}}
	for _, t := range terms[max(len(terms)-f.last, 0):] {
		rows.add(fmt.Sprint(t.Token), cli.Plain(t.Member), orDash(t.Endpoint), moment(t.From), moment(t.To), termDuration(t), orDash(cli.Message(t.Cause)))
	}
	return rows.print(cmd.OutOrStdout())
}

// runIn returns the run of job that took place in term t, and whether one is recorded.
func runIn(job once.Job, t tenure.PastTerm) (once.Record, bool) {
	i := slices.IndexFunc(job.Runs, func(r once.Record) bool { return r.Token == t.Token })
	if i < 0 {
		return once.Record{}, false
	}
	return job.Runs[i], true
}

// runStartedIn is like runIn, but also finds a run whose record was overwritten by a retry. The retry's record keeps a summary of that run
// without its token, so the run is matched to the term by its start time.
func runStartedIn(job once.Job, t tenure.PastTerm) (once.Record, bool) {
	if r, ran := runIn(job, t); ran {
		return r, true
	}
	for _, run := range job.Runs {
		for _, r := range run.Earlier() {
			if t.Token < run.Token && !r.Began.Before(t.From) && r.Began.Before(t.To) {
				return r, true
			}
		}
	}
	return once.Record{}, false
}

// asRuns rewrites the Cause of each term to show the result of the term's run. It drops terms that ended cleanly without a recorded run,
// such as those of hosts that only waited. Other terms without a recorded run are kept, because a retry may have overwritten the record of
// a failed run.
func asRuns(job once.Job, terms []tenure.PastTerm) (kept []tenure.PastTerm) {
	for _, t := range terms {
		ending := history.EndingOf(t.Cause)
		clean, failed := ending == history.Released, ending == history.RunFailed
		unknown := ending == history.Open || ending == history.Unrecorded
		cause, notes := history.CutNotes(t.Cause)
		t.Cause = cause
		switch r, ran := runStartedIn(job, t); {
		case ran && (clean || failed || unknown || r.Error != "" && strings.HasSuffix(t.Cause, r.Error)):
			t.Cause = resultText(r)
		case ran:
			t.Cause = resultText(r) + "; " + t.Cause
		case clean:
			continue
		case !failed:
			t.Cause = strings.TrimSuffix("no run on record; "+t.Cause, "; ")
		}
		t.Cause += notes
		kept = append(kept, t)
	}
	return kept
}

func orDash(text string) string {
	if text == "" {
		return "-"
	}
	return cli.Plain(text)
}

func moment(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.UTC().Format(time.DateTime + "Z")
}

func termDuration(t tenure.PastTerm) string {
	if t.From.IsZero() || t.To.IsZero() {
		return "-"
	}
	return durationText(t.To.Sub(t.From))
}

func durationText(d time.Duration) string {
	if d > time.Minute {
		return d.Round(time.Second).String()
	}
	return d.Round(time.Millisecond).String()
}
