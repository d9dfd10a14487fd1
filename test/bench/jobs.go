package bench

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// working is a plan for the cost of a run.
type working struct {
	replicas, jobs int
	rounds         int // scheduled times that are counted
}

// schedulers have the same jobs, which do nothing. Their records are like those of "tenure cron".
type schedulers struct {
	all  []*once.Scheduler
	jobs int
	runs atomic.Int64
	stop func()
}

// schedule starts a scheduler on each handle, with a clock that is ahead. It has the default TTL and heartbeat of jobs.
func schedule(t *testing.T, stores []store.Store, scope string, jobs int, ahead time.Duration) *schedulers {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	s := &schedulers{jobs: jobs, stop: func() { cancel(); running.Wait() }}
	t.Cleanup(s.stop)
	for i, st := range stores {
		one, err := once.NewScheduler(st, once.SchedulerOptions{
			Member: tenure.Options{History: true}, Host: fmt.Sprint("host-", i), Scope: scope,
			Clock: func() time.Time { return time.Now().Add(ahead) },
			// The count of runs shows the failures. Changes of the schedule cause warnings.
			Ended: func(string, once.Record, error) {}, Warn: func(string, error) {},
		})
		testenv.Check(t, err)
		s.all = append(s.all, one)
		running.Go(func() {
			if err := one.Run(ctx); err != nil && ctx.Err() == nil {
				t.Error(err)
			}
		})
	}
	return s
}

// never is a period in which no job is due.
const never = 100 * 365 * day

// every makes all jobs due together.
func (s *schedulers) every(t *testing.T, period time.Duration) {
	s.set(t, func(int) once.Schedule { return once.Every(period) })
}

// inTurn spreads the jobs over the period, so that no two runs share a request.
func (s *schedulers) inTurn(t *testing.T, period time.Duration) {
	s.set(t, func(i int) once.Schedule { return shifted{period, period * time.Duration(i) / time.Duration(s.jobs)} })
}

// shifted is once.Every, but later.
type shifted struct{ period, by time.Duration }

func (s shifted) Next(t time.Time) time.Time {
	return once.Every(s.period).Next(t.Add(-s.by)).Add(s.by)
}

func (s *schedulers) set(t *testing.T, scheduleOf func(job int) once.Schedule) {
	var tasks []once.Task
	for i := range s.jobs {
		name := taskName(i)
		tasks = append(tasks, once.Task{
			Name: name, Schedule: scheduleOf(i), Work: func(context.Context, once.Run) error { s.runs.Add(1); return nil },
			Source: once.Source{File: "/etc/shop/crontab", Line: i + 1, Command: "/usr/local/bin/shop " + name},
		})
	}
	for _, one := range s.all {
		testenv.Check(t, one.Set(tasks))
	}
}

// aged gives a store as much of a past as it keeps.
func aged(t *testing.T, s *storeenv.Store, pastFor func(t *testing.T, size int) store.Listing) *storeenv.Store {
	st, err := dial(t.Context(), s, addrOf(s))
	testenv.Check(t, err)
	defer func() { testenv.Check(t, st.Close()) }()
	age(t, st, pastFor(t, st.Capabilities().MaxTotal))
	return s
}

// runCost returns what one run adds to the load of idle replicas. The jobs are due once in three heartbeats, so that each period
// has the same idle load.
func (b *bench) runCost(t *testing.T, s *storeenv.Store, ahead time.Duration) load {
	w, counted := watch(t, s), time.Duration(b.working.rounds)*b.ttl
	replicas := schedule(t, w.open(t, b.working.replicas), "shop", b.working.jobs, ahead)
	replicas.every(t, b.ttl)
	due := time.Now().Add(ahead + b.jobsSettle + b.ttl).Truncate(b.ttl).Add(-ahead)
	drain(t.Context(), time.Until(due)-time.Second)
	before := replicas.runs.Load()
	busy := w.during(t, counted)
	runs := replicas.runs.Load() - before
	if want := int64(b.working.rounds * b.working.jobs); b.timed && runs != want {
		t.Errorf("%d runs; want %d", runs, want)
	}
	replicas.every(t, never)
	drain(t.Context(), b.jobsSettle) // until the store has the new schedules, and polls are slow again
	idle := w.during(t, b.ttl).times(float64(b.working.rounds))
	return busy.minus(idle).times(1 / float64(max(runs, 1)))
}
