package failover

import (
	"context"

	"github.com/tenure-go/tenure/store"
)

type (
	observerKey   struct{}
	unaffectedKey struct{}
	restoreKey    struct{}
)

// Observe returns a context that makes Store.List call the given function if the store is refusing commits after a failover or data loss.
// The function must not block.
func Observe(ctx context.Context, seen func(Wait)) context.Context {
	return context.WithValue(ctx, observerKey{}, seen)
}

// Report passes w to the callback that [Observe] stored in ctx, if any. Stores call Report from their List method.
func Report(ctx context.Context, w Wait) {
	if seen, ok := ctx.Value(observerKey{}).(func(Wait)); ok {
		seen(w)
	}
}

// OnRestore returns a context that makes Store.List call the given function with the key of each pause or drain that the handle has written
// back after a loss. Only one caller learns of each. The function must not block.
func OnRestore(ctx context.Context, restored func(key string)) context.Context {
	return context.WithValue(ctx, restoreKey{}, restored)
}

// RestoreObserver returns the function that was given to [OnRestore], or nil.
func RestoreObserver(ctx context.Context) func(key string) {
	restored, _ := ctx.Value(restoreKey{}).(func(string))
	return restored
}

// Unaffected returns a context whose commits are exempt from the failover wait that timer identifies. The caller must first have seen the
// timer, and then have met rule F2 or F9 in the package comment. Such a commit with no writes has a special meaning: it "clears" the
// election whose leader record is among its conditions, which ends the wait for that election.
//
// If timer is store.NoLease, Unaffected returns ctx unchanged.
func Unaffected(ctx context.Context, timer store.LeaseID) context.Context {
	if timer == store.NoLease {
		return ctx
	}
	return context.WithValue(ctx, unaffectedKey{}, timer)
}

// UnaffectedBy returns the timer that was given to Unaffected, or store.NoLease.
func UnaffectedBy(ctx context.Context) store.LeaseID {
	timer, _ := ctx.Value(unaffectedKey{}).(store.LeaseID)
	return timer
}
