package shard_test

import (
	"context"
	"iter"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/suites/latewrites"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// simKey is the key that functions write, with the ID of their term as its value.
const simKey = "written"

// simLink lies between a faultstore and the store. It has the faults that a faultstore lacks: late
// replies, late events, and writes that are visible without being acknowledged. It also sees each write
// of a function take effect.
type simLink struct {
	store.Store
	w      *simWorld
	lag    atomic.Int64 // of each reply
	behind atomic.Int64 // of each event
	asleep atomic.Int64 // until this time nothing arrives, whatever becomes of a context
}

func simSleep(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}

// awake waits for the end of a pause.
func (l *simLink) awake() {
	_ = simSleep(context.Background(), time.Until(time.Unix(0, l.asleep.Load())))
}

// simCall sends a request, which reports whether it has written.
func simCall[T any](ctx context.Context, l *simLink, send func() (T, bool, error)) (reply T, err error) {
	l.w.primary.RLock()
	got, wrote, err := send()
	if wrote && err == nil && l.w.detached {
		err = store.ErrUnavailable
	}
	l.w.primary.RUnlock()
	if lag := time.Duration(l.lag.Load()); lag > 0 && simSleep(ctx, lag) != nil {
		return reply, ctx.Err()
	}
	if l.awake(); err != nil {
		return reply, err
	}
	return got, nil
}

func (l *simLink) Capabilities() store.Capabilities {
	c := l.Store.Capabilities()
	c.VisibleEarly = l.w.kind == simReplicated && !l.w.flaw.hidesReplicas
	return c
}

func (l *simLink) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	return simCall(ctx, l, func() (store.Result, bool, error) {
		var t *simTerm
		var old bool
		if len(tx.Then) > 0 && tx.Then[0].Key == "data/"+simKey {
			id, _ := strconv.Atoi(string(tx.Then[0].Value)) // simHost.write has written a number
			if t, old = l.w.term(id); l.w.flaw.unguarded {
				tx.If = nil
			}
			if l.w.flaw.unordered {
				tx = latewrites.Unordered(tx)
			}
		}
		res, err := l.Store.Commit(ctx, tx)
		if old && res.Committed {
			l.w.failf(simFenced, "%v has written after a newer term began", t)
		}
		return res, res.Committed && len(tx.Then) > 0, err
	})
}

func (l *simLink) List(ctx context.Context, q store.Query) (store.Listing, error) {
	return simCall(ctx, l, func() (store.Listing, bool, error) {
		all, err := l.Store.List(ctx, q)
		return all, false, err
	})
}

func (l *simLink) Grant(ctx context.Context, ttl time.Duration) (store.Lease, error) {
	return simCall(ctx, l, func() (store.Lease, bool, error) {
		lease, err := l.Store.Grant(ctx, ttl-l.w.flaw.shortLeases)
		lease.TTL = ttl
		return lease, true, err
	})
}

func (l *simLink) Renew(ctx context.Context, id store.LeaseID) (time.Duration, error) {
	return simCall(ctx, l, func() (time.Duration, bool, error) {
		ttl, err := l.Store.Renew(ctx, id)
		return ttl + l.w.flaw.shortLeases, true, err
	})
}

func (l *simLink) Revoke(ctx context.Context, id store.LeaseID) error {
	_, err := simCall(ctx, l, func() (struct{}, bool, error) { return struct{}{}, true, l.Store.Revoke(ctx, id) })
	return err
}

func (l *simLink) Watch(ctx context.Context, prefix string, after store.Revision) iter.Seq2[store.Changes, error] {
	return func(yield func(store.Changes, error) bool) {
		for c, err := range l.Store.Watch(ctx, prefix, after) {
			if err == nil {
				err = simSleep(ctx, time.Duration(l.behind.Load()))
			}
			if l.awake(); err != nil {
				yield(store.Changes{}, err)
				return
			}
			if !yield(c, nil) {
				return
			}
		}
	}
}

// simRegisters are registers that can be restored from a backup.
type simRegisters struct {
	*regstore.Memory
	mu    sync.Mutex
	names map[string]bool
}

func (r *simRegisters) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.names[name] = true
	return r.Memory.Swap(ctx, name, old, value)
}

// backup needs no checks of errors: Memory fails only with its context, or at another version.
func (r *simRegisters) backup() (restore func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	ctx, saved := context.Background(), map[string][]byte{}
	for name := range r.names {
		saved[name], _, _ = r.Load(ctx, name)
	}
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		for name := range r.names {
			_, version, _ := r.Load(ctx, name)
			_, _ = r.Memory.Swap(ctx, name, version, saved[name])
		}
	}
}
