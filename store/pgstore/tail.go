package pgstore

import (
	"slices"
	"strings"

	"github.com/tenure-go/tenure/store"
)

// Limits of a tail. A watch that lags further behind reads the log.
const (
	maxTail      = 1024
	maxTailBytes = 8 << 20
)

// tail holds the latest changes for the watches of a store, and wakes only the watches that a change
// concerns. Store.mu guards it.
//
// A watch is either running or parked. While it is parked, the tail owns its waiter:
//
//	event                                 a parked waiter
//	a change under its prefix             is woken, and has not seen the change
//	any other change                      has seen it, so that it never lags behind the tail
//	its progress report is due            is woken
//	the tail restarts, or the feed ends   is woken
type tail struct {
	from    store.Revision // the tail begins after this revision
	upto    store.Revision // the tail is complete up to this revision
	changes []store.Changes
	bytes   int
	waiters map[*waiter]struct{}
}

// waiter is the position of a watch.
type waiter struct {
	prefix string
	seen   store.Revision // the watch has all changes under its prefix up to here
	due    store.Revision // the watch reports progress at this revision
	woken  chan struct{}
}

// park registers a waiter. It returns false if the tail already has news for it.
func (t *tail) park(w *waiter) bool {
	if t.upto > w.seen || t.upto >= w.due {
		return false
	}
	w.woken = make(chan struct{})
	t.waiters[w] = struct{}{}
	return true
}

func (t *tail) wake(w *waiter) {
	close(w.woken)
	delete(t.waiters, w)
}

func (t *tail) wakeAll() {
	for w := range t.waiters {
		t.wake(w)
	}
}

// restart empties the tail, which then begins after a revision.
func (t *tail) restart(at store.Revision) {
	t.wakeAll()
	*t = tail{from: at, upto: at, waiters: map[*waiter]struct{}{}}
}

// add adds the next changes, after which the tail is complete up to a revision.
func (t *tail) add(upto store.Revision, changes ...store.Changes) {
	if upto <= t.upto {
		return
	}
	t.upto = upto
	t.changes = append(t.changes, changes...)
	for _, ch := range changes {
		t.bytes += size(ch)
	}
	for len(t.changes) > maxTail || t.bytes > maxTailBytes {
		t.bytes -= size(t.changes[0])
		t.from, t.changes = t.changes[0].Revision, t.changes[1:]
	}
	for w := range t.waiters {
		if upto >= w.due || slices.ContainsFunc(changes, w.wants) {
			t.wake(w)
		} else {
			w.seen = max(w.seen, upto)
		}
	}
}

// since returns the changes after a revision. ok is false if some of them are gone.
func (t *tail) since(rev store.Revision) (changes []store.Changes, ok bool) {
	i := len(t.changes)
	for i > 0 && t.changes[i-1].Revision > rev {
		i--
	}
	return t.changes[i:], rev >= t.from
}

func (w *waiter) wants(ch store.Changes) bool {
	return slices.ContainsFunc(ch.Events, func(ev store.Event) bool { return strings.HasPrefix(ev.Entry.Key, w.prefix) })
}

func size(ch store.Changes) (n int) {
	for _, ev := range ch.Events {
		n += len(ev.Entry.Key) + len(ev.Entry.Value)
	}
	return n
}
