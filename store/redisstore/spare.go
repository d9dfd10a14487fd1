package redisstore

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

// go-redis opens a connection when a request finds none free, which costs that request two more round trips. If a round trip takes seconds,
// a new member's first heartbeat and its first campaign are sent together, and neither has that much time. So if Open's login is slow, its
// client opens a spare connection in the meantime. Only one client of each Open does so, because a busy server makes logins slow, too.

// spareAfter is how long a login must take before its client opens a spare connection.
const spareAfter = 2 * time.Second

type spareKey struct{}

// allowingSpare returns a context whose first slow login opens a spare connection.
func allowingSpare(ctx context.Context) context.Context {
	return context.WithValue(ctx, spareKey{}, new(atomic.Bool))
}

// spareIfSlow opens a spare connection, unless loggedIn is called soon. Close waits for that.
func (m *master) spareIfSlow(ctx context.Context) (loggedIn func()) {
	used, allowed := ctx.Value(spareKey{}).(*atomic.Bool)
	if !allowed {
		return func() {}
	}
	loggingIn, loggedIn := context.WithCancel(ctx)
	m.spare.Go(func() {
		if retry.Sleep(loggingIn, spareAfter) && !used.Swap(true) {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), connectTime)
			defer cancel()
			m.Ping(ctx) // if it fails, a request opens the connection
		}
	})
	return loggedIn
}
