// Package pace decides when a heartbeat retries one of its two steps, the renewal or the read, after a busy server has rejected it. Retrying
// too early keeps the server overloaded, and retrying too late ends a leader's term. The invariants are in session_heartbeat.go of package
// tenure.
//
//	state of a step   event                              next state
//	waiting           the delay has passed               in flight
//	waiting           the next heartbeat takes over      failed, with protocol.ErrOvertaken
//	in flight         success                            done
//	in flight         a busy answer that needs a delay   waiting
//	in flight         another quick, transient failure   in flight, until the retry budget is spent
//	in flight         any other failure                  failed
package pace

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/storectx/handlestate"
	"github.com/tenure-go/tenure/store"
)

const (
	// lastAttempts is about how often a leader tries a rejected step in the last heartbeat interval before its deadline, at least.
	lastAttempts = 8
	// allAttempts is about how often a leader with the default settings tries a step in all, if the server sends no Retry-After.
	allAttempts = 16
)

// While a server stays busy, a shorter wait doubles until it reaches maxBusyBackoff. Otherwise the retries alone could keep it overloaded.
const maxBusyBackoff = time.Second

// Step paces the attempts of one step, across all heartbeats of a session. It is safe for concurrent use.
type Step struct {
	Interval time.Duration // between two heartbeats

	budget retry.Budget

	mu        sync.Mutex
	busy      retry.BusyError    // the last answer that needs a delay
	busySince time.Time          // when the first such answer since the last success arrived; zero if there is none
	busyAt    time.Time          // when that answer arrived
	early     int                // attempts before the last interval, since the last success
	overtake  context.CancelFunc // ends the wait of the latest heartbeat
}

// Do calls try until it succeeds, or fails in a way that the protocol must handle. It calls waits before each delay. The argument by is
// when a term ends unless the step succeeds, or zero.
func (st *Step) Do(ctx context.Context, by time.Time, waits func(), try func(context.Context) error) error {
	latest, done := st.takeOver(ctx)
	defer done()
	transient := func(err error) bool {
		news := errors.Is(err, store.ErrWentBack) || errors.Is(err, handlestate.ErrFailedOver) // not retried, because the protocol must learn of these
		wait, _ := retry.Busy(err)
		return errors.Is(err, store.ErrUnavailable) && !news && wait == 0 && ctx.Err() == nil
	}
	for {
		if delay, cause := st.delay(by); delay > 0 {
			waits()
			if !retry.Sleep(latest, delay) {
				return st.overtaken(by, cause)
			}
		}
		err := st.budget.Do(transient, func() error { return try(retry.Heartbeat(ctx, st.begin(by))) })
		wait, busy := retry.Busy(err)
		if busy && wait == 0 && st.isUrgent(by) {
			wait = st.Interval / lastAttempts // the protocol's own retry would come later
		}
		st.record(retry.BusyError{Err: err, Wait: wait})
		if wait == 0 {
			return err
		}
	}
}

// isUrgent reports whether the last interval before a leader's deadline has begun.
func (st *Step) isUrgent(by time.Time) bool { return !by.IsZero() && time.Until(by) <= st.Interval }

// begin counts an attempt, and reports whether it is urgent.
func (st *Step) begin(by time.Time) (urgent bool) {
	if st.isUrgent(by) {
		return true
	}
	st.mu.Lock()
	defer st.mu.Unlock()
	st.early++
	return false
}

// record notes the result of an attempt.
func (st *Step) record(result retry.BusyError) {
	st.mu.Lock()
	defer st.mu.Unlock()
	switch {
	case result.Err == nil:
		st.busySince, st.early = time.Time{}, 0
	case result.Wait > 0:
		st.busy, st.busyAt = result, time.Now()
		if st.busySince.IsZero() {
			st.busySince = st.busyAt
		}
		st.busy.Wait = max(result.Wait, min(st.busyAt.Sub(st.busySince), maxBusyBackoff))
	}
}

// overtaken returns the error of a heartbeat whose step is left to the next one. A short wait is routine on a server that limits its
// clients, so the user hears only of a wait that is long or endangers a term.
func (st *Step) overtaken(by time.Time, cause error) error {
	st.mu.Lock()
	defer st.mu.Unlock()
	err := fmt.Errorf("%w: %w", protocol.ErrOvertaken, cause)
	if st.isUrgent(by) || !st.busySince.IsZero() && time.Since(st.busySince) > 5*st.Interval/2 {
		return err
	}
	return routineError{err}
}

// routineError wraps the error of a heartbeat that does not count as failed. The error is neither logged nor traced.
type routineError struct{ error }

func (e routineError) Unwrap() error { return e.error }

// IsRoutine reports whether err only means that a step had to wait briefly.
func IsRoutine(err error) bool {
	_, ok := errors.AsType[routineError](err)
	return ok
}

// takeOver ends the wait of an earlier heartbeat. It returns a context that ends when a later heartbeat takes over in turn.
func (st *Step) takeOver(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	st.mu.Lock()
	earlier := st.overtake
	st.overtake = cancel
	st.mu.Unlock()
	if earlier != nil {
		earlier()
	}
	return ctx, cancel
}

// delay returns how long the next attempt must wait, and the error that caused the delay.
func (st *Step) delay(by time.Time) (time.Duration, error) {
	st.mu.Lock()
	defer st.mu.Unlock()
	if st.busy.Err == nil {
		return 0, nil
	}
	delay := time.Until(st.busyAt.Add(st.busy.Wait))
	if !by.IsZero() {
		attempts := max(lastAttempts, allAttempts-st.early)
		urgent, soonest := by.Add(-st.Interval), st.busyAt.Add(retry.Around(st.Interval/time.Duration(attempts)))
		delay = min(delay, max(time.Until(urgent), time.Until(soonest)))
	}
	return delay, st.busy.Err
}
