package once

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/once/internal/schedule"
	"github.com/tenure-go/tenure/store"
)

// A ledger (record_ledger.go) binds every call, even one without InOrder, because a rollout adds the option to one host at a time. Before a
// run begins, the first matching row applies:
//
//	the run is                                                    it
//	------------------------------------------------------------  ---------------------------------------------
//	of a job whose ledger another version has                     waits
//	a plain Request                                               waits until no time is outstanding
//	any other manual run                                          begins, unless it overtakes the head
//	for a time before the ledger's start                          begins
//	by a replica without InOrder, and no other replica has it     begins, and deletes the ledger
//	by Do without InOrder, in place of the head of a standalone   begins. It deletes the ledger if no call with
//	  ledger                                                        InOrder has come since the last such run
//	for the head, and is a retry or within the limit              begins
//	any other                                                     does not begin

// orderedRun is what the ledger contributes to a run.
type orderedRun struct {
	tx       store.Tx  // added to the commit that begins the run
	waits    bool      // the run cannot begin now
	previous time.Time // Run.Previous, if the ledger knows it
	dropped  time.Time // if the run ends the order, the first of the outstanding times that become missed
}

// keepOrder follows the table above. It returns an error if the run must not begin.
func (t *turn) keepOrder(js jobState) (o orderedRun, err error) {
	key := ledgerKey(t.job)
	l, err := decodeLedger(js.ledger)
	switch {
	case err != nil:
		return o, err
	case l == nil && t.owed:
		return o, errStopped
	case l == nil:
		o.waits = hasLedger(js.listing, t.versions)
		return o, nil
	}
	l = l.settled(func(at time.Time) Record { return t.recordAt(js, at) })
	head, now := l.head(), t.now()
	isHead := t.at.Equal(head) && (!t.byHand || t.again)
	_, owed := l.owed(now)
	o.tx.If = []store.Cond{unchanged(key, js.ledger)}
	switch {
	case t.byHand && !t.again && t.request != "": // if the job becomes blocked, the requester withdraws
		o.waits = owed > 0
	case t.byHand:
		err = l.checkOrder(t.job, t.at, !l.Standalone)
	case !t.at.After(l.Start):
	case t.at.After(l.Settled) && t.isUnasked(js, l):
		if t.replicas != nil || !l.Unasked.IsZero() && l.Unasked.Before(t.at) {
			return t.endOrder(js, l, o), nil
		}
		l.Unasked, l.Begun = t.at, t.at
	case isHead && (js.entry != nil || owed <= l.Limit):
	case t.owed || t.replicas != nil:
		err = errStopped
	default:
		if err = l.checkOrder(t.job, t.at, !l.Standalone); err == nil {
			err = fmt.Errorf("%w, and %s is skipped or is not one of them; use the job's schedule and --in-order", ErrOutOfOrder, stamp(t.at))
		}
	}
	if isHead {
		l.Begun = head
	}
	if isHead && l.Settled.After(l.Start) {
		o.previous = l.Settled
	}
	for _, s := range l.Skips {
		if isHead && s.To.Before(head) {
			o.previous = later(o.previous, s.To)
		}
	}
	o.tx.Then = []store.Op{store.Put(key, keyspace.Encode(l), store.NoLease)}
	return o, err
}

// hasLedger reports whether one of a job's other versions has the ledger. The job's times are then outstanding there, and not missed.
func hasLedger(l *store.Listing, versions []version) bool {
	return slices.ContainsFunc(versions, func(v version) bool { return l.Entry(ledgerKey(v.job)) != nil })
}

func (t *turn) recordAt(js jobState, at time.Time) Record {
	r, _ := t.recordOf(entryOf(js.scheduled, keyOf(t.job, at))) // an unreadable record is no success
	return r
}

// isUnasked reports whether nobody seems to ask for the order any longer. A call of Do cannot know, so it never drops an outstanding time.
func (t *turn) isUnasked(js jobState, l *ledger) bool {
	switch head := l.head(); {
	case t.opts.InOrder > 0:
		return false
	case t.replicas != nil:
		return !t.replicas.keepsOrder(t.job)
	default:
		return l.Standalone && (!head.Before(t.at) || t.recordAt(js, head).State == "" && isClosest(t.schedule, t.at, head))
	}
}

// endOrder deletes the ledger. Readers then compute the missed times from the stored schedule, which needs a list of those before its start.
func (t *turn) endOrder(js jobState, l *ledger, o orderedRun) orderedRun {
	o.tx.Then = []store.Op{store.Delete(ledgerKey(t.job))}
	if t.replicas == nil {
		t.warn(errors.New("no call has asked for the job's times in order since its last run, so the order ends"))
		return o
	}
	before := t.at.Add(-time.Nanosecond)
	if head := l.head(); head.Before(t.at) {
		o.dropped = head
	}
	key := keyspace.DataPrefix + keyspace.JobSpecKey(t.job)
	if p := js.spec; p.Format != 0 {
		if p.Since.Before(before) {
			before = p.Since
		}
		p.Missed = last(append(slices.DeleteFunc(p.Missed, l.Start.Before), timesBetween(l, l.Settled, before, maxNoted)...), maxNoted)
		o.tx.If, o.tx.Then = append(o.tx.If, unchanged(key, js.listing.Entry(key))), append(o.tx.Then, store.Put(key, keyspace.Encode(p), store.NoLease))
	}
	return o
}

// previousTime returns Run.Previous. That is the schedule's time before the run's, unless another schedule was in effect then. In that case
// it is the last time that the job has had, so that the periods of the two schedules neither overlap nor leave a gap.
func (t *turn) previousTime(js jobState) time.Time {
	stored := js.spec
	s := t.schedule
	if t.byHand {
		s, _ = stored.schedule()
	}
	if t.byHand && stored.hasTimeList() && t.opts.private.Schedule != nil {
		s = t.opts.private.Schedule
	}
	if s == nil {
		return time.Time{}
	}
	// The result is zero if the schedule has no earlier time.
	previous, _, _ := schedule.Latest(s, t.at.Add(-time.Nanosecond).In(t.opts.Clock().Location()))
	replaces := stored.Format != 0 && !t.byHand && !stored.agrees(s, t.opts.Clock())
	if !replaces && (stored.Was.Text == "" || !previous.Before(stored.Since)) {
		return previous.UTC()
	}
	var known time.Time
	for _, at := range stored.Missed {
		if at.Before(t.at) {
			known = later(known, at)
		}
	}
	for _, e := range js.scheduled {
		if at := timeOf(e); at.After(known) && at.Before(t.at) {
			r, err := decode(t.job, e)
			backfilled := t.byHand && r.ByHand && hasTime(s, at) // a backfill may leave out times
			if err == nil && !backfilled && r.marks.CoveredBy != t.job {
				known = at
			}
		}
	}
	if known.IsZero() {
		return previous.UTC()
	}
	return known
}
