package mysqlstore

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/lookup"
	"github.com/tenure-go/tenure/store/internal/silence"
)

// When a request gets no reply, the connection may be dead or the server may just be slow. A slow server may be too busy or too full to
// accept a new login, so the pool keeps each connection until a newer one works. To track which is newer, each connection belongs to the
// "generation" in which its login began. "Retiring" a generation takes its connections out of use.
//
//	event                              effect
//	no connection is idle              the call starts a login if there is room, and takes the first idle connection
//	a call gives up on its login       the login continues; a third login cancels the middle one
//	a call gives up on its statement   the connection is pending until the reply arrives
//	a call is overdue                  a new generation begins; idle connections are pending until they answer a ping
//	an older connection replies        if the reply was slow, the pool backs off
//	a login succeeds                   all older generations are retired
//	the server is not the primary      all generations are retired
//	a privilege is missing             all generations are retired, at most once per reloginPause
//	a connection's lifetime ends       a new generation logs in, while the older ones stay in use
//	a lock times out on Galera         the same, if there is another host
//
// Logins can keep a small server overloaded. So during a backoff, it takes two overdue calls with no reply in between to begin a
// generation, and logins are canceled as soon as enough connections have replied. One is not enough, because a former primary may answer
// pings while its writes hang.
//
// A retired connection is never handed out again. It is closed immediately, or when the call that is using it returns. A connection that is
// not idle is owned by exactly one call or goroutine, which gives it back with put.

const (
	connections  = 2                      // maximum number of connections, not counting those being replaced
	pingTime     = 100 * time.Millisecond // a healthy server replies within this time
	backoffTime  = 30 * time.Second
	reloginPause = 2 * time.Second
)

type connState int

const (
	loggingIn connState = iota
	idle
	lent
	pending
)

// pool hands out connections whose sessions are already initialized. Package sql's pool is not enough: it has no hook for initializing
// sessions on the program's DB, and it cannot abandon a connection that is in use but unresponsive.
type pool struct {
	hosts    []*sql.DB
	borrowed bool    // hosts[0] is the program's own DB, because its connector could not be extracted
	program  *sql.DB // source of the connection lifetimes; nil if opened from a URL
	names    lookup.Resolver
	silence  *silence.Detector
	first    atomic.Int64   // the index of the host for the next login
	running  sync.WaitGroup // goroutines are started with mu held, and only for a connection in conns

	mu              sync.Mutex
	conns           []*conn       // all connections that have not been taken out of use
	oldest, current int           // range of the connection generations that are still in use
	doubted         bool          // a request was overdue, so new connections were allowed, and nothing has replied since
	overdue         time.Time     // time of the first overdue call since the last reply
	backoff         time.Time     // when the backoff ends
	reloggedIn      time.Time     // when relogin last replaced the connections
	replaced        time.Time     // when replace last started a login
	changed         chan struct{} // closed and replaced to wake the calls waiting in acquire
	closed          bool
}

func newPool(hosts []*sql.DB, borrowed bool) *pool {
	p := &pool{hosts: hosts, borrowed: borrowed, changed: make(chan struct{})}
	p.silence = silence.New(p.suspectConns)
	return p
}

// change runs f under mu, and wakes the waiting calls.
func (p *pool) change(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
	close(p.changed)
	p.changed = make(chan struct{})
}

func (p *pool) generation() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.current
}

// suspectConns is called when a request is overdue. It makes room for new connections, and keeps the existing ones out of use until they
// have replied to something.
func (p *pool) suspectConns() {
	p.change(func() {
		if !p.overdue.IsZero() || time.Now().After(p.backoff) {
			p.current, p.doubted = p.current+1, true
		}
		if p.overdue.IsZero() {
			p.overdue = time.Now()
		}
		for _, c := range p.conns {
			c.answered = false
			if c.state == idle {
				c.state = pending
				p.running.Go(func() { p.put(c, !broken(<-c.start(c.PingContext))) })
			}
		}
	})
}

// retire takes all current connections out of use, so that later calls open new ones. It does nothing if the given generation of
// connections is already out of use. Calls in flight are not interrupted.
func (p *pool) retire(generation int) {
	p.change(func() {
		if generation >= p.oldest {
			p.current++
			p.retireBefore(p.current)
		}
	})
}

// relogin takes all connections out of use after a permission error, at most once per reloginPause. A session keeps the privileges that it
// had at login, so a new session may succeed. generation is that of the connection that failed, and the result reports whether it is now
// out of use.
func (p *pool) relogin(generation int) (retired bool) {
	p.change(func() {
		if generation >= p.oldest && time.Since(p.reloggedIn) > reloginPause {
			p.current, p.reloggedIn = p.current+1, time.Now()
			p.retireBefore(p.current)
		}
		retired = generation < p.oldest
	})
	return retired
}

// retireBefore takes all connections older than the given generation out of use. p.mu must be held.
func (p *pool) retireBefore(generation int) {
	p.oldest = generation
	p.conns = slices.DeleteFunc(p.conns, func(c *conn) bool {
		old := c.generation < generation
		if old && c.state != lent {
			c.cancel()
		}
		if old && c.state == idle {
			p.running.Go(c.discard)
		}
		return old
	})
}

func (p *pool) close() (err error) {
	p.change(func() {
		p.closed = true
		p.retireBefore(p.current + 1)
	})
	p.running.Wait()
	p.names.Close()
	if !p.borrowed {
		for _, db := range p.hosts {
			err = errors.Join(err, db.Close())
		}
	}
	return err
}

// use calls f with a connection. If f finds that the server is not the primary, use retries on a new connection to each host in turn. It
// also retries on a new connection after a permission error. f must return these errors only if it had no effect.
func (p *pool) use(ctx context.Context, f func(*conn) error) error {
	answered, end := false, p.silence.BeginAttempt(ctx)
	defer func() { end(answered) }()
	for try := 0; ; try++ {
		c, err := p.acquire(ctx)
		if err != nil {
			return err
		}
		p.replaceIfOld(ctx, c)
		err = f(c)
		if errorNumber(err) == errLockTimeout && p.hasOtherNodes(c) {
			p.replace(ctx, c, reloginPause)
		}
		answered = !broken(err)
		leave := notPrimary(err)
		if leave {
			p.skip(c.host)
			p.retire(c.generation)
		} else if lacksRight(err) {
			leave = p.relogin(c.generation)
		}
		p.release(c, answered)
		if !leave || try == len(p.hosts) {
			return err
		}
	}
}

// acquire returns an idle connection, starting a login if necessary. If the login fails, acquire waits briefly for an existing connection
// to become idle. If the server has too many connections, it keeps trying until ctx is done.
func (p *pool) acquire(ctx context.Context) (*conn, error) {
	var (
		own     login
		refusal error            // error from the last login
		pause   <-chan time.Time // backoff after a failed login
	)
	pauses := retry.Backoff{Min: pingTime, Max: time.Second}
	for ctx.Err() == nil {
		p.mu.Lock()
		c, closed, changed, empty := p.takeIdle(), p.closed, p.changed, len(p.conns) == 0
		if c == nil && !closed && own.done == nil && pause == nil && p.hasRoom() {
			own = p.startLogin(ctx)
		}
		p.mu.Unlock()
		switch {
		case closed:
			return nil, store.ErrClosed
		case c != nil && c.alive(ctx):
			return c, nil
		case c != nil:
			p.put(c, false)
			continue
		case empty && pause != nil:
			return nil, refusal
		}
		select {
		case refusal = <-own.done:
			own = login{}
			if refusal != nil {
				pause = time.After(pauses.Next())
			}
		case <-pause:
			if !tooMany(refusal) {
				return nil, refusal
			}
			pause = nil
		case <-changed:
		case <-ctx.Done():
		}
	}
	if own.done != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		p.skip(own.first)
	}
	switch {
	case refusal != nil:
		return nil, fmt.Errorf("%w: %w", ctx.Err(), refusal)
	case own.done != nil:
		return nil, fmt.Errorf("a login is still in progress: %w", ctx.Err()) // no duration in the text, so that logs can deduplicate it
	}
	return nil, ctx.Err()
}

// takeIdle marks an idle connection as lent and returns it, or returns nil. It rotates through the connections so that none hits the
// server's wait_timeout. p.mu must be held.
func (p *pool) takeIdle() *conn {
	for i, c := range p.conns {
		if c.state == idle {
			c.state, p.conns = lent, append(slices.Delete(p.conns, i, i+1), c)
			return c
		}
	}
	return nil
}

// hasRoom reports whether another login may start. While the existing connections are unresponsive (p.doubted), they don't count toward the
// connection limit, but only one login per host may be in progress. p.mu must be held.
func (p *pool) hasRoom() bool {
	n := 0
	for _, c := range p.conns {
		if p.doubted && c.generation == p.current && c.state == loggingIn && c.first == p.first.Load() {
			return false
		}
		if c.generation == p.current || !p.doubted {
			n++
		}
	}
	return n < connections
}

// release returns c to the pool after a call. If the call abandoned a statement, c is not reused until that statement finishes.
func (p *pool) release(c *conn, usable bool) {
	late := c.late
	if late == nil {
		p.put(c, usable)
		return
	}
	p.mu.Lock()
	c.late, c.state = nil, pending
	keep := slices.Contains(p.conns, c)
	if keep {
		p.running.Go(func() { p.put(c, !broken(<-late)) })
	}
	p.mu.Unlock()
	if !keep {
		c.cancel()
		p.put(c, !broken(<-late)) // c is no longer in the pool, so put closes it
	}
}

// backsOff reports whether the server has been slow lately.
func (p *pool) backsOff() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Now().Before(p.backoff)
}

// noteAnswer records that c got a reply and marks it idle. If the reply was slow, it starts a backoff. p.mu must be held.
func (p *pool) noteAnswer(c *conn) {
	now := time.Now()
	if c.state != loggingIn && !p.overdue.IsZero() && now.Sub(p.overdue) >= pingTime && now.After(p.backoff) {
		p.backoff = now.Add(backoffTime)
	}
	c.state, c.answered, p.doubted, p.overdue = idle, true, false, time.Time{}
	working := 0
	for _, c := range p.conns {
		if c.answered {
			working++
		}
	}
	if working >= connections && now.Before(p.backoff) {
		p.cancelLogins(0)
	}
}

// put marks c idle, or closes it if it is unusable or has been replaced.
func (p *pool) put(c *conn, usable bool) {
	idleTime := p.idleTime()
	p.change(func() {
		usable = usable && c.life.Err() == nil && slices.Contains(p.conns, c)
		if usable {
			p.retireBefore(c.generation)
			p.noteAnswer(c)
			p.closeIfUnused(c, idleTime)
		} else {
			p.conns = slices.DeleteFunc(p.conns, func(other *conn) bool { return other == c })
		}
	})
	if !usable {
		c.cancel()
		c.discard()
	}
}
