package sqlitestore

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fsnotify/fsnotify"

	"github.com/tenure-go/tenure/store"
)

// fakeClock advances only when the test says so.
type fakeClock struct {
	name     string
	ofKernel string // empty: the kernel is unknown
	ahead    time.Duration
	t        atomic.Int64
}

func (c *fakeClock) kernel() (string, time.Duration) { return c.ofKernel, c.ahead }

func newFakeClock(name string, start time.Duration) *fakeClock {
	c := &fakeClock{name: name}
	c.advance(start)
	return c
}

func (c *fakeClock) id() string              { return c.name }
func (c *fakeClock) now() time.Duration      { return time.Duration(c.t.Load()) }
func (c *fakeClock) advance(d time.Duration) { c.t.Add(int64(d)) }

func TestClockIsSharedAndRuns(t *testing.T) {
	t.Parallel()
	a, err := newClock()
	if err != nil {
		t.Fatal(err)
	}
	b, err := newClock()
	if err != nil {
		t.Fatal(err)
	}
	if a.id() == "" || a.id() != b.id() {
		t.Errorf("ids %q and %q", a.id(), b.id())
	}
	for t1 := a.now(); b.now() <= t1; { // the test hangs if the clocks do not run
	}
}

func TestLeaseLivesForItsTTL(t *testing.T) {
	t.Parallel()
	clk := newFakeClock("here", time.Hour)
	s := newFile(t).open(t, Options{clock: clk})
	lease := grant(t, s, time.Second)
	put(t, s, "k", "v", lease)
	step := func(d time.Duration, alive bool) {
		t.Helper()
		clk.advance(d)
		if l := list(t, s, store.Keys("k")); (l.Entry("k") != nil) != alive {
			t.Errorf("alive is %v, want %v", !alive, alive)
		}
	}
	step(999*time.Millisecond, true)
	if ttl, err := s.Renew(t.Context(), lease); err != nil || ttl != time.Second {
		t.Fatalf("Renew: %v, %v", ttl, err)
	}
	step(time.Second-1, true)
	step(1, false)
	if _, err := s.Renew(t.Context(), lease); !errors.Is(err, store.ErrLeaseNotFound) {
		t.Errorf("Renew of a dead lease: %v", err)
	}
	if err := s.Revoke(t.Context(), lease); !errors.Is(err, store.ErrLeaseNotFound) {
		t.Errorf("Revoke of a dead lease: %v", err)
	}
}

// A write of any kind must not see a lease whose time is over, even if no other request has ended
// it.
func TestWritesNeverSeeDeadLease(t *testing.T) {
	t.Parallel()
	clk := newFakeClock("here", 0)
	s := newFile(t).open(t, Options{clock: clk})
	dead := func() store.LeaseID {
		lease := grant(t, s, time.Second)
		put(t, s, "k", "v", lease)
		clk.advance(time.Second)
		return lease
	}
	lease := dead()
	if _, err := s.Renew(t.Context(), lease); !errors.Is(err, store.ErrLeaseNotFound) {
		t.Errorf("Renew: %v", err)
	}
	dead()
	commit(t, s, store.Tx{If: []store.Cond{store.Absent("k")}})
	lease = dead()
	if _, err := s.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("x", nil, lease)}}); !errors.Is(err, store.ErrLeaseNotFound) {
		t.Errorf("Put on it: %v", err)
	}
	dead()
	res, err := s.Commit(t.Context(), store.Tx{If: []store.Cond{store.Exists("k")}, Else: []string{"k"}})
	if err != nil || res.Committed || len(res.Entries) != 0 {
		t.Errorf("refused, reading it: %+v, %v", res, err)
	}
	if l := list(t, s, store.Prefix("")); l.Revision != res.Revision || len(l.Entries) != 0 {
		t.Errorf("what expired in a refused transaction is not gone: %+v, %+v", l, res)
	}
}

func TestEachLeaseEndsAtItsOwnRevision(t *testing.T) {
	t.Parallel()
	clk := newFakeClock("here", 0)
	s := newFile(t).open(t, Options{clock: clk})
	late, early, idle := grant(t, s, 2*time.Second), grant(t, s, time.Second), grant(t, s, time.Second)
	put(t, s, "a", "", late)
	put(t, s, "b", "", early)
	put(t, s, "c", "", idle)
	last := put(t, s, "c", "", early) // a key belongs to the lease of its last write
	w := watch(t, s, "", last)
	w.next(t)
	clk.advance(time.Minute)
	if res := commit(t, s, store.Tx{Then: []store.Op{store.Put("d", nil, store.NoLease)}}); res != last+3 {
		t.Errorf("revision is %d, want %d", res, last+3)
	}
	for _, want := range []string{"-b -c", "-a", "+d"} {
		if got := describe(w.event(t)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func describe(ch store.Changes) string {
	var out []string
	for _, ev := range ch.Events {
		sign := "+"
		if ev.Deleted {
			sign = "-"
		}
		out = append(out, sign+ev.Entry.Key)
	}
	return strings.Join(out, " ")
}

func TestLongestLease(t *testing.T) {
	t.Parallel()
	clk := newFakeClock("here", time.Hour)
	f := newFile(t)
	s := f.open(t, Options{clock: clk})
	lease := grant(t, s, math.MaxInt64)
	put(t, s, "k", "", lease)
	clk.advance(math.MaxInt64 - time.Hour - 1)
	if _, err := s.Renew(t.Context(), lease); err != nil {
		t.Error(err)
	}
	f.open(t, Options{clock: newFakeClock("there", time.Hour)}) // no overflow there either
	last := f.open(t, Options{clock: clk})
	if l := list(t, last, store.Keys("k")); l.Entry("k") == nil {
		t.Error("it has ended")
	}
}

// bubbleClock shows the virtual time of a test.
type bubbleClock struct{ start time.Time }

func (c bubbleClock) now() time.Duration              { return time.Since(c.start) }
func (c bubbleClock) id() string                      { return "bubble" }
func (c bubbleClock) kernel() (string, time.Duration) { return "", 0 }

// While a handle watches, a lease ends without a request, also in other handles. One commit ends
// it, however many handles wait for it. They wait for the time of its end, not for their next
// round.
func TestLeaseEndsPromptlyUnderWatch(t *testing.T) {
	t.Parallel()
	f := newFile(t)
	synctest.Test(t, func(t *testing.T) {
		opts := Options{
			clock:      bubbleClock{time.Now()},
			newWatcher: func() (*fsnotify.Watcher, error) { return nil, errors.New("it would stop the virtual time") },
		}
		owner := f.open(t, opts)
		var watches []*watching
		for range 5 {
			w := watch(t, f.open(t, opts), "", 0)
			w.next(t)
			watches = append(watches, w)
		}
		const ttl = 2*fastRound + fastRound/4 // so that the next round comes late
		before := owner.clock.now()
		lease := grant(t, owner, ttl)
		after := owner.clock.now()
		rev := put(t, owner, "k", "", lease)
		for _, w := range watches {
			w.event(t)
			if ch := w.event(t); describe(ch) != "-k" || ch.Revision != rev+1 {
				t.Fatalf("the end of the lease gave %+v", ch)
			}
		}
		now := owner.clock.now()
		if now-before < ttl || now-after > ttl+fastRound/2 {
			t.Errorf("a lease of %v ended %v after Grant was sent, %v after it returned", ttl, now-before, now-after)
		}
		if l := list(t, owner, store.Prefix("")); l.Revision != rev+1 {
			t.Errorf("revision is %d, want %d", l.Revision, rev+1)
		}
	})
}

func TestIdleHandleDoesNothing(t *testing.T) {
	t.Parallel()
	s := newFile(t).open(t, Options{})
	w := watch(t, s, "", 0)
	w.next(t)
	w.cancel()
	if err := w.end(t); !errors.Is(err, context.Canceled) {
		t.Errorf("the watch ended with %v", err)
	}
	s.running.Wait() // the feed ends with its last watch
	if s.feed.Reader() != nil {
		t.Error("there is a feed without a watch")
	}
	put(t, s, "k", "v", store.NoLease)
	again := watch(t, s, "", 0)
	again.event(t)
}

// adopted returns a store that was used under one clock, and has now been opened under another one.
func adopted(t *testing.T) (here, there *Store, thereClock *fakeClock, lease store.LeaseID) {
	t.Helper()
	f := newFile(t)
	hereClock := newFakeClock("here", 1000*time.Hour)
	thereClock = newFakeClock("there", time.Hour)
	here = f.open(t, Options{clock: hereClock})
	lease = grant(t, here, 10*time.Second)
	put(t, here, "k", "v", lease)
	hereClock.advance(9 * time.Second)
	there = f.open(t, Options{clock: thereClock})
	return here, there, thereClock, lease
}

func TestAdoptionGivesLeasesTheirTTL(t *testing.T) {
	t.Parallel()
	_, there, clk, lease := adopted(t)
	clk.advance(10*time.Second - 1)
	if l := list(t, there, store.Keys("k")); l.Entry("k") == nil || l.Entry("k").Lease != lease {
		t.Fatalf("the lease ended early: %+v", l)
	}
	clk.advance(1)
	if l := list(t, there, store.Keys("k")); l.Entry("k") != nil {
		t.Error("the lease did not end")
	}
	if _, err := there.Renew(t.Context(), lease); !errors.Is(err, store.ErrLeaseNotFound) {
		t.Errorf("Renew: %v", err)
	}
}

// If two clocks cannot be compared, their handles take the file from each other. That must not end
// a lease early or disable a handle.
func TestTakeOverPutsNobodyOut(t *testing.T) {
	t.Parallel()
	here, there, _, lease := adopted(t)
	w := watch(t, here, "", 0)
	w.event(t)
	for i := range 3 {
		for _, s := range []*Store{here, there} {
			if _, err := s.Renew(t.Context(), lease); err != nil {
				t.Fatal(err)
			}
			rev := put(t, s, "l", fmt.Sprint(i), store.NoLease)
			if ch := w.event(t); ch.Revision != rev {
				t.Errorf("the watch says %+v", ch)
			}
		}
	}
	if l := list(t, there, store.Keys("k")); l.Entry("k") == nil {
		t.Error("the lease has ended")
	}
}

// adoptions returns how often the file was taken over.
func adoptions(t *testing.T, s *Store) (n int64) {
	t.Helper()
	err := s.read(t.Context(), s.readers, func(c *conn, _ state) (err error) {
		n, err = c.number("SELECT adoption FROM state")
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// Containers of one host have different boot IDs, and may have shifted clocks. But they run on one
// kernel. So they share the file, and its leases end in time.
func TestClocksOfOneKernelShareAFile(t *testing.T) {
	t.Parallel()
	f := newFile(t)
	kernel := func(name string, now, ahead time.Duration) *fakeClock {
		c := newFakeClock(name, now+ahead)
		c.ofKernel, c.ahead = "this", ahead
		return c
	}
	clocks := []*fakeClock{kernel("host", time.Hour, 0), kernel("container", time.Hour, 0), kernel("shifted", time.Hour, -50*time.Minute)}
	var all []*Store
	for _, c := range clocks {
		all = append(all, f.open(t, Options{clock: c}), f.open(t, Options{clock: c, ReadOnly: true}))
	}
	advance := func(d time.Duration) {
		for _, c := range clocks {
			c.advance(d)
		}
	}
	for i := 0; i < len(all); i += 2 {
		lease := grant(t, all[i], 10*time.Second)
		put(t, all[i], "k", "", lease)
		advance(9 * time.Second)
		if _, err := all[(i+2)%len(all)].Renew(t.Context(), lease); err != nil {
			t.Fatal(err)
		}
		for _, step := range []struct {
			by    time.Duration
			alive bool
		}{{10*time.Second - 1, true}, {1, false}} {
			advance(step.by)
			for j, s := range slices.Backward(all) { // readers before their writers
				if l := list(t, s, store.Keys("k")); (l.Entry("k") != nil) != step.alive {
					t.Errorf("lease of handle %d seen by handle %d: alive is %v", i, j, !step.alive)
				}
			}
		}
	}
	if n := adoptions(t, all[0]); n != 0 {
		t.Errorf("the file was taken over %d times", n)
	}
}

// A file may have only the name of its clock. If a process with the same name knows
// more, it records that for the others.
func TestClockOfAnEarlierReleaseIsNamed(t *testing.T) {
	t.Parallel()
	f := newFile(t)
	early := newFakeClock("host", time.Hour) // its kernel is unknown
	lease := grant(t, f.open(t, Options{clock: early}), time.Minute)
	host, container := newFakeClock("host", time.Hour), newFakeClock("container", time.Hour)
	host.ofKernel, container.ofKernel = "this", "this"
	if _, err := f.open(t, Options{clock: host}).Renew(t.Context(), lease); err != nil {
		t.Fatal(err)
	}
	s := f.open(t, Options{clock: container})
	if _, err := s.Renew(t.Context(), lease); err != nil {
		t.Fatal(err)
	}
	if n := adoptions(t, s); n != 0 {
		t.Errorf("the file was taken over %d times", n)
	}
}
