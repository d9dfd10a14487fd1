package jobapi

import (
	"time"

	"github.com/tenure-go/tenure/store"
)

// Call holds the private settings of once.Do, once.Now and once.Again. Its functions may be nil, and must not block.
type Call struct {
	// Alone means that this is the only call in its process, so its writes cannot be batched with those of other calls.
	Alone bool
	// Polled receives the result of each poll: the job's leader record, and the operator orders (such as a pause) that apply to the call. A
	// waiting call has no member, so its trace shows neither that the store is answering nor why the call is waiting.
	Polled func(*store.Listing)
	// Due is called after each poll with whether the run is ready to start: no host has started it, and neither an operator's order nor
	// another run is blocking it.
	Due func(bool)
	// Schedule, if not nil, gives a manual run its previous time if the store has no schedule.
	Schedule interface{ Next(time.Time) time.Time }
}

// Scheduler holds the private settings of a once.Scheduler. Each field may be nil.
type Scheduler struct {
	Hurry    <-chan struct{}  // closing it cuts the shutdown grace period short; see NewShutdown
	JobNames func([]string)   // called with the jobs' stored names whenever they may have changed
	Joined   func(member any) // called with the *tenure.Member, once the scheduler has joined
	// SaltedName returns the name for a new job whose task has a Source.ID. The salt is a random value that all replicas read from the store.
	SaltedName func(name, salt string) string
	// Restarts is called when the scheduler has been told to stop, and reports whether a new process will follow as soon as this one ends.
	Restarts func() bool
}

// SetCall and SetScheduler store private settings in a *once.Options and a *once.SchedulerOptions, respectively.
var (
	SetCall      func(options any, c Call)
	SetScheduler func(options any, s Scheduler)
)
