package once_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

// fleet is a store with schedulers, in virtual time. It begins at 00:30.
type fleet struct {
	t     *testing.T
	st    *memstore.Store
	takes time.Duration // each run
	retry func(once.Record) bool
	live  sync.WaitGroup

	mu       sync.Mutex
	runs     []fleetRun
	ended    []string // "HOST STATE", or "HOST ERROR"
	warnings []string
}

type fleetRun struct {
	job, host string
	at        time.Time
	delay     time.Duration
}

// scheduler is one replica of a fleet.
type scheduler struct {
	*once.Scheduler
	f        *fleet
	name     string
	st       *faultstore.Store
	stop     context.CancelFunc
	returned chan struct{} // closed after Run
	lease    atomic.Int64
	off      atomic.Int64 // of its clock
}

func inFleet(t *testing.T, test func(t *testing.T, f *fleet)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := &fleet{t: t, st: memstore.New()}
		t.Cleanup(f.live.Wait) // t.Context has ended by then
		pass(30 * time.Minute)
		test(t, f)
	})
}

// start starts a replica with hourly jobs.
func (f *fleet) start(name string, catchUp bool, jobs ...string) *scheduler {
	s := &scheduler{f: f, name: name, st: faultstore.New(f.st.Open()), returned: make(chan struct{})}
	var err error
	s.Scheduler, err = once.NewScheduler(s.st, once.SchedulerOptions{
		Host: name, Grace: time.Minute,
		Member: tenure.Options{ID: "member-" + name, TTL: time.Minute, Trace: &tenure.Trace{SessionStarted: func(i tenure.SessionInfo) { s.lease.Store(int64(i.Lease)) }}},
		Clock:  func() time.Time { return time.Now().Add(time.Duration(s.off.Load())) },
		Warn: func(_ string, err error) {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.warnings = append(f.warnings, err.Error())
		},
		Ended: func(_ string, r once.Record, err error) {
			f.mu.Lock()
			defer f.mu.Unlock()
			if errors.Is(err, once.ErrMissed) {
				r.State = "missed"
			}
			f.ended = append(f.ended, name+" "+string(r.State))
		},
	})
	noError(f.t, err)
	noError(f.t, s.Set(s.tasks(catchUp, jobs...)))
	var ctx context.Context
	ctx, s.stop = context.WithCancel(f.t.Context())
	f.live.Go(func() {
		defer close(s.returned)
		defer s.st.Close()
		if err := s.Run(ctx); err != nil {
			f.t.Error(err)
		}
	})
	return s
}

func (s *scheduler) tasks(catchUp bool, jobs ...string) (tasks []once.Task) {
	for _, job := range jobs {
		tasks = append(tasks, once.Task{Name: job, Schedule: once.Every(time.Hour), CatchUp: catchUp, Retry: s.f.retry, Work: func(ctx context.Context, r once.Run) error {
			s.f.mu.Lock()
			s.f.runs = append(s.f.runs, fleetRun{job, s.name, r.At, time.Since(r.At)})
			s.f.mu.Unlock()
			select {
			case <-time.After(s.f.takes):
			case <-ctx.Done():
			}
			return nil
		}})
	}
	return tasks
}

// kill cuts a replica off for good. Its guard revokes its lease.
func (s *scheduler) kill() {
	s.st.Inject(faultstore.Fault{Kind: faultstore.Partition})
	s.stop()
	noError(s.f.t, s.f.st.Revoke(s.f.t.Context(), store.LeaseID(s.lease.Load())))
}

// until lets the time of the first day pass, up to "1h0m5s" for example.
func until(t *testing.T, clock string) {
	t.Helper()
	d, err := time.ParseDuration(clock)
	noError(t, err)
	pass(time.Until(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC).Add(d)))
	synctest.Wait()
}

// expect checks the runs so far, as "JOB@HOUR".
func (f *fleet) expect(want string) {
	f.t.Helper()
	var got []string
	for _, r := range f.taken() {
		got = append(got, fmt.Sprintf("%s@%d", r.job, r.at.Hour()))
	}
	if slices.Sort(got); strings.Join(got, " ") != want {
		f.t.Errorf("runs %q, want %q", got, want)
	}
}

// taken returns the runs since its last call.
func (f *fleet) taken() (runs []fleetRun) {
	f.mu.Lock()
	defer f.mu.Unlock()
	runs, f.runs = f.runs, nil
	return runs
}

func (f *fleet) expectEnded(want string) {
	f.t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	if slices.Sort(f.ended); strings.Join(f.ended, ", ") != want {
		f.t.Errorf("ended: %q, want %q", f.ended, want)
	}
}

// spread returns the number of runs on each host, and checks how late they began.
func (f *fleet) spread(within time.Duration) map[string]int {
	f.t.Helper()
	hosts := map[string]int{}
	for _, r := range f.taken() {
		if hosts[r.host]++; r.delay > within {
			f.t.Errorf("%s began on %s after %v", r.job, r.host, r.delay)
		}
	}
	return hosts
}

func jobNames(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint("job-", i))
	}
	return names
}

func TestReplicasShareOutTheJobsAndTakeOverAtOnce(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.retry = repeatLost
		f.takes = time.Minute
		until(t, "59m")
		jobs := jobNames(90)
		a, b := f.start("a", false, jobs...), f.start("b", false, jobs...)
		f.start("c", false, jobs...)
		until(t, "59m30s")
		b.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Name: "commits"})
		until(t, "1h0m30s")
		first := f.spread(time.Second)
		if first["a"]+first["b"]+first["c"] != 90 || min(first["a"], first["b"], first["c"]) < 20 || len(keysUnder(t, f.st, "members/")) != 3 {
			t.Errorf("runs: %v", first)
		}
		if n := b.st.Hits("commits"); n != 2*first["b"] {
			t.Errorf("%d commits to begin %d jobs, want one for each seat and one for each record", n, first["b"])
		}
		a.kill()
		until(t, "1h2m")
		if again := f.spread(31 * time.Second); again["b"]+again["c"] != first["a"] {
			t.Errorf("a had %d runs, and these were repeated: %v", first["a"], again)
		}
		records := keysUnder(t, f.st, "data/once/")
		if len(records) != 90 || slices.ContainsFunc(records, func(r string) bool { return !strings.Contains(r, `"done"`) }) {
			t.Errorf("records: %q", records)
		}
	})
}

func TestOthersStepInForAReplica(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		fault  func(a *scheduler)
		within time.Duration
	}{
		"drained":        {func(a *scheduler) { _ = tenure.Drain(a.f.t.Context(), a.f.st, "a", tenure.Reason{}) }, time.Second},
		"stopped":        {func(a *scheduler) { a.stop() }, time.Second},
		"cut off":        {func(a *scheduler) { a.st.Inject(faultstore.Fault{Kind: faultstore.Partition}) }, 3 * time.Second},
		"without a task": {func(a *scheduler) { _ = a.Set(nil) }, 3 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				until(t, "59m")
				a := f.start("a", false, jobNames(10)...)
				f.start("b", false, jobNames(10)...)
				until(t, "59m59s")
				c.fault(a)
				until(t, "1h0m10s")
				if hosts := f.spread(c.within); hosts["b"] != 10 || hosts["a"] != 0 {
					t.Errorf("runs: %v", hosts)
				}
			})
		})
	}
}

func TestTimesThatPassWithoutAReplica(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		restart string
		catchUp bool
		runs    string
	}{{"3h10m", true, "old@3"}, {"3h10m", false, ""}, {"3h0m10s", false, "old@3"}} {
		t.Run(fmt.Sprint(c.restart, c.catchUp), func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				a := f.start("a", c.catchUp, "old")
				pass(time.Second)
				a.stop()
				until(t, c.restart)
				for _, name := range []string{"b", "c"} {
					f.start(name, c.catchUp, "old", "new")
					pass(5 * time.Second)
				}
				f.expect(c.runs)
			})
		})
	}
}

func TestAReplicaThatStartsDuringARunTakesOver(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.retry = repeatLost
		f.takes = 20 * time.Minute
		a := f.start("a", false, "job")
		until(t, "1h10m")
		f.start("b", false, "job")
		pass(time.Minute)
		a.kill()
		until(t, "1h35m")
		f.expect("job@1 job@1")
		f.expectEnded("a lost, b done")
	})
}

func TestRunningJobsGetTheGrace(t *testing.T) {
	t.Parallel()
	for takes, ended := range map[time.Duration]string{time.Minute: "a done", time.Hour: "a lost"} {
		t.Run(ended, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				f.takes = takes
				a := f.start("a", false, "job", "paused")
				noError(t, tenure.NewView(f.st, "paused").Pause(t.Context(), tenure.Reason{}))
				until(t, "1h0m10s")
				a.stop()
				noError(t, tenure.NewView(f.st, "paused").Unpause(t.Context()))
				stopped := time.Now()
				f.live.Wait()
				if want := min(takes-10*time.Second, time.Minute); time.Since(stopped).Round(time.Second) != want {
					t.Errorf("Run returned after %v, want %v", time.Since(stopped), want)
				}
				f.expect("job@1")
				f.expectEnded(ended)
			})
		})
	}
}

func TestSetDuringARun(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.takes = 10 * time.Minute
		a := f.start("a", false, "goes", "stays")
		until(t, "1h0m5s")
		noError(t, a.Set(a.tasks(true, "stays", "comes")))
		for _, bad := range [][]once.Task{a.tasks(false, "x", "x"), a.tasks(false, ""), {{Name: "x", Work: nothing}}, {{Name: "x", Schedule: once.Every(time.Hour)}}} {
			if err := a.Set(bad); !errors.Is(err, tenure.ErrInvalid) {
				t.Errorf("%v: %v", bad, err)
			}
		}
		if err := a.Run(t.Context()); !errors.Is(err, tenure.ErrInvalid) {
			t.Errorf("a second Run: %v", err)
		}
		until(t, "2h15m")
		f.expect("comes@2 goes@1 stays@1 stays@2")
		f.expectEnded("a done, a done, a done, a done")
	})
}

func TestASchedulerFollowsItsClock(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.start("a", true, "job")
		step := func(d time.Duration, runs string) {
			t.Helper()
			a.off.Add(int64(d))
			pass(2 * time.Minute)
			f.expect(runs)
		}
		step(0, "")
		step(5*time.Hour, "job@5") // as after a suspension
		step(-35*time.Minute, "")  // across 05:00 once more
		step(-3*time.Hour-2*time.Minute, "job@2")
	})
}

func TestASchedulerOutlastsTheStore(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.start("a", false, "job")
		until(t, "55m")
		heal := a.st.Inject(faultstore.Fault{Kind: faultstore.Partition})
		until(t, "2h10m")
		heal()
		pass(time.Minute)
		f.expect("job@2")
		f.expectEnded("a done, a missed")
		if n := len(keysUnder(t, f.st, "data/once-replicas/")); n != 1 {
			t.Errorf("%d replicas are announced in the new session", n)
		}
	})
}

func TestRunEndsWhenTheMemberIsInvalid(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		s, err := once.NewScheduler(f.st, once.SchedulerOptions{Member: tenure.Options{TTL: 1}})
		noError(t, err)
		if err := s.Run(t.Context()); !errors.Is(err, tenure.ErrInvalid) {
			t.Error(err)
		}
	})
}

func TestACallThatWaitsForALateResultSaysSoOnce(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.retry = repeatLost
		f.takes = 10 * time.Minute
		a := f.start("a", false, "x")
		until(t, "1h1m")
		b := f.start("b", false, "x")
		until(t, "1h2m")
		f.expectWarnings(0, "late result") // the run goes on
		b.stopWithin(time.Second)
		a.kill()
		f.start("c", false, "x")
		until(t, "1h4m")
		f.expect("x@1 x@1")
		f.expectWarnings(1, "late result")
	})
}
