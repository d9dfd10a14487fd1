package bench

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore"
)

// BenchmarkBacklog measures how fast a job with InOrder catches up with 1,000 hours, over a PostgreSQL server that syncs its writes. The job
// does nothing. The requests are those of all replicas together.
func BenchmarkBacklog(b *testing.B) {
	const backlog = 1000
	url := pgtest.New(b, "-c", "fsync=on").URL("postgres")
	for _, replicas := range []int{1, 3} {
		b.Run(fmt.Sprint("replicas=", replicas), func(b *testing.B) {
			var requests atomic.Int64
			var stores []store.Store
			for range replicas {
				st, err := pgstore.Open(b.Context(), url, pgstore.Options{})
				testenv.Check(b, err)
				testenv.CloseAtEnd(b, st)
				stores = append(stores, counting{st, &requests})
			}
			for b.Loop() {
				job, first := fmt.Sprint("job-", time.Now().UnixNano()), time.Now().Add(-backlog*time.Hour)
				_, err := once.Do(b.Context(), stores[0], job, once.Every(time.Hour), func(context.Context, once.Run) error { return nil },
					once.Options{InOrder: 2 * backlog, Clock: func() time.Time { return first }})
				testenv.Check(b, err)
				catchUp(b, stores, job, backlog)
			}
			b.ReportMetric(float64(b.Elapsed().Microseconds())/1000/float64(b.N*backlog), "ms/time")
			b.ReportMetric(float64(requests.Load())/float64(b.N*backlog), "requests/time")
		})
	}
}

// catchUp runs a scheduler on each store, until the hourly job has had the given number of runs.
func catchUp(b *testing.B, stores []store.Store, job string, runs int64) {
	ctx, stop := context.WithCancel(b.Context())
	defer stop()
	var done atomic.Int64
	task := once.Task{Name: job, Schedule: once.Every(time.Hour), InOrder: int(2 * runs), Work: func(context.Context, once.Run) error {
		if done.Add(1) == runs {
			stop()
		}
		return nil
	}}
	var live sync.WaitGroup
	for _, st := range stores {
		s, err := once.NewScheduler(st, once.SchedulerOptions{})
		testenv.Check(b, err)
		testenv.Check(b, s.Set([]once.Task{task}))
		live.Go(func() {
			if err := s.Run(ctx); err != nil {
				b.Error(err)
			}
		})
	}
	live.Wait()
}
