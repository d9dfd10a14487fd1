// Package renewal lets a heartbeat's read confirm the renewal before it.
//
// etcd's driver can vouch for a renewal only after a later linearizable request. By default, Renew sends one itself. A caller that is about
// to read anyway can save that request: it calls Renew with a context from [Defer], reads, and counts the renewal only if
// [Pending.Confirm] succeeds.
package renewal

import (
	"context"
	"slices"
	"sync"
)

// Pending holds the steps that one call of Renew has left to its caller. It is safe for concurrent use.
type Pending struct {
	mu    sync.Mutex
	steps []func(context.Context) error // several if a wrapper has renewed several leases
}

type key struct{}

// Defer returns a context for one call of Store.Renew. If that call succeeds, the caller must confirm it.
func Defer(ctx context.Context) (context.Context, *Pending) {
	p := &Pending{}
	return context.WithValue(ctx, key{}, p), p
}

// Complete undoes [Defer]. A wrapper needs it if it shares one renewal among several callers, because only one of them would confirm it.
func Complete(ctx context.Context) context.Context {
	return context.WithValue(ctx, key{}, (*Pending)(nil))
}

// Finish is called by a driver with the last step of a renewal. It leaves that step to the caller of Renew if ctx is from [Defer], and
// otherwise runs it.
func Finish(ctx context.Context, step func(context.Context) error) error {
	p, _ := ctx.Value(key{}).(*Pending)
	if p == nil {
		return step(ctx)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.steps = append(p.steps, step)
	return nil
}

// Needed reports whether the driver has left a step, so that the renewal does not count yet.
func (p *Pending) Needed() bool { return len(p.left()) > 0 }

// Confirm completes the renewal. The driver sends its own read if the handle has made none since the renewal.
func (p *Pending) Confirm(ctx context.Context) error {
	for _, step := range p.left() {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (p *Pending) left() []func(context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.steps)
}
