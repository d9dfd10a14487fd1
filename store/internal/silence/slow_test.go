package silence

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestNeedlessRetirementsBackOff(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		retired := 0
		d := New(func() { retired++ })
		write := func(takes time.Duration) {
			end := d.Begin(t.Context())
			time.Sleep(takes)      // virtual
			d.Begin(t.Context())() // reads are quick
			end()
		}
		for range 10 {
			write(4 * time.Second)
		}
		if retired != 2 {
			t.Fatalf("slow writes have retired the connections %d times, want 2", retired)
		}
		if write(8 * time.Second); retired != 3 {
			t.Fatal("a much slower call has not retired the connections")
		}
		time.Sleep(time.Minute) // virtual
		if write(longest); retired != 4 {
			t.Error("the backoff has not ended")
		}
	})
}

func TestALimitGrowsAndShrinksAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const s = time.Second
		timesOut := func(ctx context.Context, l *Limit, want time.Duration) {
			t.Helper()
			began := time.Now()
			ctx, end := l.Bound(ctx, 5*s)
			defer end()
			<-ctx.Done()
			if got := time.Since(began); got != want {
				t.Errorf("the limit is %v, want %v", got, want)
			}
		}
		patient, cancel := context.WithTimeout(t.Context(), 40*s)
		defer cancel()
		timesOut(patient, new(Limit), 40*s)
		timesOut(t.Context(), new(Limit), 10*s)
		var l Limit
		for _, want := range []time.Duration{5 * s, 10 * s, 15 * s, 15 * s} {
			_, end := l.Bound(t.Context(), 5*s)
			end() // a quick read between slow writes
			timesOut(t.Context(), &l, want)
		}
		time.Sleep(2 * time.Minute) // virtual
		timesOut(t.Context(), &l, 5*s)
	})
}
