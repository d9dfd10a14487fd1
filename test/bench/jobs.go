package bench

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/consulstore"
	"github.com/tenure-go/tenure/store/kubestore"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/store/mysqlstore"
	"github.com/tenure-go/tenure/store/natsstore"
	"github.com/tenure-go/tenure/store/redisstore"
	"github.com/tenure-go/tenure/store/s3store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// working is a plan for the cost of a run.
type working struct {
	replicas, jobs int
	past           int // runs before the measurement
	rounds         int // scheduled times that are counted; as many pass before them
}

// schedulers have the same jobs, which do nothing. Their records are like those of "tenure cron".
type schedulers struct {
	all  []*once.Scheduler
	jobs int
	runs atomic.Int64
	stop func()
}

// schedule starts a scheduler on each handle, with a clock that is ahead.
func (b *bench) schedule(t *testing.T, stores []store.Store, ahead time.Duration) *schedulers {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	s := &schedulers{jobs: b.working.jobs, stop: func() { cancel(); running.Wait() }}
	t.Cleanup(s.stop)
	for i, st := range stores {
		one, err := once.NewScheduler(st, once.SchedulerOptions{
			Member: tenure.Options{TTL: b.ttl, History: true}, Host: fmt.Sprint("host-", i), Scope: "shop",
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

func (s *schedulers) every(t *testing.T, period time.Duration) {
	var tasks []once.Task
	for i := range s.jobs {
		name := fmt.Sprint("job", i)
		tasks = append(tasks, once.Task{
			Name: name, Schedule: once.Every(period), Work: func(context.Context, once.Run) error { s.runs.Add(1); return nil },
			Source: once.Source{File: "/etc/shop/crontab", Line: i + 1, Command: "/usr/local/bin/shop " + name},
		})
	}
	for _, one := range s.all {
		testenv.Check(t, one.Set(tasks))
	}
}

// uneven is a store whose commits take random times. Round times would make the records too easy to compress.
type uneven struct{ store.Store }

func (s uneven) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	drain(ctx, rand.N(20*time.Millisecond))
	return s.Store.Commit(ctx, tx)
}

// past runs the jobs in virtual time, up to the present. It returns their keys, the oldest first.
func (b *bench) past(t *testing.T) (keys store.Listing) {
	length := b.ttl * time.Duration(b.working.past/b.working.jobs)
	begin := time.Now().Truncate(b.ttl).Add(-length - b.ttl/2)
	synctest.Test(t, func(t *testing.T) {
		drain(t.Context(), time.Until(begin))
		st := memstore.New()
		testenv.CloseAtEnd(t, st)
		s := b.schedule(t, slices.Repeat([]store.Store{uneven{st}}, b.working.replicas), 0)
		s.every(t, b.ttl)
		drain(t.Context(), length)
		s.stop()
		var err error
		if keys, err = st.List(t.Context(), store.Prefix("")); err != nil || s.runs.Load() < int64(b.working.past) {
			t.Fatalf("the past has %d runs: %v", s.runs.Load(), err)
		}
	})
	slices.SortStableFunc(keys.Entries, func(a, b store.Entry) int { return cmp.Compare(a.Created, b.Created) })
	return keys
}

// aged returns a store with as much of a past as it keeps. Later handles keep its format.
func (b *bench) aged(t *testing.T, kind storeenv.Kind, format int, past store.Listing) *storeenv.Store {
	s := storeenv.Shared(t, kind)
	var st store.Store
	var err error
	if format == 2 {
		place, query, _ := strings.Cut(s.URL, "?")
		st, err = storeurl.Open(t.Context(), strings.TrimSuffix(place+"?format=2&"+query, "&"),
			consulstore.Driver(), kubestore.Driver(), mysqlstore.Driver(), natsstore.Driver(), redisstore.Driver(), s3store.Driver())
	} else {
		st, err = dial(t.Context(), s, addrOf(s))
	}
	testenv.Check(t, err)
	defer func() { testenv.Check(t, st.Close()) }()
	testenv.Check(t, store.Raise(t.Context(), st, past.Revision))
	for some := range slices.Chunk(past.Entries, 50) {
		var tx store.Tx
		for _, e := range some {
			tx.Then = append(tx.Then, store.Put(e.Key, e.Value, store.NoLease))
		}
		testenv.Check(t, store.Await(t.Context(), func(ctx context.Context) error {
			_, err := st.Commit(ctx, tx)
			return err
		}, nil))
	}
	return s
}

// runCost returns what one run adds to the load of idle replicas. The jobs are due once in each TTL, so that each period has the
// same heartbeats.
func (b *bench) runCost(t *testing.T, s *storeenv.Store, ahead time.Duration) load {
	w, counted := watch(t, s), time.Duration(b.working.rounds)*b.ttl
	replicas := b.schedule(t, w.open(t, b.working.replicas), ahead)
	replicas.every(t, b.ttl)
	due := time.Now().Add(ahead + counted + b.ttl).Truncate(b.ttl).Add(-ahead)
	drain(t.Context(), time.Until(due)-time.Second)
	before := replicas.runs.Load()
	busy := w.during(t, counted)
	runs := replicas.runs.Load() - before
	if want := int64(b.working.rounds * b.working.jobs); b.timed && runs != want {
		t.Errorf("%d runs; want %d", runs, want)
	}
	replicas.every(t, 100*365*24*time.Hour)
	drain(t.Context(), b.ttl/2) // until the store has the new schedules, and polls are slow again
	idle := w.during(t, b.ttl).times(float64(b.working.rounds))
	return busy.minus(idle).times(1 / float64(max(runs, 1)))
}
