package once

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// Say a rollout renames a task. Until the last old replica is gone, the store has two jobs for the same work, each with its own election and
// records. We call them versions of each other; scheduler_succession.go finds them. A scheduled call follows the first matching row:
//
//	own record     the other version                                the call
//	-------------  -----------------------------------------------  --------------------------------------------------
//	none, covered  has an unfinished run for the time, and no       adopts that run, and so retries or reports it
//	                 replica is left to finish it
//	covered        has an unfinished run for the time               waits
//	none           has a record for the time                        records the time as covered
//	any            has a leader, or is paused                       waits
//	none           is older, and has a live replica                 gives that replica a head start of a few seconds
//	any            anything else                                    runs, and claims the time in the other version
//
// Invariants:
//
//   - A time runs under only one name. The commit that begins a run also writes a claim, which is a covered record of the other version,
//     and requires that there was no record. That also stops a replica that knows nothing of versions, or has been cut off.
//   - Runs under the two names do not overlap. The newer version leads the older one's election while it runs. Any other run begins only
//     if the other version's seat is still free.
//   - The halves of a split line must both run, even concurrently. So they ignore each other's claims, and don't lead the old election.
//   - A covered record is never a success. It only keeps the time from being run, and from being reported as missed.

// version is another job that does the same work as one of a scheduler's jobs.
type version struct {
	job     string
	older   bool     // the scheduler's job replaces it
	retired bool     // it had no replica at the last reconciliation
	ours    []string // the scheduler's jobs that it is a version of; several if a line was split
}

func (v version) isSplit() bool { return len(v.ours) > 1 }

// isLedByRuns reports whether a run must also lead this version's election.
func (v version) isLedByRuns() bool { return v.older && !v.isSplit() }

// sharesPause reports whether a pause of either job applies to both. After a rollout, the halves of a split line are paused separately.
func (v version) sharesPause() bool { return !v.retired || !v.isSplit() }

// versionState summarizes what a job's other versions are doing.
type versionState struct {
	busy      string // a version that has a leader or is paused; empty if there is none
	headStart bool   // an older version has a live replica

	run      Record       // a version's record for the call's time; zero if there is none, and for a manual call
	job      string       // the version that has this record
	entry    *store.Entry // the record's entry
	orphaned bool         // the run is unfinished, and its job has neither a leader nor a replica
}

// refreshVersions updates the versions that the call's reads cover.
func (p *progress) refreshVersions() {
	if p.replicas != nil {
		p.versions = p.replicas.versionsOf(p.job)
	}
}

// versionKeys returns the keys that observeVersions needs, except for the pauses and drains, which a scheduler's poller always reads.
func (p *progress) versionKeys() (keys []string) {
	for _, v := range p.versions {
		keys = append(keys, keyspace.SeatKey(v.job), scheduledPlace(v.job, p.at).key())
	}
	return keys
}

func sourceKey(job string) string { return keyspace.DataPrefix + keyspace.JobSourceKey(job) }

// withVersions extends a leader's query to the job's versions.
func (p *progress) withVersions(q store.Query) store.Query {
	for _, v := range p.versions {
		q.Keys = append(q.Keys, keyspace.PauseKey(v.job), sourceKey(v.job), ledgerKey(v.job))
	}
	if p.versions != nil {
		q.Keys, q.Prefixes = append(q.Keys, p.versionKeys()...), append(q.Prefixes, keyspace.DrainPrefix)
	}
	return q
}

func (p *progress) observeVersions(l *store.Listing) (s versionState) {
	for _, v := range p.versions {
		led, live := isTaken(l.Entry(keyspace.SeatKey(v.job))), p.replicas.hasReplica(v.job, l)
		if led || v.sharesPause() && l.Entry(keyspace.PauseKey(v.job)) != nil {
			s.busy = v.job
		}
		s.headStart = s.headStart || v.older && live
		e := l.Entry(scheduledPlace(v.job, p.at).key())
		if e == nil || p.byHand || s.run.State != "" && s.run.State != Covered {
			continue
		}
		if r, err := decode(v.job, asData(*e)); err == nil && !slices.Contains(v.ours, r.marks.CoveredBy) {
			s.run, s.job, s.entry, s.orphaned = r, v.job, e, r.isUnfinished() && !led && !live
		}
	}
	return s
}

// followsRun reports whether another version has covered the call's time with a run that has not finished yet.
func (js jobState) followsRun() bool {
	return js.record.State == Covered && js.other.run.isUnfinished()
}

// hasOrphan reports whether the call must adopt another version's run.
func (js jobState) hasOrphan() bool {
	return js.other.orphaned && (js.entry == nil || js.record.State == Covered)
}

// waitsForVersion reports whether another version leaves the call nothing to do as leader for now.
func (js jobState) waitsForVersion() bool {
	mustRecord := js.hasOrphan() || js.entry == nil && js.other.run.State != ""
	return !mustRecord && (js.other.busy != "" || js.followsRun())
}

// headStart returns how long the call leaves a time to the replicas of an older version. It does not wait for as long as they are alive,
// because they may be unable to run the job.
func (p *progress) headStart(js jobState) time.Duration {
	if !js.other.headStart || p.byHand || js.entry != nil || js.other.run.State != "" {
		return 0
	}
	return p.delayOfRank(maxRank, takeoverDelay)
}

// stepBesideVersions handles the first three rows of the table above, and the rule in call_turn_period.go. It reports false if none
// applies.
func (t *turn) stepBesideVersions(ctx context.Context, js jobState) (handled bool, err error) {
	switch o := js.other; {
	case js.hasOrphan() && t.mayGetResult(o.run) && !t.settled:
		return true, t.awaitResult(ctx)
	case js.hasOrphan():
		return true, t.adopt(ctx, js)
	case js.followsRun():
		t.result = postponed
		return true, nil
	case js.entry != nil || t.byHand:
		return false, nil
	case o.run.State != "":
		return true, t.writeInstead(ctx, js, t.coveredBy(cmp.Or(o.run.marks.CoveredBy, o.job), o.run), store.Tx{})
	}
	if r, ok := t.rivalRun(js); ok && js.ledger == nil { // a ledger has only one schedule for each period
		return true, t.writeInstead(ctx, js, t.coveredBy(t.job, r), store.Tx{})
	}
	return false, nil
}

// coveredBy returns the record for the call's time if the given job's run r has served it.
func (t *turn) coveredBy(job string, r Record) Record {
	covered := Record{At: t.at, State: Covered, Member: r.Member, Host: r.Host, Began: r.Began, Token: t.term.Token()}
	covered.marks.CoveredBy, covered.marks.Final = job, true
	switch {
	case r.State == Covered:
		covered.Note = r.Note
	case r.At.Equal(t.at):
		covered.Note = shorten("see the run of " + job)
	default:
		covered.Note = "see the run for " + stamp(r.At) + ", which had another schedule or time zone"
	}
	return covered
}

// adopt moves another version's unfinished run to this job. Otherwise nobody would report or retry it, because that version is retired.
func (t *turn) adopt(ctx context.Context, js jobState) error {
	o := js.other
	closed := o.run
	if closed.State == Running {
		closed = closed.lost()
	}
	closed.marks.Final, closed.marks.RetryAt = true, time.Time{}
	return t.writeInstead(ctx, js, o.run.withNote("it began as "+o.job), compareAndSwap(o.entry.Key, o.entry, closed.encode()))
}

// writeInstead stores r as the record of the call's time, without running the job. It returns errChanged, so that the turn acts on r.
func (t *turn) writeInstead(ctx context.Context, js jobState, r Record, more store.Tx) error {
	if !t.mayRun(js) {
		t.result = postponed
		return nil
	}
	if _, _, err := t.begin(ctx, js, r, more); err != nil {
		return t.awaitEndOfLostTerm(err)
	}
	return errChanged
}

// excludeVersions keeps the job's other versions from running, and returns the conditions and claims for the commit that begins the run r.
// If ok is false, the run cannot begin now. In any case, call release when the run is over.
func (t *turn) excludeVersions(ctx context.Context, js jobState, r Record) (tx store.Tx, release func(), ok bool) {
	var led []*tenure.Leadership
	release = func() {
		for _, l := range led {
			_ = l.Resign(ctx) // if our term has ended, the member completes this in the background
		}
	}
	if js.other.busy != "" {
		return tx, release, false
	}
	for _, v := range t.versions {
		if js.listing.Entry(sourceKey(v.job)) == nil { // it was deleted, and a claim would bring it back
			continue
		}
		if seat := keyspace.SeatKey(v.job); !v.isLedByRuns() {
			tx.If = append(tx.If, unchanged(seat, js.listing.Entry(seat)))
		} else if l, err := t.replicas.tryLead(memberapi.RecordOnRequest(ctx), v.job); err == nil {
			led = append(led, l)
		} else { // back off with jitter, because the other version may be waiting for our seat
			t.notBefore = time.Now().Add(shortestPause + rand.N(min(t.poller.heartbeat, time.Second)))
			return tx, release, false
		}
		if at := scheduledPlace(v.job, t.at); t.place == scheduledPlace(t.job, t.at) && js.listing.Entry(at.key()) == nil {
			tx.If = append(tx.If, store.Absent(at.key()))
			tx.Then = append(tx.Then, store.Put(at.key(), t.coveredBy(t.job, r).encode(), store.NoLease))
			if ops := t.beginTx(js).Then; len(ops) > 0 { // an old claim goes when our own record of its time does
				if old, ok := strings.CutPrefix(ops[0].Key, recordsPrefix(t.job)); ok {
					tx.Then = append(tx.Then, store.Delete(recordsPrefix(v.job)+old))
				}
			}
		}
	}
	return tx, release, true
}
