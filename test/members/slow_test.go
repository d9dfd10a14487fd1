package members_test

import (
	"context"
	"sync"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// This file has the situations in which the store is slow.

var (
	slowWrites = faultstore.Fault{Kind: faultstore.Delay, Delay: 4 * time.Second, Ops: faultstore.OpAll &^ (faultstore.OpList | faultstore.OpWatch)}
	farAway    = faultstore.Fault{Kind: faultstore.Delay, Delay: 2 * time.Second}
)

// always has a fault that never ends.
func always(f faultstore.Fault) func(*cell) string {
	return func(c *cell) string {
		c.inject(f)
		c.start()
		return c.outcome()
	}
}

// lateWrites cuts the worker off. Meanwhile the commits of all hosts time out, and take effect when work has begun again.
func lateWrites(c *cell) string {
	reconnect := c.startWork().link.Inject(silent)
	heal := c.inject(faultstore.Fault{Kind: faultstore.Late, Ops: faultstore.OpCommit, Hang: true, Delay: period})
	c.pass(2 * ttl)
	reconnect()
	c.pass(period - 2*ttl)
	heal()
	return c.outcome()
}

// stalls stops a server that has little capacity. It must work off its backlog within two TTLs.
func stalls(d time.Duration) func(*cell) string {
	return func(c *cell) string {
		q := &queue{c: c}
		for _, h := range c.hosts {
			h.st = queued{h.link, q}
		}
		c.startWork()
		q.add(d)
		c.pass(d + 2*ttl)
		if backlog := q.add(0); backlog > ttl/5 {
			c.Errorf("the server still has a backlog of %v", backlog)
		}
		c.pass(period - d - 2*ttl)
		return c.outcome()
	}
}

// serviceTime is how long a queue needs for one request.
const serviceTime = 100 * time.Millisecond

// queue is a server that serves one request at a time, even if the caller has given up.
type queue struct {
	c    *cell
	mu   sync.Mutex
	idle time.Time
}

// add appends work, and returns the time until it is done.
func (q *queue) add(work time.Duration) time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	wait := max(time.Until(q.idle), 0) + work
	q.idle = time.Now().Add(wait)
	return wait
}

func serve[In, Out any](ctx context.Context, q *queue, call func(context.Context, In) (Out, error), in In) (Out, error) {
	var out, none Out
	done := make(chan error, 1)
	q.c.live.Go(func() {
		time.Sleep(q.add(serviceTime)) // in virtual time
		var err error
		out, err = call(context.WithoutCancel(ctx), in)
		done <- err
	})
	select {
	case err := <-done:
		return out, err
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

// queued is a store behind a queue.
type queued struct {
	*faultstore.Store
	q *queue
}

func (s queued) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	return serve(ctx, s.q, s.Store.Commit, tx)
}

func (s queued) List(ctx context.Context, q store.Query) (store.Listing, error) {
	return serve(ctx, s.q, s.Store.List, q)
}

func (s queued) Grant(ctx context.Context, d time.Duration) (store.Lease, error) {
	return serve(ctx, s.q, s.Store.Grant, d)
}

func (s queued) Renew(ctx context.Context, id store.LeaseID) (time.Duration, error) {
	return serve(ctx, s.q, s.Store.Renew, id)
}
