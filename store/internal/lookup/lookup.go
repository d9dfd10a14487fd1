// Package lookup lets a driver connect although a name server is slow. While the first one is down, each lookup takes 5 s, which is
// longer than most requests may take. So a lookup outlives its caller, and the next attempt gets its answer.
//
// A name has at most one running lookup, and at most one answer. The events are:
//
//   - A caller comes. It starts a lookup unless one runs, and waits for it.
//   - The lookup becomes overdue. Its callers take the last answer, if that is recent.
//   - The lookup ends. Its callers get the result, which replaces the last answer.
//   - The Resolver closes. All lookups end, and no more start.
//
// So a name server that answers in time always decides. After a failover by DNS, a slow one delays the new address by one lookup.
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
	// overdue is the age of a lookup at which its callers take the last answer.
	overdue = 250 * time.Millisecond
	// recent is how long an answer may be used. It only has to last until the next attempt. An older address could be that of a former
	// primary, and a connection to it would stay.
	recent = 15 * time.Second
	// limit ends a lookup. With the system's defaults, three silent name servers take that long.
	limit = 30 * time.Second
)

// Resolver owns the lookups of one handle. The zero value is ready for use, and must be closed.
//
// A failed Open closes its Resolver, so the next Open starts anew. An Open must therefore allow the time for one slow lookup.
type Resolver struct {
	ask     func(ctx context.Context, host string) ([]net.IPAddr, error) // for tests
	running sync.WaitGroup

	mu     sync.Mutex
	closed bool
	newest map[string]*query // by host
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
		case <-ctx.Done(): // the text has no duration, because a log would take each one for a new problem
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
		ask = net.DefaultResolver.LookupIPAddr // LookupHost does not return when it is cancelled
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
	})
	return q
}

// Close ends all lookups, and waits for them.
func (r *Resolver) Close() {
	r.mu.Lock()
	r.closed = true
	for _, q := range r.newest {
		q.cancel()
	}
	r.mu.Unlock()
	r.running.Wait()
}
