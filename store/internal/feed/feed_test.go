package feed

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/store"
)

// world is a log with one change for each revision, and its tail.
type world struct {
	Tail
	lock      sync.Mutex
	log       []store.Changes
	compacted store.Revision
	reads     int
}

// write appends a change to the log alone.
func (w *world) write(key string, size int) store.Changes {
	w.lock.Lock()
	defer w.lock.Unlock()
	ch := store.Changes{Revision: store.Revision(len(w.log) + 1), Events: []store.Event{{Entry: store.Entry{Key: key, Value: make([]byte, size)}}}}
	w.log = append(w.log, ch)
	return ch
}

func (w *world) put(key string) (watched bool) {
	ch := w.write(key, 0)
	return w.Add(ch.Revision, ch)
}

func (w *world) read(_ context.Context, after store.Revision) (Page, error) {
	w.lock.Lock()
	defer w.lock.Unlock()
	if w.reads++; after < w.compacted {
		return Page{}, store.ErrCompacted
	}
	now := store.Revision(len(w.log))
	upto := min(after+100, now)
	return Page{Changes: w.log[min(after, now):upto], Upto: upto, Now: now}, nil
}

// consumer is a watch that waits until the test takes its steps.
type consumer struct {
	steps chan store.Changes
	err   error
}

func (w *world) watch(t *testing.T, prefix string, after store.Revision) *consumer {
	c := &consumer{steps: make(chan store.Changes)}
	go func() {
		c.err = w.Watch(t.Context(), prefix, after, w.read, func(ch store.Changes) error {
			select {
			case c.steps <- ch:
			case <-t.Context().Done():
			}
			return nil
		})
	}()
	synctest.Wait()
	return c
}

// take returns the revisions of all steps that are ready. Those of progress reports are negative.
func (c *consumer) take() (revs []store.Revision) {
	for {
		synctest.Wait()
		select {
		case ch := <-c.steps:
			if len(ch.Events) == 0 {
				ch.Revision = -ch.Revision
			}
			revs = append(revs, ch.Revision)
		default:
			return revs
		}
	}
}

func (c *consumer) expect(t *testing.T, want ...store.Revision) {
	t.Helper()
	if got := c.take(); !slices.Equal(got, want) {
		t.Fatalf("got the steps %v, want %v; error: %v", got, want, c.err)
	}
}

func TestAChangeWakesOnlyItsWatches(t *testing.T) {
	t.Parallel()
	var w world
	woken := func(x *watch) bool { return x.woken == nil }
	const never = 10 * MaxChanges
	a, b, reporter := &watch{prefix: "a/", due: never}, &watch{prefix: "b/", due: never}, &watch{prefix: "c/", due: 5}
	for _, x := range []*watch{a, b, reporter} {
		if w.watches.add(x); !w.park(x) {
			t.Fatal("an empty tail has news")
		}
	}
	for range 2 * MaxChanges {
		if w.put("a") || woken(a) || woken(reporter) != (w.upto >= 5) {
			t.Fatalf("revision %d has woken the wrong watches", w.upto)
		}
	}
	watched := w.put("a/1")
	if p, ok := w.since(a.seen); !watched || !woken(a) || woken(b) || !ok || len(p.Changes) != 1 || w.park(a) {
		t.Errorf("after a change for a: woken %v and %v; %d changes, complete: %v", woken(a), woken(b), len(p.Changes), ok)
	}
	w.Restart(w.upto + 1)
	if _, ok := w.since(b.seen); !woken(b) || ok {
		t.Errorf("after a gap: woken %v, complete %v", woken(b), ok)
	}
}

func TestProgress(t *testing.T) {
	t.Parallel()
	for catchUp, want := range map[bool][2][]store.Revision{
		false: {{1}, {-5}},
		true:  {{1, -2}, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := world{ReportCatchUp: catchUp}
			w.put("a")
			w.put("b")
			w.watch(t, "a", 0).expect(t, want[0]...)
			quiet, future := w.watch(t, "quiet", 0), w.watch(t, "quiet", 5)
			quiet.expect(t, -2)
			for range ProgressEvery - 1 {
				w.put("b")
				synctest.Wait()
			}
			quiet.expect(t)
			future.expect(t, want[1]...)
			w.put("b")
			quiet.expect(t, -2-ProgressEvery)
			if w.reads != 3 {
				t.Errorf("3 watches have read the log %d times", w.reads)
			}
		})
	}
}

func TestAWatchBehindTheTailReadsTheLog(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var w world
		slow, lost := w.watch(t, "", 0), w.watch(t, "", 0)
		for range 3 {
			ch := w.write("k", MaxBytes/2)
			w.Add(ch.Revision, ch)
		}
		if n, bytes := w.Size(); n != 1 || bytes != MaxBytes/2+1 {
			t.Errorf("the tail has %d changes of %d bytes", n, bytes)
		}
		slow.expect(t, 0, 1, 2, 3)
		w.compacted = 1
		if lost.expect(t, 0); !errors.Is(lost.err, store.ErrCompacted) {
			t.Errorf("the watch ended with %v", lost.err)
		}
	})
}

func TestAWatchReadsTheLogForAnOutline(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var w world
		outline := func(key string) store.Changes {
			rev := w.write(key, 1).Revision
			return store.Changes{Revision: rev, Events: []store.Event{Outline(rev, key, store.NoLease)}}
		}
		bystander := w.watch(t, "b", 0)
		bystander.expect(t, 0)
		late := w.watch(t, "a", 0) // it begins after the reader has asked what is missing
		late.expect(t, 0)
		ch := outline("a")
		w.Add(ch.Revision, ch)
		if got := <-late.steps; got.Revision != 1 || len(got.Events[0].Entry.Value) != 1 {
			t.Errorf("the watch has yielded %+v", got)
		}
		w.put("b")
		bystander.expect(t, 2)
		if w.reads != 3 {
			t.Errorf("%d reads of the log; want one for each start, and one for the value", w.reads)
		}
		if keys := Missing(w.Wants, outline("a/1"), outline("c"), outline("a/1"), w.write("b", 1)); !slices.Equal(keys, []string{"a/1"}) {
			t.Errorf("the reader has to fetch %q", keys)
		}

		w.log[0] = ch
		if c := w.watch(t, "a", 0); len(c.take()) > 0 || !errors.Is(c.err, store.ErrCompacted) {
			t.Errorf("with an outline in the log, the watch has ended with %v", c.err)
		}
	})
}

func TestEndEndsAllWatches(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var w world
		parked, busy := w.watch(t, "a", 0), w.watch(t, "b", 0)
		parked.expect(t, 0)
		w.put("b")
		w.End(store.ErrCompacted)
		w.End(store.ErrClosed)
		busy.expect(t, 0) // and not the change, which the store may have lost
		for _, c := range []*consumer{parked, busy, w.watch(t, "", 0)} {
			if !errors.Is(c.err, store.ErrCompacted) {
				t.Errorf("a watch ended with %v", c.err)
			}
		}
		if len(w.watches) > 0 || len(w.parked) > 0 {
			t.Errorf("the tail keeps %v and %v", w.watches, w.parked)
		}
	})
}

// The reader is late, repeats changes and restarts, while watches begin anywhere and take their time.
func TestEveryWatchGetsItsChangesOnceAndInOrder(t *testing.T) {
	round.Also(t, "simulations")
	t.Parallel()
	seeds.Each(t, seeds.Count(round.Size(20, 500)), func(t *testing.T, seed uint64) {
		synctest.Test(t, func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			keys := []string{"", "a", "a/", "a/1", "ab", "b"}
			w := world{ReportCatchUp: seed%2 == 0}
			var checks []func()
			fill := func() {
				w.Add(store.Revision(len(w.log)), w.log[max(0, int(w.Upto())-r.IntN(3)):]...)
				synctest.Wait()
			}
			for range 200 {
				switch r.IntN(10) {
				case 0:
					prefix, after := keys[r.IntN(len(keys))], store.Revision(r.IntN(len(w.log)+10))
					c := w.watch(t, prefix, after)
					checks = append(checks, func() {
						fill()
						var want []store.Revision
						for _, ch := range w.log {
							if ch.Revision > after && strings.HasPrefix(ch.Events[0].Entry.Key, prefix) {
								want, after = append(want, ch.Revision), ch.Revision
							}
						}
						if got := slices.DeleteFunc(c.take(), func(rev store.Revision) bool { return rev <= 0 }); !slices.Equal(got, want) {
							t.Fatalf("seed %d, prefix %q: got %v, want %v", seed, prefix, got, want)
						}
					})
				case 1:
					w.Restart(store.Revision(len(w.log)))
				case 2, 3:
					fill()
				case 4:
					if len(checks) > 0 {
						checks[r.IntN(len(checks))]()
					}
				default:
					w.write(keys[1+r.IntN(len(keys)-1)], 0)
				}
			}
			for _, check := range checks {
				check()
			}
		})
	})
}

func BenchmarkAdd(b *testing.B) {
	for _, n := range []int{1, 10_000} {
		b.Run(fmt.Sprint(n, " other watches"), func(b *testing.B) {
			var t Tail
			for i := range n {
				w := &watch{prefix: fmt.Sprintf("elections/%d/", i), due: 1 << 60}
				t.watches.add(w)
				t.park(w)
			}
			ch := store.Changes{Events: []store.Event{{Entry: store.Entry{Key: "elections/other/seat"}}}}
			for b.Loop() {
				ch.Revision++
				t.Add(ch.Revision, ch)
			}
		})
	}
}
