package once

import (
	"fmt"
	"maps"
	"slices"

	"github.com/tenure-go/tenure/internal/format/keyspace"
)

// A job's name is its identity, so a renamed task gets a new job. That job is not paused if the old one was, and during a rollout both jobs
// run for each scheduled time.
//
// A replica can only warn of that. The store sees the same thing when a task is renamed and when another host adds a copy that must run
// too. If the new job adopted the old one, or waited for it to retire, such a copy would never run. The replica warns only when it creates
// the job, or the copy would cause a warning at every start.

// warnOfRenames warns if this replica is about to create a job that seems to replace a paused job, or one that another replica still runs.
// Call it before the commit: after a commit whose reply is lost, the new job exists and the old one may be retired.
func (g *reconciler) warnOfRenames(s *scan) {
	created := g.newJobs(s)
	if len(created) == 0 {
		return
	}
	byDigest := map[string]string{}
	for _, job := range created {
		if digest := s.tasks[job].Source.Digest; digest != "" {
			byDigest[digest] = job
		}
	}
	for _, old := range slices.Sorted(maps.Keys(s.stored)) {
		if _, kept := s.tasks[old]; kept {
			continue
		}
		k := s.stored[old]
		twin := byDigest[k.origin.Digest]
		sameScope := k.origin.Scope == g.opts.Scope
		_, dropped := g.taskTable.tasks[old]
		removed := !k.isRetired() && (dropped || sameScope && g.opts.Scope != "")
		switch {
		case k.paused && twin != "":
			g.warnOnce(twin, "replaces "+old, fmt.Errorf("the new job %q has the same command as the paused job %q, but is not paused; "+
				"if it must not run either, pause it too", twin, old))
		case k.paused && removed:
			g.warnOnce(old, "replaced", fmt.Errorf("this host does not have the paused job %q, and adds %s; a new job is not paused, "+
				"so if it replaces the paused job and must not run either, pause it too", old, describeNewJobs(created)))
		case twin != "" && sameScope:
			if hosts := hostsWith(s.peers, old); hosts != nil {
				g.warnOnce(twin, "replaces "+old, fmt.Errorf("the new job %q has the same command as the job %q, which host %q still runs, so both jobs run; "+
					"if you have renamed the job, pause the old one, or go back to its name", twin, old, hosts[0]))
			}
		}
	}
}

// newJobs returns the sorted names of the jobs that this replica is about to create or revive, except those that are already paused. A job
// that the replica already has is not new, even if the store has lost it, or does not have its schedule yet.
func (g *reconciler) newJobs(s *scan) (jobs []string) {
	for job := range s.tasks {
		_, had := g.taskTable.tasks[job]
		if !had && isAbsent(s.stored[job]) && s.Entry(keyspace.PauseKey(job)) == nil {
			jobs = append(jobs, job)
		}
	}
	slices.Sort(jobs)
	return jobs
}

// isAbsent reports whether a job does not exist or is retired. k may be nil.
func isAbsent(k *jobKeys) bool { return k == nil || k.isRetired() }

// describeNewJobs names the first of the jobs for a warning, and counts the rest.
func describeNewJobs(jobs []string) string {
	if len(jobs) == 1 {
		return fmt.Sprintf("the job %q", jobs[0])
	}
	return fmt.Sprintf("the job %q and %d more", jobs[0], len(jobs)-1)
}
