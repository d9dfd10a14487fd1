package once

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/once/internal/schedule"
	"github.com/tenure-go/tenure/store"
)

// Replicas may disagree about a job's name, schedule and limit, so only a reconciliation changes those in a ledger (record_ledger.go). It
// has a fresh list of the replicas. The first matching row applies:
//
//	the job                                                       the reconciliation
//	------------------------------------------------------------  ------------------------------------------------
//	had a ledger that the store has lost, or set back             writes back the one that the replica remembers,
//	                                                                and deletes a stale copy of another version
//	has none, but another version has                             moves it here once that version has no replica
//	has no Task.InOrder here                                      does nothing; a run ends the order
//	has none, and a replica of 0.11.0 or of another version       warns, and runs the job without the order
//	has none                                                      starts one now
//	has a schedule that no replica with InOrder has any longer    gives it this replica's schedule from now on
//
// Invariants:
//
//   - A replica writes back its ledgers before it vouches for the store.
//   - A ledger moves together with the record of its head, and only while its job has no leader.

// knownLedger returns the job's ledger as the replica last saw it. It returns nil if the job has none, or its task has no InOrder.
func (r *replica) knownLedger(job string) *ledger {
	v, _ := r.ledgers.Load(job)
	l, _ := v.(*ledger)
	return l
}

// keepLedgers returns the changes to the ledgers of the scan's jobs. The argument lost means that the store may have lost data since the last
// reconciliation. If the result waits is true, a ledger cannot move yet.
func (g *reconciler) keepLedgers(ctx context.Context, s *scan, lost bool) (changes []change, waits bool, err error) {
	for job := range g.taskTable.tasks {
		if s.tasks[job].InOrder == 0 {
			g.ledgers.Delete(job)
		}
	}
	stale := map[string]bool{}
	for _, job := range slices.Sorted(maps.Keys(s.tasks)) {
		var l, theirs *ledger
		var holder version
		if k := s.stored[job]; k != nil && k.ledgerErr != nil {
			g.warnOnce(job, "ledger", k.ledgerErr)
			continue
		} else if k != nil && k.ledger != nil {
			l = new(*k.ledger)
		}
		for _, v := range slices.Backward(s.lineages[job].versions) {
			if other := s.stored[v.job].ledger; other != nil {
				holder, theirs = v, other
			}
		}
		if s.tasks[job].InOrder > 0 {
			l = g.recall(job, l, theirs, lost, s.lostAt)
		}
		if lost && l != nil && s.Entry(ledgerKey(job)) == nil {
			_, versions := g.latest.of(job) // the store may have lost the links
			for _, other := range versions {
				if k := s.stored[other]; k != nil && k.ledger != nil && s.lineages[other] == nil && k.ledger.Start.Equal(l.Start) && !k.ledger.isAheadOf(l) {
					stale[other] = true
				}
			}
		}
		switch {
		case l == nil && theirs != nil && hostsWith(s.peers, holder.job) == nil:
			busy, err := g.moveLedger(ctx, s, holder, job)
			if err != nil {
				return nil, false, err
			}
			waits = waits || busy
		case l == nil && theirs != nil, s.tasks[job].InOrder == 0:
		case g.allObey(s, job, l != nil) || l != nil:
			key, value := ledgerKey(job), keyspace.Encode(g.updated(s, job, l))
			if e := s.Entry(key); e == nil || !bytes.Equal(e.Value, value) {
				changes = append(changes, change{
					job: job, conds: []store.Cond{unchanged(key, e)}, ops: []store.Op{store.Put(key, value, store.NoLease)},
					loss: "cannot record the job's ledger, so its new order or schedule does not apply",
				})
			}
		}
	}
	for _, job := range slices.Sorted(maps.Keys(stale)) {
		changes = append(changes, change{job: job, ops: []store.Op{store.Delete(ledgerKey(job))}, loss: "cannot delete the job's outdated ledger"})
	}
	return changes, waits, nil
}

// recall merges the stored ledger with the one that the replica remembers, and remembers the result. The argument theirs is the ledger of
// another version. Both may be nil.
func (g *reconciler) recall(job string, stored, theirs *ledger, lost bool, lostAt time.Time) *ledger {
	known := g.knownLedger(job)
	switch {
	case known == nil:
	case stored == nil && theirs != nil && theirs.Start.Equal(known.Start) && (!lost || theirs.isAheadOf(known)): // it has moved there
	case lost && (stored == nil || known.Start.Before(stored.Start) || known.Start.Equal(stored.Start) && known.Settled.After(stored.Settled)),
		lost && known.Start.After(stored.Start) && known.Start.Before(lostAt): // the order has begun again since the backup
		stored = new(*known)
	case stored != nil && known.Start.Equal(stored.Start) && known.Settled.After(stored.Settled):
		stored.settle(known.Settled)
	}
	if stored == nil {
		g.ledgers.Delete(job)
	} else if known == nil || !bytes.Equal(keyspace.Encode(known), keyspace.Encode(stored)) {
		g.ledgers.Store(job, new(*stored))
	}
	return stored
}

// allObey reports whether every replica that can run the job obeys its ledger, or would obey a new one. It warns of any other.
func (g *reconciler) allObey(s *scan, job string, hasLedger bool) bool {
	for _, p := range s.peers {
		var has string
		for _, v := range s.lineages[job].versions {
			if p.has(v.job) && !hasLedger {
				has = fmt.Sprintf("it under the name %q; finish the rollout", v.job)
			}
		}
		if p.has(job) && p.Start == "" {
			has = "release 0.11.0, which ignores the order; upgrade or stop it"
		}
		if has != "" {
			effect := "does not run in order yet"
			if hasLedger {
				effect = "can run out of order"
			}
			g.warnOnce(job, effect+has, fmt.Errorf("the job %s, because host %q has %s", effect, p.Host, has))
			return false
		}
	}
	return true
}

// updated gives the job's ledger the schedule and the limit that its replicas have. It starts a new ledger if l is nil.
func (g *reconciler) updated(s *scan, job string, l *ledger) *ledger {
	t, now := s.tasks[job], g.opts.Clock().Round(0)
	if l == nil {
		l = newLedger(t.Schedule, now.Truncate(time.Millisecond), t.InOrder)
	}
	if k := s.stored[job]; k != nil && k.isRetired() {
		g.revive(l, k, job)
	}
	current, inUse := hashDigest(schedule.Fingerprint(l.lastEra().schedule)), l.lastEra().spec().agrees(t.Schedule, now)
	l.Limit, l.Standalone = t.InOrder, false
	for _, p := range s.peers {
		limit := p.limitOf(job)
		l.Limit, inUse = max(l.Limit, limit), inUse || limit > 0 && p.schedules[hashJob(job)] == current
	}
	if !inUse {
		l.change(t.Schedule, now)
	}
	return l
}

// revive prepares the ledger of the job k, which may be retired, for one of the replica's jobs. If the replica has had that job all along,
// it was only retired because the replica was cut off, and its times are still wanted.
func (g *reconciler) revive(l *ledger, k *jobKeys, job string) {
	var retired time.Time
	if _, had := g.taskTable.tasks[job]; !had && k.isRetired() {
		retired = k.origin.Retired
	}
	l.revive(retired, g.opts.Clock().Round(0))
}

// moveLedger moves the ledger of the version v to the job, and reports whether it has to try again later. If a line was split, the other
// halves with InOrder get a copy.
func (g *reconciler) moveLedger(ctx context.Context, s *scan, v version, job string) (busy bool, err error) {
	listing, err := listWithin(ctx, g.st, keysOfJob(v.job))
	if err != nil {
		return false, err
	}
	k := jobIn(&listing, v.job)
	l := k.settledLedger()
	if l == nil || k.leading != 0 {
		return true, nil
	}
	g.revive(l, k, job)
	from, seat := ledgerKey(v.job), keyspace.SeatKey(v.job)
	tx := store.Tx{If: []store.Cond{unchanged(from, listing.Entry(from)), unchanged(seat, listing.Entry(seat))}, Then: []store.Op{store.Delete(from)}}
	run := listing.Entry(scheduledPlace(v.job, l.head()).key())
	if run != nil {
		tx.If = append(tx.If, unchanged(run.Key, run))
	}
	for _, to := range v.ours {
		if to != job && (s.tasks[to].InOrder == 0 || s.Entry(ledgerKey(to)) != nil) {
			continue
		}
		record := store.Delete(scheduledPlace(to, l.head()).key()) // it can only be a claim
		if run != nil {
			record = store.Put(record.Key, run.Value, store.NoLease)
		}
		tx.If = append(tx.If, store.Absent(ledgerKey(to)))
		tx.Then = append(tx.Then, store.Put(ledgerKey(to), keyspace.Encode(l), store.NoLease), record)
	}
	res, err := commitWithin(ctx, g.st, tx)
	if err == nil && res.Committed {
		signal(g.changed)
	}
	return !res.Committed, err
}

// keepsOrder implements replicas.
func (r *replica) keepsOrder(job string) bool {
	return r.fleet.anyOther(func(p *peer) bool { return p.limitOf(job) > 0 })
}

// orderEnded implements replicas.
func (r *replica) orderEnded(job string, from, at time.Time) {
	r.warn(job, fmt.Errorf("no replica asks for the job's times in order any longer, so the outstanding times from %s to before %s will not run", stamp(from), stamp(at)))
	r.suspect(job, possibleMiss{at: at})
}
