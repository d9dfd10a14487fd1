package expiry

import (
	"context"
	"time"

	"github.com/tenure-go/tenure/internal/storectx/handlestate"
	"github.com/tenure-go/tenure/store"
)

// Offer gives the caller of List a way to read the latest lease renewals, through the listing's context. A leader uses it to avoid handing
// over to a dead candidate. The observer does not time these pulses, so they never end a lease.
func (o *Observer) Offer(listing context.Context) {
	handlestate.OfferPulses(listing, func(ctx context.Context, ids []store.LeaseID) (map[store.LeaseID]handlestate.Pulse, error) {
		pulses, err := o.pulses(ctx, ids, func(l *lease) time.Time { return l.offered })
		o.mu.Lock()
		defer o.mu.Unlock()
		found := make(map[store.LeaseID]handlestate.Pulse, len(pulses))
		for _, p := range pulses {
			found[p.ID] = handlestate.Pulse{Mark: p.Mark}
			if l := o.find(p.ID); l != nil {
				l.offered = p.Written
			}
		}
		return found, err
	})
}

// OfferAges is like Offer, but for a store with native leases. age returns a lower bound on the time since a lease's last renewal.
func OfferAges(listing context.Context, age func(context.Context, store.LeaseID) (least time.Duration, exists bool, err error)) {
	handlestate.OfferPulses(listing, func(ctx context.Context, ids []store.LeaseID) (map[store.LeaseID]handlestate.Pulse, error) {
		found := make(map[store.LeaseID]handlestate.Pulse, len(ids))
		for _, id := range ids {
			least, exists, err := age(ctx, id)
			if err != nil {
				return nil, err
			}
			if exists {
				found[id] = handlestate.Pulse{Age: least}
			}
		}
		return found, nil
	})
}
