package once

import (
	"slices"
	"time"
)

// Say one host runs a job at 03:00, and another at 04:00, because their schedules, time zones or zone files differ. The two times have
// separate records, so the job would run twice each night. To prevent that, a time is covered by another schedule's run that is closer to it
// than to its neighbors. So the earlier time wins, and a more frequent schedule still gets its additional runs.
//
// A schedule that has changed on all hosts must not be held back, or a job that is moved two minutes ahead would skip that time. So the rule
// needs one of these signs that the hosts disagree:
//
//   - A live replica has another schedule, or already had ours when the other run began.
//   - The stored schedule is ours, and was stored before the other run. So that host has other zone files.
//   - The stored schedule has changed only its zone.
//   - Another host has changed it back. A scheduler ignores that, because it has the first sign, and somebody may only have tried the job.
//
// Invariants:
//
//   - Only a real run covers a time. If covered times did, two schedules would silence each other.
//   - A time that both schedules have is never covered, because the other schedule wants both runs.

// rivalRun returns the run that a host with another schedule has made in place of the call's time.
func (t *turn) rivalRun(js jobState) (Record, bool) {
	own := planOf(t.schedule)
	if own.Text == "" { // nothing is known about the times of a custom Schedule
		return Record{}, false
	}
	const longestPeriod = 366 * 24 * time.Hour
	from, to := t.at.Add(-longestPeriod), t.at.Add(longestPeriod) // narrowed by the times that are too far away, to save calls of Next
	for _, e := range slices.Backward(js.scheduled) {
		switch at := timeOf(e); {
		case !at.After(from) || !at.Before(to):
		case isClosest(t.schedule, t.at, at):
			if r, err := decode(t.job, e); err == nil && r.State != Covered && !r.marks.Unable && t.isDisputed(js.spec, own, r) {
				return r, true
			}
		case at.Before(t.at):
			from = at
		default:
			to = at
		}
	}
	return Record{}, false
}

// isDisputed reports whether the hosts disagree about the schedule, so that the run r covers the call's time.
func (t *turn) isDisputed(stored spec, own plan, r Record) bool {
	rival, disputed := stored.Was, stored.Contested
	agrees := stored.agrees(t.schedule, t.opts.Clock())
	if !agrees { // we have not replaced it yet
		rival, disputed = stored.plan(), stored.contests(own, t.opts.Host)
	}
	if r.ByHand || r.earlier != "" { // any host may make up an old schedule's time
		r.Began = r.At
	}
	disputed = disputed && (t.replicas == nil || rival.Text == own.Text) || agrees && !r.Began.Before(stored.Since)
	if s, err := (spec{Text: rival.Text, Zone: rival.Zone}).schedule(); err == nil && hasTime(s, r.At) && hasTime(s, t.at) {
		return false
	}
	return stored.Format != 0 && disputed || t.replicas != nil && t.replicas.disputes(t.job, r.Began)
}
