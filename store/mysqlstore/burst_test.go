//go:build unix

package mysqlstore

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

func TestWaitingCallsShareAReadAndSeeEveryEarlierCommit(t *testing.T) {
	t.Parallel()
	_, url := isolated(t, "")
	writer, reader := opened(t, url), opened(t, url)
	const rounds, readers = 20, 20
	for round := range rounds {
		key := fmt.Sprint("key-", round)
		testenv.Check(t, put(t.Context(), writer, key))
		var calls sync.WaitGroup
		for range readers {
			calls.Go(func() {
				if l, err := reader.List(t.Context(), store.Keys(key)); err != nil || l.Entry(key) == nil {
					t.Errorf("a listing lacks %s: %v", key, err)
				}
			})
		}
		calls.Wait()
	}
	if sent := reader.registers.reads.Load(); sent >= rounds*readers {
		t.Errorf("%d listings have sent %d reads", rounds*readers, sent)
	}
}

// BenchmarkJobsDueTogether reports how late 30 jobs begin on three schedulers, over a slow link.
func BenchmarkJobsDueTogether(b *testing.B) {
	const jobs, period = 30, 10 * time.Second
	link := storeenv.Own(b, storeenv.MySQL).Link()
	link.Proxy.Delay(5 * time.Millisecond)
	var mu sync.Mutex
	var late []time.Duration
	ran := make(chan struct{}, 1<<10)
	first := time.Now().Add(2 * time.Second)
	var tasks []once.Task
	for i := range jobs {
		tasks = append(tasks, once.Task{Name: fmt.Sprint("job-", i), Schedule: once.Every(period), Work: func(_ context.Context, r once.Run) error {
			if r.At.After(first) {
				mu.Lock()
				late = append(late, time.Since(r.At))
				mu.Unlock()
				ran <- struct{}{}
			}
			return nil
		}})
	}
	ctx, stop := context.WithTimeout(b.Context(), time.Duration(b.N+5)*period)
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	for i := range 3 {
		s, err := once.NewScheduler(opened(b, link.URL), once.SchedulerOptions{Host: fmt.Sprint("host-", i)})
		testenv.Check(b, err)
		testenv.Check(b, s.Set(tasks))
		running.Go(func() { _ = s.Run(ctx) }) // the count of runs shows a failure
	}
	for range b.N * jobs {
		select {
		case <-ran:
		case <-ctx.Done():
			b.Fatal("some jobs have not run")
		}
	}
	mu.Lock()
	defer mu.Unlock()
	slices.Sort(late)
	b.ReportMetric(late[len(late)/2].Seconds(), "s/median")
	b.ReportMetric(late[len(late)-1].Seconds(), "s/last")
}
