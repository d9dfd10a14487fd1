package once_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestInterruptedRunIsRepeatedOnlyIfItSaysThatItIsNotDone(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		result   func(context.Context) error
		repeated bool
	}{
		"returns the context's error": {func(ctx context.Context) error { return fmt.Errorf("send: %w", ctx.Err()) }, true},
		"returns the cause":           {context.Cause, true},
		"returns ErrLost":             {func(context.Context) error { return once.ErrLost }, true},
		"returns nil":                 {func(context.Context) error { return nil }, false},
		"returns another error":       {func(context.Context) error { return errors.New("no disk") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				st, repeated := memstore.New(), false
				var reported []once.State
				opts := once.Options{Finished: func(_ context.Context, r once.Record) { reported = append(reported, r.State) }}
				ctx, stop := context.WithCancelCause(t.Context())
				_, _ = once.Do(ctx, st, "job", once.Every(time.Hour), func(ctx context.Context, _ once.Run) error {
					stop(errors.New("deployment"))
					<-ctx.Done()
					return c.result(ctx)
				}, opts)
				if !c.repeated && fmt.Sprint(reported) != "[lost]" {
					t.Errorf("the only host has reported %v", reported)
				}
				_, err := once.Do(t.Context(), st, "job", once.Every(time.Hour), func(context.Context, once.Run) error { repeated = true; return nil }, opts)
				if err != nil || repeated != c.repeated || len(reported) != 1 {
					t.Errorf("repeated is %v, with %v; reported %v", repeated, err, reported)
				}
			})
		})
	}
}

func TestRunWhoseHostDiesIsReportedAndNotRepeated(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.takes = 30 * time.Minute
		a := f.start("a", false, "job")
		until(t, "1h5m")
		f.start("b", false, "job")
		pass(time.Second)
		a.kill()
		pass(time.Second)
		if j := readJob(t, f, "job"); !j.Failed() || !j.RetryAt.IsZero() {
			t.Errorf("before the loss is recorded: %+v", j)
		}
		until(t, "1h50m")
		f.expect("job@1")
		if j := readJob(t, f, "job"); !j.Failed() || j.Last.State != once.Lost {
			t.Errorf("%+v", j)
		}
	})
}

func TestManualRunIsRefusedWhileARetryIsPending(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st, successes := memstore.New(), 0
		work := func(_ context.Context, r once.Run) error {
			if time.Since(r.At) < time.Second && r.At.Minute() == 0 {
				return errors.New("no disk")
			}
			successes++
			return nil
		}
		s, err := once.NewScheduler(st, once.SchedulerOptions{})
		noError(t, errors.Join(err, s.Set([]once.Task{{Name: "job", Schedule: once.Every(time.Hour), Work: work, Retries: 1, RetryDelay: 10 * time.Minute}})))
		ctx, stop := context.WithCancel(t.Context())
		var live sync.WaitGroup
		live.Go(func() { _ = s.Run(ctx) })
		until(t, "1h1m")
		_, now := once.Now(t.Context(), st, "job", work, once.Options{})
		_, requested := once.Request(t.Context(), st, "job", true)
		for _, err := range []error{now, requested} {
			if !errors.Is(err, once.ErrRunning) || !strings.Contains(err.Error(), "--again 2000-01-01T01:00:00Z") || !strings.Contains(err.Error(), "--stop") {
				t.Errorf("manual run: %v", err)
			}
		}
		until(t, "1h20m")
		_, err = once.Now(t.Context(), st, "job", work, once.Options{})
		stop()
		live.Wait()
		if err != nil || successes != 2 {
			t.Errorf("after the retry: %d successes, and %v", successes, err)
		}
	})
}

func TestPauseIsNotBlamedForEarlierTimes(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.start("a", false, "job")
		until(t, "1h5m")
		a.stop()
		until(t, "2h30m")
		noError(t, tenure.NewView(f.st, "job").Pause(t.Context(), tenure.Reason{Why: "repair"}))
		until(t, "3h30m")
		j := readJob(t, f, "job")
		if len(j.Missed) != 2 || strings.Contains(j.WhyMissed(j.Missed[0]), "repair") || !strings.Contains(j.WhyMissed(j.Missed[1]), "repair") {
			t.Errorf("%+v", j)
		}
	})
}

func TestRestartThatWaitsForAJobStillRunsOthers(t *testing.T) {
	t.Parallel()
	for restarts, want := range map[bool]string{true: "[long@0s daily@10m30s]", false: "[long@0s]"} {
		synctest.Test(t, func(t *testing.T) {
			var mu sync.Mutex
			var runs []string
			hour := time.Now().Add(time.Hour)
			task := func(name, schedule string, takes time.Duration) once.Task {
				s, err := once.Parse(schedule, time.UTC)
				noError(t, err)
				return once.Task{Name: name, Schedule: s, Work: func(context.Context, once.Run) error {
					mu.Lock()
					runs = append(runs, fmt.Sprint(name, "@", time.Since(hour).Truncate(time.Second)))
					mu.Unlock()
					pass(takes)
					return nil
				}}
			}
			opts := once.SchedulerOptions{Grace: time.Hour}
			jobapi.SetScheduler(&opts, jobapi.Scheduler{Restarts: func() bool { return restarts }})
			s, err := once.NewScheduler(memstore.New(), opts)
			noError(t, errors.Join(err, s.Set([]once.Task{
				task("long", "0 1 * * *", 20*time.Minute+10*time.Second), task("daily", "10 1 * * *", time.Minute),
				task("for the next process", "20 1 * * *", 0), task("frequent", "*/10 5-30 1 * * * *", 0),
			})))
			ctx, stop := context.WithDeadline(t.Context(), hour.Add(time.Minute))
			defer stop()
			noError(t, s.Run(ctx))
			if took := time.Since(hour); fmt.Sprint(runs) != want || took > 21*time.Minute {
				t.Errorf("runs %v, want %v; stopped after %v", runs, want, took)
			}
		})
	}
}
