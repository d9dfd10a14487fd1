// Package lazywatch marks the watches that a driver may check less often.
//
// A watch on a dead connection looks like an idle one, so drivers probe their idle watches. Those probes can outnumber a member's
// heartbeats. But a heartbeat finds whatever the member's own watches have missed, so these watches need few probes. The mark belongs to one
// watch, and not to the opened store, because an observer in the same process has no heartbeat behind it.
package lazywatch

import "context"

type key struct{}

// With returns a context for a watch whose consumer does not depend on a quick replacement if the watch falls silent.
func With(ctx context.Context) context.Context { return context.WithValue(ctx, key{}, true) }

// Is reports whether ctx comes from With.
func Is(ctx context.Context) bool { return ctx.Value(key{}) != nil }
