package once_test

import (
	"context"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

func TestALateResultIsRecordedAndNotRetried(t *testing.T) {
	t.Parallel()
	for _, end := range []string{"1m30s", "70m30s"} { // by the second one, later records have displaced that of the run
		t.Run(end, func(t *testing.T) {
			bubble(t, func(t *testing.T, a, _, _ *host) {
				ended, calls := make(chan jobapi.End), 0
				s, err := once.NewScheduler(a, once.SchedulerOptions{})
				noError(t, err)
				noError(t, s.Set([]once.Task{{Name: "n", Schedule: once.Every(time.Minute), Retries: 2, Work: jobapi.Work(func(_ context.Context, r once.Run) jobapi.End {
					if r.At.Equal(minute(1)) {
						calls++
						return jobapi.End{Kind: jobapi.GoesOn, Detached: &jobapi.Detached{Wait: func(context.Context) jobapi.End { return <-ended }}}
					}
					return jobapi.End{}
				})}}))
				ctx, stop := context.WithCancel(t.Context())
				stopped := make(chan error)
				go func() { stopped <- s.Run(ctx) }()
				long := func() once.Record {
					for _, r := range jobIn(t, a, "n").Runs {
						if r.At.Equal(minute(1)) {
							return r
						}
					}
					return once.Record{}
				}
				until(t, end)
				if r := long(); r.State != once.Running {
					t.Errorf("at %s: %+v", end, r)
				}
				want := time.Now()
				ended <- jobapi.End{Kind: jobapi.Ended, Err: &once.ExitError{Code: 3, Output: "broken"}}
				time.Sleep(2 * time.Minute) // virtual time
				if r := long(); r.State != once.Failed || r.ExitCode != 3 || r.Output != "broken" || !r.Ended.Equal(want) || calls != 1 {
					t.Errorf("after %s and %d calls: %+v", end, calls, r)
				}
				stop()
				noError(t, <-stopped)
			})
		})
	}
}

func TestAnOrderStopsDetachedWorkOnlyUpToItsRun(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var stopped journal
		until(t, "30s")
		defer a.schedule(t, "a", once.Task{Name: "n", Schedule: once.Every(time.Minute), Work: jobapi.Work(func(_ context.Context, r once.Run) jobapi.End {
			return jobapi.End{Kind: jobapi.GoesOn, Detached: &jobapi.Detached{
				Stop: func(error) { stopped.add(r.At.Format("15:04")) },
				Wait: func(shutdown context.Context) jobapi.End {
					<-shutdown.Done()
					return jobapi.End{Kind: jobapi.Ended}
				},
			}}
		})})()
		until(t, "1m30s")
		order := keyspace.NewControl(keyspace.Order{})
		order.Token, order.Stop = jobIn(t, b, "n").Runs[0].Token, true
		_, err := b.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(keyspace.DataPrefix+keyspace.JobStopKey("n"), keyspace.Encode(order), store.NoLease)}})
		noError(t, err)
		until(t, "2m30s") // the order stays in the store
		stopped.expect(t, "00:01")
	})
}
