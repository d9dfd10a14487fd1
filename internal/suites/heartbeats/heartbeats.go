// Package heartbeats checks a driver that sends reads together with a renewal; see package flight.
package heartbeats

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/internal/storectx/flight"
	"github.com/tenure-go/tenure/internal/storectx/handlestate"
	"github.com/tenure-go/tenure/store"
)

// result is what a heartbeat has learned.
type result struct {
	listing store.Listing
	pulses  map[store.LeaseID]handlestate.Pulse
}

// beat renews a lease, and reads the key "k" and the pulses of other leases, as a member does.
func beat(ctx context.Context, st store.Store, id store.LeaseID, others ...store.LeaseID) (r result, err error) {
	var failure error
	read := func(ctx context.Context) { r.listing, failure = st.List(ctx, store.Keys("k")) }
	f := flight.Offer(ctx, read)
	_, err = st.Renew(handlestate.WithBeat(f.Write(ctx), &handlestate.Beat{
		Interval: time.Minute, Leases: others, Hasten: func(time.Time) {},
		Read: func(pulses map[store.LeaseID]handlestate.Pulse) { r.pulses = pulses },
	}), id)
	if followed := f.Followed(err == nil); err != nil {
		return result{}, err
	} else if !followed {
		read(ctx)
	}
	return r, failure
}

// Check checks the results of heartbeats, and that one takes the given number of round trips. The function sent returns how many messages
// st has sent so far.
func Check(ctx context.Context, st store.Store, sent func() int64, trips int64) error {
	st = store.Sub(st, "app/") // a wrapper that changes queries and their results
	own, err := st.Grant(ctx, time.Hour)
	if err != nil {
		return err
	}
	other, err := st.Grant(ctx, time.Hour)
	if err != nil {
		return err
	}
	const absent store.LeaseID = 1
	last, fewest := "", int64(-1)
	for i := 0; i < 2 || fewest != trips && i < 20; i++ { // the store's own reads and logins may fall into a heartbeat
		_, err := st.Renew(ctx, other.ID)
		if err != nil {
			return err
		}
		written, err := st.Commit(ctx, store.Tx{Then: []store.Op{store.Put("k", nil, store.NoLease)}})
		if err != nil {
			return err
		}
		before := sent()
		r, err := beat(ctx, st, own.ID, other.ID, absent)
		if err != nil {
			return err
		}
		if took := sent() - before; fewest < 0 || took < fewest {
			fewest = took
		}
		if e := r.listing.Entry("k"); e == nil || e.Modified != written.Revision {
			return fmt.Errorf("after revision %d, the heartbeat has read %+v", written.Revision, r.listing)
		}
		if len(r.pulses) != 1 || r.pulses[other.ID].Mark == last {
			return fmt.Errorf("after the pulse %q and a renewal, the heartbeat has read %+v", last, r.pulses)
		}
		last = r.pulses[other.ID].Mark
	}
	if fewest != trips {
		return fmt.Errorf("a heartbeat takes %d round trips, want %d", fewest, trips)
	}
	if err := st.Revoke(ctx, own.ID); err != nil {
		return err
	}
	if _, err := beat(ctx, st, own.ID, other.ID); !errors.Is(err, store.ErrLeaseNotFound) {
		return fmt.Errorf("the heartbeat of a revoked lease has returned %q", fmt.Sprint(err))
	}
	return nil
}
