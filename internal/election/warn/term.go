package warn

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/tenure-go/tenure/internal/election/protocol"
)

// LevelOfEnd returns the level at which to log that a term has ended with this cause.
func LevelOfEnd(cause error) slog.Level {
	if errors.Is(cause, protocol.ErrLost) || errors.Is(cause, protocol.ErrUnhealthy) {
		return slog.LevelWarn
	}
	return slog.LevelInfo
}

// Expired reports whether a term or a session has ended because the store did not confirm it in time.
func Expired(cause error) bool {
	return errors.Is(cause, protocol.ErrSessionExpired) || errors.Is(cause, protocol.ErrUnproven)
}

// WorkReturned is logged when work finally returns, after a warning that it had outlived its term.
const WorkReturned = "the late work has returned"

// lateAfter is how long work may continue after a lost term before [Late] logs a warning. It equals the largest default for Options.Margin,
// because another member may be leading once the margin has passed.
const lateAfter = time.Second

// LateWork tracks work that may still be running after its term has ended. It is not safe for concurrent use.
type LateWork struct {
	log    func(message string, args ...any)
	args   []any
	timer  *time.Timer // nil if the term was not lost, or once Stop was called
	logged chan struct{}
	warned bool
}

// Late logs a warning if a term was lost and its work does not return within lateAfter. Waiting for the drain timeout would be too slow,
// because after a lost term the next leader does not wait. Call Late when the term ends, and then call Returned or Stop.
func Late(cause error, log func(message string, args ...any), args ...any) *LateWork {
	w := &LateWork{log: log, args: args, logged: make(chan struct{})}
	if errors.Is(cause, protocol.ErrLost) {
		w.timer = time.AfterFunc(lateAfter, func() {
			defer close(w.logged)
			log("the work goes on after its term was lost, perhaps beside the next leader; make it return when its context ends, or exit", args...)
		})
	}
	return w
}

// Overran records that the caller has warned that the work exceeded the drain timeout.
func (w *LateWork) Overran() { w.warned = true }

// Stop cancels the pending warning, if any. It is idempotent.
func (w *LateWork) Stop() {
	if w.timer != nil && !w.timer.Stop() {
		<-w.logged
		w.warned = true
	}
	w.timer = nil
}

// Returned logs that the work has returned, if an earlier warning said that it was late.
func (w *LateWork) Returned() {
	w.Stop()
	if w.warned {
		w.log(WorkReturned, w.args...)
	}
}

// IfLate is shorthand for Late(...).Returned. Call the resulting function when the work has returned.
func IfLate(cause error, log func(message string, args ...any), args ...any) (returned func()) {
	return Late(cause, log, args...).Returned
}

// frozenAfter is the longest that a normally running process should take to notice a deadline. Any longer suggests that it was frozen.
const frozenAfter = 2 * time.Second

// Frozen returns a likely explanation if the process has noticed a lost term long after its deadline. Otherwise it returns "".
func Frozen(deadline time.Time) string {
	late := time.Since(deadline)
	if deadline.IsZero() || late < frozenAfter {
		return ""
	}
	return fmt.Sprintf("the process was frozen, its host was suspended or its clock was changed, so it noticed this %v late", Rounded(late))
}
