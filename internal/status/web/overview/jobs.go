package overview

import (
	"cmp"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/once"
)

// Job is one job of the Document.
type Job struct {
	Name        string    `json:"name"`
	Schedule    string    `json:"schedule,omitempty"`
	Zone        string    `json:"zone,omitempty"`
	Failed      bool      `json:"failed,omitempty"`
	Late        bool      `json:"late,omitempty"`
	Due         time.Time `json:"due,omitzero"`     // if late, the first scheduled time that had no run
	HeldBy      string    `json:"heldBy,omitempty"` // if late, the member that holds the job but is not running it
	Paused      *Order    `json:"paused,omitempty"`
	Next        time.Time `json:"next,omitzero"` // zero while a pause, a block or drains keep the job from running
	LastSuccess time.Time `json:"lastSuccess,omitzero"`
	Last        *Run      `json:"last,omitempty"` // without Output and Earlier
	Runs        []Run     `json:"runs,omitempty"` // includes missed times; newest first
	Trouble     string    `json:"trouble,omitempty"`

	Retired  bool      `json:"retired,omitempty"`
	Retrying bool      `json:"retrying,omitempty"`
	RetryAt  time.Time `json:"retryAt,omitzero"`
	Crontab  string    `json:"crontab,omitempty"`
	File     string    `json:"file,omitempty"`
	Line     int       `json:"line,omitempty"`
	Command  string    `json:"command,omitempty"`
	Replicas []string  `json:"replicas,omitzero"` // absent unless the job needs replicas
	Drained  []string  `json:"drained,omitempty"` // the drained ones among Replicas

	Usual      int64  `json:"usual,omitempty"` // the usual duration of a run, in milliseconds
	OutputHint string `json:"outputHint,omitempty"`

	Missed      time.Time         `json:"lastMissed,omitzero"`   // the last missed time, if it is recent
	MissedCause string            `json:"missedCause,omitempty"` // why no run happened at the time in Missed or Due
	LastFailure time.Time         `json:"lastFailure,omitzero"`  // set if a run before Last failed recently
	Refused     map[string]string `json:"refused,omitempty"`     // maps a host to the reason why it has not reloaded its crontab

	Stopping   []string `json:"stopping,omitempty"`
	Unattended bool     `json:"unattended,omitempty"`
	Difference string   `json:"difference,omitempty"`
	Diverged   bool     `json:"diverged,omitempty"`

	Lost bool `json:"lost,omitempty"` // the most recent finished run was lost

	snapshot.OrderJSON
}

// renderJobs returns the jobs in the page's order. Failed and blocked jobs come first, followed by those that are late, have no scheduler,
// or differ between schedulers. Then come jobs with minor problems, healthy jobs, and finally retired jobs. The sort is stable.
func renderJobs(jobs []snapshot.Entry) []Job {
	all := make([]Job, 0, len(jobs))
	for _, e := range jobs {
		all = append(all, renderJob(e, runLimit(len(jobs))))
	}
	rank := func(j Job) int {
		deserted := j.Replicas != nil && len(j.Replicas) == 0
		broken := j.Failed || j.Blocked != ""
		return slices.Index([]bool{broken, j.Late || j.Unattended || j.Diverged, j.Retrying || deserted || len(j.Refused) > 0, !j.Retired, true}, true)
	}
	slices.SortStableFunc(all, func(a, b Job) int { return cmp.Compare(rank(a), rank(b)) })
	return all
}

func renderJob(e snapshot.Entry, runs int) Job {
	j, summary, s := *e.Job, e.Summary, e.Status
	out := Job{Name: j.Name, Schedule: j.Schedule, Zone: j.Zone, Failed: j.Failed(), Late: j.Late, Next: j.Next, LastSuccess: j.LastSuccess}
	out.Retired, out.Retrying, out.RetryAt = j.Retired, snapshot.Retrying(j), j.RetryAt
	out.Crontab, out.File, out.Line, out.Command = j.Source.Scope, j.Source.File, j.Source.Line, cmp.Or(j.Source.Command, j.Source.Label)
	if snapshot.NeedsReplicas(j) {
		out.Replicas = append([]string{}, j.Replicas...)
	}
	out.Refused, out.Stopping, out.Unattended, out.Difference, out.Diverged = j.Refused, j.Stopping, j.Unattended, j.Difference, j.Diverged
	out.OrderJSON = snapshot.NewOrderJSON(j)
	out.Lost = j.LastEnded != nil && j.LastEnded.State == once.Lost
	if snapshot.MissedWithin(j, snapshot.RecentMiss) && !j.Late {
		out.Missed, out.MissedCause = j.LastMissed, j.WhyMissed(j.LastMissed)
	}
	pace := summary.Pace
	out.Usual, out.OutputHint = pace.Usual.Milliseconds(), summary.OutputHint
	if time.Since(summary.FailureBegan) <= snapshot.RecentMiss {
		out.LastFailure = summary.LastFailure
	}
	if j.Last != nil {
		out.Last = new(runOf(j, pace, *j.Last))
		out.Last.Output, out.Last.Earlier = "", nil
	}
	if j.Late {
		out.Due = j.Due
		if len(j.Missed) > 0 {
			out.MissedCause = j.WhyMissed(j.Missed[len(j.Missed)-1])
		}
		if s.Leader != nil && (j.Last == nil || j.Last.State != once.Running) {
			out.HeldBy = s.Leader.Member
		}
	}
	if s.Paused != nil {
		out.Paused = &Order{By: s.Paused.By, Why: s.Paused.Why}
	}
	for _, host := range out.Replicas {
		if slices.ContainsFunc(e.Drains, func(d snapshot.Drain) bool { return d.Name == host }) {
			out.Drained = append(out.Drained, host)
		}
	}
	if out.Paused != nil || len(out.Drained) > 0 && len(out.Drained) == len(out.Replicas) {
		out.Next, out.RetryAt = time.Time{}, time.Time{}
	}
	if j.Blocked != "" {
		out.Next = time.Time{}
	}
	if j.Err != nil {
		out.Trouble = troubleText(j.Err)
	}
	out.Runs = lastRuns(j, pace, runs)
	return out
}
