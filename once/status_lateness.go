package once

import (
	"slices"
	"time"

	"github.com/tenure-go/tenure/once/internal/schedule"
)

// setLateness sets Next, Due, Late, Missed and LastMissed. k.runs must be sorted in start order.
func (k *jobKeys) setLateness(j *Job, s Schedule, now time.Time) {
	if k.spec.Format == 0 {
		return
	}
	runs := slices.DeleteFunc(slices.Clone(k.runs), func(r storedRun) bool { return isFuture(r.At, now) })
	since := k.spec.Since
	if isFuture(since, now) && len(runs) > 0 {
		since = runs[0].At
	}
	var lastRun time.Time
	for _, r := range runs {
		lastRun = later(lastRun, r.At)
	}
	j.Next, j.Due = s.Next(now).UTC(), s.Next(later(since, lastRun)).UTC()
	overdueBefore := now.Add(-allowance(s, j.Due)).Add(-lastStartDelay(s, runs))
	j.Late = !j.Paused && !j.Due.IsZero() && j.Due.Before(overdueBefore)

	tooLateBefore := overdueBefore
	for _, r := range runs {
		if !r.ByHand && !r.At.After(now) {
			tooLateBefore = later(tooLateBefore, r.At) // once a scheduled time has a run, it is too late for all earlier times
		}
	}
	// A replica that still has an earlier schedule may run one of its times after all. So such a time gets the usual allowance, and is
	// forgotten when its record may have been deleted.
	horizon := k.horizon(runs)
	carried := slices.DeleteFunc(slices.Clone(k.spec.Missed), func(t time.Time) bool {
		return !t.After(horizon) || !t.Before(tooLateBefore) && now.Sub(t) <= allowance(s, t)
	})
	k.setMissed(j, append(carried, timesBetween(s, later(since, horizon), tooLateBefore, 2*keptRuns)...), runs, now)
	if i := slices.IndexFunc(j.Missed, lastRun.Before); i >= 0 && j.Missed[i].Before(since) { // a change of schedule does not end lateness
		j.Due, j.Late = j.Missed[i], !j.Paused
	}
}

// setMissed sets Missed and LastMissed. The missed times are the expected times, minus those that had a run.
func (k *jobKeys) setMissed(j *Job, expected []time.Time, runs []storedRun, now time.Time) {
	ran := map[int64]bool{}
	for _, r := range runs {
		if r.scheduled {
			ran[r.At.UnixNano()] = true
		}
	}
	mayHaveRun := func(t time.Time) bool {
		trimmed := !t.After(k.spec.Trimmed) && !isFuture(k.spec.Trimmed, now)
		return ran[t.UnixNano()] || trimmed
	}
	j.Missed = last(slices.DeleteFunc(expected, mayHaveRun), keptRuns)

	recorded := k.spec.LastMissed
	madeUp := recorded.Equal(k.spec.MadeUp) || ran[recorded.UnixNano()] && !failedByHand(runs, recorded)
	if !madeUp && !isFuture(recorded, now) {
		j.LastMissed = recorded
	}
	for _, t := range j.Missed {
		j.LastMissed = later(j.LastMissed, t)
	}
}

// isFuture reports whether t is so far in the future that it must come from a host whose clock is ahead. Such times are ignored.
func isFuture(t, now time.Time) bool { return t.Sub(now) > maxAllowance }

// failedByHand reports whether a manual run for the given scheduled time failed or was lost.
func failedByHand(runs []storedRun, at time.Time) bool {
	return slices.ContainsFunc(runs, func(r storedRun) bool { return r.scheduled && r.At.Equal(at) && r.ByHand && r.isUnsuccessful() })
}

// lastStartDelay returns how far into its period the last automatic run began. It is zero unless s comes from Every.
func lastStartDelay(s Schedule, runs []storedRun) time.Duration {
	period, periodic := s.(schedule.Every)
	for _, r := range slices.Backward(runs) {
		if periodic && !r.ByHand {
			return min(max(r.Began.Sub(r.At), 0), time.Duration(period))
		}
	}
	return 0
}

// allowance returns how long after the given scheduled time a run may begin before the job counts as late.
func allowance(s Schedule, at time.Time) time.Duration {
	if next := s.Next(at); !next.IsZero() {
		return min(max(next.Sub(at), minAllowance), maxAllowance)
	}
	return maxAllowance
}

// horizon returns the time up to which records may have been deleted, or zero. Earlier times must not be reported as missed. Automatic runs
// are deleted in the order they were written, so the oldest remaining runs mark that time. It takes the latest time among the oldest three,
// in case a host whose clock is behind wrote one of them.
func (k *jobKeys) horizon(runs []storedRun) (t time.Time) {
	var times []time.Time
	for _, r := range k.runs {
		if r.scheduled {
			times = append(times, r.At)
		}
	}
	if len(times) < keptRuns {
		return t
	}
	looked := 0
	for _, r := range runs {
		if !r.ByHand && looked < 3 {
			t, looked = later(t, r.At), looked+1
		}
	}
	onlyBackfill := !slices.ContainsFunc(k.runs, func(r storedRun) bool { return !r.ByHand })
	if onlyBackfill { // the newest records may be for earlier times than deleted ones; see sortForDeletion
		slices.SortFunc(times, time.Time.Compare)
		return times[keptByHand+1]
	}
	return t
}
