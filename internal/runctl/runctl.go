// Package runctl lets the agent tell package once more about a run than a result. The agent's work happens in another
// process, so the end of the run's context does not show whether that work was cut off. The command "tenure once"
// uses it to say how it was started.
package runctl

import "context"

// Control belongs to one run. Only the goroutine of the run's function may use it, until that function returns.
type Control struct {
	// Show puts a note into the record while the run goes on, if the store takes it within a heartbeat. "" removes it.
	Show func(note string)
	// Complete says that no stop has reached the work, so its result counts even if the context has ended.
	Complete bool
	// Abandoned says that the work may go on beyond its time limit. The run has failed, and gets no further try.
	Abandoned bool
	// NotBegun says that the work has never started, so it has not reached its time limit either.
	NotBegun bool
}

type key struct{}

// With returns the context for the function of a run.
func With(ctx context.Context, c *Control) context.Context { return context.WithValue(ctx, key{}, c) }

// In returns the Control of a context that comes from With.
func In(ctx context.Context) *Control {
	c, _ := ctx.Value(key{}).(*Control)
	return c
}
