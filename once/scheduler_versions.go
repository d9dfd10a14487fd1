package once

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
)

// A job and its predecessor are versions of each other, until a day after one of them has retired. They share their scheduled times
// (call_versions.go) and their pause (scheduler_pauses.go).
//
// Invariants:
//
//   - A link applies in both directions. After a rollback, each job names the other, and the higher generation counts as the newer.
//   - A link ends if a replica has both jobs, or the two belong to different scopes.

const (
	// maxVersions limits the versions of one job, because each adds to the commit that begins a run. Retired versions matter only to a
	// replica that was cut off, so fewer of them count, and only for keptVersion.
	maxVersions, maxRetiredVersions = 8, 2
	keptVersion                     = 24 * time.Hour
)

// mayLink reports whether the job other can be a version of one of this replica's jobs.
func (s *scan) mayLink(job, other string) bool {
	k := s.stored[other]
	if k == nil || k.origin.Scope != "" && s.own.Scope != "" && k.origin.Scope != s.own.Scope {
		return false
	}
	own, theirs := hashJob(job), hashJob(other)
	for _, p := range s.peers {
		_, hasOwn := p.digests[own]
		if _, hasTheirs := p.digests[theirs]; hasOwn && hasTheirs {
			return false
		}
	}
	return true
}

// setVersions derives each job's versions from the links in both directions.
func (g *reconciler) setVersions(s *scan, all map[string]*lineage) {
	linked := map[string][]string{}
	for job, l := range all {
		linked[job] = slices.Clone(l.Follows)
	}
	for other, k := range s.stored {
		for _, job := range k.origin.Follows {
			if all[job] != nil && !slices.Contains(linked[job], other) && s.mayLink(job, other) {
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

// publishVersions passes the versions to the calls, and tells the operator about each job that is left to an older one.
func (g *reconciler) publishVersions(s *scan) {
	versions := map[string][]version{}
	g.linked = nil
	for job, l := range s.lineages {
		g.linked = append(g.linked, l.Follows...)
		g.latest.noteVersions(s, job)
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

// versionsOf implements replicas.
func (r *replica) versionsOf(job string) []version { return (*r.versions.Load())[job] }

// hasReplica implements replicas.
func (r *replica) hasReplica(job string, drains *store.Listing) bool {
	return r.fleet.anyOther(func(p *peer) bool { return p.has(job) && !p.isDrained(drains) })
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
