package once_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/tenure-go/tenure/once"
)

func expectFailed(t *testing.T, h *host, when string, want bool) {
	t.Helper()
	if j, err := once.ReadJob(t.Context(), h, "nightly"); err != nil || j.Failed() != want {
		t.Errorf("%s: failed is %v, want %v; %v", when, j.Failed(), want, err)
	}
}

func TestAFailedJobStaysFailedDuringItsRetries(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		a.opts.Retries, a.opts.RetryDelay = 1, time.Minute
		broken, failed := errors.New("broken"), false
		for _, retry := range []error{broken, broken, nil, nil} {
			before := failed
			time.AfterFunc(30*time.Second, func() { expectFailed(t, b, "before the retry", before) })
			_, err := a.do(t.Context(), func(_ context.Context, run once.Run) error {
				expectFailed(t, b, "during a try", before)
				if run.Try == 1 {
					return broken
				}
				return retry
			})
			failed = err != nil
			expectFailed(t, b, "after the retry", retry != nil)
			pass(time.Hour)
		}
	})
}

func TestAFailedJobStaysFailedWhileItIsRepeatedByHand(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		first, _ := a.do(t.Context(), exits(1, ""))
		for _, failed := range []bool{true, false} {
			_, err := once.Again(t.Context(), a, "nightly", first.At, func(context.Context, once.Run) error {
				expectFailed(t, b, "during the run", failed)
				return nil
			}, a.opts)
			noError(t, err)
			expectFailed(t, b, "after the success", false)
		}
	})
}

func TestASuccessForAnOlderTimeClearsNoFailure(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		done, err := a.do(t.Context(), nothing)
		noError(t, err)
		pass(time.Hour)
		failed, _ := a.do(t.Context(), exits(1, ""))
		withoutRun := done.At.Add(-time.Hour)
		for _, step := range []struct {
			name string
			at   time.Time
			work func(context.Context, once.Run) error
		}{
			{"a backfill", withoutRun, nothing},
			{"the same backfill", withoutRun, nothing},
			{"a failed repeat", withoutRun, exits(1, "")},
			{"the repeat of a regular run", done.At, nothing},
			{"the repair of the failed repeat", withoutRun, nothing},
		} {
			_, _ = once.Again(t.Context(), a, "nightly", step.at, step.work, a.opts)
			expectFailed(t, b, "after "+step.name, true)
		}

		pass(time.Minute)
		_, _ = once.Now(t.Context(), a, "nightly", exits(1, ""), a.opts)
		_, err = once.Again(t.Context(), a, "nightly", failed.At, nothing, a.opts)
		noError(t, err)
		expectFailed(t, b, "after the repair of the newest time", false)
	})
}

func TestARunForAnOlderTimeShowsUntilItSucceeds(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		newest, err := a.do(t.Context(), nothing)
		noError(t, err)
		older, broken := newest.At.Add(-time.Hour), errors.New("broken")
		failed := false
		for _, result := range []error{broken, nil, broken, nil, nil} { // the last three repeat a success
			pass(time.Minute)
			_, _ = once.Again(t.Context(), a, "nightly", older, func(context.Context, once.Run) error {
				if j := jobIn(t, b, "nightly"); j.Last.State != once.Running {
					t.Errorf("during the run, the last run is %s", j.Last.State)
				}
				expectFailed(t, b, "during the run", failed)
				return result
			}, a.opts)
			failed = result != nil
			expectFailed(t, b, "after the run", failed)
		}
	})
}

func TestTheRepairOfAnOldFailureRaisesNoAlarm(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		old, _ := a.do(t.Context(), exits(1, ""))
		pass(time.Hour)
		_, err := a.do(t.Context(), nothing)
		noError(t, err)
		_, err = once.Again(t.Context(), a, "nightly", old.At, func(context.Context, once.Run) error {
			expectFailed(t, b, "during the repair", false)
			return nil
		}, a.opts)
		noError(t, err)
	})
}

func TestNowClearsAFailureAlthoughItsClockIsBehind(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		_, _ = a.do(t.Context(), exits(1, ""))
		b.opts.Clock = func() time.Time { return time.Now().Add(-3 * time.Hour) }
		_, err := once.Now(t.Context(), b, "nightly", nothing, b.opts)
		noError(t, err)
		expectFailed(t, a, "after the run", false)
	})
}
