package once

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/tenure-go/tenure/store"
)

// The window of a stagger is so many times as long as a read of the store: quietReads while nobody writes, and busyReads otherwise.
const quietReads, busyReads, longestWindow = 100, 400, 2 * time.Minute

// stagger spreads the campaigns of processes that cron starts together. A small store accepts one write at a time and refuses
// the others, so a crowd only slows itself down. And most hosts then find the seat taken, and write nothing.
//
// Each call waits for a random share of a window. The window follows the load, so the wait passes more slowly while others write.
// One call at a time skips the wait; see fastpath.go. Calls that share a handle have no stagger, because their commits share writes.
type stagger struct {
	share   float64       // of the window, still to wait
	longest time.Duration // the limit of the window

	// As of the last poll.
	at       time.Time
	revision store.Revision
}

// newStagger returns the stagger of a call that must begin its job within limit; 0: no limit.
func newStagger(limit time.Duration) *stagger {
	// Few calls go early, when the load does not show yet. Most of the later ones will find the seat taken.
	s := &stagger{share: math.Sqrt(rand.Float64()), longest: longestWindow}
	if limit != 0 {
		s.longest = min(s.longest, limit/3)
	}
	return s
}

// left takes a poll, and returns the rest of the wait at the present load.
func (s *stagger) left(p *poll) time.Duration {
	first := s.at.IsZero()
	reads := quietReads
	if !first && p.Revision != s.revision {
		reads = busyReads
	}
	window := min(time.Duration(reads)*p.took, s.longest)
	if !first {
		s.share -= float64(time.Since(s.at)) / float64(max(window, 1))
	}
	s.at, s.revision = time.Now(), p.Revision
	return time.Duration(max(s.share, 0) * float64(window))
}
