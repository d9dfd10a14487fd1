// Package redial replaces a connection that has fallen silent, leads to the wrong server, or has old credentials.
//
// A slow server and a silent connection look alike. So a request that is overdue is not given up: the link dials beside
// it, and sends it again on the first new connection that works. The first success counts. While answers are slow, the link
// waits longer before each dial. Otherwise the dials of all members would keep an overloaded server overloaded.
//
// A connection is current, then replaced, then closed. These rules hold:
//
//   - One connection is current, and new requests use it.
//   - At most one search runs. It ends with a new connection, after searchTime, or when all requests that wanted it have been answered.
//   - A replaced connection is closed when no call of Do uses it any more.
//   - Close waits for all goroutines.
package redial

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// searchTime limits a search. A request that still waits then starts the next one.
	searchTime = 10 * time.Second
	// The time between two dials of a search.
	shortestPause = 200 * time.Millisecond
	longestPause  = 500 * time.Millisecond
	// slowestPause limits that time while the server answers slowly.
	slowestPause = 3 * time.Second
	// hangPause is the least pause for each dial that still hangs. After a stall, each of them costs the server a handshake.
	hangPause = 100 * time.Millisecond
	// sparingPause replaces it, for up to two dials, at the start and after a failed search. Redis serves nobody while handshakes queue.
	sparingPause = time.Second
)

// Dial returns a connection on which the server has answered. try counts the dials of a search from 0; they may overlap.
// Its error may need a person only if no other server could accept the client.
type Dial[C io.Closer] func(ctx context.Context, try int) (C, error)

// Link is the current connection to a store. All methods may be called from many goroutines.
type Link[C io.Closer] struct {
	dial    Dial[C]
	ctx     context.Context // ends with Close
	stop    context.CancelFunc
	running sync.WaitGroup
	// lastAnswer is the duration of the last request that has succeeded.
	lastAnswer atomic.Int64
	// heard is the time of that answer, or nil.
	heard atomic.Pointer[time.Time]
	// failing says that the last search has used up its time.
	failing atomic.Bool
	// lastDial is the result of the last dial, until a request succeeds.
	lastDial atomic.Pointer[error]

	mu      sync.Mutex
	current *held[C]
	search  *search // nil: none runs
}

// held is a connection with its users. The link is one of them while the connection is current.
type held[C io.Closer] struct {
	conn     C
	since    time.Time
	users    int
	replaced context.Context // also ends with the link
	replace  context.CancelFunc
}

type search struct {
	wanted int // by so many callers
	cancel context.CancelFunc
}

// Open dials until a connection works. It fails when the first dial does.
func Open[C io.Closer](ctx context.Context, dial Dial[C]) (*Link[C], error) {
	l := &Link[C]{dial: dial}
	l.ctx, l.stop = context.WithCancel(context.Background())
	conn, err := l.race(ctx, longestPause, true)
	if err != nil {
		l.stop()
		l.running.Wait()
		return nil, err
	}
	l.current = l.hold(conn)
	return l, nil
}

func (l *Link[C]) hold(conn C) *held[C] {
	h := &held[C]{conn: conn, since: time.Now(), users: 1}
	h.replaced, h.replace = context.WithCancel(l.ctx)
	return h
}

// Current returns the current connection, and a context that ends when the link replaces or closes it.
func (l *Link[C]) Current() (C, context.Context) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.current.conn, l.current.replaced
}

// Redial looks for a connection to replace the current one. It does not wait.
func (l *Link[C]) Redial() {
	l.mu.Lock()
	h := l.current
	l.mu.Unlock()
	l.suspect(h, shortestPause)
}

// Close ends all calls, and closes all connections.
func (l *Link[C]) Close() {
	l.mu.Lock()
	if l.ctx.Err() == nil {
		l.stop()
		l.release(l.current)
	}
	l.mu.Unlock()
	l.running.Wait()
}

// release takes a user from a connection. The caller holds mu.
func (l *Link[C]) release(h *held[C]) {
	h.users--
	if h.users == 0 {
		l.running.Go(func() { _ = h.conn.Close() }) // nobody waits for an answer on it
	}
}

// suspect starts or joins the search for a connection to replace h. It returns nil if h is replaced already.
func (l *Link[C]) suspect(h *held[C], pause time.Duration) *search {
	l.mu.Lock()
	defer l.mu.Unlock()
	if h.replaced.Err() != nil {
		return nil
	}
	if l.search == nil {
		ctx, cancel := context.WithTimeout(l.ctx, searchTime)
		s := &search{cancel: cancel}
		l.search = s
		l.running.Go(func() {
			defer cancel()
			conn, err := l.race(ctx, max(min(pause, longestPause), shortestPause, l.slowness()), false)
			l.failing.Store(errors.Is(ctx.Err(), context.DeadlineExceeded))
			l.finish(s, conn, err == nil)
		})
	}
	l.search.wanted++
	return l.search
}

// slowness returns how long a request or a dial may take at the server's present pace. A dial needs several round trips.
func (l *Link[C]) slowness() time.Duration {
	return min(8*time.Duration(l.lastAnswer.Load()), slowestPause)
}

// finish ends a search, and makes its connection the current one if that is still wanted.
func (l *Link[C]) finish(s *search, conn C, found bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	wanted := l.search == s && l.ctx.Err() == nil
	if l.search == s {
		l.search = nil
	}
	if !found {
		return
	}
	spare := l.hold(conn)
	if wanted {
		spare, l.current = l.current, spare
	}
	spare.replace()
	l.release(spare)
}

// withdraw says that a caller of suspect got its answer after all.
func (l *Link[C]) withdraw(s *search) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s.wanted--
	if s.wanted == 0 && l.search == s {
		s.cancel()
		l.search = nil
	}
}

// backoff returns the least pause after a dial that begins while others hang.
func (l *Link[C]) backoff(hanging int32, atStart bool) time.Duration {
	switch {
	case l.refusal() != nil:
		return refusedPause
	case atStart, l.failing.Load():
		return time.Duration(min(hanging, 2)) * sparingPause
	}
	return time.Duration(hanging) * hangPause
}

// race dials after each pause, and returns the first connection that works.
func (l *Link[C]) race(ctx context.Context, pause time.Duration, firstDecides bool) (none C, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	won, failed := make(chan C), make(chan error, 1)
	var hanging atomic.Int32
	for try := 0; ; try++ {
		wait := max(pause, l.backoff(hanging.Load(), firstDecides))
		hanging.Add(1)
		l.running.Go(func() {
			conn, err := l.dial(ctx, try)
			hanging.Add(-1)
			if ctx.Err() == nil {
				l.lastDial.Store(&err)
			}
			if err != nil {
				if try == 0 && firstDecides {
					failed <- err
				}
				return
			}
			select {
			case won <- conn:
			case <-ctx.Done():
				_ = conn.Close() // it was never used
			}
		})
		select {
		case conn := <-won:
			return conn, nil
		case err := <-failed:
			return none, err
		case <-ctx.Done():
			return none, unanswered(ctx)
		case <-time.After(wait):
		}
	}
}
