package once_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// pooled is a distant store with few connections. A request keeps its connection until the answer comes, also if its caller has left.
type pooled struct {
	store.Store
	connections chan struct{}
	roundTrip   time.Duration
}

func overPool[Request, Reply any](ctx context.Context, p *pooled, send func(context.Context, Request) (Reply, error), r Request) (none Reply, _ error) {
	select {
	case p.connections <- struct{}{}:
	case <-ctx.Done():
		return none, ctx.Err()
	}
	time.AfterFunc(p.roundTrip, func() { <-p.connections })
	reply, err := send(ctx, r)
	select {
	case <-time.After(p.roundTrip):
		return reply, err
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

func (p *pooled) List(ctx context.Context, q store.Query) (store.Listing, error) {
	return overPool(ctx, p, p.Store.List, q)
}

func (p *pooled) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	return overPool(ctx, p, p.Store.Commit, tx)
}

func (p *pooled) Grant(ctx context.Context, ttl time.Duration) (store.Lease, error) {
	return overPool(ctx, p, p.Store.Grant, ttl)
}

func (p *pooled) Renew(ctx context.Context, id store.LeaseID) (time.Duration, error) {
	return overPool(ctx, p, p.Store.Renew, id)
}

func TestManyCallsAtOnceRunOverASlowStore(t *testing.T) {
	for _, c := range []struct {
		jobs            int
		roundTrip, work time.Duration
	}{{50, 100 * time.Millisecond, 3 * time.Minute}, {50, 300 * time.Millisecond, 0}, {200, 100 * time.Millisecond, 0}} {
		t.Run(fmt.Sprint(c.jobs, c.roundTrip, c.work), func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				st := &pooled{f.st.Open(), make(chan struct{}, 4), c.roundTrip}
				defer st.Close()
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
				defer cancel()
				var runs, done atomic.Int32
				work := func(ctx context.Context, _ once.Run) error {
					runs.Add(1)
					pass(c.work)
					return ctx.Err()
				}
				var calls sync.WaitGroup
				for i := range c.jobs {
					calls.Go(func() {
						if r, _ := once.Do(ctx, st, fmt.Sprint("job", i), once.Every(time.Hour), work, once.Options{}); r.State == once.Done {
							done.Add(1)
						}
					})
				}
				calls.Wait()
				if int(runs.Load()) != c.jobs || int(done.Load()) != c.jobs {
					t.Errorf("%d jobs are done after %d runs", done.Load(), runs.Load())
				}
			})
		})
	}
}
