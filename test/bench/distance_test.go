package bench

import (
	"testing"
	"time"
)

func TestOnlyMessagesThatFollowAnAnswerCountAsRoundTrips(t *testing.T) {
	times := func(trips []float64) (all []time.Time) {
		for _, n := range trips {
			all = append(all, time.Unix(0, int64(n*float64(roundTrip))))
		}
		return all
	}
	for name, c := range map[string]struct {
		sent, replied []float64
		want          int
	}{
		"in series":             {[]float64{0, 1, 2}, []float64{1, 2, 3}, 3},
		"on a busy machine":     {[]float64{1, 4.5, 9}, []float64{3, 6, 12}, 3},
		"side by side":          {[]float64{0, 1, 0.5}, []float64{1, 1.5, 2}, 2},
		"while a reply is held": {[]float64{0, 3}, []float64{3.5, 4}, 1},
		"before the start":      {[]float64{-1, 0}, []float64{0, 1}, 1},
		"without a reply":       {[]float64{0, 2}, []float64{1}, 1},
	} {
		if got := longestChain(times(c.sent), times(c.replied), time.Unix(0, 0)); got != c.want {
			t.Errorf("%s: got %d round trips, want %d", name, got, c.want)
		}
	}
}
