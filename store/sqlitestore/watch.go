package sqlitestore

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/changes"
)

const (
	// A watch that lags this far behind reads the log itself, instead of having its changes
	// kept in memory.
	maxQueue      = 1024
	maxQueueBytes = 8 << 20

	// After so many revisions without a change, a watch reports its revision. So it can resume
	// from there when older history has been dropped.
	progressEvery = 1000
)

// watcher is one watch. It first reads the log. When it has seen as much as the feed, it is
// live, and gets its changes from the feed.
type watcher struct {
	prefix string
	after  store.Revision
	news   chan struct{}

	// Under Store.mu.
	live  bool
	queue []store.Changes
	bytes int
	upto  store.Revision // complete up to here, the queue included
	told  store.Revision // the last revision that was queued or yielded
	from  int64          // the number of the database, zero before there is one
	err   error
}

// Watch implements store.Store.
func (s database) Watch(ctx context.Context, prefix string, after store.Revision) iter.Seq2[store.Changes, error] {
	return changes.Sequence(func(tell func(store.Changes) error) error {
		after := max(after, 0)
		w := &watcher{prefix: prefix, after: after, upto: after, told: -1, news: make(chan struct{}, 1)}
		defer s.leave(w)
		return s.watch(ctx, w, func(ch store.Changes) error {
			if err := s.open(ctx); err != nil {
				return err
			}
			return tell(ch)
		})
	})
}

func (s *Store) watch(ctx context.Context, w *watcher, tell func(store.Changes) error) error {
	for {
		if err := s.catchUp(ctx, w, tell); err != nil {
			return err
		}
		for live := true; live; {
			var queue []store.Changes
			var err error
			queue, live, err = s.next(ctx, w)
			for _, ch := range queue {
				if err := tell(ch); err != nil {
					return err
				}
			}
			if err != nil {
				return err
			}
		}
	}
}

// catchUp reads the log until the feed serves the rest.
func (s *Store) catchUp(ctx context.Context, w *watcher, tell func(store.Changes) error) error {
	for {
		var p page
		err := s.read(ctx, s.readers, func(c *conn, st state) (err error) {
			if err := s.continues(&w.from, c.database, w.upto, st); err != nil {
				return err
			}
			p, err = changesAfter(c, st, w.prefix, w.upto)
			return err
		})
		if err != nil {
			return s.cutOff(w.from, err)
		}
		for _, ch := range p.changes {
			if err := tell(ch); err != nil {
				return err
			}
			w.told = ch.Revision
		}
		silent := w.told < p.upto && w.after <= p.upto
		if !s.join(w, p.upto) {
			continue
		}
		if silent {
			return tell(store.Changes{Revision: p.upto})
		}
		return nil
	}
}

// join makes w live if it has seen as much as the feed. If there is no feed, it starts one
// there.
func (s *Store) join(w *watcher, upto store.Revision) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	w.upto, w.told = upto, upto
	if s.open(context.Background()) != nil {
		return false // Close may already wait for the feeds
	}
	if s.feed == nil {
		s.startFeed(upto, w.from)
	}
	if w.from != s.feed.from { // one of them has not noticed the new database yet
		s.feed.wake()
		return false
	}
	if upto < s.feed.pos {
		return false
	}
	s.watchers[w] = struct{}{}
	w.live = true
	return true
}

// leave removes a watch, and ends the feed after the last one.
func (s *Store) leave(w *watcher) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.watchers, w)
	if len(s.watchers) == 0 && s.feed != nil {
		s.feed.cancel()
		s.feed = nil
	}
}

// next waits for changes. If the watch is no longer live, it must catch up after them.
func (s *Store) next(ctx context.Context, w *watcher) (queue []store.Changes, live bool, err error) {
	for {
		if err := s.open(ctx); err != nil {
			return nil, false, err
		}
		s.mu.Lock()
		queue, live, err = w.queue, w.live, w.err
		w.queue, w.bytes = nil, 0
		s.mu.Unlock()
		if len(queue) > 0 || !live || err != nil {
			return queue, live, err
		}
		select {
		case <-w.news:
		case <-ctx.Done():
		case <-s.done:
		}
	}
}

// deliver queues a page for every live watch, and moves the feed on. It reports whether any
// watch has got a change.
func (s *Store) deliver(f *feed, p page) (told bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.feed != f {
		return false // another feed has replaced this one
	}
	for w := range s.watchers {
		if w.live && w.upto < p.upto {
			before := len(w.queue)
			w.take(p)
			told = told || !w.live || len(w.queue) > before
		}
	}
	f.pos = p.upto
	return told
}

// take queues the changes of p. If they are too many, it queues none, and the watch reads them
// from the log.
func (w *watcher) take(p page) {
	queue, bytes := w.queue, w.bytes
	for _, ch := range p.changes {
		ch = changes.Under(ch, w.prefix)
		if ch.Revision <= max(w.upto, w.after) || len(ch.Events) == 0 {
			continue
		}
		queue = append(queue, ch)
		for _, ev := range ch.Events {
			bytes += len(ev.Entry.Value)
		}
	}
	if len(queue) > len(w.queue) && (len(queue) > maxQueue || bytes > maxQueueBytes) {
		w.live = false
		w.wake()
		return
	}
	if len(queue) > 0 {
		w.told = queue[len(queue)-1].Revision
	}
	if p.upto >= max(w.told, w.after)+progressEvery {
		queue = append(queue, store.Changes{Revision: p.upto})
		w.told = p.upto
	}
	w.queue, w.bytes, w.upto = queue, bytes, p.upto
	if len(queue) > 0 {
		w.wake()
	}
}

func (w *watcher) wake() {
	select {
	case w.news <- struct{}{}:
	default:
	}
}

// resyncWatches makes live watches read the log, after history was dropped faster than the feed could
// read it. There they find that it is gone.
func (s *Store) resyncWatches() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for w := range s.watchers {
		w.live = false
		w.wake()
	}
}

// abort ends the feed and its watches with an error.
func (s *Store) abort(f *feed, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.feed != f {
		return
	}
	s.feed = nil
	for w := range s.watchers {
		delete(s.watchers, w)
		w.live, w.err = false, err
		w.wake()
	}
}

// continues fails if a watch cannot go on: its database was replaced, or has lost revisions
// that the watch has seen.
func (s *Store) continues(from *int64, database int64, upto store.Revision, st state) error {
	if *from == 0 {
		*from = database
	}
	s.mu.Lock()
	seen := max(s.former, s.latest)
	s.mu.Unlock()
	if *from == database && (upto <= store.Revision(st.revision) || upto > store.Revision(seen)) {
		return nil
	}
	return fmt.Errorf("%w: sqlite file %s: was removed, replaced or restored while it was watched; list again", store.ErrCompacted, s.path)
}

// cutOff returns the error of a watch whose read has failed. If the database has gone, that is
// ErrCompacted, because the watch cannot resume in the next one.
func (s *Store) cutOff(from int64, err error) error {
	s.mu.Lock()
	gone := from != 0 && (s.last[0] == nil || s.databases != from)
	s.mu.Unlock()
	if gone && errors.Is(err, store.ErrUnavailable) && !errors.Is(err, store.ErrCompacted) {
		return fmt.Errorf("%w: %w", store.ErrCompacted, err)
	}
	return err
}
