package core_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/storectx/flight"
	"github.com/tenure-go/tenure/store"
)

// carrying is a store that sends a read together with the renewal before it, as PostgreSQL and Redis do.
type carrying struct {
	store.Store

	refuse atomic.Bool
	lone   atomic.Int64 // the reads that took a round trip of their own
}

// carriedRead is a read in the flight of a renewal.
type carriedRead struct {
	query   store.Query
	listing store.Listing
	err     error
}

func (c *carrying) List(ctx context.Context, q store.Query) (store.Listing, error) {
	if r := (&carriedRead{query: q}); flight.Board(ctx, c, r) {
		return r.listing, r.err
	}
	if ctx.Err() == nil {
		c.lone.Add(1)
	}
	return c.Store.List(ctx, q)
}

func (c *carrying) Renew(ctx context.Context, id store.LeaseID) (ttl time.Duration, err error) {
	reads := flight.Take[*carriedRead](ctx, c)
	if err = store.ErrUnavailable; !c.refuse.Load() {
		ttl, err = c.Store.Renew(ctx, id)
	}
	for _, r := range reads {
		r.listing, r.err = c.Store.List(ctx, r.query)
	}
	flight.Land(ctx, err == nil)
	return ttl, err
}

func TestAHeartbeatSendsItsReadTogetherWithItsRenewal(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		st := &carrying{Store: w.st}
		var rounds atomic.Int64 // those that have succeeded
		m, err := tenure.Join(t.Context(), store.Sub(st, "app/"), tenure.Options{ID: "a", Trace: &tenure.Trace{Round: func(r tenure.RoundInfo) {
			if r.Err == nil {
				rounds.Add(1)
			}
		}}})
		w.must(err)
		defer m.Close()
		term, err := m.Campaign(t.Context(), "x", tenure.CampaignOptions{})
		w.must(err)
		w.pass(tenure.DefaultTTL)
		st.lone.Store(0)
		w.pass(10 * tenure.DefaultTTL)
		if !term.Held() || st.lone.Load() > 0 {
			t.Fatalf("the term is held: %v; %d reads have taken a round trip of their own", term.Held(), st.lone.Load())
		}

		st.refuse.Store(true)
		rounds.Store(0)
		w.pass(tenure.DefaultTTL / 2)
		if rounds.Load() > 0 || st.lone.Load() > 0 {
			t.Errorf("without a renewal, %d heartbeats have succeeded, and %d reads were sent", rounds.Load(), st.lone.Load())
		}
		st.refuse.Store(false)
	})
}
