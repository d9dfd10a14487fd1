package expiry

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/store"
)

const ttl = 12 * time.Second

// inWorld runs a test in virtual time.
func inWorld(t *testing.T, test func(t *testing.T, w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		t.Helper()
		test(t, newWorld(t))
	})
}

func TestADeadProcessEndsAfterOneTTL(t *testing.T) {
	t.Parallel()
	for victim := range 5 {
		inWorld(t, func(t *testing.T, w *world) {
			t.Helper()
			var all []process
			for range 5 {
				all = append(all, w.start(kind{ttl: ttl, leases: 1}))
				time.Sleep(time.Second) // virtual
			}
			all[victim].die()
			time.Sleep(5 * ttl) // virtual
			if ttls := w.outlived(all[victim]); ttls > 1.3 {
				t.Errorf("the leases have outlived their last renewal by %.2f TTLs", ttls)
			}
		})
	}
}

func TestWithRightClocksADeadProcessEndsWithinASecondAfterItsTTL(t *testing.T) {
	t.Parallel()
	for phase := range 12 {
		inWorld(t, func(t *testing.T, w *world) {
			t.Helper()
			victim := w.start(kind{ttl: ttl, leases: 1})
			time.Sleep(time.Duration(phase) * ttl / 37) // virtual
			w.start(kind{ttl: ttl, leases: 1})
			time.Sleep(3*ttl + time.Duration(phase)*time.Second) // virtual
			victim.die()
			time.Sleep(3 * ttl) // virtual
			if late := (w.outlived(victim) - 1) * ttl.Seconds(); late < 0 || late > 0.5 {
				t.Errorf("phase %d: the lease has ended %.2f s after its TTL", phase, late)
			}
		})
	}
}

func TestWithAShortHeartbeatADeadProcessEndsWithinOneHeartbeatAfterItsTTL(t *testing.T) {
	t.Parallel()
	const ttl = 2 * time.Minute
	for _, beat := range []time.Duration{3 * time.Second, 25 * time.Second, 35 * time.Second} {
		for phase := range 12 {
			inWorld(t, func(t *testing.T, w *world) {
				t.Helper()
				victim := w.start(kind{ttl: ttl, beat: beat})
				time.Sleep(time.Duration(phase) * beat / 11) // virtual
				w.start(kind{ttl: ttl, beat: beat, leases: 3})
				time.Sleep(ttl + time.Duration(phase)*ttl/31)           // virtual
				if rows, _ := w.count(ttl); rows > 6*int(ttl/beat)+20 { // the victim observes four leases, and the other process one
					t.Errorf("heartbeat %v: %d rows were read in a TTL", beat, rows)
				}
				victim.die()
				time.Sleep(3 * ttl) // virtual
				if late := (w.outlived(victim) - 1) * ttl.Seconds(); late < 0 || late > beat.Seconds()+0.01 {
					t.Errorf("heartbeat %v, phase %d: the lease has ended %.2f s after its TTL", beat, phase, late)
				}
			})
		}
	}
}

// A rollout raises the TTL: the leader has the new one already, and its candidate does not.
func TestACandidateWithAShorterTTLEndsALeaseWithinItsOwnHeartbeatAfterTheTTL(t *testing.T) {
	t.Parallel()
	const long, beat = 2 * time.Minute, 10 * time.Second / 3
	for phase := range 12 {
		inWorld(t, func(t *testing.T, w *world) {
			t.Helper()
			victim := w.start(kind{ttl: long, beat: 3 * time.Second})
			candidate := w.start(kind{ttl: 3 * beat, beat: beat})
			time.Sleep(time.Duration(phase) * long / 31) // virtual
			list(candidate.Observer, victim)
			time.Sleep(time.Duration(phase+1) * beat) // virtual
			victim.die()
			time.Sleep(3 * long) // virtual
			if late := (w.outlived(victim) - 1) * long.Seconds(); late < 0 || late > beat.Seconds()+0.01 {
				t.Errorf("phase %d: the lease has ended %.2f s after its TTL", phase, late)
			}
		})
	}
}

// One member of this release survives, among others with any TTL, clock and release, of which many die at once.
func TestEveryDeadLeaseEndsWithinFourTTLs(t *testing.T) {
	round.Also(t, "simulations")
	t.Parallel()
	seeds.Each(t, seeds.Count(round.Size(40, 400)), func(t *testing.T, seed uint64) {
		inWorld(t, func(t *testing.T, w *world) {
			t.Helper()
			r := rand.New(rand.NewPCG(seed, 0))
			ttls, skews := []time.Duration{ttl, ttl, ttl / 3, time.Hour}, []time.Duration{0, time.Hour, -time.Hour}
			ttls, skews = ttls[:1+r.IntN(len(ttls))], skews[r.IntN(len(skews)):]
			deaths := r.Float64() * 1.5
			var dead []process
			for i := range 2 + r.IntN(40) {
				p := w.start(kind{
					ttl: ttls[r.IntN(len(ttls))], skew: skews[r.IntN(len(skews))], leases: r.IntN(2), place: 1 + r.Int64N(1<<29),
				})
				if i > 0 && r.Float64() < deaths {
					dead = append(dead, p)
				}
				time.Sleep(time.Duration(r.Int64N(int64(time.Second)))) // virtual
			}
			for _, p := range dead {
				p.die()
			}
			most := 4.0
			if slices.Contains(skews, time.Hour) { // a hint from the future never looks late, so a row of dead leases shows only step by step
				most = 5
			}
			time.Sleep(6 * ttl) // virtual
			for _, p := range dead {
				if ttls := w.outlived(p); ttls > most {
					t.Errorf("seed %d: a lease has outlived its last renewal by %.2f TTLs", seed, ttls)
				}
			}
		})
	})
}

func TestTheIdleCostOfAMemberDoesNotGrow(t *testing.T) {
	t.Parallel()
	cost := func(members int, skew time.Duration) (rows int) {
		inWorld(t, func(_ *testing.T, w *world) {
			var all []process
			for range members {
				p := w.start(kind{ttl: ttl, skew: skew})
				p.Watching()
				all = append(all, p)
			}
			time.Sleep(3 * ttl) // virtual
			for range 4 {
				for _, p := range all {
					list(p.Observer, all...)
				}
				n, _ := w.count(ttl)
				rows += n
			}
		})
		return rows / members / 4
	}
	for _, skew := range []time.Duration{0, -time.Hour} {
		if few, many := cost(20, skew), cost(100, skew); few > readsPerTTL+1 || many > few+1 { // the division rounds down
			t.Errorf("skew %v: a member reads %d rows in a TTL among 20, and %d among 100", skew, few, many)
		}
	}
}

func TestThePlacesInAQueueAreLeftToTheRing(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		t.Helper()
		var all []process
		var places []store.Entry
		for range 10 {
			p := w.start(kind{ttl: ttl})
			all, places = append(all, p), append(places, store.Entry{Key: fmt.Sprintf("queue/%016x", p.ids[0]), Lease: p.ids[0]})
		}
		time.Sleep(3 * ttl) // virtual
		for _, p := range all {
			p.Listed(store.Prefix("queue/"), places)
		}
		if rows, _ := w.count(ttl); rows > len(all)*(readsPerTTL+1) {
			t.Errorf("%d members read %d rows in a TTL", len(all), rows)
		}
	})
}

func TestAHandleWithoutALeaseObservesOnlyWhileItIsUsed(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		t.Helper()
		o := w.observer(false)
		done := o.Watching()
		time.Sleep(ttl) // virtual
		p := w.start(kind{ttl: ttl})
		p.die()
		time.Sleep(3 * ttl) // virtual
		if ttls := w.outlived(p); ttls > 1.3 {
			t.Errorf("under a watch the lease has outlived its last renewal by %.2f TTLs", ttls)
		}
		done()
		other := w.start(kind{ttl: ttl})
		other.Close() // it goes on renewing, but its own reads must not count
		list(o, other)
		time.Sleep(3 * ttl) // virtual
		if rows, _ := w.count(time.Hour); rows > 0 {
			t.Errorf("an unused handle has read %d rows", rows)
		}
	})
}

// A full disk, for example, lets each attempt fail at once.
func TestAFailureToEndALeaseIsReportedAndRetried(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		t.Helper()
		full := errors.New("the disk is full")
		w.refuse = full
		var reports atomic.Int64
		w.start(kind{ttl: ttl}).OnTrouble(func(err error) {
			if errors.Is(err, full) {
				reports.Add(1)
			}
		})
		p := w.start(kind{ttl: ttl})
		p.die()
		_, ends := w.count(10*ttl + time.Millisecond)
		if ends < 5 || ends > 20 || reports.Load() != int64(ends) {
			t.Errorf("%d attempts and %d reports in 10 TTLs", ends, reports.Load())
		}
		w.mu.Lock()
		w.refuse = nil
		w.mu.Unlock()
		time.Sleep(5 * ttl) // virtual
		if ttls := w.outlived(p); ttls > 11.1 {
			t.Errorf("the lease has outlived its last renewal by %.2f TTLs", ttls)
		}
	})
}

func TestAwaitOverdue(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		holder      kind
		dies, found bool
		waits       time.Duration // at most
	}{
		"alive":                   {holder: kind{ttl: ttl}},
		"alive with a slow clock": {holder: kind{ttl: ttl, skew: -time.Hour}, waits: ttl / 2},
		"dead":                    {holder: kind{ttl: ttl}, dies: true, found: true, waits: ttl},
		"dead with a fast clock":  {holder: kind{ttl: ttl, skew: time.Hour}, dies: true},
	} {
		for _, readOnly := range []bool{false, true} {
			inWorld(t, func(t *testing.T, w *world) {
				t.Helper()
				p := w.start(c.holder)
				if c.dies {
					p.die()
				}
				time.Sleep(2*ttl + time.Second) // virtual
				o, began := w.observer(readOnly), time.Now()
				list(o, p)
				dead, err := o.AwaitOverdue(t.Context())
				var want []store.LeaseID
				if c.found {
					want = p.ids
				}
				if took := time.Since(began); err != nil || !slices.Equal(dead, want) || took > c.waits || c.found && took < ttl {
					t.Errorf("%s, read-only %v: got %v, %v after %v", name, readOnly, dead, err, took)
				}
				if left, _ := w.Pulses(t.Context(), p.ids); (len(left) == 0) != (c.found && !readOnly) {
					t.Errorf("%s, read-only %v: the server has %v", name, readOnly, left)
				}
			})
		}
	}
}

// slowReplies answers each read of pulses a second late.
type slowReplies struct{ *world }

func (s slowReplies) Pulses(ctx context.Context, ids []store.LeaseID) ([]Pulse, error) {
	defer time.Sleep(time.Second) // virtual
	return s.world.Pulses(ctx, ids)
}

// The timer of a failover is such a lease: its handle renews it once, just after a notification has named it.
func TestALateReadDoesNotProlongAnOwnLease(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		t.Helper()
		const long = 10 * ttl
		p := process{Observer: New(slowReplies{w}, false)}
		defer p.Close()
		p.ids = []store.LeaseID{p.NewID()}
		w.renew(p, kind{ttl: long})
		p.Unanswered(p.ids[0])      // so the handle reads the pulse
		time.Sleep(time.Second / 2) // virtual
		w.renew(p, kind{ttl: long})
		time.Sleep(2 * long) // virtual
		if ttls := w.outlived(p); ttls > 1.05 {
			t.Errorf("the lease has outlived its last renewal by %.2f TTLs", ttls)
		}
	})
}

func TestWithTheDefaultHeartbeatADeadProcessEndsWithinASecondAfterItsTTL(t *testing.T) {
	t.Parallel()
	k := kind{ttl: 10 * time.Second, beat: 2 * time.Second}
	for phase := range 12 {
		inWorld(t, func(t *testing.T, w *world) {
			t.Helper()
			victim := w.start(k)
			time.Sleep(time.Duration(phase) * k.beat / 12) // virtual
			w.start(k)
			time.Sleep(3*k.ttl + time.Duration(phase)*time.Second) // virtual
			victim.die()
			time.Sleep(3 * k.ttl) // virtual
			if late := (w.outlived(victim) - 1) * k.ttl.Seconds(); late < 0 || late > 0.5 {
				t.Errorf("phase %d: the lease has ended %.2f s after its TTL", phase, late)
			}
		})
	}
}
