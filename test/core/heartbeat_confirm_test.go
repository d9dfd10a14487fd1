package core_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/storectx/renewal"
	"github.com/tenure-go/tenure/store"
)

// confirming is a store whose renewals need a later read, as etcd's do.
type confirming struct {
	store.Store
	latency time.Duration // of each renewal and each read

	refuse          atomic.Bool
	reads, ownReads atomic.Int64
}

func (c *confirming) List(ctx context.Context, q store.Query) (store.Listing, error) {
	defer c.reads.Add(1)
	defer retry.Sleep(ctx, c.latency) // virtual time
	return c.Store.List(ctx, q)
}

func (c *confirming) Renew(ctx context.Context, id store.LeaseID) (time.Duration, error) {
	ttl, err := c.Store.Renew(ctx, id)
	time.Sleep(c.latency) // virtual time
	if err != nil {
		return 0, err
	}
	before := c.reads.Load()
	return ttl, renewal.Finish(ctx, func(context.Context) error {
		if c.reads.Load() == before {
			c.ownReads.Add(1)
		}
		if c.refuse.Load() {
			return store.ErrUnavailable
		}
		return nil
	})
}

func TestARenewalCountsOnlyOnceItIsConfirmed(t *testing.T) {
	b, err := tenure.Options{}.Bounds()
	if err != nil {
		t.Fatal(err)
	}
	for name, heartbeat := range map[string]time.Duration{"fast": 0, "as slow as the bounds allow": b.Patience - 10*time.Millisecond} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				st := &confirming{Store: w.st, latency: heartbeat / 2}
				m, err := tenure.Join(t.Context(), st, tenure.Options{ID: "a"})
				w.must(err)
				defer m.Close()
				session, err := m.Session(t.Context())
				w.must(err)
				st.ownReads.Store(0)
				w.pass(10 * tenure.DefaultTTL)
				if !session.Held() || st.ownReads.Load() > 0 {
					t.Fatalf("the session is held: %v; the driver has needed %d reads of its own", session.Held(), st.ownReads.Load())
				}
				st.refuse.Store(true)
				w.pass(b.Trust)
				if session.Held() {
					t.Error("renewals that were not confirmed have extended the session")
				}
			})
		})
	}
}
