package revisions_test

import (
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/memstore"
)

// timedFailover returns a handle that has just started the timer of a failover, in a store whose longest TTL is ttl.
func timedFailover(t *testing.T, mem *memstore.Store) *revisions.Store {
	t.Helper()
	st := revisions.New(mem.Open(), false)
	ledOnce(t, st, "other", ttl)
	failOver(t, mem)
	list(t, st)
	return st
}

// seatAfter returns how long a new process with this TTL waits for a seat.
func seatAfter(t *testing.T, mem *memstore.Store, election string, ttl time.Duration) time.Duration {
	t.Helper()
	st := revisions.New(mem.Open(), false)
	for began := time.Now(); ; time.Sleep(time.Second) { // virtual
		if _, err := takeSeat(t, st, election, ttl); !waits(t, err) {
			return time.Since(began)
		}
	}
}

// The failover may have lost the record of that TTL, together with a leader.
func TestALongerTTLResumesTheWaitAfterARecentFailover(t *testing.T) {
	for name, c := range map[string]struct{ after, want time.Duration }{
		"soon":            {ttl + time.Second, 50 * time.Second},
		"within the hour": {time.Hour + 59*time.Second, 50 * time.Second},
		"later":           {time.Hour + 61*time.Second, 0},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, mem *memstore.Store) {
				timedFailover(t, mem)
				time.Sleep(c.after) // virtual
				if got := seatAfter(t, mem, "new", time.Minute); got < c.want || got > c.want+time.Second {
					t.Errorf("the new election has waited for %v, want %v", got, c.want)
				}
			})
		})
	}
}

func TestAResumedWaitCountsTheEarlierTimers(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		st := timedFailover(t, mem) // its last read shows the timer
		time.Sleep(2 * ttl)         // virtual
		_, err := st.Grant(t.Context(), time.Minute)
		testenv.Check(t, err)
		if got := seatAfter(t, mem, "other", ttl); got != 0 {
			t.Errorf("an election whose wait was over has waited for another %v", got)
		}
		time.Sleep(time.Minute) // virtual
		if got := seatAfter(t, mem, "longer", 90*time.Second); got < 30*time.Second || got > 31*time.Second {
			t.Errorf("a TTL that is 30s longer has waited for %v", got)
		}
	})
}

// The timer ends between the grant and the next request.
func TestALongerTTLOutlastsTheRunningTimer(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		st := timedFailover(t, mem)
		time.Sleep(ttl - time.Second) // virtual
		_, err := st.Grant(t.Context(), time.Minute)
		testenv.Check(t, err)
		time.Sleep(2 * time.Second) // virtual
		if got := seatAfter(t, mem, "new", time.Minute); got < time.Minute-ttl {
			t.Errorf("the new election has waited for %v", got)
		}
	})
}

// A stored wait may be missing the key.
func TestAFailoverWithoutAReadableTimeCountsAsOld(t *testing.T) {
	const key = ".tenure/waited"
	for name, op := range map[string]store.Op{"missing": store.Delete(key), "corrupt": store.Put(key, []byte("{"), store.NoLease)} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, mem *memstore.Store) {
				timedFailover(t, mem)
				_, err := mem.Commit(t.Context(), store.Tx{Then: []store.Op{op}})
				testenv.Check(t, err)
				time.Sleep(2 * ttl) // virtual
				if got := seatAfter(t, mem, "new", time.Minute); got != 0 {
					t.Errorf("the new election has waited for %v", got)
				}
			})
		})
	}
}
