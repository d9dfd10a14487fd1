package once

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/store"
)

// Operators want to know why a scheduled time was missed, but the evidence, such as a pause, may be gone by the time they look. So causes
// are stored when possible. The cause of a missed time is the first of these that applies:
//
//	cause                                                   known from                     stored
//	------------------------------------------------------  -----------------------------  ---------------
//	another run lasted from before the time until the next  the records                    yes
//	whatever a host saw while it waited to run the job      that host's call               yes
//	another run was in progress at the time                 the records                    yes
//	the job has been paused, or all its replicas drained,   the pause or the drains        as an inference
//	  since before the time, and it has not run since
//	the time passed before any live replica started         the replica that starts first  as an inference
//	the job has no replica, and has not run since           the announcements              no
//
// A claim (see status_missed.go) stores the causes in the job's spec, so they survive after the pauses, drains and records are gone. A
// stored cause never changes, except that one observed by a host replaces an inference.

// Causes that a host observed itself. They omit details that would differ between missed times, so that consecutive times can share one
// stored cause.
const (
	causeOutage   = "the store was not available"
	causeFailover = "runs had to wait after a failover of the store"
)

func runCause(r Record) string {
	return fmt.Sprintf("the run for %s on %s had not ended", stamp(r.At), r.hostName())
}

func pauseCause(pause *store.Entry) string {
	return jobrecord.Paused + controlIn(pause).String()
}

func drainCause(drain *store.Entry) string {
	return drainedName(drain) + " was drained" + controlIn(drain).String()
}

func drainedName(drain *store.Entry) string {
	return keyspace.Unescape(strings.TrimPrefix(drain.Key, keyspace.DrainPrefix))
}

// setObstacles sets k.oldestReplica, and sets k.order if a pause or drains keep all replicas from running the job.
func (k *jobKeys) setObstacles(l *store.Listing, peers map[string]peer) {
	var drains []string
	free := false
	for _, p := range peers {
		if !p.has(k.name) {
			continue
		}
		k.oldestReplica = min(cmp.Or(k.oldestReplica, p.created), p.created)
		if drain := p.drain(l); drain != nil {
			drains, k.orderSince = append(drains, drainCause(drain)), later(k.orderSince, controlIn(drain).Since)
		} else {
			free = true
		}
	}
	if k.pause != nil {
		k.order, k.orderSince = pauseCause(k.pause), controlIn(k.pause).Since
	} else if !free {
		slices.Sort(drains)
		k.order = strings.Join(slices.Compact(drains), "; ")
	}
}

// knownCauses holds the causes of missed times that one host has observed. The zero value is empty.
type knownCauses struct {
	seen    gaps
	host    string
	started time.Time // when this host's replica took on the job; zero if there is no replica
}

// WhyMissed returns a human-readable cause for a time in Missed, or for LastMissed. For other times it returns "".
func (j Job) WhyMissed(t time.Time) string { return j.causes[t.UnixNano()] }

// setCauses finds the causes of j.Missed and j.LastMissed.
func (k *jobKeys) setCauses(j *Job, s Schedule) {
	if j.LastMissed.IsZero() {
		return
	}
	j.causes = map[int64]string{}
	for _, t := range append(slices.Clone(j.Missed), j.LastMissed) {
		j.causes[t.UnixNano()] = cmp.Or(k.spec.Gaps.at(t).Why, k.explain(t, s, knownCauses{}).Why, k.guess(t))
	}
}

// explain returns the cause of a missed time, following the table at the top of this file. Why is empty if there is no cause worth storing.
func (k *jobKeys) explain(t time.Time, s Schedule, known knownCauses) gap {
	g := gap{From: t, To: t, Why: known.seen.at(t).Why}
	if r, ok := k.runAt(t); ok && (g.Why == "" || r.State == Running || !r.Ended.Before(s.Next(t))) {
		g.Why = runCause(r)
	}
	if g.Why != "" {
		return g
	}
	g.Inferred = true
	switch {
	case k.order != "" && !t.Before(k.orderSince) && !k.hasBegunSince(t):
		g.Why = k.order
	case t.Before(known.started) && t.After(k.spec.LastMissed) && !k.hadReplicaBefore(t):
		g.Why = fmt.Sprintf("no replica was running and connected to the store; %s started at %s", known.host, stamp(known.started.Truncate(time.Second)))
	}
	return g
}

// guess returns a best-effort explanation for a missed time that has no known cause.
func (k *jobKeys) guess(t time.Time) string {
	switch stored, scheduled := k.spec.Gaps, k.origin.Source != (Source{}) || len(k.replicas) > 0; {
	case scheduled && len(k.replicas) == 0 && !k.hasBegunSince(t):
		return "no replica is running and connected to the store"
	case !scheduled && (len(stored) == 0 || t.After(stored[0].To)): // a host that had waited for t would have stored a cause
		return "no host has recorded a cause, so probably none has started the job or reached the store"
	}
	return "no cause is recorded: the hosts were down or drained, the job was paused, or the store was not available"
}

// runAt returns a run that was in progress at t, but belongs to a different scheduled time.
func (k *jobKeys) runAt(t time.Time) (Record, bool) {
	for _, run := range slices.Backward(k.runs) {
		if run.Began.Before(t) && !jobrecord.MadeWay(run.Note) && (run.State == Running || run.Ended.After(t) && (run.State != Lost || run.marks.Stopped)) {
			return run.Record, true
		}
		for _, r := range run.Earlier() {
			if r.State == Failed && r.Began.Before(t) && r.Ended.After(t) {
				return r, true
			}
		}
	}
	return Record{}, false
}

// hasBegunSince reports whether a scheduled run has begun after t.
func (k *jobKeys) hasBegunSince(t time.Time) bool {
	return slices.ContainsFunc(k.runs, func(r storedRun) bool { return !r.ByHand && r.Began.After(t) })
}

// hadReplicaBefore reports whether one of the job's live replicas already existed before t. The evidence is a run that began before t, but
// whose token is newer than the revision at which that replica announced itself.
func (k *jobKeys) hadReplicaBefore(t time.Time) bool {
	return k.oldestReplica != 0 && slices.ContainsFunc(k.runs, func(r storedRun) bool {
		return r.Began.Before(t) && r.Token > k.oldestReplica
	})
}

// gapsWith returns the stored causes of missed times, plus the causes for the given missed times and for the times that this host has given
// up on.
func (k *jobKeys) gapsWith(missed []time.Time, s Schedule, known knownCauses, limit detail) gaps {
	all, times := k.spec.Gaps, slices.Clone(missed)
	for _, g := range known.seen {
		hasRun := slices.ContainsFunc(k.runs, func(r storedRun) bool { return r.At.Equal(g.To) })
		if !hasRun && g.To.After(later(k.spec.Since, k.spec.Trimmed)) && hasTime(s, g.To) {
			times = append(times, g.To)
		}
	}
	slices.SortFunc(times, time.Time.Compare)
	for _, t := range times {
		old := all.at(t)
		if old.Why != "" && !old.Inferred {
			continue
		}
		if g := k.explain(t, s, known); g.Why != "" && (old.Why == "" || !g.Inferred) {
			g.Why = head(g.Why, limit.text)
			all = all.with(g, s, limit.gaps)
		}
	}
	return all
}

// causesOf returns the last three different causes of missed times, for a report.
func (j Job) causesOf(missed []time.Time) string {
	var causes []string
	for _, t := range missed {
		if why := j.WhyMissed(t); why != "" && !slices.Contains(causes, why) {
			causes = append(causes, why)
		}
	}
	return cmp.Or(strings.Join(last(causes, 3), "; then "), "the cause is no longer kept")
}
