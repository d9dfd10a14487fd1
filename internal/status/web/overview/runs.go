package overview

import (
	"cmp"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/once"
)

// Run is a run of a job, or a scheduled time that was missed.
type Run struct {
	At       time.Time `json:"at"`
	State    string    `json:"state"` // a once.State, or "missed"
	Host     string    `json:"host,omitempty"`
	Began    time.Time `json:"began,omitzero"`
	Ended    time.Time `json:"ended,omitzero"`
	ExitCode int       `json:"exitCode,omitempty"`
	Why      string    `json:"why,omitempty"` // why it failed, was lost or was missed
	Output   string    `json:"output,omitempty"`
	ByHand   bool      `json:"byHand,omitempty"`
	TimedOut bool      `json:"timedOut,omitempty"`
	Unable   bool      `json:"unable,omitempty"` // it could not start
	Tries    int       `json:"tries,omitempty"`
	Note     string    `json:"note,omitempty"`
	Slow     bool      `json:"slow,omitempty"`
	Late     int64     `json:"late,omitempty"`    // start delay in milliseconds, if significant
	Starts   int       `json:"starts,omitempty"`  // number of tries, if more than one
	Earlier  []Run     `json:"earlier,omitempty"` // earlier tries, newest first
	Older    bool      `json:"older,omitempty"`   // an old problem run; the list may skip runs newer than this one
	// Times is the number of consecutive missed times, all with the same cause, that this Run stands for. First is the oldest of them, and
	// At the newest.
	Times int       `json:"times,omitempty"`
	First time.Time `json:"first,omitzero"`
}

const (
	missed = "missed"
	// maxRuns limits how many recent runs of a job are shown, and maxOlder how many older failures, and as many missed times, after them.
	maxRuns, maxOlder = 30, 3
)

// runLimit returns how many recent runs to show per job, if there are n jobs.
func runLimit(n int) int { return min(max(allTerms/max(n, 1), minTerms), maxRuns) }

// troubled reports whether a run failed, was lost or missed, or took several tries.
func (r Run) troubled() bool { return r.Why != "" || r.Starts > 0 }

// lastRuns returns the last n runs, followed by a few older troubled ones, newest first. Consecutive missed times are merged into one Run,
// so that they do not push the real runs off the page.
func lastRuns(j once.Job, pace snapshot.Pace, n int) []Run {
	var all []Run
	for _, r := range j.Runs {
		all = append(all, runOf(j, pace, r))
	}
	for _, at := range snapshot.MissedTimes(j) {
		all = append(all, Run{At: at, State: missed, Why: j.WhyMissed(at), Times: 1, First: at})
	}
	slices.SortStableFunc(all, func(a, b Run) int { return a.At.Compare(b.At) })
	var joined []Run
	for _, r := range slices.Backward(all) {
		if i := len(joined) - 1; i >= 0 && r.State == missed && joined[i].State == missed && joined[i].Why == r.Why {
			joined[i].Times, joined[i].First = joined[i].Times+1, r.At
		} else {
			joined = append(joined, r)
		}
	}
	n = min(n, len(joined))
	last := slices.Clone(joined[:n])
	// Count missed times separately, or a few of them would hide a failure and its output.
	failures, misses := min(n, maxOlder), min(n, maxOlder)
	for _, r := range joined[n:] {
		left := &failures
		if r.State == missed {
			left = &misses
		}
		if r.troubled() && failures > 0 && *left > 0 {
			*left--
			r.Older = true
			last = append(last, r)
		}
	}
	return last
}

// shownRuns is the page's snapshot.KeepRuns. It keeps only the runs that can affect the result of lastRuns.
func shownRuns(j once.Job, total int) (kept []once.Record) {
	last, older := runLimit(total-total/8), maxOlder // allow for jobs being deleted during the read
	missed := snapshot.MissedTimes(j)
	for i, r := range slices.Backward(j.Runs) {
		// Keep the first run after a missed time. Otherwise lastRuns would merge two separate series of missed times.
		endsGap := slices.ContainsFunc(missed, func(t time.Time) bool { return t.Before(r.At) && (i == 0 || !t.Before(j.Runs[i-1].At)) })
		switch {
		case last > 0:
			last--
		case older > 0 && runOf(j, snapshot.Pace{}, r).troubled():
			older--
		case older == 0 || !endsGap:
			continue
		}
		kept = append(kept, r)
	}
	slices.Reverse(kept)
	return kept
}

func runOf(j once.Job, pace snapshot.Pace, r once.Record) Run {
	run := startOf(r)
	run.Slow, run.Late = pace.Slow(r), snapshot.LateStart(j, r).Milliseconds()
	for _, earlier := range slices.Backward(r.Earlier()) {
		run.Earlier = append(run.Earlier, startOf(earlier))
		run.Starts = len(run.Earlier) + 1
	}
	return run
}

func startOf(r once.Record) Run {
	reason, unable := snapshot.Unable(r)
	if !unable { // for a run that could not start, snapshot.Why would repeat the page's own label
		reason = snapshot.Why(r)
	}
	return Run{
		At: r.At, State: string(r.State), Host: cmp.Or(r.Host, r.Member), Began: r.Began, Ended: r.Ended,
		ExitCode: r.ExitCode, Why: reason, Unable: unable, Output: r.Output, ByHand: r.ByHand, TimedOut: r.TimedOut, Tries: r.Tries, Note: r.Note,
	}
}
