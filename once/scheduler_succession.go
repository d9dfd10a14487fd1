package once

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/tenure-go/tenure/once/internal/schedule"
)

// A job's name is its identity, so a renamed task, or an unnamed line with another command, gets a new job. On its own, that job would run
// beside the old one during a rollout, and would not be paused. So the replica that creates a job looks for its predecessors among the jobs
// that the replica lacks, and stores them in the job's origin. The first matching row applies:
//
//	the job that the replica lacks                                  is
//	--------------------------------------------------------------  -------------------------------------------------------
//	has no scope, and the same digest, file and schedule, and one   a predecessor: the scope is being added
//	  of the two is unnamed (has a Source.ID)
//	is in another scope                                             unrelated
//	has the same digest                                             a predecessor: it was renamed. A retired job counts
//	                                                                  only if there is no more recent predecessor
//	is retired, or is the predecessor of another job by its digest  unrelated
//	has another file or schedule                                    unrelated
//	is unnamed, or the new job is                                   a predecessor: it was edited. If there are as many such
//	                                                                  jobs as new ones, they are paired in file order
//	any other                                                       perhaps renamed, so the new job gets a copy of its pause
//
// Without a scope, a rollout cannot be told from a deliberate copy on another host. So such a replica only copies the pause of a job with the
// same digest, or of one that it has just dropped. scheduler_versions.go says what follows from a link.
//
// Invariants:
//
//   - A link is committed before the predecessor's retirement, which deletes its schedule, and before the new job's first call.
//   - A job also follows its predecessor's own predecessors, and its other live successors.
//   - Release 0.11.0 stores no links. So an existing job without live versions also looks for them among the jobs of live replicas.

// lineage is what a reconciliation has found out about the other names of one task's job.
type lineage struct {
	succession
	versions []version
	// pausedAs lists the names whose pause the new job takes over once.
	pausedAs []string
	// merges means that the job is new, and may replace any of several lines.
	merges bool
	// since is when a predecessor with the same times got its schedule, or zero. The new job may run for later times.
	since time.Time
}

// The degrees of likeness between a task and a job that its replica lacks.
const (
	unrelated = iota
	sameTimes
	edited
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
			all[job].Follows = slices.DeleteFunc(slices.Clone(k.origin.Follows), func(old string) bool { return !s.mayLink(job, old) })
		} else if k != nil { // the job returns while a replica from before its rollout is still running
			for _, old := range k.origin.Follows {
				if l := all[job]; s.mayLink(job, old) && hostsWith(s.peers, old) != nil {
					l.Follows, l.Generation = append(l.Follows, old), max(l.Generation, s.stored[old].origin.Generation+1)
				}
			}
		}
	}
	g.setVersions(s, all)
	if absentees := g.absentees(s, all); len(absentees) > 0 {
		for _, jobs := range s.seekers(all, absentees) {
			for i, job := range jobs {
				g.findPredecessors(s, job, all[job], absentees, func(n int) (int, bool) { return i, n == len(jobs) })
			}
		}
	}
	g.setVersions(s, all)
	g.addFormerNames(s, all)
	return all
}

// seekers returns the jobs that may need a predecessor. Those that may be edits of the same lines form a group, in file order.
func (s *scan) seekers(all map[string]*lineage, absentees []absentee) map[string][]string {
	digests, holders := map[string]bool{}, map[string]peer{}
	for _, a := range absentees {
		digests[a.origin.Digest] = digests[a.origin.Digest] || a.origin.Digest != "" && !a.isRetired()
		for _, p := range a.holders {
			holders[p.Member] = p
		}
	}
	peers, groups := slices.Collect(maps.Values(holders)), map[string][]string{}
	byLine := func(a, b string) int { return cmp.Or(s.tasks[a].Source.Line-s.tasks[b].Source.Line, cmp.Compare(a, b)) }
	for _, job := range slices.SortedFunc(maps.Keys(all), byLine) {
		hasLiveVersion := slices.ContainsFunc(all[job].versions, func(v version) bool { return !v.retired })
		if !isAbsent(s.stored[job]) && (hasLiveVersion || !anyLacks(peers, job)) {
			continue
		}
		t := s.tasks[job]
		group := fmt.Sprint(digests[t.Source.Digest], t.Source.File, "\x00", schedule.Fingerprint(t.Schedule))
		groups[group] = append(groups[group], job)
	}
	return groups
}

func anyLacks(peers []peer, job string) bool {
	return slices.ContainsFunc(peers, func(p peer) bool { return !p.has(job) })
}

// absentees returns the jobs that may be predecessors. It omits those that only matter to a new job, unless there is one.
func (g *reconciler) absentees(s *scan, all map[string]*lineage) (found []absentee) {
	creates, linked, digests := false, map[string]bool{}, map[digestHash]string{}
	for job, l := range all {
		if isAbsent(s.stored[job]) {
			creates, digests[hashDigest(s.tasks[job].Source.Digest)] = true, s.tasks[job].Source.Digest
			continue
		}
		for _, v := range l.versions {
			linked[v.job] = true
		}
	}
	for _, job := range slices.Sorted(maps.Keys(s.stored)) {
		_, kept := s.tasks[job]
		a := absentee{jobKeys: s.stored[job]}
		renamed := digests[hashDigest(a.origin.Digest)] != ""
		if kept || a.origin.Format > format || !renamed && (a.isRetired() || a.origin.Scope != g.opts.Scope) {
			continue
		}
		h := hashJob(job)
		for _, p := range s.peers {
			theirs, has := p.digests[h]
			if has {
				a.holders, a.times = append(a.holders, p), p.schedules[h]
			}
			if !renamed && digests[theirs] != "" { // its replicas disagree, and the store has the other digest
				a.jobKeys, renamed = new(*a.jobKeys), true
				a.origin.Digest = digests[theirs]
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
	bothNamed := from.ID == "" && to.ID == ""
	switch {
	case renamed && (from.Scope == to.Scope || from.Scope == "" && samePlace && !bothNamed):
		return sameDigest
	case from.Scope != to.Scope, a.isRetired(), a.taken, !samePlace, to.Scope == "" && !dropped:
		return unrelated
	case bothNamed:
		return sameTimes
	}
	return edited
}

// bestMatches reduces the jobs that are like a task to its predecessors. The argument found holds them by their likeness.
func bestMatches(found [sameDigest + 1][]absentee, place func(of int) (index int, ok bool)) (matches []absentee, likeness int) {
	renamed, edits := found[sameDigest], found[edited]
	slices.SortStableFunc(renamed, func(a, b absentee) int { return compareRecency(a.jobKeys, b.jobKeys) })
	if live := slices.DeleteFunc(slices.Clone(renamed), absentee.isRetired); len(live) > 0 {
		return live, sameDigest
	}
	if len(edits) > 0 {
		replaced := map[string]bool{} // these are reached through their successors
		for _, a := range edits {
			for _, old := range a.origin.Follows {
				replaced[old] = replaced[old] || slices.ContainsFunc(edits, func(o absentee) bool { return o.name == old && o.origin.Generation < a.origin.Generation })
			}
		}
		edits = slices.DeleteFunc(edits, func(a absentee) bool { return replaced[a.name] })
		slices.SortStableFunc(edits, func(a, b absentee) int { return a.origin.Line - b.origin.Line })
		i, paired := place(len(edits))
		if paired {
			return edits[i : i+1], edited
		}
		first := max(min(i-maxVersions/2, len(edits)-maxVersions), 0) // there is room only for the nearest
		return edits[first:min(first+maxVersions, len(edits))], edited
	}
	if len(renamed) > 0 {
		return renamed[:1], sameDigest
	}
	return found[sameTimes], sameTimes
}

// findPredecessors adds to l the jobs that the task's job replaces. The function place returns the job's index in its group of seekers, and
// whether that group has the given size.
func (g *reconciler) findPredecessors(s *scan, job string, l *lineage, absentees []absentee, place func(of int) (index int, ok bool)) {
	t, isNew := s.tasks[job], isAbsent(s.stored[job])
	_, had := g.taskTable.tasks[job] // if so, the job only looks new because the store has lost it
	own, times := planOf(t.Schedule), hashDigest(schedule.Fingerprint(t.Schedule))
	hasSameTimes := func(a absentee) bool { return times != digestHash{} && (a.times == times || a.spec.plan() == own) }
	var found [sameDigest + 1][]absentee
	for _, a := range absentees {
		switch n := g.likeness(t.Source, a, hasSameTimes(a)); {
		case n != unrelated && (isNew || anyLacks(a.holders, job)):
			found[n] = append(found[n], a)
		case isNew && !had && a.paused && t.Source.Digest != "" && a.origin.Digest == t.Source.Digest:
			g.warnOnce(job, "copies "+a.name, fmt.Errorf("the new job has the same command as the paused job %q of another application, "+
				"but is not paused; if it must not run either, pause it too", a.name))
		}
	}
	if slices.ContainsFunc(found[sameDigest], func(a absentee) bool { return !a.isRetired() && hasSameTimes(a) }) { // lines may share a command
		found[sameDigest] = slices.DeleteFunc(found[sameDigest], func(a absentee) bool { return !hasSameTimes(a) })
	}
	matches, likeness := bestMatches(found, place)
	l.merges = isNew && likeness == edited && len(matches) > 1
	var follows []string
	for _, a := range matches {
		linked := likeness > sameTimes && g.opts.Scope != ""
		if linked {
			follows = append(append(follows, a.name), a.origin.Follows...) // an even older replica may still be running
			follows = append(follows, otherSuccessors(a, absentees)...)
		}
		if isNew && linked && hasSameTimes(a) {
			l.since = later(l.since, a.spec.Since)
		}
		if isNew && !had && (!linked || a.isRetired()) {
			l.pausedAs = append(l.pausedAs, a.name)
		}
	}
	if follows == nil {
		return
	}
	follows, l.Follows = append(follows, l.Follows...), nil
	for _, old := range follows {
		if _, kept := s.tasks[old]; !kept && s.mayLink(job, old) && !slices.Contains(l.Follows, old) {
			l.Follows, l.Generation = append(l.Follows, old), max(l.Generation, s.stored[old].origin.Generation+1)
		}
	}
	slices.SortStableFunc(l.Follows, func(a, b string) int { return compareRecency(s.stored[a], s.stored[b]) })
	l.Follows = l.Follows[:min(len(l.Follows), maxVersions)]
}

// otherSuccessors returns the live jobs that also replace a. If two rollouts overlap, these are versions of the new job too. It omits the
// halves of a split line, because the new job may be a version of only one of them.
func otherSuccessors(a absentee, absentees []absentee) (names []string) {
	successors := slices.DeleteFunc(slices.Clone(absentees), func(o absentee) bool { return !slices.Contains(o.origin.Follows, a.name) })
	for _, o := range successors {
		isHalf := slices.ContainsFunc(successors, func(half absentee) bool {
			return half.name != o.name && slices.ContainsFunc(o.holders, func(p peer) bool { return p.has(half.name) })
		})
		if o.holders != nil && !isHalf {
			names = append(names, o.name)
		}
	}
	return names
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

// isAbsent reports whether a job does not exist or is retired. k may be nil.
func isAbsent(k *jobKeys) bool { return k == nil || k.isRetired() }
