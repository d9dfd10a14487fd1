package inspect

import (
	"io"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/failover"
	"github.com/tenure-go/tenure/internal/snapshot"
	"github.com/tenure-go/tenure/internal/unstopped"
	"github.com/tenure-go/tenure/once"
)

// The JSON forms of a job and of a run.
type (
	JobJSON = snapshot.JobJSON
	RunJSON = snapshot.RunJSON
)

// runWithOutput is for command lines that name the job. Others get no output, because it can hold secrets.
func runWithOutput(r once.Record) RunJSON {
	out := *snapshot.NewRunJSON(r)
	out.Output = r.Output
	return out
}

func printJobsJSON(w io.Writer, jobs []once.Job, left []unstopped.Work, waits failover.Survey, withRuns bool) error {
	for _, j := range jobs {
		out := snapshot.NewJobJSON(j)
		out.Unstopped, out.Wait = unstopped.Of(left, j.Name), snapshot.JobWait(waits, j)
		if withRuns {
			out.Runs, out.Missed = make([]RunJSON, len(j.Runs)), append([]time.Time{}, j.Missed...)
			for i, r := range j.Runs {
				out.Runs[i] = runWithOutput(r)
			}
		}
		if err := cli.PrintJSON(w, out); err != nil {
			return err
		}
	}
	return nil
}
