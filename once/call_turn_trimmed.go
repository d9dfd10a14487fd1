package once

import (
	"errors"
	"fmt"
)

// A store with a size limit (store.Capabilities.MaxTotal) deletes old records and outputs of all jobs when it runs low on space. It keeps
// at least each job's last two records and its last success. A time whose record was deleted is neither run again nor shown as missed. If
// the members of other jobs use up all the space, a call waits until some have left. If the store has no room for another job, the new
// job's calls fail with store.ErrTooLarge.

// wasTrimmed reports whether the call's record may have been deleted to make room. It considers only the keptRuns scheduled times up to
// spec.Trimmed, so that a clock that was once far ahead does not block the job.
func (t *turn) wasTrimmed(js jobState) bool {
	if t.precedesAllRecords(js) {
		return true
	}
	at := t.at
	if t.schedule == nil || at.After(js.trimmed) {
		return false
	}
	at = at.In(t.opts.Clock().Location())
	for range keptRuns {
		at = t.schedule.Next(at)
		if at.IsZero() || at.After(js.trimmed) {
			return true
		}
	}
	return false
}

// precedesAllRecords reports whether this host's clock is so far behind that the job has only kept records of later times. If this host has
// written all of them, its clock was ahead and has been corrected, so the job must go on.
func (t *turn) precedesAllRecords(js jobState) (foreign bool) {
	if t.next.IsZero() || len(js.scheduled) < keptRuns {
		return false
	}
	for _, e := range js.scheduled {
		switch r, err := decode(t.job, e); {
		case err != nil, r.ByHand:
		case r.At.Before(t.next): // even a time after ours may come from a more frequent schedule
			return false
		case r.hostName() != t.opts.Host:
			foreign = true
		}
	}
	return foreign
}

// keptAtLeast is the number of records per job that every store keeps, even when it is full.
const keptAtLeast = 2

// wasDisplaced reports whether the records of later runs may have evicted the call's record before the call saw its result. The run may
// have succeeded, so it must not count as lost. wasTrimmed misses this case if the schedule was never stored, or has been replaced since.
func (t *turn) wasDisplaced(js jobState) bool {
	if t.seen.revision <= inherited || t.seen.record.State == Done {
		return false
	}
	kept := keptRuns
	if t.st.Capabilities().MaxTotal != 0 {
		kept = keptAtLeast
	}
	for _, e := range js.scheduled {
		if e.Created > t.seen.revision {
			kept--
		}
	}
	return kept <= 0
}

// endTrimmed ends a call whose record has been deleted to make room. It returns ErrMissed unless the call saw the run succeed.
func (t *turn) endTrimmed() error {
	if r := t.seen.record; r.State == Done {
		t.last = r
		return nil
	}
	advice := "compare the clocks of the hosts; if the later times came from a wrong clock, delete the job's records"
	if t.seen.revision != 0 {
		advice = "see the log of " + t.seen.record.Member + " for the result"
	}
	err := &missedTimeError{
		err: fmt.Errorf("%w for %s: the job has run for later times, and the store no longer has a record for this time", ErrMissed, stamp(t.at)),
	}
	err.add(errors.New(advice))
	return err
}
