package expiry

import (
	"context"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/storectx/handlestate"
	"github.com/tenure-go/tenure/store"
)

// Polling the pulses of other members costs as many requests as a member's own heartbeats. If a renewal can read pulses in the same request,
// it "carries" those reads. A carried read counts like any other, so the polling loop only sends what the heartbeats leave undone.
//
// The loop still reads a lease just after each expected renewal, unless a heartbeat has found that renewal first. So the observer suggests to
// a candidate that its heartbeats directly follow those of its leader. The leases of other candidates need the timed read too: any of them
// may be handed the seat, or hold a shard.
//
// A carried read that finds no new pulse does not postpone a read that is aimed at the next renewal.

// followAfter is how long after the renewal of an awaited lease a heartbeat should be sent, so that its reply precedes the timed read.
const followAfter = renewalSlack / 2

// Along returns the leases whose pulses a driver should read in the request of a renewal. ctx is that of Renew. If the renewal succeeds, the
// driver must pass the pulses to found, before it calls Renewed.
func (o *Observer) Along(ctx context.Context) (ids []store.LeaseID, found func([]Pulse)) {
	b := handlestate.BeatOf(ctx)
	if b == nil {
		return nil, func([]Pulse) {}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	sent := time.Now()
	var observed []store.LeaseID
	for _, l := range o.observed(sent) {
		// Members that share a handle need not all read the same leases.
		if !l.own && !l.ending && len(observed) < perRead && sent.Sub(l.carried) >= b.Interval/8 {
			observed = append(observed, l.ID)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(observed, b.Leases)))), func(pulses []Pulse) {
		marks := make(map[store.LeaseID]handlestate.Pulse, len(b.Leases))
		for _, p := range pulses {
			if slices.Contains(b.Leases, p.ID) {
				marks[p.ID] = handlestate.Pulse{Mark: p.Mark}
			}
		}
		b.Read(marks)
		if at, ok := o.noteCarried(observed, pulses, sent, b.Interval); ok {
			b.Hasten(at)
		}
	}
}

// noteCarried records the pulses that a renewal has read. If the next heartbeat had better be sent early, it returns the time for that.
func (o *Observer) noteCarried(ids []store.LeaseID, pulses []Pulse, sent time.Time, interval time.Duration) (next time.Time, early bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	defer o.replan()
	var awaited []*lease
	for _, id := range ids {
		l := o.find(id)
		if l == nil {
			continue
		}
		was := *l
		l.carried, l.beat = sent, interval
		var read []Pulse
		if i := slices.IndexFunc(pulses, func(p Pulse) bool { return p.ID == id }); i >= 0 {
			read = pulses[i : i+1]
		}
		o.note([]store.LeaseID{id}, read, sent)
		if was.timed && was.Mark == l.Mark && was.next.After(sent) && was.next.Before(l.next) {
			l.next, l.timed = was.next, true
		}
		if read != nil && l.recent(l.wanted, sent) {
			awaited = append(awaited, l)
		}
	}
	if len(awaited) != 1 || !awaited[0].timed {
		return time.Time{}, false
	}
	lag := sent.Sub(awaited[0].Written)
	return sent.Add(interval - lag + followAfter), lag > followAfter*3/2 && lag < interval
}

// isCarried reports whether a heartbeat is about to read l again.
func (l *lease) isCarried(now time.Time) bool { return now.Sub(l.carried) < l.beat+renewalSlack }
