package guard

import (
	"context"
	"time"

	"github.com/tenure-go/tenure/store"
)

// Release describes how a guard ends its parent's session. The guard does so after the parent has
// died and CMD's group is empty, so that the next member need not wait for the TTL.
type Release struct {
	Store string        // URL of the store
	Lease store.LeaseID // lease of the session
	// First runs before the session is ended, for at most Timeout. If it fails, the guard leaves
	// the session to its TTL. If it is nil, there is nothing to run. Otherwise the guard
	// dismisses the session's deputy.
	First   *Command
	Timeout time.Duration
	// Lazy, if positive, makes the guard connect to the store only after the parent's death. The
	// guard then retries for this long.
	Lazy time.Duration

	delay time.Duration // before a guard connects while the parent lives
}

// Revoker ends a lease. Every store.Store is a Revoker.
type Revoker interface {
	Revoke(ctx context.Context, lease store.LeaseID) error
}

// Connect opens the store at a URL. It returns when the store has answered a request.
type Connect func(ctx context.Context, url string) (Revoker, error)
