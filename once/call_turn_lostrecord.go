package once

import (
	"context"
	"errors"
	"time"

	"github.com/tenure-go/tenure/store"
)

// seenRecord is the newest record of the scheduled time that a call has seen. A store can forget a
// record, for example when Redis restarts. The job has begun all the same.
type seenRecord struct {
	record   Record
	revision store.Revision // the last one at which the store had the record; 0: the call has seen none
	since    time.Time      // when the call first saw this run in this state
}

// inherited is the revision of Options.Previous. Each record in a store has a higher one, because a seat comes first.
const inherited store.Revision = 1

// note remembers the record that the store had at a revision, unless a newer one or a success is known.
func (s *seenRecord) note(r Record, revision store.Revision) {
	if revision > s.revision && s.record.State != Done {
		if r.Token != s.record.Token || r.State != s.record.State {
			s.since = time.Now()
		}
		s.record, s.revision = r, revision
	}
}

// forgottenRecord returns a record that the call has seen and the store has lost. ok is false if there is
// none.
func (t *turn) forgottenRecord(ctx context.Context, js jobState) (r Record, ok bool, err error) {
	r, revision := t.seen.record, t.seen.revision
	switch {
	case revision == 0:
		return r, false, nil
	case r.State == Done || js.entry != nil:
		return r, r.State == Done && js.record.State != Done, nil
	case revision == inherited:
		return r, true, nil
	}
	var deleted bool
	err = store.Await(ctx, func(ctx context.Context) (err error) {
		deleted, err = t.wasDeleted(ctx, revision, js.revision)
		return err
	}, nil)
	return r, !deleted, err
}

// wasDeleted reports whether a commit between two revisions has deleted the record. A host deletes it if its
// term ends before the job begins. If the store cannot show that commit, the run counts as begun.
func (t *turn) wasDeleted(ctx context.Context, after, upTo store.Revision) (bool, error) {
	if after >= upTo {
		return false, nil
	}
	watching, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	for changes, err := range t.st.Watch(watching, t.key(), after) {
		timedOut := err != nil && watching.Err() != nil
		if timedOut || errors.Is(err, store.ErrCompacted) {
			break
		}
		if err != nil {
			return false, err
		}
		for _, ev := range changes.Events {
			if ev.Deleted && ev.Entry.Key == t.key() {
				return true, nil
			}
		}
		if changes.Revision >= upTo {
			break
		}
	}
	return false, ctx.Err()
}
