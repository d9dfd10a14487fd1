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
