package managerlead

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	storerenewal "github.com/tenure-go/tenure/internal/storectx/renewal"
	"github.com/tenure-go/tenure/store"
)

// controller-runtime can elect and keep a leader even if every request takes up to half the RenewDeadline. A plain member cannot: it times
// out requests after a few heartbeats, and its overlapping renewals conflict with each other. This file makes a member just as tolerant of
// a slow API server:
//
//	a renewal starts, and none is in flight  it sends a request that may outlive the call
//	a renewal starts during another          it shares that request, and subtracts the request's age from the TTL
//	the term's confirmation is overdue       keepProving reads the seat once per heartbeat, and waits for the answers
//	the replica is campaigning               reads and commits may outlive their deadlines
//
// Invariant: the time for which a member trusts an answer is always counted from when the request was sent.

// slowStore wraps the Kubernetes store so that it waits for slow answers. A member with peers must not use it, because its deputy relies on
// the timing of the member's calls.
type slowStore struct {
	store.Store
	patience time.Duration

	campaigning context.Context // canceled when the first term starts or the replica stops
	hurry       context.CancelFunc
	open        context.Context // canceled by Close
	shut        context.CancelFunc

	mu       sync.Mutex
	renewals map[store.LeaseID]*renewal // renewals in flight
	running  sync.WaitGroup
}

type renewal struct {
	sent time.Time
	done chan struct{} // closed when ttl and err are set
	ttl  time.Duration
	err  error
}

// newSlowStore wraps st so that requests may take up to patience. ctx must end when the replica stops.
func newSlowStore(ctx context.Context, st store.Store, patience time.Duration) *slowStore {
	p := &slowStore{Store: st, patience: patience, renewals: map[store.LeaseID]*renewal{}}
	p.campaigning, p.hurry = context.WithCancel(ctx)
	p.open, p.shut = context.WithCancel(context.Background())
	return p
}

func (p *slowStore) Renew(ctx context.Context, id store.LeaseID) (time.Duration, error) {
	called := time.Now()
	r := p.renewalOf(ctx, id)
	if r == nil {
		return 0, store.ErrClosed
	}
	select {
	case <-ctx.Done():
		return 0, ctx.Err()
	case <-r.done:
	}
	if r.err != nil {
		return 0, r.err
	}
	age := max(called.Sub(r.sent), called.Round(0).Sub(r.sent), 0) // only the wall clock advances while the host is suspended
	return r.ttl - age*10/9, nil                                   // scaled up, because the member deducts up to 10% for drift
}

// renewalOf returns the renewal in flight, or starts one. It returns nil after Close.
func (p *slowStore) renewalOf(ctx context.Context, id store.LeaseID) *renewal {
	p.mu.Lock()
	defer p.mu.Unlock()
	if r := p.renewals[id]; r != nil || p.open.Err() != nil {
		return r
	}
	r := &renewal{sent: time.Now(), done: make(chan struct{})}
	p.renewals[id] = r
	p.running.Go(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), p.patience)
		defer cancel()
		r.ttl, r.err = p.Store.Renew(storerenewal.Complete(ctx), id)
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.renewals, id)
		close(r.done)
	})
	return r
}

func (p *slowStore) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	ctx, cancel := p.stretch(ctx)
	defer cancel()
	return p.Store.Commit(ctx, tx)
}

func (p *slowStore) List(ctx context.Context, q store.Query) (store.Listing, error) {
	if longer, ok := ctx.Value(proofKey{}).(context.Context); ok {
		return p.Store.List(longer, q)
	}
	ctx, cancel := p.stretch(ctx)
	defer cancel()
	return p.Store.List(ctx, q)
}

// stretch returns a context that ignores ctx's deadline, but not its cancellation, while the replica is campaigning. Once it leads,
// deadlines apply again, because each heartbeat must finish in time for the next.
func (p *slowStore) stretch(ctx context.Context) (context.Context, context.CancelFunc) {
	if p.campaigning.Err() != nil {
		return ctx, func() {}
	}
	long, cancel := context.WithTimeout(context.WithoutCancel(ctx), p.patience)
	check := func() {
		if err := ctx.Err(); errors.Is(err, context.Canceled) || err != nil && p.campaigning.Err() != nil {
			cancel()
		}
	}
	first, second := context.AfterFunc(ctx, check), context.AfterFunc(p.campaigning, check)
	return long, func() { first(); second(); cancel() }
}

func (p *slowStore) Close() error {
	p.hurry()
	p.mu.Lock()
	p.shut()
	p.mu.Unlock()
	defer p.running.Wait()
	return p.Store.Close()
}

func (p *slowStore) Unwrap() store.Store { return p.Store }

// proofKey is the context key under which keepProving passes a longer-lived context to List. Verify's own context is too short-lived: it
// expires at the term's current deadline, even though an earlier read that is still in flight may extend that deadline.
type proofKey struct{}

// keepProving keeps a term alive when heartbeats are too slow to confirm it, by sending extra Verify calls until the term ends. It sends
// nothing while heartbeats are on time.
func (p *slowStore) keepProving(term *tenure.Leadership, member tenure.Options) {
	bounds, _ := member.Bounds() // cannot fail: Join has accepted these options
	p.hurry()
	p.running.Go(func() {
		for ok := true; ok && term.Cause() == nil; ok = retry.Sleep(p.open, bounds.Round) {
			if time.Until(term.Until()) < bounds.Trust-bounds.Round*3/2 {
				p.running.Go(func() {
					ctx, cancel := context.WithTimeout(p.open, p.patience+bounds.Round)
					defer cancel()
					_ = term.Verify(context.WithValue(ctx, proofKey{}, ctx)) // safe to ignore: the member reports outages, and ends a lost term
				})
			}
		}
	})
}
