package handlestate

import "context"

type joiningKey struct{}

// Joining marks the requests with which a member opens a session. Its first lease founds a new store, so the reads before that lease write
// nothing. A member whose lease is refused, as by a quota of Kubernetes, then leaves no store behind.
func Joining(ctx context.Context) context.Context { return context.WithValue(ctx, joiningKey{}, true) }

// IsJoining reports whether ctx comes from [Joining].
func IsJoining(ctx context.Context) bool { return ctx.Value(joiningKey{}) != nil }
