// Package refusal decides when a client gives up on a store whose errors need a person. A member uses it
// for Options.RefusalLimit. "tenure once" also uses it while it waits without a member.
package refusal

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/internal/errclass"
	"github.com/tenure-go/tenure/store"
)

// Err is tenure.ErrRefused.
var Err = errors.New("tenure: the store refuses this member")

// Error is the refusal after which a client has given up. It has the text of its cause.
type Error struct{ Cause error }

func (e *Error) Error() string { return e.Cause.Error() }

// Is matches Err and the kinds of the cause, except those of an outage: store.Await must not try again.
func (e *Error) Is(target error) bool {
	return target == Err || target != store.ErrUnavailable && target != context.DeadlineExceeded && errors.Is(e.Cause, target)
}

// As finds the errors in the cause.
func (e *Error) As(target any) bool { return errors.As(e.Cause, target) }

// longestGap is longer than the pause between two attempts of a client without a session. A member with a session sends a request
// within its TTL.
const longestGap = 20 * time.Second

// Streak is a series of refusals without a long pause. It is not safe for concurrent use.
type Streak struct {
	limit, gap  time.Duration
	first, last time.Time
}

// NewStreak returns an empty streak that may last for limit, or for three TTLs if that is longer.
func NewStreak(limit, ttl time.Duration) Streak {
	return Streak{limit: max(limit, 3*ttl), gap: max(longestGap, ttl)}
}

// Reset ends the streak, because the store has accepted a request.
func (s *Streak) Reset() { s.last = time.Time{} }

// Add records a failed request, and ignores it unless it is a refusal. It returns an *Error once the streak has reached its limit.
func (s *Streak) Add(request string, err error) error {
	if !errclass.Of(err).NeedsPerson {
		return nil
	}
	now := time.Now()
	if now.Sub(s.last) > s.gap {
		s.first = now
	}
	if s.last = now; now.Sub(s.first) < s.limit {
		return nil
	}
	return &Error{fmt.Errorf("the store has refused this member for %v; gave up waiting: %s: %w", s.limit, request, err)}
}
