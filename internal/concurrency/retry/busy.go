package retry

import (
	"context"
	"errors"
	"time"
)

// BusyError wraps the error for a request that a server has answered with the HTTP status 429 or 5xx. The server is reachable, and the next
// request may succeed. Unless Throttled is set, a write may have taken effect nevertheless.
type BusyError struct {
	Err  error
	Wait time.Duration // from the header Retry-After; 0 if the caller need not wait
	// Throttled is set if the status was 429: the server limits its clients, and the request had no effect.
	Throttled bool
}

func (e BusyError) Error() string { return e.Err.Error() }
func (e BusyError) Unwrap() error { return e.Err }

// Busy reports whether err is a BusyError, and returns how long the caller should wait.
func Busy(err error) (wait time.Duration, ok bool) {
	busy, ok := errors.AsType[BusyError](err)
	return busy.Wait, ok
}

// Throttled reports whether err is a BusyError for the status 429.
func Throttled(err error) bool {
	busy, _ := errors.AsType[BusyError](err)
	return busy.Throttled
}

type heartbeatKey struct{}

// Heartbeat marks one attempt of a heartbeat. A driver that would wait for Retry-After returns a BusyError instead, because only the session
// knows how much time is left. The session's deadline can then also count from the attempt that succeeded, not from the first one. If urgent
// is set, a term is about to end, and the driver sends the request even though an earlier Retry-After has not passed.
// It also keeps its quick retries, which Retry-After otherwise ends.
func Heartbeat(ctx context.Context, urgent bool) context.Context {
	return context.WithValue(ctx, heartbeatKey{}, urgent)
}

// IsHeartbeat reports whether ctx derives from a result of Heartbeat.
func IsHeartbeat(ctx context.Context) bool { return ctx.Value(heartbeatKey{}) != nil }

// IsUrgent reports whether ctx belongs to an urgent heartbeat.
func IsUrgent(ctx context.Context) bool { return ctx.Value(heartbeatKey{}) == true }

type finalKey struct{}

// Final marks a call that ends work: a hand-over, the end of a lease, or a job's result. Other hosts wait for it, and its process may be
// about to exit. So a small store tries it again after a second, even if the server has asked for a longer delay.
func Final(ctx context.Context) context.Context { return context.WithValue(ctx, finalKey{}, true) }

// IsFinal reports whether ctx derives from a result of Final.
func IsFinal(ctx context.Context) bool { return ctx.Value(finalKey{}) != nil }
