package once

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/once/internal/schedule"
	"github.com/tenure-go/tenure/store"
)

// specIn returns the job's spec (its stored schedule) from a listing, or nil.
func (c *call) specIn(l *store.Listing) *store.Entry {
	if e := l.Entry(keyspace.DataPrefix + keyspace.JobSpecKey(c.job)); e != nil {
		return new(asData(*e))
	}
	return nil
}

// register stores the job's schedule, unless it is already stored. The job does not wait for this. If the store is delaying the job after a
// failover, register returns how long to wait before retrying. Otherwise it returns 0.
func (c *call) register(ctx context.Context, known *store.Entry) (again time.Duration) {
	disagreement, err := c.storeSpec(ctx, c.opts.Clock(), known)
	if d := failover.DelayOf(err); d != nil {
		return max(d.Left(), time.Second)
	}
	c.warn(disagreement)
	if ctx.Err() == nil {
		c.warn(err)
	}
	return 0
}

// beginsWithSpec reports whether the call stores a new job's schedule in the commit that begins its run, which saves a round trip. In a
// small store it does not, because a lack of room for the schedule must not stop the job.
func (c *call) beginsWithSpec() bool {
	return c.replicas == nil && !c.byHand && c.st.Capabilities().MaxTotal == 0
}

// firstSpec returns what the commit that begins the run r must add in order to store the schedule, if anything.
func (t *turn) firstSpec(js jobState, r Record) (tx store.Tx) {
	if t.beginsWithSpec() && t.specIn(js.listing) == nil {
		tx = compareAndSwap(keyspace.DataPrefix+keyspace.JobSpecKey(t.job), nil, keyspace.Encode(newSpec(t.schedule, t.opts.Host, r.Began.In(t.opts.Clock().Location()))))
	}
	return tx
}

// storeSpec stores the job's schedule, unless it is already stored. The argument known is the stored schedule as last read, or nil. The
// result disagreement is a warning if the store had a different schedule. Neither result keeps the job from running.
func (c *call) storeSpec(ctx context.Context, now time.Time, known *store.Entry) (disagreement, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	key := keyspace.JobSpecKey(c.job)
	for range 3 { // retry, because other hosts start at the same moment
		var value []byte
		if value, disagreement, err = c.nextSpec(ctx, now, known); err != nil || value == nil {
			break
		}
		tx := compareAndSwap(key, known, value)
		var res store.Result
		if res, err = tenure.Data(c.st).Commit(ctx, tx); errors.Is(err, store.ErrConflict) {
			continue
		}
		if err != nil || res.Committed {
			break
		}
		known = res.Entry(key)
	}
	if err != nil {
		err = fmt.Errorf("cannot record the schedule, so missed runs may not be reported: %w", err)
	}
	return disagreement, err
}

// nextSpec returns the schedule record to store in place of the entry known, or nil if no write is needed.
func (c *call) nextSpec(ctx context.Context, now time.Time, known *store.Entry) (value []byte, disagreement, err error) {
	s, host := c.schedule, c.opts.Host
	p := newSpec(s, host, now)
	if known == nil {
		value, err = json.Marshal(p)
		return value, nil, err
	}
	old, unreadable := decodeSpec(known.Value)
	p.missMarks = old.missMarks
	switch {
	case errors.Is(unreadable, errNewerSpec):
		return nil, nil, nil
	case unreadable != nil:
	case !old.agrees(s, now):
		runs := "at the earlier of two neighboring times, but may run at both on the first day"
		if c.opts.InOrder > 0 {
			runs = "by only one of the schedules"
		}
		disagreement = fmt.Errorf("this host has %v, but host %q has recorded %v; while hosts disagree, the job runs %s; if you have just "+
			"changed the schedule on all hosts, ignore this warning", p, old.Host, old, runs)
		p.Was, p.Contested = old.plan(), old.contests(p.plan(), host)
		if err = c.carryOver(ctx, &p, now); err != nil {
			return nil, disagreement, err
		}
	case !old.hasTimeList():
		return nil, nil, nil
	case p.hasTimeList():
		// Drop stored times that are later than this host's. Otherwise a clock that was once ahead would fill the list.
		noted := slices.Clone(old.Times)
		earlier := slices.DeleteFunc(old.Times, func(t time.Time) bool { return len(p.Times) > 0 && !t.Before(p.Times[0]) })
		merged := last(append(earlier, p.Times...), maxNoted)
		if slices.EqualFunc(merged, noted, time.Time.Equal) {
			return nil, nil, nil
		}
		old.Times = merged
		p = old
	default: // this host's schedule has a text form, which replaces the list of times
		_ = c.carryOver(ctx, &p, now) // record the text even if the missed times cannot be read
	}
	if value, err = json.Marshal(p); bytes.Equal(value, known.Value) {
		return nil, disagreement, nil
	}
	return value, disagreement, err
}

// carryOver copies the stored schedule's missed times to p, which replaces it. Readers compute missed times from the stored schedule, so a
// night that was missed in an outage would vanish if the service returned with another schedule.
//
// But the stored schedule is only the one that was written last. While hosts disagree, its host may have left long ago, and its times are
// then not missed. So a time after the last run counts only if it is in both schedules, or if it passed before the hosts switched.
//
// A change can also lose a time without an outage. Say a job is moved from 03:00 to 22:00 at 02:00, and moved back at 10:00. Neither
// schedule has missed a time, but the job has not run. So p.Dropped keeps 03:00, which is missed if it passes and the schedule then changes
// again before it has had a time of its own.
func (c *call) carryOver(ctx context.Context, p *spec, now time.Time) error {
	k, err := readJob(ctx, c.st, c.job)
	if err != nil || k == nil {
		return err
	}
	old, unreadable := k.spec.schedule()
	if c.replicas == nil || unreadable != nil { // Do learns of a change only when it is next called, so it cannot tell when that was
		p.Missed = last(k.missedBefore(c.schedule, time.Time{}, now), maxNoted)
		return nil //nolint:nilerr // an unreadable schedule is replaced
	}
	switched, kept := k.switchTime(old, now)
	p.Alone = !kept
	if hasNoTimeBetween(c.schedule, switched, now) { // otherwise a replica has already handled a time of the new schedule
		p.Dropped = old.Next(now).UTC()
	}
	// Somebody may only have tried the stored schedule, next to a replica that kept ours and has since restarted.
	if k.spec.Was == p.plan() && !k.spec.Alone && hasNoTimeBetween(c.schedule, k.spec.Since, now) {
		switched = time.Time{}
	}
	p.Missed = k.missedBefore(c.schedule, switched, now)

	// The latest time may be too recent to be listed as missed. It is lost, unless the new schedule has a time coming up in its place.
	at, _, _ := schedule.Latest(old, now) // at is zero if the schedule has no earlier time
	if at.After(k.spec.Since) && at.Before(switched) && !k.hasRunFrom(at, now) && !isClosest(old, at, c.schedule.Next(now)) {
		p.Missed = append(p.Missed, at.UTC())
	}
	switch dropped := k.spec.Dropped; {
	case dropped.IsZero(), k.hasBegunSince(k.spec.Since), !hasNoTimeBetween(old, k.spec.Since, now):
	case dropped.After(now):
		p.Dropped = dropped
	case dropped.Before(switched):
		p.Missed = append(p.Missed, dropped)
		why := "the schedule was changed before this time, and changed again before the job had run"
		p.Gaps = p.Gaps.with(gap{From: dropped, To: dropped, Why: head(why, detailOf(c.st).text)}, c.schedule, detailOf(c.st).gaps)
	}
	if k.ledger != nil { // it accounts for all times since its start
		p.Missed = slices.DeleteFunc(p.Missed, k.ledger.Start.Before)
	}
	p.Missed = last(slices.CompactFunc(p.Missed, time.Time.Equal), maxNoted)
	return nil
}

// hasNoTimeBetween reports whether s has no time in the interval (from, now]. It returns false if from is zero, which means unknown.
func hasNoTimeBetween(s Schedule, from, now time.Time) bool {
	next := s.Next(from.In(now.Location()))
	return !from.IsZero() && (next.IsZero() || next.After(now))
}

// switchTime returns since when a live replica has had a schedule other than the stored one, or zero if a replica does not say. A replica
// stores its schedule whenever its announcement changes, so it cannot have disagreed with the stored one for longer than that.
// The result kept reports whether a live replica still has the stored schedule.
func (k *jobKeys) switchTime(stored Schedule, now time.Time) (switched time.Time, kept bool) {
	switched, times := now, hashDigest(schedule.Fingerprint(stored))
	for _, p := range peersIn(k.listing) {
		switch {
		case !p.has(k.name):
		case p.schedules[hashJob(k.name)] == times:
			kept = true
		case p.Since.Before(switched):
			switched = p.Since
		}
	}
	return switched, kept
}

// missedBefore returns the sorted missed times that still count when s replaces the stored schedule. The argument switched is when the
// hosts began to use s, or zero if that is unknown.
func (k *jobKeys) missedBefore(s Schedule, switched, now time.Time) []time.Time {
	j := k.job(now)
	present, _, _ := schedule.TimeOfStart(s, now) // the current time is left out, because its run may have just started
	for _, r := range j.Runs {
		if !r.ByHand && r.At.Before(now) && !r.At.Equal(present) {
			switched = later(switched, r.At)
		}
	}
	missed := slices.DeleteFunc(j.Missed, func(t time.Time) bool {
		certain := t.Before(switched) || slices.ContainsFunc(k.spec.Missed, t.Equal)
		return !certain && (t.Equal(present) || !hasTime(s, t.In(now.Location())))
	})
	if t := k.spec.lastCarried(); !t.IsZero() && !k.hasRunFrom(t, now) && !slices.ContainsFunc(missed, t.Equal) { // too recent to be listed
		missed = append(missed, t)
		slices.SortFunc(missed, time.Time.Compare)
	}
	return missed
}
