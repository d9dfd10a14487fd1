package once

import (
	"errors"
	"fmt"
)

// A store with store.Capabilities.MaxTotal deletes old records and outputs of all jobs when room is short. It keeps
// at least the last two records of each job, and its last success. A time whose record is gone neither runs
// again nor shows as missed. If the members of other jobs take all the room, a call waits until some have left. If
// the store has no room for one more job, the calls of the new job fail with store.ErrTooLarge.

// wasTrimmed reports whether the store may have deleted the call's record to make room. It looks back no further than a
// large store keeps records, so a clock that was far ahead does not block the job.
func (t *turn) wasTrimmed(js jobState) bool {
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

// keptAtLeast is how many records of a job every store keeps.
const keptAtLeast = 2

// wasDisplaced reports whether later runs may have pushed out a record before the call saw it succeed. The run may have succeeded,
// so it must not count as lost. wasTrimmed misses this case when the schedule was not recorded, or was replaced since.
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

// endTrimmed ends a call whose record was trimmed.
func (t *turn) endTrimmed() error {
	if r := t.seen.record; r.State == Done {
		t.last = r
		return nil
	}
	advice := "compare the clocks of the hosts"
	if t.seen.revision != 0 {
		advice = "see the log of " + t.seen.record.Member + " for the result"
	}
	err := &missedTimeError{
		err: fmt.Errorf("%w for %s: the job has run for later times, and the store keeps no record of this one", ErrMissed, stamp(t.at)),
	}
	err.add(errors.New(advice))
	return err
}
