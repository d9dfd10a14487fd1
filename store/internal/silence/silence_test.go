package silence

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestWhatRetiresConnections(t *testing.T) {
	const s = time.Second
	// call has a deadline in 4 s, so it is overdue after 1 s.
	type call struct{ begins, takes time.Duration }
	for name, c := range map[string]struct {
		calls           []call
		retired, losses int
	}{
		"answers in time":             {[]call{{0, s / 2}, {s / 4, s / 2}, {s, 0}}, 0, 0},
		"a late answer":               {[]call{{0, 2 * s}, {3 * s, 0}}, 0, 0},
		"calls beside an overdue one": {[]call{{0, 3 * s}, {3 * s / 2, 0}, {2 * s, 0}}, 1, 0},
		"a slow network":              {[]call{{0, 2 * s}, {3 * s, 2 * s}, {6 * s, 2 * s}, {9 * s, 2 * s}, {21 * s / 2, 0}}, 0, 0},
		"silence after a late answer": {[]call{{0, 2 * s}, {3 * s, 3 * s}, {9 * s / 2, 0}}, 1, 0},
		"no answer":                   {[]call{{0, 4 * s}, {5 * s, 0}, {6 * s, 0}}, 1, 1},
		"no answers at the same time": {[]call{{0, 4 * s}, {s / 2, 4 * s}, {2 * s, 0}, {5 * s, 0}}, 1, 1},
		"silence after silence":       {[]call{{0, 4 * s}, {2 * s, 4 * s}, {7 * s / 2, 0}}, 2, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				retired, watches := make(chan struct{}, 10), make(chan struct{}, 10)
				d := New(func() { retired <- struct{}{} })
				go func() {
					_ = d.Watch(t.Context(), func(ctx context.Context) error { // ends with the test
						watches <- struct{}{}
						<-ctx.Done()
						return ctx.Err()
					})
				}()
				for _, c := range c.calls {
					time.AfterFunc(c.begins, func() {
						ctx, cancel := context.WithTimeout(t.Context(), 4*s)
						defer cancel()
						defer d.Begin(ctx)()
						time.Sleep(c.takes) // virtual
					})
				}
				time.Sleep(time.Minute) // virtual
				if len(retired) != c.retired || len(watches) != 1+c.losses {
					t.Errorf("retired %d times, with %d watches; want %d and %d", len(retired), len(watches), c.retired, 1+c.losses)
				}
			})
		})
	}
}

// A loss makes the reads in flight begin again, for which a heartbeat on a slow server has no time.
func TestACallWithTooLittleTimeIsNoLossWhileASlowServerAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const latency = 5 * time.Second
		d := New(func() {})
		call := func(limit time.Duration) {
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			defer d.Begin(ctx)()
			time.Sleep(min(limit, latency)) // virtual
		}
		for range 3 {
			call(time.Minute)
		}
		for i, want := range []int{0, 0, 1} { // by the end of the third call, no answer has come for longer than usual
			call(2 * time.Second)
			if got := d.Losses(); got != want {
				t.Errorf("%d losses after %d short calls, want %d", got, i+1, want)
			}
		}
	})
}
