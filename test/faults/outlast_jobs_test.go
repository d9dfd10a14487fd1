//go:build unix

package faults

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// TestAJobRunsOnceThroughAnOutage has the default lease. CI has these cases in virtual time, in test/members.
func TestAJobRunsOnceThroughAnOutage(t *testing.T) {
	round.Only(t, "faults/outages")
	t.Parallel()
	t.Run("it goes on", func(t *testing.T) {
		eachOutage(t, time.Second/2, func(t *testing.T, o storeOutage, s *storeenv.Store) error {
			length := 20 * time.Second
			if o.needs == failover { // the promotion itself takes some seconds
				length = 10 * time.Second
			}
			return o.runOnce(t, s, length, 35*time.Second)
		})
	})
	t.Run("it ends meanwhile", func(t *testing.T) {
		eachOutage(t, time.Second/2, func(t *testing.T, o storeOutage, s *storeenv.Store) error {
			return o.runOnce(t, s, 45*time.Second, 5*time.Second)
		})
	})
}

// runOnce lets three hosts call once.Do, and takes the store away when the job has begun. The job ends takes later. runOnce returns
// an error unless all hosts report the success of that run.
func (o storeOutage) runOnce(t *testing.T, s *storeenv.Store, length, takes time.Duration) error {
	ctx, cancel := context.WithTimeout(t.Context(), length+takes+2*testenv.Patience)
	var calls sync.WaitGroup
	defer calls.Wait()
	defer cancel()
	url, away := o.prepare(t, s)
	var runs, running atomic.Int64
	var heartbeats heartbeatLog
	results, ready, finish := make([]error, 3), make(chan struct{}, 16), make(chan struct{})
	work := func(ctx context.Context, _ once.Run) error {
		runs.Add(1)
		if running.Add(1) > 1 {
			t.Error("two runs of the job overlap")
		}
		defer running.Add(-1)
		ready <- struct{}{}
		select {
		case <-finish:
			return nil
		case <-ctx.Done():
			t.Logf("the run is stopped: %v", context.Cause(ctx))
			return context.Cause(ctx)
		}
	}
	member := tenure.Options{Logger: slog.New(slog.DiscardHandler), Trace: &tenure.Trace{Round: heartbeats.add}}
	opts := once.Options{Waiting: func() { ready <- struct{}{} }, Member: member}
	for i := range results {
		calls.Go(func() { results[i] = doJob(ctx, url, work, opts) })
	}
	for range len(results) + 1 {
		select {
		case <-ready:
		case <-ctx.Done():
			return errors.New("the job has not begun")
		}
	}
	began := time.Now()
	defer time.AfterFunc(takes, func() { close(finish) }).Stop()
	away(func() { time.Sleep(length - time.Since(began)) }) // the time is a part of the fault
	back := time.Now()
	calls.Wait()
	if n := runs.Load(); n != 1 {
		return fmt.Errorf("the job has begun %d times; the outage lasted %v, until %s\nheartbeats:\n%s",
			n, back.Sub(began), back.Format(time.TimeOnly), heartbeats.since(back))
	}
	return errors.Join(results...)
}

// doJob is a host with a handle of its own.
func doJob(ctx context.Context, url string, work func(context.Context, once.Run) error, opts once.Options) error {
	var st store.Store
	if err := store.Await(ctx, func(ctx context.Context) (err error) {
		st, err = open(ctx, url)
		return err
	}, nil); err != nil {
		return err
	}
	r, err := once.Do(ctx, st, "job", once.Every(1000*24*time.Hour), work, opts)
	if err == nil && r.State != once.Done {
		err = fmt.Errorf("the run is %s", r.State)
	}
	return errors.Join(err, st.Close())
}
