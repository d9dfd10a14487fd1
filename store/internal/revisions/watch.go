package revisions

import (
	"context"
	"errors"
	"iter"

	"github.com/tenure-go/tenure/store"
)

// errMoved ends a watch if the revision offset has changed since it began, or if its store is closed.
var errMoved = errors.New("the revision base changed")

// Watch implements store.Store.
func (s *Store) Watch(ctx context.Context, prefix string, after store.Revision) iter.Seq2[store.Changes, error] {
	return func(yield func(store.Changes, error) bool) {
		k, epoch, err := s.begin(ctx, after)
		if err != nil {
			yield(store.Changes{}, err)
			return
		}
		watching, end := context.WithCancelCause(ctx)
		defer end(nil)
		defer context.AfterFunc(epoch, func() { end(errMoved) })()
		for ch, err := range s.raw.Watch(watching, prefix, k.own(after)) {
			switch {
			case err == nil:
				ch = k.changes(ch)
				s.noteRevision(ch.Revision, 0)
				if !s.agrees(k, func(m memory) bool { return m.watched(ch.Events) }) {
					yield(store.Changes{}, store.ErrCompacted) // the consumer then lists again, which triggers Store.repair
					return
				}
				s.noteOrders(k, func(m *orderMemory) { m.watched(ch.Events) })
			case ctx.Err() == nil && errors.Is(context.Cause(watching), errMoved) && errors.Is(err, context.Canceled):
				err = context.Cause(epoch)
			default:
				_ = s.failed(err)
			}
			if !yield(ch, err) {
				return
			}
		}
	}
}

// begin returns the record for a new watch, and a context (the "epoch") that ends when the store's history changes. If a request has failed
// since the last reply, begin rereads the record first. The store may have gone back since then, and a watch that starts at a revision in
// the store's future would report nothing.
func (s *Store) begin(ctx context.Context, after store.Revision) (known, context.Context, error) {
	s.mu.Lock()
	if s.requestFailed {
		s.fresh = false
	}
	s.mu.Unlock()
	if _, err := s.steady(ctx); err != nil {
		return known{}, nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if after != 0 && after < s.known.start() || after > s.high && after <= s.highBeforeLoss {
		return known{}, nil, store.ErrCompacted // the start revision is from before a loss
	}
	return s.known, s.epoch, nil
}

// changes adds the revision offset to the revisions in ch, and drops the events of this package's keys. It copies the events, because the
// store may share them with other watches.
func (k known) changes(ch store.Changes) store.Changes {
	shown := store.Changes{Revision: ch.Revision + k.Base}
	for _, ev := range ch.Events {
		if !isReserved(ev.Entry.Key) {
			shown.Events = append(shown.Events, store.Event{Deleted: ev.Deleted, Entry: k.raise(ev.Entry)})
		}
	}
	return shown
}
