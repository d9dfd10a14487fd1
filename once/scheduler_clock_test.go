package once_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

const oneDay = 24 * time.Hour

// clockTest runs an hourly job on replicas with adjustable clocks. It begins at 00:30 in virtual time.
type clockTest struct {
	t        *testing.T
	st       *memstore.Store
	storeOff atomic.Int64 // error of the store's clock
	catchUp  bool
	running  sync.WaitGroup

	mu       sync.Mutex
	runs     []string // the scheduled time of each run and the true time of its start, in hours since midnight
	hosts    []string
	missed   []once.Missed
	warnings map[string][]string // by host
}

// clockHost is a replica, and its handle to the store.
type clockHost struct {
	*faultstore.Store
	test           *clockTest
	off, serverOff atomic.Int64 // errors of the host's clock, and of the one server of the store that it talks to
	noClock, down  atomic.Bool
	reads          atomic.Int64
	stop           context.CancelFunc
}

func (h *clockHost) Now(context.Context) (time.Time, error) {
	h.reads.Add(1)
	switch {
	case h.noClock.Load():
		return time.Time{}, store.ErrUnsupported
	case h.down.Load():
		return time.Time{}, store.ErrUnavailable
	}
	return time.Now().Add(time.Duration(h.test.storeOff.Load() + h.serverOff.Load())).Truncate(time.Second), nil
}

func testClocks(t *testing.T, name string, test func(*testing.T, *clockTest)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) {
			c := &clockTest{t: t, st: memstore.New(), warnings: map[string][]string{}}
			t.Cleanup(c.running.Wait)
			until(t, "30m")
			test(t, c)
		})
	})
}

// start starts a replica whose clock is ahead by off, after passing it to the functions in prepare.
func (c *clockTest) start(name string, off time.Duration, prepare ...func(*clockHost)) *clockHost {
	h := &clockHost{Store: faultstore.New(c.st.Open()), test: c}
	h.off.Store(int64(off))
	for _, f := range prepare {
		f(h)
	}
	host, _, _ := strings.Cut(name, "#")
	s, err := once.NewScheduler(h, once.SchedulerOptions{
		Host: host, Member: tenure.Options{TTL: time.Minute},
		Clock: func() time.Time { return time.Now().Add(time.Duration(h.off.Load())) },
		Warn: func(_ string, err error) {
			c.mu.Lock()
			defer c.mu.Unlock()
			if strings.Contains(err.Error(), "clock is") {
				c.warnings[name] = append(c.warnings[name], err.Error())
			}
		},
	})
	noError(c.t, err)
	midnight := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	noError(c.t, s.Set([]once.Task{{
		Name: "bill", Schedule: once.Every(time.Hour), CatchUp: c.catchUp,
		Work: func(_ context.Context, r once.Run) error {
			c.mu.Lock()
			defer c.mu.Unlock()
			began := (time.Since(midnight) + 5*time.Second).Truncate(time.Minute) // a clock may be off by 5 s
			c.runs = append(c.runs, fmt.Sprintf("%.4g@%.4g", r.At.Sub(midnight).Hours(), began.Hours()))
			c.hosts = append(c.hosts, name)
			return nil
		},
		Missed: func(_ context.Context, m once.Missed) {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.missed = append(c.missed, m)
		},
	}}))
	var ctx context.Context
	ctx, h.stop = context.WithCancel(c.t.Context())
	c.running.Go(func() {
		defer h.Close()
		if err := s.Run(ctx); err != nil {
			c.t.Error(err)
		}
	})
	synctest.Wait()
	return h
}

// wantRuns waits until the given time, and checks all runs so far. No time may have been reported as missed.
func (c *clockTest) wantRuns(at, want string) {
	c.t.Helper()
	until(c.t, at)
	c.mu.Lock()
	defer c.mu.Unlock()
	if got := strings.Join(c.runs, " "); got != want || c.missed != nil {
		c.t.Errorf("runs (scheduled@true hour) = %q, want %q; missed: %v", got, want, c.missed)
	}
}

// wantWarning checks that a replica has given exactly one warning with all the facts, or none if there are no facts.
func (c *clockTest) wantWarning(name string, facts ...string) {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	got := c.warnings[name]
	if len(got) != min(len(facts), 1) || slices.ContainsFunc(facts, func(fact string) bool { return !strings.Contains(got[0], fact) }) {
		c.t.Errorf("warnings of %s = %q, want %q", name, got, facts)
	}
}

func TestWrongHostClockIsOutvoted(t *testing.T) {
	testenv.Slow(t)
	for off, differs := range map[time.Duration]string{oneDay: "ahead", -oneDay: "behind", 40 * time.Minute: "ahead"} {
		for _, right := range []string{"a", "ab"} {
			for _, jumps := range []bool{false, true} {
				testClocks(t, fmt.Sprintf("%v/beside %s/jumps=%v", off, right, jumps), func(t *testing.T, c *clockTest) {
					c.catchUp = true // so a single glance at the wrong clock would cause a run
					var others []*clockHost
					for _, name := range right {
						others = append(others, c.start(string(name), 0))
					}
					if jumps {
						wrong := c.start("wrong", 0)
						until(t, "45m0.5s")
						wrong.off.Store(int64(off))
					} else {
						c.start("wrong", off)
					}
					c.wantRuns("3h30m", "1@1 2@2 3@3")
					if slices.Contains(c.hosts, "wrong") {
						t.Errorf("the job ran on %q, want only hosts with the right date", c.hosts)
					}
					for _, h := range others {
						h.stop()
					}
					c.wantRuns("5h30m", "1@1 2@2 3@3 4@4 5@5")
					c.wantWarning("wrong", differs, "follow the store's clock", "NTP")
					c.wantWarning("a")
				})
			}
		}
	}
}

func TestClockVote(t *testing.T) {
	testClocks(t, "the wrong host starts first", func(t *testing.T, c *clockTest) {
		c.start("wrong", oneDay)
		until(t, "40m")
		c.start("a", 0)
		c.wantRuns("2h30m", "1@1 2@2")
	})
	testClocks(t, "the wrong host starts just after a scheduled time", func(t *testing.T, c *clockTest) {
		c.start("a", 0)
		until(t, "1h0m10s")
		c.start("wrong", oneDay)
		c.wantRuns("2h30m", "1@1 2@2")
		c.wantWarning("wrong", "24h0m0s ahead")
	})
	testClocks(t, "the wrong host starts during an outage", func(t *testing.T, c *clockTest) {
		c.catchUp = true
		c.start("a", 0)
		var heal func()
		wrong := c.start("wrong", oneDay, func(h *clockHost) {
			h.down.Store(true)
			heal = h.Inject(faultstore.Fault{Kind: faultstore.Partition})
		})
		until(t, "40m20s")
		wrong.down.Store(false)
		heal()
		c.wantRuns("2h30m", "1@1 2@2")
	})
	testClocks(t, "the wrong clock is corrected", func(t *testing.T, c *clockTest) {
		a, wrong := c.start("a", 0), c.start("wrong", oneDay)
		until(t, "1h59m59.5s")
		wrong.off.Store(0)
		c.wantRuns("2h30m", "1@1 2@2")
		a.stop()
		c.wantRuns("4h30m", "1@1 2@2 3@3 4@4")
	})
	testClocks(t, "the wrong clock drifts", func(t *testing.T, c *clockTest) {
		c.catchUp = true
		c.start("a", 0)
		wrong := c.start("wrong", oneDay)
		for range 10 {
			pass(10 * time.Minute)
			wrong.off.Add(int64(2 * time.Second))
		}
		c.wantRuns("2h30m", "1@1 2@2")
	})
	testClocks(t, "the wrong host is suspended while it is alone", func(t *testing.T, c *clockTest) {
		a, wrong := c.start("a", 0), c.start("wrong", oneDay)
		until(t, "1h10m")
		a.stop()
		until(t, "1h20m0.5s")
		wrong.off.Add(int64(15 * time.Minute)) // both clocks have advanced, but not the host's monotonic one
		c.storeOff.Add(int64(15 * time.Minute))
		c.wantRuns("2h", "1@1 2@1.75")
	})
	testClocks(t, "replicas on one host have one vote", func(t *testing.T, c *clockTest) {
		c.start("a", 0)
		c.start("wrong#1", oneDay)
		c.start("wrong#2", oneDay)
		c.wantRuns("2h30m", "1@1 2@2")
	})
	testClocks(t, "the store's clock is wrong", func(t *testing.T, c *clockTest) {
		c.storeOff.Store(int64(-oneDay))
		c.start("a", 0)
		until(t, "1h30m")
		c.start("b", 0)
		c.wantRuns("3h30m", "1@1 2@2 3@3")
		c.wantWarning("a", "24h0m0s ahead", "follow this host's clock", "NTP")
	})
	testClocks(t, "the store's clock jumps", func(t *testing.T, c *clockTest) {
		c.catchUp = true
		c.start("a", 0)
		until(t, "30m40s") // so that each replica has an outdated announcement for a while
		c.start("b", 0)
		until(t, "59m50s")
		c.storeOff.Store(int64(oneDay))
		until(t, "1h0m5s")
		c.start("c", 0)
		until(t, "1h59m10s")
		c.storeOff.Store(int64(-oneDay))
		until(t, "2h59m10s")
		c.storeOff.Store(0)
		c.wantRuns("4h30m", "1@1 2@2 3@3 4@4")
	})
	for _, off := range []time.Duration{oneDay, -time.Hour} {
		testClocks(t, fmt.Sprint("one server of the store is off by ", off), func(t *testing.T, c *clockTest) {
			c.catchUp = true
			a := c.start("a", 0)
			c.start("b", 0, func(h *clockHost) { h.serverOff.Store(int64(off)) })
			c.wantRuns("2h45m", "1@1 2@2") // meanwhile a's answer has become as old as the server is behind
			a.stop()
			c.wantRuns("4h30m", "1@1 2@2 3@3 4@4")
		})
	}
	testClocks(t, "all hosts are corrected, but not the store", func(t *testing.T, c *clockTest) {
		a, b := c.start("a", 0), c.start("b", 0)
		until(t, "31m")
		a.off.Store(int64(15 * time.Minute))
		until(t, "32m")
		b.off.Store(int64(15 * time.Minute))
		c.wantRuns("2h", "1@0.75 2@1.75")
	})
	testClocks(t, "the store alone outvotes nobody", func(t *testing.T, c *clockTest) {
		a, b := c.start("a", 0), c.start("b", 0)
		until(t, "31m")
		b.stop()
		until(t, "32m")
		a.off.Store(int64(15 * time.Minute))
		c.wantRuns("2h", "1@0.75 2@1.75")
	})
	testClocks(t, "a replica that does not read the clock has no vote", func(t *testing.T, c *clockTest) {
		c.storeOff.Store(int64(oneDay))
		old := c.start("old", 0, func(h *clockHost) { h.noClock.Store(true) }) // announces what release 0.11.0 does
		c.start("a", 0)
		c.wantRuns("2h30m", "1@1 2@2")
		c.wantWarning("a", "behind", "follow this host's clock")
		if n := old.reads.Load(); n != 1 {
			t.Errorf("%d reads of a clock that is unsupported, want 1", n)
		}
	})
}

func TestClockVoteIsCheap(t *testing.T) {
	for off, want := range map[time.Duration]int{0: 0, 4 * time.Second: 0, 8 * time.Second: 2, oneDay: 2} {
		testClocks(t, off.String(), func(t *testing.T, c *clockTest) {
			c.start("a", 0)
			b := c.start("b", off)
			announcements := func() []store.Entry {
				l, err := c.st.List(t.Context(), store.Prefix(keyspace.ReplicaJobsPrefix))
				noError(t, err)
				return l.Entries
			}
			until(t, "30m30s")
			settled := announcements()
			if n := len(slices.DeleteFunc(announcements(), func(e store.Entry) bool { return e.Created == e.Modified })); n != want {
				t.Errorf("%d replicas have updated their announcements, want %d", n, want)
			}
			until(t, "39m30s")
			if !slices.EqualFunc(settled, announcements(), func(a, b store.Entry) bool { return a.Modified == b.Modified }) {
				t.Error("an announcement was updated although no clock had changed")
			}
			if n := b.reads.Load(); n != 10 {
				t.Errorf("%d reads of the store's clock in ten minutes, want 10", n)
			}
		})
	}
}
