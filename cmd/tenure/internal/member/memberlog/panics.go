package memberlog

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/tenure-go/tenure/cmd/tenure/internal/logline"
	"github.com/tenure-go/tenure/internal/election/warn"
)

// Panics is a member's Logger. It logs only the stacks of recovered panics, because Trace logs the other events.
var Panics = slog.New(panicHandler{})

type panicHandler struct{}

func (panicHandler) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelError
}
func (h panicHandler) WithAttrs([]slog.Attr) slog.Handler { return h }
func (h panicHandler) WithGroup(string) slog.Handler      { return h }

func (panicHandler) Handle(_ context.Context, r slog.Record) error {
	if r.Message != warn.Panicked {
		return nil
	}
	values := map[string]string{}
	for a := range r.Attrs {
		values[a.Key] = a.Value.String()
	}
	logline.Print(logline.Warn, "warning", fmt.Sprintf("%s; this is a bug, so please report it with this stack: %q", values["error"], values["stack"]))
	return nil
}
