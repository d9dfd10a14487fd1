package once

import (
	"context"
	"strings"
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
		var warned atomic.Bool
		start := func(host string, s Schedule) (stop func()) {
			sc, err := NewScheduler(st, SchedulerOptions{Host: host, Member: tenure.Options{ID: host, TTL: 10 * time.Minute}, Warn: func(_ string, err error) {
				if strings.Contains(err.Error(), "time zone data") {
					warned.Store(true)
				}
			}})
			if err == nil {
				err = sc.Set([]Task{{Name: "n", Schedule: s, Work: func(context.Context, Run) error { return nil }}})
			}
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithCancel(t.Context())
			done := make(chan error)
			go func() { done <- sc.Run(ctx) }()
			return func() { cancel(); testenv.Check(t, <-done) }
		}
		expect := func(after time.Duration, differs, diverged, warning bool) {
			t.Helper()
			time.Sleep(after) // virtual time
			jobs, err := Jobs(t.Context(), st)
			if err != nil || len(jobs) != 1 {
				t.Fatal(jobs, err)
			}
			if j, w := jobs[0], warned.Swap(false); (j.Difference != "") != differs || j.Diverged != diverged || w != warning {
				t.Errorf("at %v: difference %q, diverged: %v, warned: %v", time.Now(), j.Difference, j.Diverged, w)
			}
		}
		const nightly = "0 13 * * *" // 4:00 UTC
		defer start("a", withZoneData(t, nightly, 0, 0))()
		stop := start("b", withZoneData(t, nightly, -9, 99))
		expect(time.Minute, true, false, false)
		expect(5*time.Hour, true, true, true)
		stop()
		defer start("b", withZoneData(t, nightly, 0, 0))()
		expect(time.Minute, false, false, false)
		expect(24*time.Hour, false, false, false)
	})
}

// The job runs at 4:00 UTC under one version of the zone data, and at 3:00 under the other. Its only host restarts after both times.
func TestCatchingUpWithNewZoneDataWarns(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before, after int // for how many more days the zone is an hour ahead; 0 for the usual data
		down          time.Duration
		warnings      int32
	}{
		"the time moves back":    {after: 99, warnings: 1},
		"the time moves forward": {before: 99, warnings: 1},
		"the next night":         {after: 99, down: 24 * time.Hour},
		"the same data":          {down: 24 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				st := memstore.New()
				var runs, warnings atomic.Int32
				runFor := func(d time.Duration, days int) {
					sc, err := NewScheduler(st, SchedulerOptions{Host: "a", Member: tenure.Options{TTL: 10 * time.Minute}, Warn: func(_ string, err error) {
						warnings.Add(1)
						if !strings.Contains(err.Error(), "time zone data for Asia/Tokyo has changed") {
							t.Error(err)
						}
					}})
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
				if runs.Load() != 2 || warnings.Load() != c.warnings {
					t.Errorf("%d runs and %d warnings, want 2 and %d", runs.Load(), warnings.Load(), c.warnings)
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
