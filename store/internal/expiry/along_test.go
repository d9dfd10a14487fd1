package expiry

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
)

// member has the default settings.
var member = kind{ttl: 10 * time.Second, beat: 2 * time.Second, carries: true}

func placeOf(p process, queue string) store.Entry {
	return store.Entry{Key: fmt.Sprintf("%s/%016x", queue, uint64(p.ids[0])), Lease: p.ids[0]}
}

// election starts a leader and two candidates, the given time apart, and lets them settle.
func (w *world) election(apart time.Duration) (all []process) {
	for i := range 3 {
		k := member
		k.place = int64(1 + i)
		p := w.start(k)
		all = append(all, p)
		for _, other := range all {
			p.Listed(store.Prefix(""), []store.Entry{placeOf(other, "x")})
			other.Saw(store.Lease{ID: p.ids[0]})
		}
		time.Sleep(apart) // virtual
	}
	var listing sync.WaitGroup
	w.t.Cleanup(listing.Wait)
	seat := all[0]
	listing.Go(func() {
		for retry.Sleep(w.t.Context(), member.beat) {
			list(all[1].Observer, seat)
			list(all[2].Observer, seat)
		}
	})
	time.Sleep(3 * member.ttl) // virtual
	return all
}

func (w *world) lateBy(p process) time.Duration {
	p.die()
	time.Sleep(3 * member.ttl) // virtual
	return time.Duration((w.outlived(p) - 1) * float64(member.ttl))
}

func inEachPhase(t *testing.T, test func(t *testing.T, w *world, apart time.Duration)) {
	t.Helper()
	for phase := range 20 {
		inWorld(t, func(t *testing.T, w *world) {
			t.Helper()
			test(t, w, time.Duration(phase)*member.beat/20+time.Millisecond)
		})
	}
}

func TestTheHeartbeatsOfAnElectionLeaveOnlyTheCandidatesToPoll(t *testing.T) {
	t.Parallel()
	inEachPhase(t, func(t *testing.T, w *world, apart time.Duration) {
		t.Helper()
		w.election(apart)
		w.mu.Lock()
		w.reads = 0
		w.mu.Unlock()
		time.Sleep(time.Minute) // virtual
		w.mu.Lock()
		defer w.mu.Unlock()
		if most := 2 * (int(time.Minute/member.beat) + 1); w.reads > most {
			t.Errorf("started %v apart, the members have polled %d times, want at most %d", apart, w.reads, most)
		}
	})
}

// A candidate may be handed the seat just before or after it dies, so its lease must end as punctually as the leader's.
func TestCarriedReadsDoNotDelayTheEndOfALease(t *testing.T) {
	t.Parallel()
	for victim := range 3 {
		inEachPhase(t, func(t *testing.T, w *world, apart time.Duration) {
			t.Helper()
			if late := w.lateBy(w.election(apart)[victim]); late > renewalSlack+time.Millisecond {
				t.Errorf("started %v apart, the lease of member %d has ended %v late", apart, victim, late)
			}
		})
	}
}

func TestTheFirstListOfLeasesWaitsForANewMembersCommits(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		t.Helper()
		const trip = 200 * time.Millisecond
		o := w.observer(false)
		o.Renewed(Pulse{ID: o.NewID(), TTL: member.ttl, Written: time.Now().Add(-trip)})
		if rows, _ := w.count(startTrips*trip - time.Millisecond); rows > 0 {
			t.Error("the leases were listed during the start")
		}
		if rows, _ := w.count(trip); rows == 0 {
			t.Error("the leases were not listed after the start")
		}
	})
}
