package once

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/once/internal/schedule"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

// withZoneData returns a schedule in Asia/Tokyo, on a host whose data put the clocks an hour ahead between two days from now.
func withZoneData(t *testing.T, text string, from, to int) Schedule {
	t.Helper()
	s, err := Parse("CRON_TZ=Asia/Tokyo "+text, nil)
	if err != nil {
		t.Fatal(err)
	}
	if from == to {
		return s
	}
	day := func(n int) int64 { return time.Now().AddDate(0, 0, n).Unix() }
	return schedule.WithZone(s, schedule.Offsets{{0, 9 * 3600}, {day(from), 10 * 3600}, {day(to), 9 * 3600}}.Zone())
}

func TestReplicasDifferInZoneData(t *testing.T) {
	t.Parallel()
	const nightly, differs = "0 3 * * *", "different time zone data for Asia/Tokyo (one version on a; another on b)"
	for name, c := range map[string]struct {
		a, b     string
		from, to int // the days on which the data of b differ
		want     string
	}{
		"same data":               {a: nightly, b: nightly},
		"now":                     {a: nightly, b: nightly, from: -9, to: 99, want: differs},
		"next week":               {a: nightly, b: nightly, from: 7, to: 9, want: differs},
		"in the past":             {a: nightly, b: nightly, from: -9, to: -2},
		"in the fingerprint year": {a: nightly, b: nightly, from: -700, to: -400},
		"in autumn":               {a: nightly, b: nightly, from: 270, to: 300},
		"at the next time":        {a: "0 3 15 10 *", b: "0 3 15 10 *", from: 270, to: 300, want: differs},
		"not at the next time":    {a: "0 3 15 10 *", b: "0 3 15 10 *", from: -9, to: 99},
		"same times":              {a: "*/5 * * * *", b: "*/5 * * * *", from: -9, to: 99},
		"office hours":            {a: "*/5 9-17 * * *", b: "*/5 9-17 * * *", from: -9, to: 99, want: differs},
		"another schedule":        {a: nightly, b: "0 4 * * *", from: -9, to: 99, want: "different schedules (one version on a; another on b)"},
	} {
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(time.Until(time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC))) // virtual time
			a, b := withZoneData(t, c.a, 0, 0), withZoneData(t, c.b, c.from, c.to)
			l := new(store.Listing)
			for i, s := range []Schedule{a, b} {
				host, tasks := "ab"[i:i+1], map[string]Task{"n": {Schedule: s}}
				p := newPeer(replicaInfo{format, host, host}, "", tasks)
				p.Zones = zonesOf(tasks, time.Now())
				l.Entries = append(l.Entries, store.Entry{Key: keyspace.ReplicaJobsPrefix + host, Value: keyspace.Encode(p)})
			}
			if got := strings.TrimPrefix(newComparison(l, peersIn(l)).of("n", newSpec(a, "a", time.Now()), nil).text, "the replicas have "); got != c.want {
				t.Errorf("%s: %q, want %q", name, got, c.want)
			}
		})
	}
}

func TestHostsWithOtherZoneDataRunOnceEachNight(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		do := func(host string, s Schedule, want State) {
			t.Helper()
			time.Sleep(time.Until(s.Next(time.Now()))) // virtual time
			r, err := Do(t.Context(), st, "n", s, func(context.Context, Run) error { return nil }, Options{Host: host})
			if err != nil || r.State != want {
				t.Errorf("%s at %v: %s, %v; want %s", host, time.Now(), r.State, err, want)
			}
		}
		current, old := withZoneData(t, "0 3 * * *", 0, 0), withZoneData(t, "0 3 * * *", -9, 99)
		do("a", old, Done)
		do("b", current, Covered)
		do("a", old, Done)
		do("b", current, Covered)
		do("b", current, Done) // all hosts are updated
	})
}
