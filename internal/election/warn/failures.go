package warn

import (
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/store"
)

// A streak of failed requests is logged once it has at least minFailures failures and has lasted minLength. It is logged again every
// repeatAfter.
const (
	minFailures = 3
	minLength   = 10 * time.Second
	repeatAfter = 5 * time.Minute
)

// Failures logs when a store is persistently unavailable or keeps refusing requests, and when it recovers. It is safe for concurrent use.
type Failures struct {
	log *slog.Logger
	gap time.Duration

	mu                    sync.Mutex
	storeOutage, refusals loggedStreak
	lastWait              time.Time
}

type loggedStreak struct {
	Streak
	logged time.Time // when the streak was last logged; zero if never, or once its end is logged
}

// NewFailures returns a Failures for one client of the store. log may be nil.
func NewFailures(log *slog.Logger, ttl time.Duration) *Failures {
	empty := loggedStreak{Gap: ttl}
	return &Failures{log: Logger(log), gap: max(streakGap, ttl), storeOutage: empty, refusals: empty}
}

// Add records a request that failed and will be retried.
func (f *Failures) Add(member, request string, err error) {
	switch d := failover.DelayOf(err); {
	case d != nil:
		if f.waitBegins() {
			LogWait(f.log, member, "", d)
		}
	case errclass.Of(err).NeedsPerson, errors.Is(err, store.ErrTooLarge):
		if lasts := f.extend(&f.refusals, request); lasts > 0 {
			f.log.Error("the store keeps refusing requests", "member", member, "for", lasts, "request", request, "error", err)
		}
	case errclass.Of(err).Outage:
		if lasts := f.extend(&f.storeOutage, request); lasts > 0 {
			f.log.Warn(storeUnavailable, "member", member, "for", lasts, "request", request, "error", err)
		}
	}
}

// Answered records a successful request. For a member, that means a heartbeat or a new session.
func (f *Failures) Answered(member string) {
	if lasted, due := f.end(&f.storeOutage); due {
		f.log.Warn(storeAvailable, "member", member, "after", lasted)
	}
	if lasted, due := f.end(&f.refusals); due { // at error level, so that a log that shows the problem shows the recovery too
		f.log.Error("the store accepts requests again", "member", member, "after", lasted)
	}
}

// OutageEnded records that the caller has already logged the end of the store outage.
func (f *Failures) OutageEnded() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.storeOutage.Forget()
	f.storeOutage.logged = time.Time{}
}

// LogWait logs the start of a wait after a failover or data loss. election is empty if the wait affects all of the member's work.
func LogWait(log *slog.Logger, member, election string, d *failover.Delay) {
	log.Warn(waitBegan, "member", member, "election", election, "cause", d.Cause, "until", d.Until)
}

// waitBegins records a request that was refused during a failover wait, and reports whether it is the first in a series.
func (f *Failures) waitBegins() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	first := time.Since(f.lastWait) > f.gap
	f.lastWait = time.Now()
	return first
}

// extend adds a failure to s. It returns the streak's duration if the streak should be logged now, and otherwise 0.
func (f *Failures) extend(s *loggedStreak, request string) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	lasts, failures := s.Fail(request)
	if failures < minFailures || lasts < minLength || time.Since(s.logged) < repeatAfter {
		return 0
	}
	s.logged = time.Now()
	return lasts.Round(time.Second)
}

// end records a successful request, and reports whether it ends a streak that was logged.
func (f *Failures) end(s *loggedStreak) (lasted time.Duration, due bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	lasted, over := s.Answer(Written)
	if !over || s.logged.IsZero() {
		return 0, false
	}
	s.logged = time.Time{}
	return lasted, true
}
