package pgstore

import (
	"cmp"
	"context"
	"io"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

// If a round trip takes about as long as the heartbeat interval, the heartbeats alone keep a connection busy, and a login for another takes
// four round trips. A commit that goes first then costs the lease time that it doesn't have, and one that waits runs out of time itself. So
// at such a distance, a write lets a waiting renewal go first, and the renewal takes one waiting write along: its "passenger". It also takes the
// next renewal of the same lease, if that is waiting already. Otherwise a heartbeat that was late once would delay all later ones.
//
//	state of a write   event                               next state
//	waiting            it gets a connection                sent by itself, unless it yields to a renewal, which it does only once
//	waiting            a renewal gets a connection         passenger
//	passenger          the pipeline ends                   answered or failed, as if it had been sent by itself
//
// Invariants:
//
//   - A write is sent either by itself or as a passenger. waitingCalls.mu decides which.
//   - A passenger is a separate transaction, and follows the reads. So it can neither fail nor delay the heartbeat.
//   - If the pipeline breaks, the passenger's outcome is unknown.

// distant is the response time from which a renewal takes a passenger.
const distant = 500 * time.Millisecond

// awaitPassenger lets the first renewal after a grant wait briefly for a write. At this distance, that renewal is due as soon as the member
// has joined, and so a moment before its first campaign.
func (s *Store) awaitPassenger(r *request) {
	roundTrip := s.pool.LastAnswer()
	if !r.leads || !s.joining.Swap(false) || roundTrip < distant {
		return
	}
	ctx, cancel := context.WithTimeout(r.waiting, roundTrip/8)
	defer cancel()
	for !s.waiting.has((*request).mayBePassenger) && retry.Sleep(ctx, longestBoarding) {
	}
}

func (r *request) mayBePassenger() bool { return !r.readOnly && !r.leads }

// passengers removes the writes that r takes along from the queue, and returns them.
func (s *Store) passengers(conn *pgx.Conn, r *request) (taken []*request) {
	if !r.leads || s.pool.LastAnswer() < distant {
		return nil
	}
	renewsAgain := func(p *request) bool { return p.leads && p.sql == r.sql && len(p.args) > 0 && p.args[0] == r.args[0] }
	w := &s.waiting
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, suits := range []func(*request) bool{renewsAgain, (*request).mayBePassenger} {
		if i := slices.IndexFunc(w.calls, func(p *request) bool { return suits(p) && s.mayCarry(conn, p) }); i >= 0 {
			p := w.calls[i]
			w.calls, p.pipeline, taken = slices.Delete(w.calls, i, i+1), make(chan struct{}), append(taken, p)
			p.stopWaiting()
		}
	}
	return taken
}

// awaitCarrier is Store.query for a passenger.
func (r *request) awaitCarrier(ctx context.Context) (begun bool, err error) {
	select {
	case <-r.pipeline:
	case <-ctx.Done():
		return true, ctx.Err()
	}
	r.pipeline = nil // a retry needs a connection of its own
	r.waiting, r.stopWaiting = context.WithCancel(ctx)
	if answer := r.answer.Swap(nil); answer != nil {
		return readAll(rowsOf(answer), r.read)
	}
	return true, cmp.Or(r.failure, io.ErrUnexpectedEOF)
}
