package expiry

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
)

// This file is the observer's polling loop. The store doesn't expire leases, so its clients must, without trusting any wall clock. Each
// renewal writes a new value, the "pulse". If a read sent a full TTL after we first saw a pulse returns that same pulse, the lease has
// expired, and we end it with a compare-and-swap.
//
// The TTL counts from when we see a renewal, not from when it happened, so polling delay adds directly to takeover time. Most of the
// scheduling below keeps that delay short without polling more often.

const (
	// readsPerTTL is the default polling rate for an observed lease.
	readsPerTTL = 4
	// renewalSlack is how long after an expected renewal to poll for it.
	renewalSlack = 300 * time.Millisecond
	// perRead is the maximum number of leases in one call of Driver.Pulses.
	perRead = 64
	// maxEnders limits the loop's in-flight Driver.End calls, each of which can tie up a connection for a long time.
	maxEnders = 2
	// newsDelay postpones the first read of a lease whose TTL is unknown, so that a burst of new leases shares one request.
	newsDelay = 250 * time.Millisecond
)

// run polls until Close. It doesn't report read errors, because members detect and report outages through their own requests.
func (o *Observer) run() {
	pauses := retry.Backoff{Min: 50 * time.Millisecond, Max: time.Second}
	for o.ctx.Err() == nil {
		list, due, wait := o.plan(time.Now())
		var err error
		switch {
		case len(due) > 0:
			_, err = o.read(o.ctx, due)
		case list:
			ctx, cancel := o.request(o.ctx)
			err = o.list(ctx)
			cancel()
		default:
			o.sleep(wait)
			continue
		}
		switch {
		case err == nil:
			pauses.Reset()
		case errors.Is(err, store.ErrDenied) && o.Attends(): // a reader's missing permission may be permanent, so retry slowly
			retry.Sleep(o.ctx, pauses.Next())
			o.sleep(usualTTL)
		default:
			retry.Sleep(o.ctx, pauses.Next())
		}
	}
}

func (o *Observer) sleep(d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-o.wake:
	case <-o.ctx.Done():
	}
}

// request returns a context with the timeout for one read or list request.
func (o *Observer) request(ctx context.Context) (context.Context, context.CancelFunc) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.readLimit.Begin(ctx, min(max(o.shortest()/3, time.Second), 10*time.Second))
}

// plan returns what Observer.run should do next: poll the due leases, refresh the list of leases, or wait. As a side effect, it starts
// ending expired leases.
func (o *Observer) plan(now time.Time) (list bool, due []store.LeaseID, wait time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	wait = time.Hour
	o.trim(now)
	if now.Before(o.reader.from) {
		wait = o.reader.from.Sub(now)
	}
	if o.inRing(now) {
		wait = min(wait, o.listDue(now).Sub(now))
		list = wait <= 0
	} else if o.readOnly {
		return false, nil, wait
	}
	observed := o.observed(now)
	// Only a few leases can be ended at a time, so start with those that the user is waiting on, such as a leader's.
	slices.SortStableFunc(observed, func(a, b *lease) int { return b.wanted.Compare(a.wanted) })
	var soon []*lease
	for _, l := range observed {
		if l.next.IsZero() {
			l.next = now
			if l.TTL == 0 && l.wanted.IsZero() {
				l.next = now.Add(newsDelay)
			}
		}
		switch {
		case l.ending:
		case l.over() && o.readOnly:
			// We can't end the lease, so keep polling in case it is renewed, but back off the longer it stays expired.
			l.next = l.asked.Add(min(max(l.asked.Sub(l.since)-l.TTL, l.TTL/readsPerTTL), l.TTL))
			soon = append(soon, l)
		case l.over():
			o.startToEnd(l)
		default:
			soon = append(soon, l)
		}
	}
	slices.SortFunc(soon, func(a, b *lease) int { return a.next.Compare(b.next) })
	if len(soon) == 0 {
		return list, nil, wait
	}
	if soon[0].next.After(now) {
		return list, nil, min(wait, soon[0].next.Sub(now))
	}
	// Add the leases that are almost due to this batch. Skip those whose read is aimed just after an expected renewal, because an early
	// read would miss that renewal.
	for _, l := range soon {
		if len(due) < perRead && (l.TTL == 0 || !l.next.After(now) || !l.timed && l.next.Sub(now) <= l.TTL/(2*readsPerTTL)) {
			due = append(due, l.ID)
		}
	}
	return list, due, 0
}

// over reports whether the last read proved it safe to end the lease: it showed no renewal for a TTL, or another client has started to end
// the lease. The TTL is measured up to the read's send time, not the current time, because the lease may have been renewed since.
func (l *lease) over() bool {
	return !l.since.IsZero() && !l.asked.IsZero() && (l.Ending || l.asked.Sub(l.since) >= l.TTL)
}

// lastWritten returns the timestamp of the pulse that the handle is timing, or the zero time if there is none.
func (l *lease) lastWritten() time.Time {
	if l.since.IsZero() {
		return time.Time{}
	}
	return l.Written
}

// promoted reports whether p comes from a primary, while the previous read came from a replica. The replica may have missed renewals, so
// seeing none there proves nothing, and the TTL must start again.
//
// The result is false for a handle that already held a lease. Such a handle assumes that its server is the primary, even if the driver
// cannot tell yet, as in MySQL before the first write after a failover.
func (l *lease) promoted(p Pulse) bool { return l.mayLag && !p.Replica }

// read polls the given leases, schedules their next reads, and forgets those that are gone. It returns copies of the rest.
func (o *Observer) read(ctx context.Context, ids []store.LeaseID) (map[store.LeaseID]lease, error) {
	ctx, cancel := o.request(ctx)
	defer cancel()
	sent := time.Now()
	pulses, err := o.pulses(ctx, ids, (*lease).lastWritten)
	if err != nil {
		return nil, err
	}
	o.reportReplica(pulses)
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.note(ids, pulses, sent), nil
}

// note records the result of a read that was sent at the given time; see Observer.read. The caller holds o.mu.
func (o *Observer) note(ids []store.LeaseID, pulses []Pulse, sent time.Time) map[store.LeaseID]lease {
	arrived, found := time.Now(), make(map[store.LeaseID]lease, len(pulses))
	for _, p := range pulses {
		l := o.add(p.ID)
		if l.own && l.since.After(sent) || l.asked.After(sent) {
			// The read raced with our own renewal or with a later read, so p may be stale. Mistaking it for a new renewal would restart the TTL.
			found[p.ID] = *l
			continue
		}
		if l.since.IsZero() || p.Mark != l.Mark {
			l.moved, l.since = !l.since.IsZero(), arrived
		} else if l.promoted(p) {
			l.moved, l.since = false, arrived
		}
		l.mayLag = p.Replica && o.reader.role != holdsLeases
		renewed := p.Mark != l.Mark && !p.Ending
		l.Pulse, l.asked = p, sent
		o.judge(l, renewed, arrived)
		l.next, l.timed = p.nextRead(sent)
		if o.readOnly || o.alarmed(arrived) && !l.recent(l.wanted, arrived) { // no takeover depends on this read, so let it be batched
			l.next, l.timed = sent.Add(p.TTL/readsPerTTL), false
		}
		// If we expect frequent renewals (see keepPace), poll right after the next one.
		if due := p.Written.Add(l.pace); l.timed && l.pace > 0 && due.After(sent) && due.Add(renewalSlack).Before(l.next) {
			l.next = due.Add(renewalSlack)
		}
		// Poll exactly when the TTL runs out, rather than after that or just before it.
		if end := l.since.Add(p.TTL); end.Before(l.next.Add(p.TTL / (2 * readsPerTTL))) {
			l.next = end
		}
		found[p.ID] = *l
	}
	for _, id := range ids {
		if _, exists := found[id]; !exists {
			if i, ok := o.index(id); ok {
				o.ring = slices.Delete(o.ring, i, i+1)
			}
		}
	}
	return found
}

// nextRead returns when to poll p's lease again. The default interval can add up to TTL/4 to a takeover. If that is over a second and the
// writer's timestamp is plausible, nextRead instead picks a time just after the next expected renewal, and returns true. A wrong timestamp
// can only delay expiry.
func (p Pulse) nextRead(sent time.Time) (next time.Time, timed bool) {
	round := p.TTL/3 + renewalSlack
	if age := sent.Sub(p.Written); p.TTL/readsPerTTL > time.Second && age >= -renewalSlack && age < round-renewalSlack/2 {
		return sent.Add(min(round-age, p.TTL/3)), true
	}
	return sent.Add(p.TTL / readsPerTTL), false
}

// startToEnd ends l in the background. At the concurrency limit it does nothing, and the polling loop tries again later. The caller holds
// o.mu.
func (o *Observer) startToEnd(l *lease) {
	if o.enders == maxEnders || o.ctx.Err() != nil {
		return
	}
	o.enders++
	l.ending = true
	p := l.Pulse
	o.running.Go(func() {
		_, err := o.end(o.ctx, p)
		o.mu.Lock()
		defer o.mu.Unlock()
		o.enders--
		l.ending, l.asked, l.next = false, time.Time{}, time.Now() // require a fresh read before any retry
		if err != nil {
			l.endPauses = min(max(2*l.endPauses, p.TTL/20), p.TTL)
			l.next = l.next.Add(l.endPauses)
		}
		o.replan()
	})
}

// end ends an expired lease unless it was renewed after p, and reports errors to the OnTrouble listeners. The timeout is at least a full
// TTL because the driver may need several writes.
func (o *Observer) end(ctx context.Context, p Pulse) (ended bool, err error) {
	bounded, cancel := o.endLimit.Begin(ctx, max(p.TTL, time.Second))
	defer cancel()
	if ended, err = o.driver.End(bounded, p); ended {
		o.Ended(p.ID)
	}
	if ctx.Err() == nil {
		o.noteEnd(p, err == nil)
	}
	if err == nil || ctx.Err() != nil {
		return ended, err
	}
	o.mu.Lock()
	listeners := slices.Collect(maps.Keys(o.listeners))
	o.mu.Unlock()
	for _, report := range listeners {
		(*report)(fmt.Errorf("lease %016x was not renewed for %v: %w", uint64(p.ID), p.TTL, err))
	}
	return ended, err
}
