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
