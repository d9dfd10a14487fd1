package expiry

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/tenure-go/tenure/store"
)

// forever is longer than any TTL.
const forever = time.Duration(math.MaxInt64)

// sparePerSuspect is how many more leases a handle observes for each late pulse whose hint looks fresh. Such hints hide a row
// of dead leases, and without spares the handle would need half a TTL to get past each one.
const sparePerSuspect = 8

// inRing reports whether the handle has to observe its part of the ring. The caller holds o.mu.
func (o *Observer) inRing(now time.Time) bool {
	if o.watches > 0 || o.attends(now) {
		return !o.passive()
	}
	return !o.readOnly && slices.ContainsFunc(o.ring, func(l *lease) bool {
		return l.own || l.recent(l.listed, now) && !l.recent(l.wanted, now)
	})
}

// trim forgets the ring while the handle has no part in it, except for the leases that the user has listed recently. The caller
// holds o.mu.
func (o *Observer) trim(now time.Time) {
	if o.inRing(now) {
		return
	}
	o.listedAt, o.state = time.Time{}, 0
	o.ring = slices.DeleteFunc(o.ring, func(l *lease) bool { return !l.ending && !l.recent(l.listed, now) })
}

// observed returns the leases that the handle has to observe, and forgets the pulses of the others. The caller holds o.mu.
func (o *Observer) observed(now time.Time) (all []*lease) {
	var (
		covered = forever // other handles observe the leases with this TTL or a longer one
		vouched = forever // the same, after the leases of the present handle
		handle  store.LeaseID
		spare   int
	)
	inRing, alarmed := o.inRing(now), o.alarmed(now)
	start, _ := o.index(o.first)
	// A lease that another handle was granted may be an own one, too. Its successors may lie beyond the start.
	if i := slices.IndexFunc(o.ring, func(l *lease) bool { return l.own }); i >= 0 {
		start = i
	}
	for i := range o.ring {
		l := o.ring[(start+i)%len(o.ring)]
		if h := l.ID >> handleBits; h != handle {
			handle, covered = h, vouched
		}
		ours := inRing && (l.TTL < covered || alarmed || l.verdict != nil)
		switch {
		case l.own:
			covered, vouched = forever, forever
		case !ours && !l.recent(l.wanted, now):
			l.since, l.asked, l.moved, l.next = time.Time{}, time.Time{}, false, time.Time{}
			continue
		case !ours, l.TTL == 0, l.verdict != nil, l.oldForm(), l.lateByHint() && (!l.moved || l.late()):
		case l.late():
			spare += sparePerSuspect
		case spare > 0:
			spare--
		default:
			vouched = min(vouched, l.TTL)
		}
		all = append(all, l)
	}
	return all
}

// oldForm reports whether a read has shown a pulse without a hint.
func (l *lease) oldForm() bool { return !l.since.IsZero() && l.Written.IsZero() }

// late reports whether the pulse has stood still for longer than a member waits between two renewals.
func (l *lease) late() bool { return !l.since.IsZero() && l.asked.Sub(l.since) > l.TTL*2/5 }

// lateByHint reports whether the pulse was older than half the TTL when it was read, if both wall clocks are right.
func (l *lease) lateByHint() bool { return !l.since.IsZero() && l.asked.Sub(l.Written) > l.TTL/2 }

// listDue returns when the handle has to read the ring again. Notifications name new leases, but they may be silent, and they
// do not name the leases that have ended. The caller holds o.mu.
func (o *Observer) listDue(now time.Time) time.Time {
	if o.listedAt.IsZero() {
		return o.listedAt
	}
	if o.watches == 0 && o.attends(now) { // there are no notifications, and the proof for a new lease takes another TTL
		return o.listedAt.Add(min(o.shortest(), usualTTL) * 9 / 10)
	}
	return o.listedAt.Add(2 * min(o.shortest(), 30*time.Second))
}

// shortest returns the shortest TTL that the handle knows. The caller holds o.mu.
func (o *Observer) shortest() time.Duration {
	ttl := forever
	for _, l := range o.ring {
		ttl = min(ttl, cmp.Or(l.TTL, forever))
	}
	return ttl
}

// list reads the ring from the driver.
func (o *Observer) list(ctx context.Context) error {
	o.mu.Lock()
	sent, known := time.Now(), o.state
	o.mu.Unlock()
	all, state, err := o.driver.Leases(ctx, known)
	if err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.state != known { // trim has run meanwhile
		return nil
	}
	o.listedAt, o.state = sent, state
	if state == known {
		return nil
	}
	slices.SortFunc(all, func(a, b store.Lease) int { return cmp.Compare(a.ID, b.ID) }) // so that add appends
	exists := make(map[store.LeaseID]bool, len(all))
	for _, l := range all {
		exists[l.ID] = true
		o.add(l.ID).TTL = l.TTL
	}
	o.ring = slices.DeleteFunc(o.ring, func(l *lease) bool { return !exists[l.ID] && l.added.Before(sent) })
	return nil
}
