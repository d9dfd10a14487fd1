package schedule

import (
	"math/rand/v2"
	"testing"
	"time"
)

// TestLatestFindsTheLastTime compares Latest with a search through random schedules.
func TestLatestFindsTheLastTime(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for range 3000 {
		var s List
		for at := start; len(s) < 1+random.IntN(60); {
			at = at.Add(1 + time.Duration(random.Int64N(1<<random.IntN(50))))
			s = append(s, at)
		}
		i := random.IntN(len(s))
		now := s[i]
		if i+1 < len(s) {
			now = now.Add(time.Duration(random.Int64N(int64(s[i+1].Sub(now)))))
		}
		at, next, err := Latest(s, now)
		if err != nil || !at.Equal(s[i]) || !next.Equal(s.Next(now)) {
			t.Fatalf("at %v: %v and %v, want %v and %v; %v; schedule %v", now, at, next, s[i], s.Next(now), err, s)
		}
	}
}

// local is a schedule like those of robfig/cron without a time zone: it takes the zone of the time
// that it gets.
type local struct{}

func (local) Next(t time.Time) time.Time {
	three := time.Date(t.Year(), t.Month(), t.Day(), 3, 0, 0, 0, t.Location())
	if !three.After(t) {
		three = three.AddDate(0, 0, 1)
	}
	return three
}

func TestDue(t *testing.T) {
	t.Parallel()
	tokyo := time.FixedZone("JST", 9*60*60)
	for _, c := range []struct {
		name     string
		s        Schedule
		now      string
		at, next string
	}{
		{"at the time", Every(time.Hour), "2026-12-21T03:00:00Z", "2026-12-21T03:00:00Z", "2026-12-21T04:00:00Z"},
		{"later", Every(time.Hour), "2026-12-21T03:59:54.9Z", "2026-12-21T03:00:00Z", "2026-12-21T04:00:00Z"},
		{"less than 5 s before the next", Every(time.Hour), "2026-12-21T03:59:55.1Z", "2026-12-21T04:00:00Z", "2026-12-21T05:00:00Z"},
		{"less than a tenth before the next", Every(2 * time.Second), "2026-12-21T03:00:01.801Z", "2026-12-21T03:00:02Z", "2026-12-21T03:00:04Z"},
		{"a tenth before the next", Every(2 * time.Second), "2026-12-21T03:00:01.8Z", "2026-12-21T03:00:00Z", "2026-12-21T03:00:02Z"},
		{"a week begins on Monday", Every(7 * 24 * time.Hour), "2026-12-27T12:00:00Z", "2026-12-21T00:00:00Z", "2026-12-28T00:00:00Z"},
		{"in the zone of the clock", local{}, "2026-12-21T01:00:00Z", "2026-12-20T18:00:00Z", "2026-12-21T18:00:00Z"},
	} {
		now, err := time.Parse(time.RFC3339, c.now)
		if err != nil {
			t.Fatal(err)
		}
		at, next, err := TimeOfStart(c.s, now.In(tokyo))
		if err != nil || at.UTC().Format(time.RFC3339Nano) != c.at || next.UTC().Format(time.RFC3339Nano) != c.next {
			t.Errorf("%s: %s and %s, want %s and %s; %v", c.name, at.UTC().Format(time.RFC3339Nano), next.UTC().Format(time.RFC3339Nano), c.at, c.next, err)
		}
	}
}
