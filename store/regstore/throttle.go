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
//	in flight         any other result             done
//
// Invariants:
//
//   - T1. Until a delay has passed, no other call sends a request for the same register. All new registers count as one.
//   - T2. Heartbeats are exempt, because their session paces them. They don't queue behind a waiting call either; see queue.do.
//   - T3. A call waits for at most longestDelayed, whatever the server asks for.
//   - T4. A wait does not count as the server's latency.

// longestDelayed is how long after its start a call may still wait for Retry-After.
const longestDelayed = 10 * time.Second

// assumedDelay stands in for the Retry-After of a 429 that has none, once the quick retries have failed. A member that gave up halfway
// through joining would waste the requests that the server has accepted. The delay doubles twice within a call.
const assumedDelay = time.Second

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
		if err := s.awaitDelay(ctx, name, deadline); err != nil {
			return err
		}
		err := try()
		if wait, _ := retry.Busy(err); wait == 0 && retry.Throttled(err) {
			err = retry.BusyError{Err: err, Wait: assumed.Next(), Throttled: true}
		}
		if !s.delays.Add(name, err) {
			return err
		}
	}
}

func (s *Store) awaitDelay(ctx context.Context, name string, deadline time.Time) error {
	if s.delays.Pending(name) == nil {
		return nil
	}
	bounded, done := s.bound(ctx)
	defer done()
	bounded, cancel := context.WithDeadline(bounded, deadline)
	defer cancel()
	return s.fail(ctx, s.delays.Wait(bounded, name))
}
