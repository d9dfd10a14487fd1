// Package late times work that still runs after its term has ended.
//
// A function that ignores its context would work concurrently with the next leader's. The successor cannot be asked to wait, because a
// member that has lost the store can reach nobody. So the only way to stop such work is to exit the process. After a term ends, its work
// moves through these states:
//
//	state      event                                             next state
//	---------  ------------------------------------------------  ----------------------------------------------
//	any        the work returns                                  over
//	stopping   the lease no longer keeps others from leading     unsafe
//	stopping   Limits.Drain has passed                           stopping, and the overrun is reported
//	stopping   Limits.Hung has passed                            vacating with Limits.ExitIfHung; else reported
//	stopping   Work.Hangs is closed, and Drain has passed        the same
//	unsafe     Limits.Exit has passed                            exiting; without that limit, a warning instead
//	vacating   the successor has been told, or time is up        exiting
//	exiting    the reason has been logged, or time is up         dead
//
// Invariants:
//
//   - L1. With Limits.Exit, the process exits before another member may lead, unless it is frozen or a job runs in the term
//     (nested.go). Every wait for the store or the log is limited accordingly.
//   - L2. The process exits only while a function of the user runs. Waits for the store don't count, so a finished job can still record its
//     result.
package late

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/election/protocol"
)

const (
	// HungAfter is the usual Limits.Hung. Many correct programs need longer than their drain timeout to finish a batch.
	HungAfter = 15 * time.Minute
	// LongMargin is the default margin of a program. It leaves a function more than three seconds to clean up.
	LongMargin = 3500 * time.Millisecond
	// exitReserve is the part of a margin that is kept for the last log line and the exit.
	exitReserve = 250 * time.Millisecond
	// warnAfter is the least time that unsafe work gets before a warning.
	warnAfter = time.Second
)

// Returned is logged when work finally returns, after a warning that it had outlived its term.
const Returned = "the late work has returned"

// ShortMargin returns the default margin for a short TTL, and for work that is killed without a clean-up.
func ShortMargin(ttl time.Duration) time.Duration { return min(ttl/10, time.Second) }

// StopTime returns how much of a margin the work may use before the process exits.
func StopTime(margin time.Duration) time.Duration { return margin - min(margin/2, exitReserve) }

// Limits holds the thresholds for the work of one campaign. A zero duration means never.
type Limits struct {
	Margin time.Duration // how long after Term.Until another member may lead
	Exit   time.Duration // how much of the margin the work may use before the process exits

	// These count from the end of the term.
	Drain     time.Duration // until the work has overrun
	Hung      time.Duration // until it counts as hung; at least Drain
	Unhealthy time.Duration // replaces Hung if a health check has ended the term, because the program itself says that it is stuck

	ExitIfHung bool // hung work ends the process, although nobody else can lead yet
	Asked      bool // the user has asked for the exit, and may end every term this way
}

// Term is the part of a tenure.Term that shows whether another member may lead.
type Term interface {
	Cause() error
	Until() time.Time
}

// Protection returns how much longer an ended term's work can run without overlapping the next leader's, not counting the margin. That is
// zero for a lost term, unless the leader was deposed, because a successor waits for a deposed leader.
func Protection(t Term) time.Duration {
	if endedWith(t, protocol.ErrLost) && !endedWith(t, protocol.ErrDeposed) {
		return 0
	}
	return time.Until(t.Until())
}

func endedWith(t Term, target error) bool {
	defer func() { _ = recover() }() // the cause may wrap a user's error, whose methods can panic
	return errors.Is(t.Cause(), target)
}

// Work is the work of a term that has just ended. The functions Idle, Overran, Report and Vacate may be nil.
type Work struct {
	Limits
	Term   Term
	Done   <-chan struct{} // closed when the work has returned
	Cancel <-chan struct{} // closed when nobody needs to time it any longer
	Hangs  <-chan struct{} // closed when the program itself says that it hangs; Drain then replaces Hung

	Running func() *Call // returns the user's function that runs now, or nil
	Nested  *Nested      // may be nil
	Idle    func() bool  // reports whether only writes to the store remain, which deserve no warning

	Overran func()
	Report  func() (withdraw func()) // tells operators that the work hangs
	Vacate  func(why string)         // tells the successor that the process is about to exit

	Warn   func(message string, args ...any)
	Logger *slog.Logger // for the last line, because a slow callback may be blocking the queue behind Warn
	Member string       // the ID for that line
	Args   []any        // the attributes that name the term in the log
}

// Await returns when w.Done or w.Cancel is closed, unless it exits the process first.
func (w Work) Await() {
	overrun, hungAfter := after(w.Drain), w.hungAfter()
	check := time.After(0)
	hangs, overran := w.Hangs, false
	var hung, overdue <-chan time.Time
	warned, excused, withdraw := false, false, func() {}
	defer func() { withdraw() }()
	for {
		select {
		case <-w.Done:
			if warned {
				w.Warn(Returned, w.Args...)
			}
			return
		case <-w.Cancel:
			return
		case <-check:
			if left := Protection(w.Term); left <= 0 {
				overdue = time.After(w.grace())
			} else {
				check = time.After(min(left, w.poll()))
			}
		case <-overdue:
			switch {
			case w.Exit > 0 && w.Nested.running() && !w.Asked:
				overdue, excused = time.After(w.poll()), true
			case excused:
				overdue, excused = time.After(w.Exit), false
			case w.Exit > 0:
				w.exitIfRunning(slog.LevelError, "another member may lead now", nil)
				overdue = time.After(w.poll())
			case !w.idle():
				warned = true
				w.Warn("the work goes on after its term was lost, perhaps beside the next leader; make it return when its context ends, or exit", w.Args...)
			}
		case <-hangs:
			hangs, hungAfter = nil, w.Drain
			if overran {
				hung = time.After(0)
			}
		case <-overrun:
			overran = true
			if hungAfter == w.Drain {
				w.exitIfHung(hungAfter)
			}
			if hungAfter > 0 {
				hung = time.After(hungAfter - w.Drain)
			}
			if w.Overran != nil && !w.idle() {
				warned = true
				w.Overran()
			}
		case <-hung:
			w.exitIfHung(hungAfter)
			if w.Report != nil && !w.idle() {
				withdraw = w.Report()
			}
		}
	}
}

// Signal is a channel that can be closed more than once. The zero value is open.
type Signal struct {
	made, closed sync.Once
	c            chan struct{}
}

// C returns the channel.
func (s *Signal) C() <-chan struct{} {
	s.made.Do(func() { s.c = make(chan struct{}) })
	return s.c
}

// Close closes the channel.
func (s *Signal) Close() {
	s.C()
	s.closed.Do(func() { close(s.c) })
}

// after is like time.After, but never fires if d is zero.
func after(d time.Duration) <-chan time.Time {
	if d == 0 {
		return nil
	}
	return time.After(d)
}

func (w Work) hungAfter() time.Duration {
	if w.Unhealthy > 0 && endedWith(w.Term, protocol.ErrUnhealthy) {
		return w.Unhealthy
	}
	return w.Hung
}

// grace returns how long unsafe work may run before the exit or the warning.
func (w Work) grace() time.Duration {
	if w.Exit > 0 {
		return w.Exit
	}
	return max(w.Margin, warnAfter)
}

// poll returns half of the time between the exit and the end of the margin. Await checks that often, because with a deputy the term's
// deadline can move earlier. The other half is for the last log line.
func (w Work) poll() time.Duration {
	if w.Exit == 0 {
		return warnAfter
	}
	return min((w.Margin-w.Exit)/2, exitReserve)
}

func (w Work) idle() bool { return w.Idle != nil && w.Idle() }

func (w Work) exitIfHung(after time.Duration) {
	if !w.ExitIfHung || Protection(w.Term) <= 0 {
		return
	}
	level := slog.LevelError
	if w.Asked {
		level = slog.LevelWarn
	}
	w.exitIfRunning(level, fmt.Sprintf("the work has not stopped within %v", after), w.Vacate)
}
