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
	disagreement, err := register(ctx, c.st, c.job, c.schedule, c.opts.Host, c.opts.Clock(), known)
	if d := failover.DelayOf(err); d != nil {
		return max(d.Left(), time.Second)
	}
	c.warn(disagreement)
	if ctx.Err() == nil {
		c.warn(err)
	}
	return 0
}

// register stores a job's schedule, unless it is already stored. The argument known is the stored schedule as last read, or nil. The result
// disagreement is a warning if the store had a different schedule. Neither result keeps the job from running.
func register(ctx context.Context, st store.Store, job string, s Schedule, host string, now time.Time, known *store.Entry) (disagreement, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	key := keyspace.JobSpecKey(job)
	for range 3 { // retry, because other hosts start at the same moment
		var value []byte
		if value, disagreement, err = nextSpec(ctx, st, job, s, host, now, known); err != nil || value == nil {
			break
		}
		tx := compareAndSwap(key, known, value)
		var res store.Result
		if res, err = tenure.Data(st).Commit(ctx, tx); errors.Is(err, store.ErrConflict) {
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
func nextSpec(ctx context.Context, st store.Store, job string, s Schedule, host string, now time.Time, known *store.Entry) (value []byte, disagreement, err error) {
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
		disagreement = fmt.Errorf("this host has %v, but host %q has recorded %v; while hosts disagree, the job runs at the earlier of two "+
			"neighboring times; if you have just changed the schedule on all hosts, ignore this warning", p, old.Host, old)
		p.Was, p.Contested = old.plan(), old.contests(p.plan(), host)
		p.Missed, err = missedBefore(ctx, st, job, s, now)
		if err != nil {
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
		p.Missed, _ = missedBefore(ctx, st, job, s, now) // record the text even if the missed times cannot be read
	}
	if value, err = json.Marshal(p); bytes.Equal(value, known.Value) {
		return nil, disagreement, nil
	}
	return value, disagreement, err
}

// missedBefore returns the missed times to carry over when s replaces the stored schedule. The hosts switched schedules at some unknown
// moment after the last run. So a time after that run counts as missed only if it is in both schedules.
func missedBefore(ctx context.Context, st store.Store, job string, s Schedule, now time.Time) ([]time.Time, error) {
	found, err := readJobs(ctx, st, job)
	if err != nil || found[job] == nil {
		return nil, err
	}
	j := found[job].job(now)
	present, _, _ := schedule.TimeOfStart(s, now) // the current time is left out, because its run may have just started
	var lastRun time.Time
	for _, r := range j.Runs {
		if !r.ByHand && r.At.Before(now) && !r.At.Equal(present) {
			lastRun = r.At
		}
	}
	return last(slices.DeleteFunc(j.Missed, func(t time.Time) bool {
		certain := t.Before(lastRun) || slices.ContainsFunc(found[job].spec.Missed, t.Equal)
		return !certain && (t.Equal(present) || !hasTime(s, t.In(now.Location())))
	}), maxNoted), nil
}
