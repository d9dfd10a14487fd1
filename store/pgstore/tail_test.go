package pgstore

import (
	"testing"

	"github.com/tenure-go/tenure/store"
)

func TestAChangeWakesOnlyItsWatches(t *testing.T) {
	t.Parallel()
	var tl tail
	tl.restart(0)
	write := func(key string) {
		tl.add(tl.upto+1, store.Changes{Revision: tl.upto + 1, Events: []store.Event{{Entry: store.Entry{Key: key}}}})
	}
	woken := func(w *waiter) bool {
		select {
		case <-w.woken:
			return true
		default:
			return false
		}
	}
	const never = 10 * maxTail
	a, b, reporter := &waiter{prefix: "a/", due: never}, &waiter{prefix: "b/", due: never}, &waiter{prefix: "c/", due: 5}
	if !tl.park(a) || !tl.park(b) || !tl.park(reporter) {
		t.Fatal("an empty tail has news")
	}
	for range 2 * maxTail {
		if write("other"); woken(a) || woken(reporter) != (tl.upto >= 5) {
			t.Fatalf("revision %d has woken the wrong watches", tl.upto)
		}
	}
	write("a/1")
	if got, ok := tl.since(a.seen); !woken(a) || woken(b) || !ok || len(got) != 1 || tl.park(a) {
		t.Errorf("after a change for a: woken %v and %v; %d changes, complete: %v", woken(a), woken(b), len(got), ok)
	}
	tl.restart(tl.upto + 1)
	if _, ok := tl.since(b.seen); !woken(b) || ok {
		t.Errorf("after a gap: woken %v, complete %v", woken(b), ok)
	}
}
