package once

import "time"

// When a replica dies during a run that may be retried, another one repeats the run, or records that it won't. That can take several seconds (see storeUptime),
// during which the record shows a lost run with no retry planned. Readers must not report the job as failed in that window, but must do so
// if no replica ever acts. Nothing records when the run was lost, so readers assume that it lasted at most as long as the last successful
// run, and measure the window from there.

// repeatOfLostRun reports whether the job's last run was lost for the first time and a live replica is about to repeat it. It also returns
// the earliest time at which the repeat could have begun. k.runs must be sorted in start order.
func (k *jobKeys) repeatOfLostRun(now time.Time) (at time.Time, awaited bool) {
	if len(k.runs) == 0 || len(k.replicas) == 0 || k.order != "" {
		return at, false
	}
	r := k.runs[len(k.runs)-1]
	if !r.unclosed || r.ByHand || r.marks.Final || r.marks.NoRepeat || r.marks.Losses > 0 {
		return at, false
	}
	end := r.Began
	if before := k.lastSuccess(); before.Ended.After(before.Began) {
		end = end.Add(before.Ended.Sub(before.Began))
	}
	at = later(r.Began, k.announced)
	return at, now.Sub(later(end, at)) < maxAllowance && !isFuture(at, now)
}

// lastAnnouncement returns when a replica with the job last started or changed its jobs.
func lastAnnouncement(peers map[string]peer, job string) (at time.Time) {
	for _, p := range peers {
		if p.has(job) {
			at = later(at, p.Since)
		}
	}
	return at
}
