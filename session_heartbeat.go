package tenure

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/peer"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/storectx/flight"
	"github.com/tenure-go/tenure/internal/storectx/handlestate"
	"github.com/tenure-go/tenure/internal/storectx/renewal"
	"github.com/tenure-go/tenure/store"
)

// A heartbeat has two steps: it renews the lease, and then reads the leader records. Each step extends a deadline of its own, and a term
// needs both (P2 in package protocol). Say a busy server rejects half of all requests with "Retry-After: 1". With the default settings,
// seven attempts fit in before the deadline. If both steps had to share those, a leader would lose its term every few minutes.
//
// So each step has its own pace.Step, and the read goes ahead while a rejected renewal waits. Close to its deadline, a leader also stops
// obeying Retry-After, because a lost term costs the store more requests than a few early retries.
//
// If the driver can, it sends the read directly behind the renewal, so that a heartbeat takes one round trip; see package flight.
//
// Invariants:
//
//   - H1. The read never overtakes a renewal that is merely slow. That order limits the requests that queue at an overloaded store.
//   - H2. The steps never overlap if the read depends on the renewal before it; see session.mayOverlap.
//   - H3. For each step, at most one heartbeat is waiting.
//   - H4. A session without a term always obeys Retry-After.
//   - H5. If the driver needs a later read to confirm a renewal (see package renewal), that renewal is reported only once it is confirmed.
//     The session's deadline then moves when the whole heartbeat ends, which [Bounds.Patience] already assumes.
//   - H6. Retry-After postpones a leader's attempts, but does not take them away. The last interval makes up for those that were skipped.
//   - H7. A read that was sent together with a renewal counts only if the store ran it after that very attempt, and the attempt succeeded.
//     So H1 and H2 hold in the store. The read's deadline counts from before both were sent.

// heartbeat is one heartbeat in flight.
type heartbeat struct {
	protocol.Round
	s *session
	// If the session has terms, these are the times at which the first one's work is stopped unless that step succeeds. Otherwise they are
	// zero.
	renewBy, readBy time.Time
	heirs           map[store.LeaseID]time.Duration // see protocol.Session.Heirs
}

// newHeartbeat must be called on the goroutine that executes s.run.
func (s *session) newHeartbeat(a protocol.Round) heartbeat {
	h, t := heartbeat{Round: a, s: s, heirs: s.core.Heirs()}, time.Now()
	now := s.clock.Instant(t)
	for _, l := range s.terms {
		if l.released.Load() || !l.evidence.Ahead(now) { // unlike Held, this includes a term whose work is still stopping
			continue
		}
		early := t.Add(-l.note.StopTime())
		h.renewBy, h.readBy = earliest(h.renewBy, early.Add(s.trust.Left(now))), earliest(h.readBy, early.Add(l.evidence.Left(now)))
	}
	return h
}

// earliest returns the earlier of two times, or b if a is zero.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || b.Before(a) {
		return b
	}
	return a
}

// mayOverlap reports whether a heartbeat's read means the same without a successful renewal before it. That is not so if the store can
// fail over, because an old primary still answers reads, nor with peers, whose appointments count from the renewal.
func (s *session) mayOverlap() bool {
	c := s.m.st.Capabilities()
	return !c.VisibleEarly && !c.FailoverWait && s.holder == nil
}

// send performs both steps, and reports their results to the protocol.
func (h heartbeat) send() {
	s := h.s
	ctx, cancel := context.WithTimeout(s.ctx, h.Timeout)
	defer cancel()
	var reading sync.WaitGroup
	defer reading.Wait()
	overlaps := false
	readNow := func() {
		if !overlaps && s.mayOverlap() {
			overlaps = true
			s.inbox.Put(protocol.Overlapping{Round: h.ID})
			reading.Go(func() { h.report(h.read(ctx, h.Query, s.clock.Now())) })
		}
	}
	var sent protocol.Instant
	var ttl time.Duration
	var pending *renewal.Pending
	var carried *flight.Flight // of the attempt that has succeeded
	var early protocol.Listed
	err := s.renewals.Do(ctx, h.renewBy, readNow, func(attempt context.Context) (err error) {
		attempt, pending = renewal.Defer(handlestate.WithBeat(attempt, h.beat()))
		sent = s.clock.Now()
		if !overlaps && s.holder == nil { // a holder must learn of the renewal before the read begins
			carried = flight.Offer(ctx, func(ctx context.Context) { early = h.read(ctx, h.Query, sent) })
			attempt = carried.Write(attempt)
		}
		if ttl, err = s.m.st.Renew(attempt, s.lease.ID); err != nil {
			carried.Followed(false)
			carried = nil
		}
		return err
	})
	if _, busy := retry.Busy(err); busy && h.readBy.Before(h.renewBy) {
		readNow()
	}
	read := sync.OnceValue(func() protocol.Listed {
		if carried.Followed(true) {
			return early
		}
		return h.read(ctx, s.renewedAt(sent, h.Query), sent)
	})
	if err == nil && pending.Needed() {
		if !overlaps {
			read() // saves the driver a read of its own
		}
		err = pending.Confirm(ctx)
	}
	s.inbox.Put(protocol.Renewed{Round: h.ID, Sent: sent, TTL: ttl, Err: err})
	if err == nil && !overlaps {
		h.report(read())
	}
}

// beat returns what the driver needs to read the pulses of other members together with a renewal that is about to be sent.
func (h heartbeat) beat() *handlestate.Beat {
	s := h.s
	b := s.successors.beat(h.heirs)
	b.Interval = s.renewals.Interval
	b.Hasten = func(at time.Time) { s.inbox.Put(protocol.Hasten{At: s.clock.Instant(at)}) }
	return b
}

// report passes the result of the second step to the protocol.
func (h heartbeat) report(ev protocol.Listed) {
	h.s.inbox.Put(ev)
	h.s.m.warnOfNameClashes(ev.Listing)
}

// read performs the second step. With peers, began is when the successful renewal was sent.
func (h heartbeat) read(ctx context.Context, query store.Query, began protocol.Instant) protocol.Listed {
	s := h.s
	var sent protocol.Instant
	var l store.Listing
	err := s.proofs.Do(ctx, h.readBy, func() {}, func(ctx context.Context) (err error) {
		sent = s.clock.Now()
		l, err = s.m.st.List(s.successors.ask(ctx), query)
		return err
	})
	if err == nil {
		s.tellHolder(peer.Listed{Sent: began, Listing: l})
	}
	return protocol.Listed{Round: h.ID, Sent: sent, Listing: l, Err: err}
}

// A candidate that crashes stays in the queue until its lease expires. If the leader hands over to it, nobody leads until then. To avoid
// that, the leader polls each candidate's "pulse", the store's evidence of its last lease renewal, and tells the protocol which candidates
// have missed a heartbeat. Polling runs in the background, so a hand-over needs no extra request. No wall clocks are compared.

const (
	minCheckInterval = time.Second // minimum time between two checks of the candidates' heartbeats
	keepChecks       = 4           // remember an absent candidate for this many checks: a new term doesn't know the queue yet
)

// successors tracks the heartbeats of the candidates that one session may hand over to.
type successors struct {
	read    atomic.Pointer[handlestate.ReadPulses] // nil if the store cannot report lease renewals
	carried atomic.Pointer[pulseRead]              // what the last renewal has read, until a check uses it
	busy    atomic.Bool                            // true while a check is running; that check owns the fields below

	checked time.Time
	leases  map[store.LeaseID]*successor
}

// successor is the state of one candidate's lease.
type successor struct {
	mark   string // last Pulse.Mark seen, which changes with each renewal
	readAt time.Time
	silent time.Duration // how long we have seen no renewal
	late   bool          // the candidate has missed a heartbeat
	ended  bool
	absent int // number of checks since the candidate was last in the queue
}

// pulseRead is the result of one read of pulses.
type pulseRead struct {
	sent, arrived time.Time
	ids           []store.LeaseID
	pulses        map[store.LeaseID]handlestate.Pulse
}

// beat asks for the pulses of the given leases to be read with a renewal that is about to be sent. The next check then needs no request.
func (h *successors) beat(heirs map[store.LeaseID]time.Duration) *handlestate.Beat {
	sent, ids := time.Now(), slices.Collect(maps.Keys(heirs))
	return &handlestate.Beat{Leases: ids, Read: func(pulses map[store.LeaseID]handlestate.Pulse) {
		h.carried.Store(&pulseRead{sent, time.Now(), ids, pulses})
	}}
}

// ask returns the context for a heartbeat's List call. A driver that can report other members' lease renewals uses this context to give us
// its ReadPulses function.
func (h *successors) ask(ctx context.Context) context.Context {
	return handlestate.AskPulses(ctx, func(read handlestate.ReadPulses) { h.read.Store(&read) })
}

// due reports whether the next check may start. It may start a little early, because heartbeats jitter.
func (h *successors) due() bool {
	return !h.busy.Load() && time.Since(h.checked) >= minCheckInterval*3/4
}

// checkSuccessors starts a background check for candidates that have missed a heartbeat, if a check is due. It is called after each
// successful heartbeat.
func (s *session) checkSuccessors() {
	h, read := &s.successors, s.successors.read.Load()
	if read == nil || !h.due() {
		return
	}
	heartbeats := s.core.Heirs()
	if len(heartbeats)+len(h.leases) == 0 {
		return
	}
	h.checked = time.Now()
	h.busy.Store(true)
	s.wg.Go(func() {
		defer h.busy.Store(false)
		ctx, end := s.readLimit.Begin(s.ctx, s.m.opts.requestTimeout())
		defer end()
		h.measurePulses(ctx, *read, heartbeats, max(s.m.opts.round(s.lease.TTL), minCheckInterval))
		s.inbox.Put(protocol.Late{Leases: h.lateLeases(heartbeats)})
	})
}

// measurePulses reads each lease's pulse (evidence of its last renewal), and updates how long the lease has gone without a renewal. One
// check adds at most the duration gap, because a longer interval may have been a store outage in which nobody could renew.
func (h *successors) measurePulses(ctx context.Context, read handlestate.ReadPulses, heartbeats map[store.LeaseID]time.Duration, gap time.Duration) {
	var ids []store.LeaseID
	for id := range heartbeats {
		if l := h.leases[id]; l == nil || !l.ended {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return
	}
	r := h.carried.Swap(nil)
	if r == nil || time.Since(r.arrived) > gap || slices.ContainsFunc(ids, func(id store.LeaseID) bool { return !slices.Contains(r.ids, id) }) {
		sent := time.Now()
		pulses, err := read(ctx, ids)
		if err != nil {
			return // store errors are already reported by the heartbeats
		}
		r = &pulseRead{sent, time.Now(), ids, pulses}
	}
	for _, id := range ids {
		p, exists := r.pulses[id]
		l := h.leases[id]
		if l == nil || l.mark != p.Mark {
			l = &successor{mark: p.Mark, readAt: r.sent}
			h.leases[id] = l
		}
		l.silent += min(max(r.sent.Sub(l.readAt), 0), gap)
		if p.Mark == "" {
			l.silent = min(l.silent, p.Age)
		}
		l.readAt, l.ended = r.arrived, !exists
		l.late = exists && l.silent >= heartbeats[id]*3/2+time.Second
	}
}

// lateLeases returns the leases that have missed a heartbeat, and forgets candidates that have left the queue.
func (h *successors) lateLeases(heartbeats map[store.LeaseID]time.Duration) map[store.LeaseID]bool {
	late := map[store.LeaseID]bool{}
	for id, l := range h.leases {
		l.absent++
		if heartbeats[id] > 0 {
			l.absent = 0
		}
		if l.absent > keepChecks {
			delete(h.leases, id)
		} else if l.late {
			late[id] = true
		}
	}
	return late
}
