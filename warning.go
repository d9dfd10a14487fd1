package tenure

import (
	"errors"
	"slices"
	"strings"

	"github.com/tenure-go/tenure/internal/requestcode"
	"github.com/tenure-go/tenure/store"
)

const (
	// rememberedWarnings limits the warnings that a member knows to have reported.
	rememberedWarnings = 16
)

// laterWarnings returns a function that reports the store's warning if it is new. Only the member's notifier calls it.
func (m *Member) laterWarnings() (check func()) {
	told := []string{store.Warning(m.st)} // Join logs this one
	return func() {
		text := store.Warning(m.st)
		// A text has several warnings, so the rest of one is no news when a cause was mended.
		if slices.ContainsFunc(told, func(earlier string) bool { return strings.Contains(earlier, text) }) {
			return
		}
		told = append(told[max(0, len(told)+1-rememberedWarnings):], text)
		m.opts.Logger.Warn("the store needs attention", "member", m.opts.ID, "warning", text)
		m.trouble("", requestcode.CheckSettings, errors.New(text))
	}
}
