package once_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestTheNameOfAGroupIsRefused(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, st := t.Context(), memstore.New()
		defer st.Close()
		if err := shard.Set(ctx, st, "orders", shard.Spec{Count: 4}); err != nil {
			t.Fatal(err)
		}
		work := func(context.Context, once.Run) error {
			t.Error("the job runs")
			return nil
		}
		refused := func(call string, err error) {
			if !errors.Is(err, tenure.ErrInvalid) || !strings.Contains(err.Error(), "group of shards") {
				t.Errorf("%s: %v", call, err)
			}
		}
		_, err := once.Do(ctx, st, "orders", once.Every(time.Hour), work, once.Options{})
		refused("Do", err)
		_, err = once.Now(ctx, st, "orders", work, once.Options{})
		refused("Now", err)
		reports := make(chan error, 10)
		s, err := once.NewScheduler(st, once.SchedulerOptions{
			Warn:  func(_ string, err error) { reports <- err },
			Ended: func(_ string, _ once.Record, err error) { reports <- err },
		})
		if err == nil {
			err = s.Set([]once.Task{{Name: "orders", Schedule: once.Every(time.Hour), Work: work}})
		}
		if err != nil {
			t.Fatal(err)
		}
		running, stop := context.WithTimeout(ctx, 90*time.Minute)
		defer stop()
		_ = s.Run(running) // the reports matter
		if close(reports); len(reports) != 2 {
			t.Errorf("%d reports, want one at the start and one at the next time", len(reports))
		}
		for err := range reports {
			refused("Scheduler", err)
		}
		if jobs, err := once.Jobs(ctx, st); err != nil || len(jobs) > 0 {
			t.Errorf("the store has the jobs %+v, %v", jobs, err)
		}
	})
}
