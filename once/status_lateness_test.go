package once_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/tenure-go/tenure/once"
)

func TestARunThatHangsPastItsTimeLimitShowsAsFailed(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		a.opts.Timeout = time.Minute
		_, err := a.do(t.Context(), func(context.Context, once.Run) error {
			for _, want := range []bool{false, true} {
				pass(34 * time.Second)
				if j, err := once.ReadJob(t.Context(), b, "nightly"); err != nil || j.Failed() != want || j.Last.State != once.Running || j.Last.TimedOut != want {
					t.Errorf("failed: %v, want %v; %+v, %v", j.Failed(), want, j.Last, err)
				}
			}
			return nil
		})
		if !errors.Is(err, once.ErrTimeout) {
			t.Error(err)
		}
	})
}

func TestATimeIsMissedAsSoonAsALaterOneHasRun(t *testing.T) {
	bubble(t, func(t *testing.T, a, _, _ *host) {
		skipped := time.Now().Add(2 * time.Second)
		for _, pause := range []time.Duration{0, 4 * time.Second} {
			pass(pause)
			_, err := once.Do(t.Context(), a, "often", once.Every(2*time.Second), nothing, a.opts)
			noError(t, err)
		}
		if j, err := once.ReadJob(t.Context(), a, "often"); err != nil || len(j.Missed) != 1 || !j.Missed[0].Equal(skipped) {
			t.Errorf("missed %v, %v", j.Missed, err)
		}
	})
}
