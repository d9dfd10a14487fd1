package once

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/store"
)

// After a failover, a job that fell due during the outage has no record, just like one whose record was lost (call_turn_doubt.go). The
// replicas can tell the two apart, because each remembers the record of every job's latest time. After a loss, a replica writes back those
// that the store is missing. It then "vouches" for the store, by naming the loss in its announcement. If every replica that could have run
// the job has vouched, the store's record is right.
//
// The store may have lost the announcements too, and sessions don't survive a loss. So each replica remembers the announcements that its
// watch has seen disappear, and recognizes their authors by peer.Start:
//
//	another replica that had the job                                          lets the job run
//	------------------------------------------------------------------------  ----------------
//	has announced the last loss, whether it is still there or not             yes
//	left before the try could begin                                           yes
//	left well before our last read before the loss, and we saw no run         yes
//	has dropped the job since, has died, is cut off, or runs release 0.11.0   no
//
// The job's other versions count too. The store may have lost their links, so a replica remembers all that it has known. Vouching for one
// of them helps only if it is linked again, because a call would otherwise not read its record.
//
// Invariants:
//
//   - A replica remembers its own run before it calls the job's function, and its result before it writes that.
//   - It announces a loss only after it has written back everything that it remembers.
//   - It relies on announcements only if it had read the store before the loss. Otherwise it cannot know who is missing.
//
// A replica cannot know about a call of Do, or about a replica that started while it was cut off. It learns of their runs only from its
// watch, or from replicas whose watches saw them. Such a run stays in doubt unless its result is known.

// latestRuns holds the record of each job's latest scheduled time. Unlike the type memory, it includes unfinished runs, and never goes back
// when the store does.
type latestRuns struct {
	mu    sync.Mutex
	byJob map[string]Record
	// versions holds the names that are versions of each job, or were until the store lost the link. Its slices are never modified.
	versions map[string][]string
}

// isAheadOf reports whether r has news that the record old, for the same time, is missing.
func (r Record) isAheadOf(old Record) bool {
	order := []State{"", Covered, Running, Lost, Failed, Done}
	return old.State != Done && cmp.Or(cmp.Compare(r.Token, old.Token), slices.Index(order, r.State)-slices.Index(order, old.State)) > 0
}

// remember implements replicas.
func (r *replica) remember(job string, run Record) {
	horizon := r.opts.Clock().Add(clockSlack) // a later time comes from a wrong clock, and must not displace the current one
	r.latest.mu.Lock()
	defer r.latest.mu.Unlock()
	switch old := r.latest.byJob[job]; {
	case run.At.After(horizon):
	case run.At.After(old.At), old.At.After(horizon), run.At.Equal(old.At) && !old.isAheadOf(run):
		r.latest.byJob[job] = run
	}
}

// forget implements replicas.
func (r *replica) forget(job string, token store.Revision) {
	r.latest.mu.Lock()
	defer r.latest.mu.Unlock()
	if r.latest.byJob[job].Token == token {
		delete(r.latest.byJob, job)
	}
}

// keepOnly forgets the runs of the jobs that are in neither of the two sets of tasks.
func (l *latestRuns) keepOnly(old, next map[string]Task) {
	l.mu.Lock()
	defer l.mu.Unlock()
	isGone := func(job string) bool { return old[job].Work == nil && next[job].Work == nil }
	maps.DeleteFunc(l.byJob, func(job string, _ Record) bool { return isGone(job) })
	maps.DeleteFunc(l.versions, func(job string, _ []string) bool { return isGone(job) })
}

// noteVersions adds the job's current versions, and forgets those that the scan shows to be different jobs.
func (l *latestRuns) noteVersions(s *scan, job string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	names := slices.DeleteFunc(slices.Clone(l.versions[job]), func(other string) bool { return s.stored[other] != nil && !s.mayLink(job, other) })
	for _, v := range s.lineages[job].versions {
		if !slices.Contains(names, v.job) {
			names = append(names, v.job)
		}
	}
	if names != nil {
		l.versions[job] = names
	}
}

// of returns the job's latest time, and all names that have been its versions.
func (l *latestRuns) of(job string) (at time.Time, versions []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.byJob[job].At, l.versions[job]
}

func (l *latestRuns) all() map[string]Record {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.byJob)
}

// writeBack writes back the remembered runs if the scan shows a new loss. It returns the loss that the replica may vouch for.
func (g *reconciler) writeBack(ctx context.Context, s *scan) (vouched time.Time, err error) {
	g.latest.keepOnly(g.taskTable.tasks, s.tasks)
	vouched = g.restored.Load().lostAt
	if s.lostAt.Equal(vouched) {
		return vouched, nil
	}
	runs := g.latest.all()
	for jobs := range slices.Chunk(slices.Sorted(maps.Keys(runs)), g.batchSize()) {
		var keys []string
		for _, job := range jobs {
			keys = append(keys, scheduledPlace(job, runs[job].At).key())
		}
		l, err := listWithin(ctx, g.st, store.Keys(keys...))
		if err != nil {
			return vouched, err
		}
		var tx store.Tx
		for i, job := range jobs {
			e := l.Entry(keys[i])
			if e != nil {
				if stored, err := decode(job, asData(*e)); err != nil || stored.marks.Final || !runs[job].isAheadOf(stored) {
					continue
				}
			}
			tx.If, tx.Then = append(tx.If, unchanged(keys[i], e)), append(tx.Then, store.Put(keys[i], runs[job].encode(), store.NoLease))
		}
		if len(tx.Then) == 0 {
			continue
		}
		switch res, err := commitWithin(ctx, g.st, tx); {
		case errclass.Of(err).Rejected:
			g.warnOnce("", "write back", fmt.Errorf("cannot write back the runs that the store has lost, so jobs that were due then count as lost: %w", err))
			return vouched, nil
		case err != nil:
			return vouched, err
		case !res.Committed:
			return vouched, store.ErrConflict
		}
	}
	return s.lostAt, nil
}

// vouch implements replicas.
func (r *replica) vouch(job string, at time.Time, versions []version, d doubt) bool {
	latest, others := r.latest.of(job) // the head of a restored ledger may be older, and nobody remembers its record
	if latest.After(at) || d.loss.before.IsZero() || !r.restored.Load().lostAt.Equal(d.lostAt) {
		return false
	}
	if d.runner == "" {
		d.from = later(d.from, d.loss.before.Add(-lastCallTimeout)) // a last call begins after its replica has left
	}
	for _, other := range others {
		if !r.fleet.allVouch(other, slices.ContainsFunc(versions, func(v version) bool { return v.job == other }), d) {
			return false
		}
	}
	return r.fleet.allVouch(job, true, d)
}

// keptDepartures is how long a replica remembers each departure.
const keptDepartures = time.Hour

// departure records that a replica no longer announces some jobs.
type departure struct {
	jobs    map[jobHash]digestHash
	member  string
	start   string    // peer.Start; empty if the replica has dropped the jobs, because it then forgets their runs
	vouched time.Time // peer.Vouched
	at      time.Time // when the watch saw it
}

// noteDeparture records the jobs that disappear when a replica's announcement changes. Either argument may be nil. f.mu must be held.
func (f *fleetView) noteDeparture(old, now *peer) {
	if now != nil && now.Start != "" { // the replica is back, perhaps in a new session, so its last announcement still applies
		if i := slices.IndexFunc(f.departures, func(d departure) bool { return d.start == now.Start }); i >= 0 && old == nil {
			old = &peer{Start: now.Start, digests: f.departures[i].jobs}
			f.departures = slices.Delete(f.departures, i, i+1)
		}
	}
	if old == nil {
		return
	}
	d := departure{old.digests, old.Member, old.Start, old.Vouched, time.Now()}
	if now != nil && now.Start == old.Start {
		d = departure{jobs: maps.Clone(old.digests), at: d.at}
		maps.DeleteFunc(d.jobs, func(job jobHash, _ digestHash) bool {
			_, kept := now.digests[job]
			return kept
		})
	}
	if len(d.jobs) == 0 {
		return
	}
	for len(f.departures) > 0 && time.Since(f.departures[0].at) > keptDepartures {
		if oldest := f.departures[0]; f.filter.mayShare(replicaKeys{peer: &peer{digests: oldest.jobs}}) {
			f.forgotten = oldest.at
		}
		f.departures = slices.Delete(f.departures, 0, 1)
	}
	f.departures = append(f.departures, d)
}

// allVouch reports whether all other replicas that have had the job since d.from vouch for the store, and d.runner is a replica. Unless
// the caller reads the job's records, there must be no such replica.
func (f *fleetView) allVouch(job string, isRead bool, d doubt) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	own, hash := f.filter.own, hashJob(job)
	knowsRunner := d.runner == "" || d.runner == own.Member
	counts := func(vouched time.Time) bool { return isRead && vouched.Equal(d.lostAt) }
	for _, s := range f.replicas {
		p := s.peer
		if p == nil || p.Start != own.Start && p.has(job) && !counts(p.Vouched) {
			return false
		}
		knowsRunner = knowsRunner || p.Member == d.runner
	}
	for _, left := range f.departures {
		if _, had := left.jobs[hash]; had && left.start != own.Start && !left.at.Before(d.from) && !counts(left.vouched) {
			return false
		}
		knowsRunner = knowsRunner || left.member == d.runner
	}
	return knowsRunner && f.forgotten.Before(d.from)
}
