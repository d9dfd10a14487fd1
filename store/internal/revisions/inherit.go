package revisions

import (
	"maps"

	"github.com/tenure-go/tenure/store"
)

// embedded is a Store, or the store of a driver that embeds one.
type embedded interface{ revisionStore() *Store }

func (s *Store) revisionStore() *Store { return s }

// Inherit copies what a closed store (previous) knew into a newly opened one (next), as if a single store had merely been idle. The new
// store must not have been used yet. Inherit does nothing for stores that do not embed Store.
func Inherit(next, previous store.Store) {
	heir, ok := next.(embedded)
	closed, both := previous.(embedded)
	if !ok || !both {
		return
	}
	s, old := heir.revisionStore(), closed.revisionStore()
	old.mu.Lock()
	defer old.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.known, s.from, s.high, s.highBeforeLoss, s.forked = old.known, old.from, old.high, old.highBeforeLoss, old.forked
	s.memory, s.fresh, s.gap, s.state = maps.Clone(old.memory), false, true, old.state
	s.leases, s.started, s.admittedIn = old.leases, old.started, old.admittedIn
	s.arrived, s.witness, s.orders = old.arrived, old.witness, old.orders.clone()
}
