package revisions

import (
	"cmp"
	"context"
	"errors"
	"iter"

	"github.com/tenure-go/tenure/store"
)

// errMoved ends a watch if the revision offset has changed since it began, or if its store is closed.
var errMoved = errors.New("the revision base changed")

// errFounded ends a watch that began before the store was founded.
var errFounded = errors.New("the store was founded")

// Watch implements store.Store.
//
// A reader leaves an empty store alone, so its watch can begin before the founding sets the offset. Nothing is lost then, so the watch
// continues from the same place with the new offset.
func (s *Store) Watch(ctx context.Context, prefix string, after store.Revision) iter.Seq2[store.Changes, error] {
	return func(yield func(store.Changes, error) bool) {
		k, epoch, err := s.begin(ctx, after)
		for from := k.own(after); err == nil; {
			from, err = s.watch(ctx, epoch, k, prefix, from, yield)
			if err == nil {
				return
			}
			if errors.Is(err, errFounded) {
				k, epoch, err = s.begin(ctx, 0)
			}
		}
		yield(store.Changes{}, err)
	}
}

// watch yields the changes after the store's own revision from, with the offset of k. It returns the own revision that it has reached, and
// the error that ended it. The error is nil if the consumer has stopped.
func (s *Store) watch(ctx, epoch context.Context, k known, prefix string, from store.Revision, yield func(store.Changes, error) bool) (store.Revision, error) {
	watching, end := context.WithCancelCause(ctx)
	defer end(nil)
	defer context.AfterFunc(epoch, func() { end(errMoved) })()
	for raw, err := range s.raw.Watch(watching, prefix, from) {
		if ctx.Err() == nil && errors.Is(context.Cause(watching), errMoved) && errors.Is(err, context.Canceled) {
			return from, cmp.Or(s.checkFounding(ctx, k), context.Cause(epoch))
		}
		if err != nil {
			_ = s.failed(err)
			return from, err
		}
		ch := k.changes(raw)
		if len(ch.Events) > 0 {
			if err := s.checkFounding(ctx, k); err != nil {
				return from, err
			}
		}
		s.noteRevision(ch.Revision, 0)
		if !s.agrees(k, func(m memory) bool { return m.watched(ch.Events) }) {
			return from, store.ErrCompacted // the consumer then lists again, which triggers Store.repair
		}
		s.noteOrders(k, func(m *orderMemory) { m.watched(ch.Events) })
		from = raw.Revision
		if !yield(ch, nil) {
			break
		}
	}
	return from, nil
}

// checkFounding returns errFounded if k is from a server's store without a record, and the store has been founded since.
func (s *Store) checkFounding(ctx context.Context, k known) error {
	if s.server == nil || k.at != 0 {
		return nil
	}
	if err := s.read(ctx); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch now := s.known; {
	case now.at == 0:
		return nil
	case now.First || now.Base == k.Base:
		return errFounded
	}
	return store.ErrCompacted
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
