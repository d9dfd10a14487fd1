package shard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/inbox"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/storectx/leasetime"
	"github.com/tenure-go/tenure/store"
)

// The holder is the part of a member that runs the shards assigned to it, and gives them back.
//
// Each assigned shard has one small key, its seat. The seat is attached to the lease of the member that holds the shard, and the seat's
// revision is the fencing token.
//
// Each member also leads a private election, in which it is the only candidate (see runner.campaign). During one term of that election, the
// member goes through these states:
//
//	joining   it writes its member key on its lease, provided that it still has the term and that the group exists
//	active    the key exists, so the planner can assign seats to it
//	leaving   the term has ended; it marks its key as leaving, and gives back each seat whose work function has returned
//	gone      its lease has no seats and no commit in flight can add one; or the lease is no longer renewed
//
// A seat on the member's lease goes through these states:
//
//	offered     the mirror (the local copy of the group) shows it; if the store has VisibleEarly, it must be confirmed first
//	working     its term has begun, and the function is running or waiting for its next call
//	stopping    the term has ended, but the function is still running
//	releasable  the function is not running and won't be called again, so the member deletes the seat
//
//	offered  -> working     the member is active and below its Max, and the seat belongs to the current spec
//	offered  -> releasable  any of that is false, or the seat was assigned before the member joined
//	working  -> stopping    the member's term ends; the member is over its quota; the spec changes; Resign; an order; the
//	                        function keeps failing and another member can take the shard; the seat is deleted or overwritten
//	stopping -> releasable  the function returns, or a TTL has passed since the term was deposed
//
// Invariants (see planner.go for the planner's):
//
//   - A shard's term begins only for a seat on the lease of the member's current term. The seat must be newer than the member's join, and
//     newer than the last seat that the member had for that shard.
//   - With store.Capabilities.VisibleEarly, a term begins only for a confirmed seat; see holder.confirm.
//   - A seat is deleted only after its function has returned, or a TTL after its term was deposed. The delete is conditional on the seat's
//     token, so a delayed or repeated delete can't remove a later term's seat.
//   - runner.hold, the function of the private election, returns only in the state gone. So Member.Close never revokes the lease while a
//     work function is running, and Run never leaves a seat on a lease that is still being renewed.

// holder runs a member's shards from the time it joins the group until it has left. The goroutine in holder.stay owns all fields. Work
// functions and store requests run on other goroutines, and report back through the events queue.
type holder struct {
	*runner
	term    *tenure.Leadership // the member's term in its private election
	session memberapi.Session
	ctx     context.Context // parent of the shards' contexts; the member leaves when it ends
	end     context.CancelCauseFunc
	events  *inbox.Inbox[func()]
	wg      sync.WaitGroup
	calls   atomic.Int64 // work functions still running, including deposed ones

	// The shards assigned to this member, with one map per state, by shard name.
	unconfirmed map[string]tenure.Token
	offered     map[string]tenure.Token
	running     map[string]*Term // shards whose work is running or stopping
	releasable  map[string]tenure.Token
	last        map[string]tenure.Token // highest token per shard that was already started or released
	gatherEnd   <-chan time.Time        // non-nil while releases are being batched; see gathering

	// Failure records and stuck or crashing shards; see health.go.
	reports     map[string]*failure // records waiting to be written; Setbacks == 0 means delete
	unstored    map[string]int      // failure counts for the backoff, by shard; kept only in memory
	reportTimer <-chan time.Time    // non-nil while non-urgent writes are rate-limited
	added       int                 // records that we created but our copy of the group doesn't show yet
	addedAt     store.Revision
	stored      notices          // as last written to the member's key
	outdated    <-chan time.Time // fires when a crash report in h.stored expires

	version int            // mirror.version at the last call of holder.look
	seen    store.Revision // the mirror's revision at the last call of holder.look

	key         string         // the member's key, including the tenure.Data prefix
	keyRev      store.Revision // last known revision of key; 0 if it is absent
	joined      store.Revision // revision at which the member became active
	marked      store.Revision // revision at which key was marked as leaving; 0 if not yet
	seatsListed bool           // listSeats has read all shards assigned before the leaving mark
	// keyDirty is true if this member may have lost a shard without a write to its member key. That key must then be rewritten, because
	// that is how a planner with a stalled watch notices the free shard.
	keyDirty   bool
	gone       bool
	busy       bool // a request is in flight, or we are backing off after a failed one
	storeWaits bool // the last request was refused because of the delay after a failover or data loss
	backoff    retry.Backoff
}

// hold runs this member's shards during one term of its private election, in which it is the only candidate.
func (r *runner) hold(ctx context.Context, t tenure.Term) error {
	session := memberapi.SessionOf(t)
	// While the term lasts, h.stay returns nil only if someone deleted the member's key or the group. Rejoin if that happens.
	for pauses := r.pauses(); ctx.Err() == nil; retry.Sleep(ctx, pauses.Next()) {
		h := &holder{
			runner: r, term: t.(*tenure.Leadership), session: session, events: inbox.New[func()](),
			unconfirmed: map[string]tenure.Token{}, offered: map[string]tenure.Token{}, running: map[string]*Term{},
			releasable: map[string]tenure.Token{}, last: map[string]tenure.Token{},
			reports: map[string]*failure{}, unstored: map[string]int{},
			key: storeKey(memberKey(r.group, session.Lease)), backoff: r.pauses(),
		}
		if err := h.stay(ctx); err != nil {
			return err
		}
	}
	return nil
}

// stay joins the group, runs shards until ctx ends, and then leaves the group. It is the holder's event loop.
func (h *holder) stay(ctx context.Context) error {
	h.ctx, h.end = context.WithCancelCause(ctx)
	defer h.end(nil)
	defer h.wg.Wait()
	err := h.join()
	if err != nil {
		h.end(err)
	}
	h.lookAgain()
	defer h.lookAgain() // stops the mirror from collecting changes that nobody will read
	ending := h.ctx.Done()
	for gathered := false; ; {
		for _, handle := range h.events.TakeAll() {
			handle()
		}
		h.look()
		if ctx.Err() != nil && h.leaving() && h.workStopped() {
			h.idle()
		}
		canSend := !h.busy && !h.gone
		if canSend && (gathered || !h.gathering()) {
			gathered = false
			h.request()
		}
		if h.gone {
			return err
		}
		select {
		case <-h.mirror.forHolder:
		case <-h.events.Ready():
		case <-h.stuck.Changed():
		case <-h.outdated:
		case <-h.reportTimer:
			h.reportTimer = nil
		case <-h.gatherEnd:
			h.gatherEnd, gathered = nil, true
		case <-ending:
			ending = nil
		case <-h.session.Context.Done(): // our shards are freed with the lease, so there is nothing to release
			h.end(tenure.ErrSessionExpired)
			return err
		}
	}
}

// workStopped reports whether all work functions have returned. h.running isn't enough to tell, because a deposed function can keep running
// after its shard was given back.
func (h *holder) workStopped() bool { return len(h.running) == 0 && h.calls.Load() == 0 }

// idle tells the tenure.Member that the holder is leaving and that all work has stopped, so only store writes remain.
//
// For a while after a failover or data loss, the store refuses the writes that give shards back. That must not delay the program's
// shutdown, so the holder keeps trying in the background. Once the member is closed, the holder gives up: Member.Close frees the shards by
// ending the lease.
func (h *holder) idle() {
	h.session.Idle(len(h.releasable)+len(h.unconfirmed) > 0 && !h.storeWaits)
	waitsForStore := !h.gone && h.storeWaits && !h.busy
	if waitsForStore && errors.Is(h.m.Healthy(), tenure.ErrClosed) {
		h.gone = true
	}
}

func (h *holder) leaving() bool { return h.ctx.Err() != nil }

// gatherTime is how long the holder delays giving a shard back, so that it can give back several in one commit.
const gatherTime = 2 * time.Millisecond

// gathering reports whether the holder should delay its next request, so that shards that are still stopping can be released in the same
// commit. The delay is shorter than a second commit would take.
func (h *holder) gathering() bool {
	due := len(h.releasable) > 0 || h.leaving() && h.marked == 0 // shards must be given back, or the key marked as leaving
	if !due || len(h.releasable) >= h.maxOps()-1 || !h.stopping() {
		h.gatherEnd = nil
		return false
	}
	if h.gatherEnd == nil {
		h.gatherEnd = time.After(gatherTime)
	}
	return true
}

// stopping reports whether any work function has been told to stop but is still running.
func (h *holder) stopping() bool {
	for _, t := range h.running {
		if h.leaving() || t.ctx.Err() != nil {
			return true
		}
	}
	return false
}

// lookAgain makes the next call of holder.look check all shards, not just those that changed.
func (h *holder) lookAgain() {
	h.mirror.mu.Lock()
	defer h.mirror.mu.Unlock()
	h.mirror.changed = nil
}

// look starts and ends terms to match the local copy of the group's state.
func (h *holder) look() {
	m := h.mirror
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.state
	if s.rev < max(h.joined, 1) {
		return
	}
	if m.changed == nil {
		clear(h.unstored) // the spec may have changed
		m.changed = map[string]struct{}{}
		for _, known := range [][]string{
			slices.Collect(s.shardsOf(h.session.Lease)), slices.Collect(maps.Keys(h.running)),
			slices.Collect(maps.Keys(h.offered)), slices.Collect(maps.Keys(h.unconfirmed)),
		} {
			for _, shard := range known {
				m.changed[shard] = struct{}{}
			}
		}
	}
	switch {
	case s.specRev == 0:
		h.end(ErrSpecChanged)
	case s.members[h.session.Lease] == nil:
		h.end(tenure.ErrDispossessed)
	}
	for shard := range m.changed {
		h.applySeat(s, shard)
	}
	if len(m.changed) > 0 {
		m.changed = map[string]struct{}{}
	}
	h.begin(s)
	h.obey(s)
	if quota, ok := s.quotas[h.session.Lease]; ok {
		h.shed(quota, s.placement.Moves)
	}
	h.version, h.seen = m.version, s.rev
}

// applySeat updates the holder from the key that assigns one shard. It ends a term whose assignment is gone or outdated, and records a new
// assignment.
func (h *holder) applySeat(s *state, shard string) {
	seat := s.seats[shard]
	own := seat.lease == h.session.Lease
	t := h.running[shard]
	switch {
	case t != nil && own && seat.token == t.token:
		if _, current := s.current(shard); !current {
			t.end(ErrSpecChanged)
		}
		return
	case t != nil:
		t.end(tenure.ErrDispossessed)
	}
	if own && seat.token == h.offered[shard] {
		return
	}
	delete(h.offered, shard)
	delete(h.unconfirmed, shard)
	switch {
	case !own:
	case h.Store.Capabilities().VisibleEarly:
		h.unconfirmed[shard] = seat.token
	default:
		h.offered[shard] = seat.token
	}
}

// begin starts a term for each newly assigned shard, or queues the shard to be given back if the member can't run it.
func (h *holder) begin(s *state) {
	for shard, token := range h.offered {
		index, current := s.current(shard)
		atMax := h.opts.Max > 0 && len(h.running) >= h.opts.Max
		switch {
		case h.running[shard] != nil:
			continue // the function of an earlier term must return first
		case h.leaving(), !current, token <= max(h.joined, h.last[shard]):
			h.queueRelease(shard, token)
		case atMax && len(h.working()) < len(h.running):
			continue // a stopping function will free up capacity soon
		case atMax:
			h.queueRelease(shard, token)
		default:
			h.start(s, shard, index)
		}
		delete(h.offered, shard)
	}
}

func (h *holder) start(s *state, shard string, index int) {
	t := &Term{
		st: h.Store, member: h.term, group: h.group, name: shard, key: h.seatKey(shard),
		index: index, count: s.spec.Len(), token: h.offered[shard], returned: make(chan struct{}),
	}
	t.health, _ = s.failure(shard)
	t.health.Setbacks = max(t.health.Setbacks, h.unstored[shard])
	if strings.HasPrefix(t.health.Error, tenure.ErrUnhealthy.Error()) {
		t.hungBefore = time.Now()
	}
	if s.spec.Count > 0 {
		t.epoch = s.specRev
	} else if number, err := strconv.Atoi(shard); err == nil && s.stored.Slots {
		t.index = number
	}
	t.ctx, t.end = context.WithCancelCause(leasetime.With(h.ctx, t.token, t.leaseUntil))
	h.running[t.name], h.last[t.name] = t, t.token
	h.count.Store(int64(s.spec.Count))
	h.terms.Store(shard, t)
	health := t.health
	h.calls.Add(1)
	h.wg.Go(func() {
		gaveUp := h.supervise(t, health)
		h.calls.Add(-1)
		close(t.returned)
		h.terms.CompareAndDelete(shard, t)
		h.queueEvent(t, func() { h.finish(t, gaveUp) })
	})
}

// queueEvent queues the function handle to run on the holder's goroutine. The function is dropped if the holder has finished the term t by
// then. That happens when deposed work keeps running after its shard was given back.
func (h *holder) queueEvent(t *Term, handle func()) {
	h.events.Put(func() {
		if h.running[t.name] == t {
			handle()
		}
	})
}

// finish records the end of a term and queues its shard to be given back.
func (h *holder) finish(t *Term, gaveUp bool) {
	h.noteEnd(t, gaveUp)
	delete(h.running, t.name)
	h.queueRelease(t.name, t.token)
}

// obey ends the terms for which there is a Transfer or Depose order.
func (h *holder) obey(s *state) {
	for shard, o := range s.orders {
		switch t, to := h.running[shard], s.target(shard); {
		case t == nil || t.token != o.Token || t.deposed.Load() != nil:
		case o.Depose:
			wait := max(h.TTL, time.Until(t.leaseUntil()))
			t.deposed.Store(new(time.Now().Add(wait)))
			t.end(tenure.ErrDeposed)
			h.wg.Go(func() {
				select {
				case <-t.returned:
				case <-time.After(wait + max(h.TTL/10, h.Late.Margin)): // the process or a watchdog needs that time after Term.Until to act
					h.queueEvent(t, func() { h.finish(t, false) })
				}
			})
		case to != nil:
			t.end(fmt.Errorf("%w to %s", tenure.ErrTransferred, to.ID))
		}
	}
}

// queueRelease queues an assigned shard to be given back. No term begins for that assignment afterwards, even if a lagging watch still
// shows it.
func (h *holder) queueRelease(shard string, token tenure.Token) {
	h.releasable[shard], h.last[shard] = token, max(h.last[shard], token)
}

// working returns the terms that have not ended.
func (h *holder) working() []*Term {
	var terms []*Term
	for _, t := range h.running {
		if t.ctx.Err() == nil {
			terms = append(terms, t)
		}
	}
	return terms
}

// shed ends terms until the member is down to its quota. It starts with the terms that the plan names, and then takes the newest, because
// their caches are the coldest.
func (h *holder) shed(quota int, named map[string]tenure.Token) {
	if len(h.running) <= quota {
		return
	}
	terms := h.working()
	if len(terms) <= quota {
		return
	}
	slices.SortFunc(terms, func(a, b *Term) int {
		return cmp.Or(prefer(named[a.name] != a.token, named[b.name] != b.token), cmp.Compare(a.token, b.token), cmp.Compare(a.index, b.index))
	})
	for _, t := range terms[quota:] {
		t.end(ErrRebalanced)
	}
}

// send runs request on another goroutine, so request must not touch the holder's fields. The function that it returns runs on the holder's
// goroutine and may touch them. After an error, the holder backs off and then decides again what to send.
func (h *holder) send(what string, request func(context.Context) (then func(), err error)) {
	h.busy = true
	ctx, pause := h.session.Context, h.backoff.Next()
	h.wg.Go(func() {
		then, err := request(ctx)
		switch {
		case errors.Is(err, store.ErrLeaseNotFound), errors.Is(err, store.ErrClosed): // our shards are freed with the lease
			h.end(tenure.ErrSessionExpired)
			h.events.Put(func() { h.gone = true })
		case err != nil:
			if ctx.Err() == nil {
				h.Trouble(h.group, what, err)
			}
			h.events.Put(func() { h.storeWaits = failover.DelayOf(err) != nil })
			retry.Sleep(ctx, pause)
			h.events.Put(func() { h.busy = false })
		default:
			h.events.Put(func() {
				h.busy, h.storeWaits = false, false
				h.backoff.Reset()
				then()
			})
		}
	})
}
