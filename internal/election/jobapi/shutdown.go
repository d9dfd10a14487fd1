package jobapi

import (
	"context"
	"sync"
	"time"
)

// Shutdown times the grace period that a scheduler's runs, and their detached work, get when the scheduler stops.
type Shutdown struct {
	stop  context.Context
	hurry <-chan struct{}
	began func() time.Time
}

// NewShutdown returns a Shutdown that begins when the context stop is canceled. Closing the channel hurry ends all grace periods
// immediately.
func NewShutdown(stop context.Context, hurry <-chan struct{}) Shutdown {
	began := sync.OnceValue(time.Now)
	context.AfterFunc(stop, func() { began() })
	return Shutdown{stop, hurry, began}
}

// AfterGrace calls cutOff with the shutdown's cause once the shutdown has lasted for grace, unless the work context ends first. Call unhook
// when the work has finished.
func (s Shutdown) AfterGrace(work context.Context, grace time.Duration, cutOff func(cause error)) (unhook func() bool) {
	return context.AfterFunc(s.stop, func() {
		select {
		case <-time.After(grace - time.Since(s.began())):
		case <-s.hurry:
		case <-work.Done():
			return
		}
		cutOff(context.Cause(s.stop))
	})
}
