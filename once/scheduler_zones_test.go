package once

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestOtherZoneDataDivergeUntilTheUpdate(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		var runs atomic.Int32
		start := func(host string, s Schedule) (stop func()) {
			sc, err := NewScheduler(st, SchedulerOptions{Host: host, Member: tenure.Options{ID: host, TTL: 10 * time.Minute}})
			if err == nil {
				err = sc.Set([]Task{{Name: "n", Schedule: s, Work: func(context.Context, Run) error { runs.Add(1); return nil }}})
			}
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithCancel(t.Context())
			done := make(chan error)
			go func() { done <- sc.Run(ctx) }()
			return func() { cancel(); testenv.Check(t, <-done) }
		}
		expect := func(after time.Duration, differs, diverged bool, newRuns int32) {
			t.Helper()
			time.Sleep(after) // virtual time
			jobs, err := Jobs(t.Context(), st)
			if err != nil || len(jobs) != 1 {
				t.Fatal(jobs, err)
			}
			if j, n := jobs[0], runs.Swap(0); (j.Difference != "") != differs || j.Diverged != diverged || n != newRuns {
				t.Errorf("at %v: difference %q, diverged: %v, %d runs", time.Now(), j.Difference, j.Diverged, n)
			}
		}
		const nightly = "0 13 * * *" // 4:00 UTC
		defer start("a", withZoneData(t, nightly, 0, 0))()
		stop := start("b", withZoneData(t, nightly, -9, 99))
		expect(time.Minute, true, false, 0)
		expect(5*time.Hour, true, true, 1)
		stop()
		defer start("b", withZoneData(t, nightly, 0, 0))()
		expect(time.Minute, false, false, 0)
		expect(24*time.Hour, false, false, 1)
	})
}

// The job runs at 4:00 UTC under one version of the zone data, and at 3:00 under the other. Its only host restarts after both times.
func TestCatchingUpWithNewZoneDataRepeatsNothing(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before, after int // for how many more days the zone is an hour ahead; 0 for the usual data
		down          time.Duration
		runs          int32
	}{
		"the time moves back":    {after: 99, runs: 1},
		"the time moves forward": {before: 99, runs: 1},
		"the next night":         {after: 99, down: 24 * time.Hour, runs: 2},
		"the same data":          {down: 24 * time.Hour, runs: 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				st := memstore.New()
				var runs atomic.Int32
				runFor := func(d time.Duration, days int) {
					sc, err := NewScheduler(st, SchedulerOptions{Host: "a", Member: tenure.Options{TTL: 10 * time.Minute}})
					if err != nil {
						t.Fatal(err)
					}
					work := func(context.Context, Run) error { runs.Add(1); return nil }
					testenv.Check(t, sc.Set([]Task{{Name: "n", Schedule: withZoneData(t, "0 13 * * *", -days, days), CatchUp: true, Work: work}}))
					ctx, cancel := context.WithTimeout(t.Context(), d)
					defer cancel()
					testenv.Check(t, sc.Run(ctx))
				}
				runFor(5*time.Hour, c.before)
				time.Sleep(c.down) // virtual time
				runFor(time.Minute, c.after)
				if runs.Load() != c.runs {
					t.Errorf("%d runs, want %d", runs.Load(), c.runs)
				}
			})
		})
	}
}

func TestIsClosest(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 1, 1, 3, 0, 0, 0, time.UTC)
	for minutes, want := range map[int]bool{-60: false, -31: false, -29: true, 29: true, 31: false, 60: false} {
		if got := isClosest(Every(time.Hour), at, at.Add(time.Duration(minutes)*time.Minute)); got != want {
			t.Errorf("%d minutes from an hourly time: got %v, want %v", minutes, got, want)
		}
	}
}
