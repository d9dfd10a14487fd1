package silence

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// longestLimit is the time that gRPC gives a new connection.
const longestLimit = 20 * time.Second

// Limit is a time limit for the requests of one client. It grows, so that a retry does not repeat a limit that was too short. The
// zero value is ready for use.
type Limit struct {
	mu      sync.Mutex
	slowest sample // zero until a request has ended
}

// Bound gives a request twice the time of the slowest recent one, between usual and 20 s. The caller calls end when it has returned.
//
// The first requests also have to look up a name and log in, and a failed Open takes its Limit with it. So they get twice the usual
// time, or their caller's time up to a minute.
func (l *Limit) Bound(ctx context.Context, usual time.Duration) (_ context.Context, end context.CancelFunc) {
	l.mu.Lock()
	slowest := l.slowest
	l.mu.Unlock()
	began, limit := time.Now(), max(usual, min(2*slowest.recent(), longestLimit))
	if slowest.at.IsZero() {
		deadline, _ := ctx.Deadline()
		limit = max(2*usual, min(deadline.Sub(began)+time.Second, time.Minute)) // the caller must see its own timeout
	}
	ctx, cancel := context.WithTimeoutCause(ctx, limit, timeoutError(limit))
	return ctx, func() {
		cancel()
		l.mu.Lock()
		defer l.mu.Unlock()
		if took := time.Since(began); took >= l.slowest.recent() {
			l.slowest = sample{took, time.Now()}
		}
	}
}

type timeoutError time.Duration

func (e timeoutError) Error() string {
	return fmt.Sprintf("no answer in time (%v)", time.Duration(e).Round(100*time.Millisecond))
}
