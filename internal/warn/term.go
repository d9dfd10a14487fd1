package warn

import (
	"errors"
	"log/slog"
	"time"

	"github.com/tenure-go/tenure/internal/protocol"
)

// LevelOfEnd returns the level at which to log that a term has ended with this cause.
func LevelOfEnd(cause error) slog.Level {
	if errors.Is(cause, protocol.ErrLost) || errors.Is(cause, protocol.ErrUnhealthy) {
		return slog.LevelWarn
	}
	return slog.LevelInfo
}

// lateAfter is the largest default of Options.Margin. After it, another member may lead.
const lateAfter = time.Second

// IfLate logs a warning if a term was lost, and its work does not return soon. The drain time would be too long a wait, because a lost
// term holds nobody back. Call IfLate at the end of the term, and returned at the end of the work.
func IfLate(cause error, log func(message string, args ...any), args ...any) (returned func()) {
	if !errors.Is(cause, protocol.ErrLost) {
		return func() {}
	}
	logged := make(chan struct{})
	timer := time.AfterFunc(lateAfter, func() {
		defer close(logged)
		log("the work goes on after its term was lost, perhaps beside the next leader; make it return when its context ends, or exit", args...)
	})
	return func() {
		if !timer.Stop() {
			<-logged
		}
	}
}
