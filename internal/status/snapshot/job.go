package snapshot

import (
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/internal/format/unstopped"
	"github.com/tenure-go/tenure/once"
)

// Retrying reports whether a job is waiting for a retry, or is running one.
func Retrying(j once.Job) bool {
	return !j.RetryAt.IsZero() || j.Last != nil && j.Last.State == once.Running && j.Last.Tries > 1
}

// LostAdvice says what to do about a job that has failed because its last run was lost. It returns "" for any other job.
func LostAdvice(j once.Job) string {
	r := j.LastEnded
	if r == nil || r.State != once.Lost || r.ByHand || !j.Failed() || Retrying(j) {
		return ""
	}
	return "the run for " + jobrecord.Stamp(r.At) + " was lost; " + jobrecord.LostAdvice(j.Name, r.At, NeedsReplicas(j))
}

// RecentMiss is how long job listings keep mentioning a missed run.
const RecentMiss = 24 * time.Hour

// MissedWithin reports whether a job has missed a scheduled time no longer ago than the given age. It returns false for a paused job.
func MissedWithin(j once.Job, age time.Duration) bool {
	return age > 0 && !j.Paused && !j.LastMissed.IsZero() && time.Since(j.LastMissed) <= age
}

// MissedInPause reports whether a job's last missed time was skipped because the job was paused.
func MissedInPause(j once.Job) bool {
	return strings.HasPrefix(j.WhyMissed(j.LastMissed), jobrecord.Paused)
}

// NeedsReplicas reports whether a job is run by schedulers, and so should have replicas. Other jobs have no process between runs, so having
// no replica is normal for them.
func NeedsReplicas(j once.Job) bool {
	return len(j.Replicas) > 0 || j.Unattended || (j.Source != (once.Source{}) || len(j.Stopping) > 0) && !j.Retired
}

// Unable reports whether a run failed because it could not start, and if so, why.
func Unable(r once.Record) (reason string, ok bool) {
	return strings.CutPrefix(r.Error, jobrecord.UnableTag+": ")
}

// JobJSON is the JSON form of a job.
type JobJSON struct {
	Job         string    `json:"job"`
	Schedule    string    `json:"schedule,omitempty"`
	Zone        string    `json:"zone,omitempty"`
	Failed      bool      `json:"failed"`
	Late        bool      `json:"late"`
	Paused      bool      `json:"paused"`
	Retired     bool      `json:"retired,omitempty"`
	Last        *RunJSON  `json:"last"` // null if the job has not run yet
	LastSuccess time.Time `json:"last_success,omitzero"`
	LastMissed  time.Time `json:"last_missed,omitzero"`
	Due         time.Time `json:"due,omitzero"`
	Next        time.Time `json:"next,omitzero"`
	RetryAt     time.Time `json:"retry_at,omitzero"`
	Crontab     string    `json:"crontab,omitempty"`
	File        string    `json:"file,omitempty"`
	Line        int       `json:"line,omitempty"`
	Command     string    `json:"command,omitempty"`
	Label       string    `json:"label,omitempty"`
	Replicas    []string  `json:"replicas,omitzero"` // absent unless the job needs replicas
	Error       string    `json:"error,omitempty"`   // why a record cannot be read
	// Runs and Missed are present only if the job was named on the command line.
	Runs   []RunJSON   `json:"runs,omitzero"`
	Missed []time.Time `json:"missed,omitzero"`
	// MissedCauses and UsualSeconds are also present only for a named job. MissedCauses maps each time in Missed and LastMissed to its
	// cause. UsualSeconds is the median duration of the job's successful runs.
	MissedCauses map[time.Time]string `json:"missed_causes,omitempty"`
	UsualSeconds float64              `json:"usual_seconds,omitempty"`

	Refused   map[string]string `json:"refused,omitempty"` // maps a host to the reason why it has not reloaded its crontab
	Unstopped []unstopped.Work  `json:"unstopped,omitempty"`
	Wait      *failover.Delay   `json:"wait,omitempty"`

	Stopping   []string `json:"stopping,omitempty"`
	Unattended bool     `json:"unattended,omitempty"`
	Difference string   `json:"difference,omitempty"`
	Diverged   bool     `json:"diverged,omitempty"`

	OrderJSON
}

// OrderJSON describes the backlog of a job that runs its scheduled times in order. It is empty for any other job.
type OrderJSON struct {
	Limit       int           `json:"in_order,omitempty"`
	Owed        int           `json:"owed,omitempty"`        // the number of outstanding times, counted up to Limit+1
	Outstanding []time.Time   `json:"outstanding,omitempty"` // the oldest of them
	Blocked     string        `json:"blocked,omitempty"`     // why the job needs an operator
	Unblock     UnblockJSON   `json:"unblock,omitzero"`
	Skipped     []SkippedJSON `json:"skipped,omitempty"`
}

// UnblockJSON holds the shell commands that unblock a job. Again is empty if repeating a run would not help.
type UnblockJSON struct {
	Again string `json:"again,omitempty"`
	Skip  string `json:"skip"`
}

// SkippedJSON is the JSON form of the scheduled times that an operator gave up with one command.
type SkippedJSON struct {
	From   time.Time `json:"from"`
	To     time.Time `json:"to"`
	Reason string    `json:"reason,omitempty"`
}

// NewOrderJSON returns the JSON form of a job's backlog.
func NewOrderJSON(j once.Job) OrderJSON {
	out := OrderJSON{Limit: j.InOrder, Owed: j.Owed, Outstanding: j.Outstanding, Blocked: j.Blocked}
	out.Unblock.Again, out.Unblock.Skip = j.Unblock()
	for _, s := range j.Skipped {
		out.Skipped = append(out.Skipped, SkippedJSON{From: s.From, To: s.To, Reason: s.Reason})
	}
	return out
}

// RunJSON is the JSON form of a run.
type RunJSON struct {
	Scheduled time.Time    `json:"scheduled"`
	State     string       `json:"state"`
	Host      string       `json:"host,omitempty"`
	Member    string       `json:"member"`
	Token     tenure.Token `json:"token"`
	Began     time.Time    `json:"began,omitzero"`
	Ended     time.Time    `json:"ended,omitzero"`
	ExitCode  int          `json:"exit_code,omitempty"`
	Error     string       `json:"error,omitempty"`
	Output    string       `json:"output,omitempty"`
	ByHand    bool         `json:"by_hand,omitempty"`
	TimedOut  bool         `json:"timed_out,omitempty"`
	Tries     int          `json:"tries,omitempty"`
	Note      string       `json:"note,omitempty"`
	Earlier   []StartJSON  `json:"earlier,omitempty"`
	// Slow and LateSeconds are set only in JobJSON.Runs.
	Slow        bool    `json:"slow,omitempty"`
	LateSeconds float64 `json:"late_seconds,omitempty"`
}

// StartJSON is the JSON form of an earlier try for the same scheduled time.
type StartJSON struct {
	State    string    `json:"state"`
	Host     string    `json:"host,omitempty"`
	Began    time.Time `json:"began,omitzero"`
	Ended    time.Time `json:"ended,omitzero"`
	ExitCode int       `json:"exit_code,omitempty"`
	Error    string    `json:"error,omitempty"`
	Output   string    `json:"output,omitempty"`
	ByHand   bool      `json:"by_hand,omitempty"`
	TimedOut bool      `json:"timed_out,omitempty"`
	Tries    int       `json:"tries,omitempty"`
}

// NewRunJSON returns the JSON form of a run. It omits the run's output, which may contain secrets.
func NewRunJSON(r once.Record) *RunJSON {
	out := &RunJSON{
		Scheduled: r.At, State: string(r.State), Host: r.Host, Member: r.Member, Token: r.Token, Began: r.Began, Ended: r.Ended,
		ExitCode: r.ExitCode, Error: r.Error, ByHand: r.ByHand, TimedOut: r.TimedOut, Tries: r.Tries, Note: r.Note,
	}
	for _, e := range r.Earlier() {
		out.Earlier = append(out.Earlier, StartJSON{
			State: string(e.State), Host: e.Host, Began: e.Began, Ended: e.Ended,
			ExitCode: e.ExitCode, Error: e.Error, ByHand: e.ByHand, TimedOut: e.TimedOut, Tries: e.Tries,
		})
	}
	return out
}

// NewRunWithOutput is like NewRunJSON, but includes the output. Use it only when the user has asked for this job by name.
func NewRunWithOutput(r once.Record) RunJSON {
	out := *NewRunJSON(r)
	out.Output = r.Output
	for i, e := range r.Earlier() {
		out.Earlier[i].Output = e.Output
	}
	return out
}

// JobEntry returns the Entry for a job that the caller has already read. The other arguments supply the work that members failed to stop
// and the failover delays, from which JobEntry picks those of this job.
func JobEntry(j once.Job, left []unstopped.Work, waits failover.Survey) Entry {
	e := Entry{Election: j.Name, Job: &j, Unstopped: unstopped.Of(left, j.Name)}
	e.setWait(waits)
	return e
}

// JobJSON returns the JSON form of the entry's job without Runs and Missed, or nil if the entry has no job.
func (e *Entry) JobJSON() *JobJSON {
	if e.Job == nil {
		return nil
	}
	j := *e.Job
	out := &JobJSON{
		Job: j.Name, Schedule: j.Schedule, Zone: j.Zone, Failed: j.Failed(), Late: j.Late, Paused: j.Paused, Retired: j.Retired,
		LastSuccess: j.LastSuccess, Due: j.Due, Next: j.Next, RetryAt: j.RetryAt, LastMissed: j.LastMissed, Refused: j.Refused,
		Crontab: j.Source.Scope, File: j.Source.File, Line: j.Source.Line, Command: j.Source.Command, Label: j.Source.Label,
		Unstopped: e.Unstopped, Wait: e.Wait, Stopping: j.Stopping, Unattended: j.Unattended, Difference: j.Difference, Diverged: j.Diverged,
		OrderJSON: NewOrderJSON(j),
	}
	if NeedsReplicas(j) {
		out.Replicas = append([]string{}, j.Replicas...)
	}
	if j.Last != nil {
		out.Last = NewRunJSON(*j.Last)
	}
	if j.Err != nil {
		out.Error = j.Err.Error()
	}
	return out
}

// JobWithRunsJSON is like JobJSON, but includes Runs and Missed. It is used when the command line names the job. The entry must have a job.
func (e *Entry) JobWithRunsJSON() *JobJSON {
	out := e.JobJSON()
	out.Runs, out.Missed = make([]RunJSON, len(e.Job.Runs)), append([]time.Time{}, e.Job.Missed...)
	pace := PaceOf(*e.Job)
	out.UsualSeconds, out.MissedCauses = pace.Usual.Seconds(), map[time.Time]string{}
	for i, r := range e.Job.Runs {
		out.Runs[i] = NewRunWithOutput(r)
		out.Runs[i].Slow, out.Runs[i].LateSeconds = pace.Slow(r), LateStart(*e.Job, r).Seconds()
	}
	for _, t := range MissedTimes(*e.Job) {
		out.MissedCauses[t.UTC()] = e.Job.WhyMissed(t)
	}
	return out
}
