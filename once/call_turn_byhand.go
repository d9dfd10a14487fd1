package once

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// runByHand starts a manual run. It first chooses the key under which the run is recorded.
func (t *turn) runByHand(ctx context.Context, js jobState) (err error) {
	if js.withdrawn {
		return errStopped
	}
	if t.isLate() {
		return t.missedError(js)
	}
	at, prefix, entries := t.at, keyspace.HandRunsOf(t.job), js.byHand
	var before Record // the previous run for this time, in the state that users see
	if t.again {
		r, err := t.recordOf(entryOf(js.scheduled, keyOf(t.job, at)))
		if err != nil {
			return err
		}
		if r.awaitsCommand() {
			l, err := t.awaitList(ctx, store.Keys(keyspace.MemberKey(r.Member)), nil)
			if err != nil {
				return err
			}
			r = r.judge(t.job, &l)
		}
		if r.State != Done && !r.marks.DetachedAlive {
			before = r
			prefix, entries = keyspace.RunsOf(t.job), js.scheduled
		}
	} else {
		if err := checkNoRetry(t.job, lastBegun(t.job, js.scheduled), t.now(), t.replicas != nil); err != nil {
			return err
		}
		at = t.now()
		for entryOf(entries, prefix+stamp(at)) != nil || entryOf(js.scheduled, keyOf(t.job, at)) != nil {
			at = at.Add(time.Millisecond)
		}
	}
	t.place, t.last.At = placeAt(prefix, at), at
	js.entry = entryOf(entries, prefix+stamp(at))
	js.record, err = t.recordOf(js.entry)
	if err != nil {
		return err
	}
	return t.run(ctx, js, cmp.Or(before, js.record))
}

// noteMadeUp notes in the job's stored schedule that a manual run has made up for the given missed time. Otherwise that time would show as
// missed again once this run's record is deleted.
func (t *turn) noteMadeUp(ctx context.Context, at time.Time) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), noteTimeout)
	defer cancel()
	key := keyspace.DataPrefix + keyspace.JobSpecKey(t.job)
	for range 3 { // retry, because a scheduler may be changing the spec concurrently
		l, err := t.st.List(ctx, store.Keys(key))
		if err != nil || l.Entry(key) == nil {
			return
		}
		p, err := decodeSpec(l.Entry(key).Value)
		isLast := at.Equal(p.LastMissed) && !at.Equal(p.MadeUp)
		if err != nil || !isLast && !slices.ContainsFunc(p.Missed, at.Equal) {
			return
		}
		if isLast {
			p.MadeUp = p.LastMissed
		}
		p.Missed = slices.DeleteFunc(p.Missed, at.Equal)
		res, err := t.st.Commit(ctx, compareAndSwap(key, l.Entry(key), keyspace.Encode(p)))
		if err != nil {
			t.warn(fmt.Errorf("%s may show as missed again when the record of this run is deleted: %w", stamp(at), err))
		}
		if err != nil || res.Committed {
			return
		}
	}
}

// recordOf decodes an entry, which may be nil.
func (c *call) recordOf(e *store.Entry) (Record, error) {
	if e == nil {
		return Record{}, nil
	}
	return decode(c.job, *e)
}
