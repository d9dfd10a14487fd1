package late

import (
	"context"
	"sync/atomic"
)

// Say a leader's function runs a scheduler, and the store becomes unreachable. The scheduler lets its jobs finish, and then waits for the
// store to record their results, so the function cannot return in time. But those jobs have their own lease, and an exit would lose their
// results. So the exit waits for such calls, and the function then gets its time to return.

// Nested counts the calls of package once that run in a term.
type Nested struct{ calls atomic.Int32 }

type nestedKey struct{}

// Context returns ctx with n, for use as the term's context.
func (n *Nested) Context(ctx context.Context) context.Context {
	return context.WithValue(ctx, nestedKey{}, n)
}

func (n *Nested) running() bool { return n != nil && n.calls.Load() > 0 }

// Nest counts a call in the term that ctx is derived from, if there is one, until the result is called.
func Nest(ctx context.Context) (returned func()) {
	n, ok := ctx.Value(nestedKey{}).(*Nested)
	if !ok {
		return func() {}
	}
	n.calls.Add(1)
	return func() { n.calls.Add(-1) }
}
