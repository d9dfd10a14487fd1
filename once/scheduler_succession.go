package once

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once/internal/schedule"
)

// A job's name is its identity, so a renamed task, or an unnamed line with another command, gets a new job. On its own, that job would run
// beside the old one during a rollout, and would not be paused. So the replica that creates a job looks for its predecessors among the jobs
// that the replica lacks, and stores them in the job's origin. The first matching row applies:
//
//	the job that the replica lacks                                  is
//	--------------------------------------------------------------  -------------------------------------------------------
//	has no scope, and the same digest, file and schedule            a predecessor: the scope is being added
//	is in another scope                                             unrelated
//	has the same digest                                             a predecessor: it was renamed
//	is retired, or is the predecessor of another job by its digest  unrelated
//	has another file or schedule                                    unrelated
//	is unnamed (has a Source.ID), or the new job is                 a predecessor: it was edited; the same line is preferred
//	any other                                                       perhaps renamed, so the new job gets a copy of its pause
//
// Without a scope, a rollout cannot be told from a deliberate copy on another host. So such a replica only copies the pause of a job with the
// same digest, or of one that it has just dropped.
//
// A job and its predecessor are versions of each other, until a day after one of them has retired. They share their scheduled times
// (call_versions.go) and their pause (scheduler_pauses.go).
//
// Invariants:
//
//   - A link is committed before the predecessor's retirement, which deletes its schedule, and before the new job's first call.
//   - A link applies in both directions. After a rollback, each job names the other, and the higher generation counts as the newer.
//   - Release 0.11.0 stores no links. So an existing job without live versions also looks for them among the jobs of live replicas.

const (
	// maxVersions limits the versions of one job, because each adds to the commit that begins a run. Retired versions matter only to a
	// replica that was cut off, so fewer of them count, and only for keptVersion.
	maxVersions, maxRetiredVersions = 8, 2
	keptVersion                     = 24 * time.Hour
)

// lineage is what a reconciliation has found out about the other names of one task's job.
type lineage struct {
	succession
	versions []version
	// pausedAs lists the names whose pause the new job takes over once.
	pausedAs []string
	// since is when a predecessor with the same times got its schedule, or zero. The new job may run for later times.
	since time.Time
}

// The degrees of likeness between a task and a job that its replica lacks.
const (
	unrelated = iota
	sameTimes
	edited
	editedInPlace
	sameDigest
)

// absentee is a job of the store that this replica has no task for.
type absentee struct {
	*jobKeys
	times   digestHash // the hash of its schedule's fingerprint; zero if unknown
	holders []peer
	taken   bool // one of this replica's jobs is clearly its version
}

// findLineages returns the lineage of each task's job.
func (g *reconciler) findLineages(s *scan) map[string]*lineage {
	all := map[string]*lineage{}
	for job := range s.tasks {
		all[job] = &lineage{}
		if k := s.stored[job]; !isAbsent(k) {
			all[job].succession = k.origin.succession
			all[job].Follows = slices.DeleteFunc(slices.Clone(k.origin.Follows), func(old string) bool { return s.stored[old] == nil })
		}
	}
	g.setVersions(s, all)
	absentees := g.absentees(s, all)
	for job, l := range all {
		hasLiveVersion := slices.ContainsFunc(l.versions, func(v version) bool { return !v.retired })
		if len(absentees) > 0 && (isAbsent(s.stored[job]) || !hasLiveVersion) {
			g.findPredecessors(s, job, l, absentees)
		}
	}
	g.setVersions(s, all)
	g.addFormerNames(s, all)
	return all
}

// absentees returns the jobs that may be predecessors. It omits those that only matter to a new job, unless there is one.
func (g *reconciler) absentees(s *scan, all map[string]*lineage) (found []absentee) {
	creates, linked, digests := false, map[string]bool{}, map[string]bool{}
	for job, l := range all {
		if isAbsent(s.stored[job]) {
			creates, digests[s.tasks[job].Source.Digest] = true, true
			continue
		}
		for _, v := range l.versions {
			linked[v.job] = true
		}
	}
	for _, job := range slices.Sorted(maps.Keys(s.stored)) {
		_, kept := s.tasks[job]
		a := absentee{jobKeys: s.stored[job]}
		renamed := a.origin.Digest != "" && digests[a.origin.Digest]
		if kept || a.origin.Format > format || !renamed && (a.isRetired() || a.origin.Scope != g.opts.Scope) {
			continue
		}
		h := hashJob(job)
		for _, p := range s.peers {
			if _, has := p.digests[h]; has {
				a.holders, a.times = append(a.holders, p), p.schedules[h]
			}
		}
		if !creates && a.holders == nil {
			continue
		}
		if stored, err := a.spec.schedule(); err == nil && a.times == (digestHash{}) {
			a.times = hashDigest(schedule.Fingerprint(stored))
		}
		a.taken = renamed || linked[job]
		found = append(found, a)
	}
	return found
}

// likeness follows the table at the top of this file.
func (g *reconciler) likeness(to Source, a absentee, hasSameTimes bool) int {
	from := a.origin.Source
	renamed, samePlace := from.Digest != "" && from.Digest == to.Digest, hasSameTimes && from.File == to.File
	_, dropped := g.taskTable.tasks[a.name]
	switch {
	case renamed && (from.Scope == to.Scope || from.Scope == "" && samePlace):
		return sameDigest
	case from.Scope != to.Scope, a.isRetired(), a.taken, !samePlace, to.Scope == "" && !dropped:
		return unrelated
	case from.ID == "" && to.ID == "":
		return sameTimes
	case from.Line == to.Line:
		return editedInPlace
	}
	return edited
}

// findPredecessors adds to l the jobs that the task's job replaces.
func (g *reconciler) findPredecessors(s *scan, job string, l *lineage, absentees []absentee) {
	t, isNew := s.tasks[job], isAbsent(s.stored[job])
	_, had := g.taskTable.tasks[job] // if so, the job only looks new because the store has lost it
	own, times := planOf(t.Schedule), hashDigest(schedule.Fingerprint(t.Schedule))
	hasSameTimes := func(a absentee) bool { return times != digestHash{} && (a.times == times || a.spec.plan() == own) }
	best, likeness := sameTimes, map[string]int{}
	var found []absentee
	for _, a := range absentees {
		if !isNew && !slices.ContainsFunc(a.holders, func(p peer) bool { return !p.has(job) }) {
			continue
		}
		if n := g.likeness(t.Source, a, hasSameTimes(a)); n != unrelated {
			found, likeness[a.name] = append(found, a), n
			if !a.isRetired() {
				best = max(best, n)
			}
		} else if isNew && !had && a.paused && t.Source.Digest != "" && a.origin.Digest == t.Source.Digest {
			g.warnOnce(job, "copies "+a.name, fmt.Errorf("the new job has the same command as the paused job %q of another application, "+
				"but is not paused; if it must not run either, pause it too", a.name))
		}
	}
	distance := func(a absentee) int { return max(a.origin.Line-t.Source.Line, t.Source.Line-a.origin.Line) }
	slices.SortStableFunc(found, func(a, b absentee) int { return cmp.Or(compareRecency(a.jobKeys, b.jobKeys), distance(a)-distance(b)) })
	var follows []string
	for _, a := range found {
		switch n := likeness[a.name]; {
		case n < best:
		case n > sameTimes && g.opts.Scope != "":
			follows = append(append(follows, a.name), a.origin.Follows...) // an even older replica may still be running
			if isNew && hasSameTimes(a) {
				l.since = later(l.since, a.spec.Since)
			}
			if isNew && a.isRetired() {
				l.pausedAs = append(l.pausedAs, a.name)
			}
		case isNew && !had:
			l.pausedAs = append(l.pausedAs, a.name)
		}
	}
	if follows == nil {
		return
	}
	follows, l.Follows = append(follows, l.Follows...), nil
	for _, old := range follows {
		if _, kept := s.tasks[old]; !kept && s.stored[old] != nil && !slices.Contains(l.Follows, old) {
			l.Follows, l.Generation = append(l.Follows, old), max(l.Generation, s.stored[old].origin.Generation+1)
		}
	}
	slices.SortStableFunc(l.Follows, func(a, b string) int { return compareRecency(s.stored[a], s.stored[b]) })
	l.Follows = l.Follows[:min(len(l.Follows), maxVersions)]
}

// compareRecency sorts live jobs first, followed by those that retired last.
func compareRecency(a, b *jobKeys) int {
	retired := func(k *jobKeys) int64 {
		if !k.isRetired() {
			return 1 << 62
		}
		return k.origin.Retired.Unix()
	}
	return cmp.Compare(retired(b), retired(a))
}

// setVersions derives each job's versions from the links in both directions.
func (g *reconciler) setVersions(s *scan, all map[string]*lineage) {
	linked := map[string][]string{}
	for job, l := range all {
		linked[job] = slices.Clone(l.Follows)
	}
	for other, k := range s.stored {
		for _, job := range k.origin.Follows {
			if all[job] != nil && !slices.Contains(linked[job], other) {
				linked[job] = append(linked[job], other)
			}
		}
	}
	const reserved, each = 10, 2 // the conditions or writes that a run needs for itself, and for each version
	room := min(maxVersions, (cmp.Or(g.st.Capabilities().MaxOps, reserved+each*maxVersions)-reserved)/each)
	ours := map[string][]string{}
	for _, job := range slices.Sorted(maps.Keys(all)) {
		l, others, retired := all[job], linked[job], 0
		l.versions = nil
		slices.SortFunc(others, func(a, b string) int { return cmp.Or(compareRecency(s.stored[a], s.stored[b]), cmp.Compare(a, b)) })
		for _, other := range others {
			k := s.stored[other]
			if all[other] != nil || len(l.versions) >= room {
				continue
			}
			if k.isRetired() {
				if retired++; retired > maxRetiredVersions || g.opts.Clock().Sub(k.origin.Retired) > keptVersion {
					continue
				}
			}
			l.versions = append(l.versions, version{job: other, older: k.origin.Generation < l.Generation, retired: k.isRetired()})
			ours[other] = append(ours[other], job)
		}
	}
	for _, l := range all {
		for i, v := range l.versions {
			l.versions[i].ours = ours[v.job]
		}
	}
}

// addFormerNames lets a job take over the pause of the name that its task had until now, or would have without a salt. A salted name changes
// when the store loses its data, and an operator may have paused the task in advance.
func (g *reconciler) addFormerNames(s *scan, all map[string]*lineage) {
	former := map[taskKey]string{}
	for job, t := range g.taskTable.tasks {
		former[taskKey{t.Name, t.Source.ID}] = job
	}
	for job, t := range s.tasks {
		old, had := former[taskKey{t.Name, t.Source.ID}]
		if !had && isAbsent(s.stored[job]) {
			old = scoped(g.opts.Scope, t.Name)
		}
		if old != "" && all[old] == nil && s.stored[old] == nil {
			all[job].pausedAs = append(all[job].pausedAs, old)
		}
	}
}

// publishVersions passes the versions to the calls, and tells the operator about each job that is left to an older one.
func (g *reconciler) publishVersions(s *scan) {
	versions := map[string][]version{}
	g.linked = nil
	for job, l := range s.lineages {
		g.linked = append(g.linked, l.Follows...)
		for _, v := range l.versions {
			versions[job] = append(versions[job], v)
			if hosts := hostsWith(s.peers, v.job); v.older && hosts != nil {
				g.warnOnce(job, "follows "+v.job, fmt.Errorf("the job replaces %q, and leaves its times to that job while host %q has it; unless this is "+
					"a rollout, give each application its own name (--name of tenure cron, or the scope of a scheduler)", v.job, hosts[0]))
			}
		}
	}
	if old := g.versions.Swap(&versions); !maps.EqualFunc(*old, versions, func(a, b []version) bool { return len(a) == len(b) }) {
		signal(g.changed) // watchOrders may have ignored a pause that was given after the scan
	}
}

// isAbsent reports whether a job does not exist or is retired. k may be nil.
func isAbsent(k *jobKeys) bool { return k == nil || k.isRetired() }

// versionsOf implements replicas.
func (r *replica) versionsOf(job string) []version { return (*r.versions.Load())[job] }

// hasReplica implements replicas.
func (r *replica) hasReplica(job string) bool {
	return r.fleet.anyOther(func(p *peer) bool { return p.has(job) })
}

// disputes implements replicas.
func (r *replica) disputes(job string, began time.Time) bool {
	own, h := r.announced.Load(), hashJob(job)
	isOlder := func(p *peer) bool { return !p.Since.IsZero() && p.Since.Add(time.Second).Before(began) } // Since is rounded down
	return isOlder(own) || r.fleet.anyOther(func(p *peer) bool {
		return p.schedules[h] != digestHash{} && (p.schedules[h] != own.schedules[h] || isOlder(p))
	})
}

// tryLead implements replicas.
func (r *replica) tryLead(ctx context.Context, job string) (*tenure.Leadership, error) {
	return r.member.TryCampaign(ctx, job, tenure.CampaignOptions{})
}
