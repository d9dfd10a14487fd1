package store

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/storectx/hiddenkeys"
)

// Batch is one set of changes that Follow yields.
type Batch struct {
	Changes
	// Listed is true if this batch comes from a List rather than from the watch. The first batch holds every entry as an event. A later
	// listed batch holds only the differences from the last known state, so changes in between may have been missed. The events of a listed
	// batch are sorted by key.
	Listed bool
	// Since is the revision up to which earlier batches had reported everything.
	Since Revision
}

const (
	followListTimeout = 10 * time.Second
	followBackoffMin  = 20 * time.Millisecond
	followBackoffMax  = time.Second // jitter can add up to half of this
)

// Follow yields the entries under prefix, and then every change to them, until ctx ends. It lists the entries and watches from the revision
// of that list. A broken watch is resumed from where it ended. If the store has compacted the history since then, Follow lists again,
// because resuming from the compaction's revision would miss earlier deletions.
//
// The last element is an error: the context's, [ErrClosed], [ErrUnsupported] or [ErrInvalid]. After any other error Follow retries, with
// exponential backoff and jitter. It passes these errors to report, which may be nil and must not block.
func Follow(ctx context.Context, st Store, prefix string, report func(error)) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) {
		ctx := hiddenkeys.WithKeys(ctx)
		f := follower{st: st, prefix: prefix, known: map[string]Revision{}}
		f.pauses = retry.Backoff{Min: followBackoffMin, Max: followBackoffMax, Jitter: retry.Around}
		for {
			err := f.run(ctx, yield)
			switch {
			case err == nil:
				return // the consumer has stopped
			case ctx.Err() != nil:
				yield(Batch{}, ctx.Err())
				return
			case errors.Is(err, ErrClosed), errors.Is(err, ErrUnsupported), errors.Is(err, ErrInvalid):
				yield(Batch{}, err)
				return
			case errors.Is(err, ErrCompacted):
				f.listed = false
			}
			if report != nil {
				report(err)
			}
			if !retry.Sleep(ctx, f.pauses.Next()) {
				yield(Batch{}, ctx.Err())
				return
			}
		}
	}
}

type follower struct {
	st     Store
	prefix string
	listed bool     // the map known is complete as of rev, so no new List is needed
	rev    Revision // revision up to which all changes have been seen
	known  map[string]Revision
	pauses retry.Backoff
}

// run lists if necessary, and then watches. It returns nil when the consumer has stopped.
func (f *follower) run(ctx context.Context, yield func(Batch, error) bool) error {
	if !f.listed {
		batch, err := f.list(ctx)
		if err != nil {
			return err
		}
		f.listed = true
		if !yield(batch, nil) {
			return nil
		}
	}
	for ch, err := range f.st.Watch(ctx, f.prefix, f.rev) {
		if err != nil {
			return err
		}
		f.pauses.Reset()
		for _, ev := range ch.Events {
			if ev.Deleted {
				delete(f.known, ev.Entry.Key)
			} else {
				f.known[ev.Entry.Key] = ev.Entry.Modified
			}
		}
		since := f.rev
		f.rev = max(f.rev, ch.Revision)
		if !yield(Batch{Changes: ch, Since: since}, nil) {
			return nil
		}
	}
	return ErrUnavailable // the watch ended without an error
}

func (f *follower) list(ctx context.Context) (Batch, error) {
	ctx, cancel := context.WithTimeout(ctx, followListTimeout)
	defer cancel()
	l, err := f.st.List(ctx, Prefix(f.prefix))
	if err != nil {
		return Batch{}, err
	}
	batch := Batch{Revision: l.Revision, Listed: true, Since: f.rev}
	now := make(map[string]Revision, len(l.Entries))
	for _, e := range l.Entries {
		now[e.Key] = e.Modified
		if f.known[e.Key] != e.Modified {
			batch.Events = append(batch.Events, Event{Entry: e})
		}
	}
	for key := range f.known {
		if _, ok := now[key]; !ok {
			batch.Events = append(batch.Events, Event{Deleted: true, Entry: Entry{Key: key, Modified: l.Revision}})
		}
	}
	slices.SortFunc(batch.Events, func(a, b Event) int { return strings.Compare(a.Entry.Key, b.Entry.Key) })
	f.known, f.rev = now, l.Revision
	return batch, nil
}
