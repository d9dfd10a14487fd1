package failover

import (
	"context"

	"github.com/tenure-go/tenure/store"
)

type (
	observerKey struct{}
	vouchKey    struct{}
)

// Observe returns a context whose listings call seen if they find a wait. seen must not block.
func Observe(ctx context.Context, seen func(Wait)) context.Context {
	return context.WithValue(ctx, observerKey{}, seen)
}

// Report gives a wait to the observer in the context of a listing, if it has one.
func Report(ctx context.Context, w Wait) {
	if seen, ok := ctx.Value(observerKey{}).(func(Wait)); ok {
		seen(w)
	}
}

// Vouch returns the context for a commit whose sender has seen this timer, and has then met F2 or F9. If the commit has no
// writes, it clears the election whose seat is among its conditions. With store.NoLease, Vouch returns ctx.
func Vouch(ctx context.Context, timer store.LeaseID) context.Context {
	if timer == store.NoLease {
		return ctx
	}
	return context.WithValue(ctx, vouchKey{}, timer)
}

// Vouched returns the timer that was given to Vouch, or store.NoLease.
func Vouched(ctx context.Context) store.LeaseID {
	timer, _ := ctx.Value(vouchKey{}).(store.LeaseID)
	return timer
}
