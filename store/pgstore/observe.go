package pgstore

import (
	"context"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/store"
)

// Leases need no clock of the server, because somebody may set that clock. A renewal replaces the pulse of a lease.
// A process that receives a pulse for the first time knows that the renewal was sent before. If the same
// pulse is still there after the TTL, on the clock of this process, the lease is over. The process then
// ends it, on the condition that the pulse is still the same.
//
// Members read the seats that they wait for in each heartbeat, and so observe the leases of the leaders
// without any request of their own. A process that connects later waits for the whole TTL.

// leaseState is a lease as a reply has shown it.
type leaseState struct {
	lease store.LeaseID
	pulse int64
	ttl   time.Duration
}

// observer remembers when each pulse was first received.
type observer struct {
	mu     sync.Mutex
	leases map[store.LeaseID]observed
}

type observed struct {
	pulse   int64
	expires time.Time // when the lease expires, unless its pulse changes
}

func newObserver() observer { return observer{leases: map[store.LeaseID]observed{}} }

// record notes the leases of a reply. A new pulse starts its TTL when the reply has arrived.
func (o *observer) record(arrived time.Time, seen []leaseState) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, s := range seen {
		if known, ok := o.leases[s.lease]; !ok || known.pulse != s.pulse {
			o.leases[s.lease] = observed{s.pulse, arrived.Add(s.ttl)}
		}
	}
}

// due returns the leases that have expired, unless the observer has missed a renewal.
func (o *observer) due(now time.Time) (leases, pulses []int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for id, l := range o.leases {
		if !now.Before(l.expires) {
			leases, pulses = append(leases, int64(id)), append(pulses, l.pulse)
		}
	}
	return leases, pulses
}

func (o *observer) anyDue(now time.Time) bool { return o.next(now) <= 0 }

// next returns how long it is until a lease may be over; an hour at most.
func (o *observer) next(now time.Time) time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	wait := time.Hour
	for _, l := range o.leases {
		wait = min(wait, l.expires.Sub(now))
	}
	return wait
}

// forget drops leases that have ended, or that were renewed. A later read observes them again.
func (o *observer) forget(leases []int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, id := range leases {
		delete(o.leases, store.LeaseID(id))
	}
}

// endPause is how long an observer waits after it has failed to end a lease.
const endPause = 100 * time.Millisecond

// backOff postpones the leases that are due. It is always safe to end a lease later.
func (o *observer) backOff(now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for id, l := range o.leases {
		if !now.Before(l.expires) {
			o.leases[id] = observed{l.pulse, now.Add(endPause)}
		}
	}
}

// endDue ends the leases that are over, and reports whether any has ended. After a failure it backs off.
func (s database) endDue(ctx context.Context) (ended bool) {
	leases, pulses := s.observer.due(time.Now())
	var still []leaseState
	err := s.call(ctx, func(rows pgx.Rows) error {
		still = nil
		for rows.Next() {
			var l leaseState
			if err := rows.Scan((*int64)(&l.lease), &l.pulse); err != nil {
				return err
			}
			still = append(still, l)
		}
		return rows.Err()
	}, `SELECT l.id, l.pulse FROM "tenure".leases l JOIN unnest($1::bigint[], $2::bigint[]) AS seen(id, pulse) USING (id, pulse)`, leases, pulses)
	if err != nil {
		s.observer.backOff(time.Now())
		return false
	}
	for _, l := range still {
		outcome, err := s.end(ctx, l.lease, l.pulse)
		if err != nil {
			s.observer.backOff(time.Now())
			return ended
		}
		ended = ended || outcome != "alive"
	}
	s.observer.forget(leases)
	return ended
}
