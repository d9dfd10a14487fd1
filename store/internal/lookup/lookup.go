// Package lookup lets a driver connect even when DNS is slow. While the first name server is down, each lookup takes 5 s, which is longer
// than the timeout of most requests. So a lookup keeps running after its caller gives up, and the next attempt uses its answer.
//
// Each name has at most one running lookup, and at most one cached answer:
//
//   - A caller starts a lookup unless one is running, and waits for it.
//   - If the lookup is slow, its callers use the cached answer, provided that it is recent.
//   - When the lookup ends, its callers get the result, which replaces the cached answer.
//   - Close cancels all lookups, and prevents new ones.
//
// So the cache is never used while DNS answers promptly. After a DNS-based failover, a slow name server delays the new address by one
// lookup.
//
// A Resolver also ends connections that a stale answer has led to the wrong server; see Resolver.Recheck.
package lookup

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	// overdue is how long a lookup may run before its callers fall back to the previous answer.
	overdue = 250 * time.Millisecond
	// recent is how long an answer may be reused. It only has to last until the next attempt. An older address could belong to a former
	// primary, and a connection to it would stay in use.
	recent = 15 * time.Second
	// limit is the timeout of a lookup. With the system's defaults, that is how long three unresponsive name servers take.
	limit = 30 * time.Second
)

// Resolver runs the DNS lookups of one opened store. The zero value is ready for use, and must be closed.
//
// When a driver's Open fails, it closes its Resolver, so the next Open has no cached answer. Open must therefore allow enough time for one
// slow lookup.
type Resolver struct {
	ask     func(ctx context.Context, host string) ([]net.IPAddr, error) // replaces the real lookup in tests
	running sync.WaitGroup

	mu     sync.Mutex
	closed bool
	newest map[string]*query // the latest lookup of each host

	// See stale.go.
	origins    map[string]origin // by address
	conns      []tracked
	rechecked  time.Time
	endRecheck context.CancelFunc
}

// query is one lookup.
type query struct {
	began    time.Time
	previous answer
	cancel   context.CancelFunc
	done     chan struct{} // closed when answer is set
	answer   answer
}

type answer struct {
	addresses []string
	err       error
	at        time.Time
}

// Host returns the addresses of a host, as net.Resolver.LookupHost does.
func (r *Resolver) Host(ctx context.Context, host string) ([]string, error) {
	if _, err := netip.ParseAddr(host); err == nil {
		return []string{host}, nil
	}
	q := r.join(ctx, host)
	if q == nil {
		return nil, &net.DNSError{Name: host, Err: net.ErrClosed.Error(), UnwrapErr: net.ErrClosed}
	}
	late := time.After(overdue - time.Since(q.began))
	for {
		select {
		case <-q.done:
			return slices.Clone(q.answer.addresses), q.answer.err
		case <-late:
			if q.previous.err == nil && time.Since(q.previous.at) < recent {
				return slices.Clone(q.previous.addresses), nil
			}
		case <-ctx.Done(): // no duration in the message, or logs would treat each failure as a new problem
			return nil, &net.DNSError{Name: host, Err: "no answer in time", IsTimeout: true, UnwrapErr: ctx.Err()}
		}
	}
}

// join returns the running lookup of a host, and starts one if necessary. It returns nil after Close.
func (r *Resolver) join(ctx context.Context, host string) *query {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil
	}
	q := &query{began: time.Now(), done: make(chan struct{})}
	if last := r.newest[host]; last != nil {
		select {
		case <-last.done:
			q.previous = last.answer
		default:
			return last
		}
	}
	if r.newest == nil {
		r.newest = map[string]*query{}
	}
	r.newest[host] = q
	ask := r.ask
	if ask == nil {
		ask = net.DefaultResolver.LookupIPAddr // unlike LookupHost, this returns when it is canceled
	}
	ctx, q.cancel = context.WithTimeout(context.WithoutCancel(ctx), limit)
	r.running.Go(func() {
		defer close(q.done)
		defer q.cancel()
		found, err := ask(ctx, host)
		q.answer = answer{err: err, at: time.Now()}
		for _, ip := range found {
			q.answer.addresses = append(q.answer.addresses, ip.String())
		}
		r.noteOrigin(host, q.answer.addresses)
	})
	return q
}

// Close ends all lookups, and waits for them.
func (r *Resolver) Close() {
	r.mu.Lock()
	r.closed = true
	if r.endRecheck != nil {
		r.endRecheck()
	}
	for _, q := range r.newest {
		q.cancel()
	}
	r.mu.Unlock()
	r.running.Wait()
}
