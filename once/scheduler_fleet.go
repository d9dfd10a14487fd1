package once

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/follow"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// The fleet is the set of all live replicas in the store. Each one publishes an announcement that lists its jobs. A replica has to watch
// every announcement, because the keys do not include the scope. To keep services that share a store from slowing each other down, it sends
// no request when an unrelated replica joins, changes or leaves. Another replica is related if any of these is true:
//
//   - It has the same scope.
//   - It has a job that this replica also has, or may have to retire.
//   - It has no announcement that this release can read.
//
// Invariants:
//
//   - Every change to a related replica is read by some reconciliation. The exceptions are a new replica with the same scope and jobs as
//     this one, and the changes that scheduler_harmless.go skips. The watch may apply an outdated filter to a change, so setFilter checks
//     for that.
//   - The view only has entries for keys that exist in the store.

// fleetView holds the live replicas and the pending run requests, as last seen by the watch.
type fleetView struct {
	mu       sync.Mutex
	filter   replicaFilter
	replicas map[string]replicaKeys // by escaped member ID
	requests map[string]bool        // keys of the pending requests
	ignored  store.Revision         // revision of the last change skipped as harmless or unrelated

	departures []departure // oldest first; see scheduler_vouch.go
	forgotten  time.Time   // when a replica that shared a job last left, of those no longer in departures
}

// replicaFilter decides which replicas are related to this one. Each reconciliation creates a new filter.
type replicaFilter struct {
	own      peer
	jobs     map[jobHash]bool // this replica's jobs, and those it may have to retire
	versions map[jobHash]bool // the other versions of this replica's jobs
	revision store.Revision   // revision of the scan that the filter was built from
	sources  []byte           // hashSources of this replica's tasks
	idsAlone bool             // some task has a Source.ID but no Source.Digest
}

// replicaKeys holds the decoded keys of one replica.
type replicaKeys struct {
	takesJobs, announced bool   // whether it has keys under keyspace.ReplicasPrefix and ReplicaJobsPrefix, respectively
	peer                 *peer  // its published list of jobs; nil if missing or unreadable
	sources              []byte // the hash of its tasks' sources, from the announcement
}

func (s replicaKeys) exists() bool { return s.takesJobs || s.announced }

// mayShare reports whether s is a live replica that may have one of rf.jobs.
func (rf *replicaFilter) mayShare(s replicaKeys) bool {
	if s.peer == nil {
		return s.exists()
	}
	for job := range s.peer.digests {
		if rf.jobs[job] {
			return true
		}
	}
	return false
}

// isRelated reports whether s is a live replica whose changes can affect this replica's jobs. The rules are at the top of this file.
func (rf *replicaFilter) isRelated(s replicaKeys) bool {
	return rf.mayShare(s) || s.peer != nil && rf.own.Scope != "" && s.peer.Scope == rf.own.Scope
}

// hasSameJobs reports whether s has the same scope and jobs as this replica. If so, its arrival needs no reconciliation.
func (rf *replicaFilter) hasSameJobs(s replicaKeys) bool {
	return s.peer != nil && s.peer.Scope == rf.own.Scope && bytes.Equal(s.peer.Jobs, rf.own.Jobs) && !rf.ignoresOrder(s.peer)
}

// fleetActions says what a replica must do after a batch of events.
type fleetActions struct {
	reconcile bool
	poll      bool // the replicas' ranking or the pending requests may have changed
}

// note applies a batch of events under keyspace.FleetPrefix. The argument merged is true if the batch may contain only the last change to
// each key.
func (f *fleetView) note(events []store.Event, merged bool) (actions fleetActions) {
	f.mu.Lock()
	defer f.mu.Unlock()
	type step struct {
		before        replicaKeys
		revision      store.Revision
		left, updated bool
	}
	steps := map[string]step{} // by replica, so that changes to its two keys are evaluated together
	for _, ev := range events {
		e := ev.Entry
		folder, id := keyspace.CutLast(e.Key)
		if strings.HasPrefix(e.Key, keyspace.RunRequestsPrefix) {
			setMember(f.requests, e.Key, !ev.Deleted)
			actions.poll = true
		}
		if folder != keyspace.ReplicasPrefix && folder != keyspace.ReplicaJobsPrefix {
			continue
		}
		s, seen := steps[id]
		if !seen {
			s.before = f.replicas[id]
		}
		s.revision, s.left = max(s.revision, e.Modified), s.left || ev.Deleted
		s.updated = s.updated || folder == keyspace.ReplicaJobsPrefix && e.Created != e.Modified
		steps[id] = s
		f.apply(folder, id, ev)
	}
	rf := &f.filter
	for id, s := range steps {
		now, own := f.replicas[id], id == keyspace.Escape(rf.own.Member)
		if !own && !rf.isRelated(s.before) && !rf.isRelated(now) {
			f.ignored = max(f.ignored, s.revision)
			continue
		}
		if !own && f.isHarmless(s.before, now, merged) {
			f.ignored, actions.poll = max(f.ignored, s.revision), true
			continue
		}
		announces := !own && now.announced && (s.updated || !rf.hasSameJobs(now))
		actions.reconcile = actions.reconcile || s.left || announces && s.revision > rf.revision
		actions.poll = true
	}
	return actions
}

// apply updates the view with an event for one of a replica's keys. f.mu must be held.
func (f *fleetView) apply(folder, id string, ev store.Event) {
	s := f.replicas[id]
	if folder == keyspace.ReplicasPrefix {
		s.takesJobs = !ev.Deleted
	} else {
		old := s.peer
		s.announced, s.peer, s.sources = !ev.Deleted, nil, nil
		if p, ok := decodePeer(ev.Entry.Value); ok {
			s.peer, s.sources = &p, decodeSources(ev.Entry.Value)
		}
		f.noteDeparture(old, s.peer)
	}
	f.replicas[id] = s
	if !s.exists() {
		delete(f.replicas, id)
	}
}

// setFilter installs a new filter. It reports whether another reconciliation is needed, because the old filter skipped a change that is
// newer than the scan behind rf.
func (f *fleetView) setFilter(rf replicaFilter) (outdated bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	same := rf.own.Scope == f.filter.own.Scope && bytes.Equal(rf.own.Jobs, f.filter.own.Jobs) && maps.Equal(rf.jobs, f.filter.jobs) &&
		bytes.Equal(rf.sources, f.filter.sources)
	f.filter = rf
	return !same && f.ignored > rf.revision
}

// rivals returns the escaped IDs of the other replicas that accept jobs and may share one with this replica.
func (f *fleetView) rivals() (ids []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for id, s := range f.replicas {
		if s.takesJobs && id != keyspace.Escape(f.filter.own.Member) && f.filter.mayShare(s) {
			ids = append(ids, id)
		}
	}
	return ids
}

// replicasWith returns the other replicas that accept jobs and have announced this one.
func (f *fleetView) replicasWith(job string) (others []replicaInfo) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, s := range f.replicas {
		if s.takesJobs && s.peer != nil && s.peer.Member != f.filter.own.Member && s.peer.has(job) {
			others = append(others, s.peer.replicaInfo)
		}
	}
	return others
}

// anyOther reports whether the announcement of another replica satisfies the function is, which must not block.
func (f *fleetView) anyOther(is func(*peer) bool) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, s := range f.replicas {
		if s.peer != nil && s.peer.Member != f.filter.own.Member && is(s.peer) {
			return true
		}
	}
	return false
}

// announcementOf returns the list of jobs that a member has published, or nil.
func (f *fleetView) announcementOf(member string) *peer {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.replicas[keyspace.Escape(member)].peer
}

// keysOfRivals returns the keys under prefix of the other replicas that may share a job with this one.
func (f *fleetView) keysOfRivals(prefix string) (keys []string) {
	for _, id := range f.rivals() {
		keys = append(keys, prefix+id)
	}
	return keys
}

func (f *fleetView) requestKeys() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Collect(maps.Keys(f.requests))
}

// updateFilter uses a scan to update which other replicas matter to this one. The first call also starts watching the replicas.
func (g *reconciler) updateFilter(s *scan) {
	rf := replicaFilter{own: s.own, jobs: map[jobHash]bool{}, revision: s.Revision, sources: hashSources(s.tasks)}
	for _, t := range s.tasks {
		rf.idsAlone = rf.idsAlone || t.Source.ID != "" && t.Source.Digest == ""
	}
	rf.versions = map[jobHash]bool{}
	for _, l := range s.lineages {
		for _, v := range l.versions {
			rf.versions[hashJob(v.job)] = true
		}
	}
	for job := range s.own.digests {
		rf.jobs[job] = true
	}
	for job, k := range s.stored {
		if g.dropped[job] || g.isOwn(k) {
			rf.jobs[hashJob(job)] = true
		}
	}
	if g.fleet.setFilter(rf) {
		signal(g.changed)
	}
	if !g.watchesFleet {
		g.watchesFleet = true
		first := store.Listing{Revision: s.Revision}
		var events []store.Event
		for _, e := range s.Entries {
			if strings.HasPrefix(e.Key, keyspace.FleetPrefix) {
				first.Entries, events = append(first.Entries, e), append(events, store.Event{Entry: e})
			}
		}
		g.fleet.note(events, true) // the first jobs need to know the other replicas, and cannot wait for the watch
		g.watches.Go(func() { g.watchFleet(g.stop, first) })
	}
}

// watchFleet watches replicas and requests, starting from the given listing. It wakes the reconciler, the dispatcher and the poller when a
// change affects them.
func (r *replica) watchFleet(ctx context.Context, first store.Listing) {
	ctx, safety := failover.AskSafety(ctx) // a failover makes the watch list again; an idle replica would not notice it otherwise
	for batch, err := range follow.From(ctx, r.st, keyspace.FleetPrefix, first, follow.Relist, nil) {
		if err != nil {
			return
		}
		actions := r.fleet.note(batch.Events, batch.Listed || !r.st.Capabilities().EveryChange)
		lostAt := safety().LostAt
		mustVouch := batch.Listed && !lostAt.IsZero() && !lostAt.Equal(r.restored.Load().lostAt)
		if actions.reconcile || mustVouch {
			signal(r.changed)
		}
		if actions.poll {
			signal(r.requested)
			r.poller.pollSoon()
		}
	}
}
