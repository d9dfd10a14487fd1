// Package autoclose closes a store while it is idle, and opens it again for the next request. So a process that only checks
// something now and then holds no connection in between, whatever the driver.
//
// # States
//
//	busy        a request or a watch uses the driver's handle
//	lingering   the handle is open and unused; a timer runs
//	resting     the handle is closed
//	closed      Close was called
//
//	resting   -> busy        a request opens a handle; other requests wait for that one
//	busy      -> lingering   the last request or watch has ended
//	lingering -> busy        a request
//	lingering -> resting     the timer ends
//	any       -> closed      Close
//
// The timer runs for a moment, so that requests which follow each other share a handle. It runs longer while a lease of this
// store may live, and after store.ErrWentBack, because the hold after a loss ends only if a handle observes it.
// After a commit it runs for a few round trips.
//
// # Invariants
//
//   - Only Close closes a handle that is in use.
//   - Each handle inherits what the previous one has seen (revisions.Inherit). So a loss of commits between two requests is noticed.
//   - store.AwaitOverdue follows a listing that shows leases, and the pulses that it has read outlive the handle (expiry.Notes). So a
//     caller that lists from time to time ends a dead lease, also if the pulse has no wall time or a wrong one.
package autoclose
