package inspect

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/internal/joblease"
	"github.com/tenure-go/tenure/store"
)

const (
	// listPatience is how long a command that lists members waits for those that look dead. It is longer than the default TTLs.
	listPatience = joblease.TTL + 5*time.Second
	// quietWait is how long a command waits for such members before it says so.
	quietWait = time.Second
)

// readLiving calls read, and calls it again if it has shown dead members. Some stores keep those listed if no member lives; see
// store.AwaitOverdue. The wait for the proof lasts for up to a TTL, or up to limit if that is not zero.
func readLiving(cmd *cobra.Command, st store.Store, limit time.Duration, read func(store.Store) error) error {
	first := read(st)
	if first != nil && !errors.Is(first, store.ErrWentBack) { // the hold after a loss is a lease, too
		return first
	}
	ctx, cancel := cmd.Context(), func() {}
	if limit > 0 {
		ctx, cancel = context.WithTimeout(ctx, limit)
	}
	defer cancel()
	said := make(chan struct{})
	timer := time.AfterFunc(quietWait, func() {
		defer close(said)
		cmd.PrintErrln("tenure: a member has sent no heartbeat for its TTL, or its clock is slow; waiting for up to one TTL")
	})
	dead, err := store.AwaitOverdue(ctx, st)
	waited := !timer.Stop()
	if waited {
		<-said
	}
	switch {
	case errors.Is(err, store.ErrDenied): // this user may read the entries, but not the heartbeats
	case err != nil && (ctx.Err() == nil || cmd.Context().Err() != nil):
		return err
	case err != nil:
		cmd.PrintErrf("tenure: gave up waiting after %v; the list may show dead members\n", limit)
	}
	if len(dead) == 0 && !waited {
		return first
	}
	return read(deadLeaseFilter{st, dead})
}

// deadLeaseFilter hides the entries on dead leases, which a reader may not be allowed to end. store.AwaitOverdue returns at once over it.
type deadLeaseFilter struct {
	store.Store
	dead []store.LeaseID
}

// List implements store.Store.
func (s deadLeaseFilter) List(ctx context.Context, q store.Query) (store.Listing, error) {
	l, err := s.Store.List(ctx, q)
	l.Entries = slices.DeleteFunc(l.Entries, func(e store.Entry) bool { return slices.Contains(s.dead, e.Lease) })
	return l, err
}
