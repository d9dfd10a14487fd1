package regstore

import (
	"context"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

// A busy server may say when to try again (Retry-After), which the driver passes on in a retry.BusyError. The call then waits and retries.
// If it failed instead, a member could join only if about ten requests in a row got past the server's limit.
//
//	state of a call   event                        next state
//	waiting           the delay has passed         in flight
//	waiting           longestDelayed has passed    failed, with the server's last answer and the rest of the delay
//	in flight         Retry-After, or any 429      waiting
//	waiting           a final call has waited 1 s  in flight
//	in flight         any other result             done
//
// Invariants:
//
//   - T1. Until a delay has passed, no other call sends a request for the same register. All new registers count as one.
//   - T2. Heartbeats are exempt, because their session paces them. They don't queue behind a waiting call either; see queue.do.
//   - T3. A call waits for at most longestDelayed, whatever the server asks for.
//   - T4. A wait does not count as the server's latency.
//   - T5. While a call that ends work is in progress (retry.Final), delays last at most finalDelay. That includes the delays of other
//     calls, because it may share their batch. If such an early request succeeds, the delay is over.

// longestDelayed is how long after its start a call may still wait for Retry-After.
const longestDelayed = 10 * time.Second

// assumedDelay stands in for the Retry-After of a 429 that has none, once the quick retries have failed. A member that gave up halfway
// through joining would waste the requests that the server has accepted. The delay doubles twice within a call.
const assumedDelay = time.Second

// finalDelay is the longest delay for a call that ends work. Say a gateway rejects requests for a moment, and asks for 30 s. If a job's
// result waited that long, a deployment could kill its process first, and the run would count as lost.
const finalDelay = time.Second

// newRegisters is the subject of the delay for creating a register. It is shared, because each attempt to join uses a new name.
const newRegisters = "/create"

// obey calls try, which sends requests for one register, and repeats it after a 429 or an answer with Retry-After.
func (s *Store) obey(ctx context.Context, name string, try func() error) error {
	if retry.IsHeartbeat(ctx) {
		return try()
	}
	deadline := time.Now().Add(longestDelayed)
	assumed := retry.Backoff{Min: assumedDelay, Max: 4 * assumedDelay, Jitter: retry.Around}
	for {
		early, err := s.awaitDelay(ctx, name, deadline)
		if err != nil {
			return err
		}
		if err = try(); err == nil && early {
			s.delays.Remove(name)
		}
		if wait, _ := retry.Busy(err); wait == 0 && retry.Throttled(err) {
			err = retry.BusyError{Err: err, Wait: assumed.Next(), Throttled: true}
		}
		if !s.delays.Add(name, err) {
			return err
		}
	}
}

// awaitDelay returns when a request may be sent, and reports whether that is before the end of the delay.
func (s *Store) awaitDelay(ctx context.Context, name string, deadline time.Time) (early bool, err error) {
	if s.delays.Pending(name) == nil {
		return false, nil
	}
	bounded, done := s.bound(ctx)
	defer done()
	bounded, cancel := context.WithDeadline(bounded, deadline)
	defer cancel()
	for {
		part, cancel := context.WithTimeout(bounded, finalDelay)
		err := s.delays.Wait(part, name)
		cancel()
		switch {
		case err == nil || bounded.Err() != nil || expired(bounded):
			return false, s.fail(ctx, err)
		case s.finalCalls.Load() > 0 || retry.IsFinal(ctx):
			return true, nil
		}
	}
}
