package once

import (
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// A host with other zone files has run the job an hour before our time. We must neither repeat that night nor leave out the next.
func TestALedgerFollowsAHostWithOtherZoneFiles(t *testing.T) {
	nightly, err := Parse("0 3 * * *", time.UTC)
	if err != nil {
		t.Fatal(err)
	}
	start := time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)
	l := newLedger(nightly, start, DefaultBacklog)
	l.Begun = start.Add(14 * time.Hour)
	if head := l.head(); !head.Equal(l.Begun) {
		t.Errorf("the head is %v, want the time that has begun", head)
	}
	l.settle(l.Begun)
	if head, want := l.head(), start.Add(39*time.Hour); !head.Equal(want) {
		t.Errorf("the next head is %v, want %v", head, want)
	}
}

func FuzzLedger(f *testing.F) {
	now := time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)
	l := newLedger(Every(time.Hour), now.Add(-100*time.Hour), 50)
	l.change(Every(time.Minute), now.Add(-time.Hour))
	l.revive(now.Add(-30*time.Minute), now.Add(-10*time.Minute))
	f.Add(keyspace.Encode(l))
	f.Add([]byte(`{"v":1,"limit":5,"eras":[{}]}`))
	f.Fuzz(func(t *testing.T, value []byte) {
		l, err := decodeLedger(&store.Entry{Value: value})
		if err != nil {
			return
		}
		times, n := l.owed(now)
		for i, at := range times {
			if n > l.Limit+1 || at.After(now) || !at.After(l.Settled) || i > 0 && !at.After(times[i-1]) {
				t.Fatalf("%d times are outstanding after %v: %v", n, l.Settled, times)
			}
		}
	})
}
