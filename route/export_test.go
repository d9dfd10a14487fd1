package route

import (
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
)

// AwaitWaiting waits until so many requests wait for a leader.
func (r *Router) AwaitWaiting(t *testing.T, n int) {
	testenv.Eventually(t, "requests wait", func() bool { return len(r.waiting) >= n })
}

// AwaitPassed waits until so many requests wait that say that another member has passed them on.
func (r *Router) AwaitPassed(t *testing.T, n int) {
	testenv.Eventually(t, "requests are passed on", func() bool { return len(r.passed) >= n })
}

// AwaitLeader waits until the router has seen a leader.
func (r *Router) AwaitLeader(t *testing.T) {
	testenv.Eventually(t, "a leader is known", func() bool { return r.now.Load().leader != nil })
}

// Patiently makes the router wait for what is late on a busy machine. Call it before requests come.
func (r *Router) Patiently() { r.disconnectDelay, r.transit = time.Minute, time.Minute }

// Take takes an event, as if the router had observed it.
func (r *Router) Take(ev tenure.Event) { r.take(ev) }
