package store

import "context"

// AwaitOverdue finds out whether the entries that st has listed recently belong to dead processes.
//
// PostgreSQL, Redis and the stores of package regstore have no leases of their own. A lease ends there when a handle has seen no
// renewal for a whole TTL. So if all members are dead, a process that lives for a shorter time still lists their entries.
// AwaitOverdue observes each such lease whose last renewal looks older than its TTL, for up to one more TTL. It returns the
// leases that were not renewed in this time, and ends them if st may write. A wrong wall clock can make it wait, but cannot
// make it return a live lease. A replica that lags can, because no renewals arrive there.
//
// It returns at once if no lease looks overdue, and over all other stores. With an error, it returns the leases that it has
// found so far. A driver with such leases has a method of the same name.
func AwaitOverdue(ctx context.Context, st Store) (dead []LeaseID, err error) {
	if s, ok := find[interface {
		AwaitOverdue(ctx context.Context) ([]LeaseID, error)
	}](st); ok {
		return s.AwaitOverdue(ctx)
	}
	return nil, nil
}

// OnTrouble calls report when st fails to end the lease of a dead process, until stop is called. The store tries again by
// itself. report must not block, and a call that has begun may outlast stop. Members pass these errors to Trace.Trouble. A
// driver that ends leases has a method of the same name.
func OnTrouble(st Store, report func(error)) (stop func()) {
	if s, ok := find[interface {
		OnTrouble(report func(error)) (stop func())
	}](st); ok {
		return s.OnTrouble(report)
	}
	return func() {}
}
