package pgstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/internal/retry"
)

// A slow server looks like a silent connection, and a login costs it far more than a statement. So the store keeps its connections
// until a better one works. Calls wait in a queue, and the first one takes the next free connection, old or new.
//
//	event                                          the store
//	a call finds no connection at all              logs in
//	a call has waited as long as the last login    logs in, up to the limit of connections
//	a call or a ping is overdue                    suspects all connections, pings the idle ones, and logs in
//	the last suspect answers                       cancels the logins, and backs off
//	a login succeeds before that                   begins a new generation, unless it was about as slow as the suspects
//	a call waits during a backoff                  logs in only after the time of the cancelled login, or if the answers stop
//	the last suspect answers during a backoff      lets the logins go on, to add a connection
//	an answer and a login both take seconds        rests; see type rest
//	a server turns out not to be the primary       begins a new generation at once
//	a login fails                                  fails the calls that are older, unless they can wait for a busy connection to a full server
//
// Invariants:
//
//   - No call gets a connection of an ended generation. Such a connection closes as soon as no caller waits for its statement.
//   - No call gets a suspect before it has answered.
//   - At most two logins run: the oldest, because the server may be slow, and the newest, because the address may have been silent.
//   - A login outlives the call that has started it, but not the store.

const (
	// queueCheck is how often the first call looks again. The pool does not say when its hooks and checks free a connection.
	queueCheck = 20 * time.Millisecond
	// queueTimeout is how long the first call waits before it counts as overdue. Package silence would need a further call to notice that.
	queueTimeout = 3 * time.Second
	// headStart delays the pings while a statement hangs, so that a quick login wins. A replaced primary answers pings, but no writes.
	headStart = 100 * time.Millisecond
	// generationKey is the key of the generation in the custom data of a connection.
	generationKey = "tenure: generation"
	// uncheckedKey marks a connection that needs a ping before its use.
	uncheckedKey = "tenure: unchecked"
)

// generation is the connections that are replaced together. pools.mu guards its counts.
type generation struct {
	ctx      context.Context
	end      context.CancelFunc
	busy     int  // connections with a statement or a ping
	doubts   int  // counts the calls of doubt
	suspects int  // connections that have not answered since the last doubt
	urgent   bool // no login has begun since the last doubt

	quiet time.Time // since then, some connection has been busy and none has answered
}

// mayBeSlow reports whether a login that took this long explains the silence of the suspects. At a busy pooler a login waits in the
// queue once, and the first statements of each connection wait twice. So replacing them would make the next ones overdue, too.
func (g *generation) mayBeSlow(login time.Duration) bool {
	return login >= slowLogin/2 && time.Since(g.quiet) < 3*login && g.busy < 2*connections
}

// loan is a connection that counts as busy until release.
type loan struct {
	conn    *pgx.Conn
	release func()
}

// The pool passes only the values of a context to its hooks.
type (
	idleOnly     struct{} // the pool must not log in
	loginContext struct{} // the end of this context closes the new connection
)

var errNoIdle = errors.New("no connection is idle")

// generationOf returns nil for a connection that has never been lent.
func generationOf(conn *pgx.Conn) *generation {
	g, _ := conn.PgConn().CustomData()[generationKey].(*generation)
	return g
}

// acquire returns a connection for one statement. The caller calls release after it.
func (p *pools) acquire(ctx context.Context) (conn *pgx.Conn, release func(), err error) {
	arrived := time.Now()
	select {
	case p.queue <- struct{}{}:
		defer func() { <-p.queue }()
	case <-ctx.Done():
		return nil, nil, p.expired(ctx)
	}
	for first := time.Now(); ctx.Err() == nil; {
		l, err := p.next(ctx, arrived, first)
		switch {
		case err != nil:
			return nil, nil, err
		case l.conn == nil:
		case generationOf(l.conn).ctx.Err() != nil, ctx.Err() != nil:
			l.release()
		case l.conn.PgConn().CustomData()[uncheckedKey] != nil:
			select {
			case <-p.ping(l, 0):
			case <-time.After(pingTimeout):
				p.doubt()
			case <-ctx.Done():
			}
		default:
			return l.conn, l.release, nil
		}
	}
	return nil, nil, p.expired(ctx)
}

// errNoLogin names no duration, because logs drop only errors that repeat exactly.
var errNoLogin = fmt.Errorf("%w: postgres: no connection was free, and a login has not ended", context.DeadlineExceeded)

// noLoginAt adds the hosts to errNoLogin.
func noLoginAt(conf *pgconn.Config) error {
	var addresses []string
	for _, s := range namedHosts(conf) {
		_, address := pgconn.NetworkAddress(s.Host, s.Port)
		addresses = append(addresses, address)
	}
	return fmt.Errorf("%w at %s", errNoLogin, strings.Join(addresses, " or "))
}

// expired returns the error of a call that has got no connection.
func (p *pools) expired(ctx context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.logins.running) > 0 && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return noLoginAt(&p.own.Config().ConnConfig.Config)
	}
	return ctx.Err()
}

// next is one attempt of the first call in the queue. It may return neither a connection nor an error.
func (p *pools) next(ctx context.Context, arrived, first time.Time) (l loan, err error) {
	if p.own.Stat().IdleConns() > 0 {
		pooled, err := p.own.Acquire(context.WithValue(ctx, idleOnly{}, true))
		if err == nil {
			return p.lend(pooled), nil
		}
		if !errors.Is(err, errNoIdle) {
			return l, err
		}
	}
	p.mu.Lock()
	overdue := time.Since(first) > queueTimeout+p.logins.took && p.logins.began.Before(arrived)
	p.mu.Unlock()
	if overdue {
		p.doubt()
	}
	if err := p.startLogin(ctx, arrived); err != nil {
		return l, err
	}
	select {
	case l = <-p.fresh:
	case <-p.changed:
	case <-time.After(queueCheck):
	case <-ctx.Done():
	}
	return l, nil
}

// wake makes the first call look again.
func (p *pools) wake() {
	select {
	case p.changed <- struct{}{}:
	default:
	}
}

func (p *pools) lend(pooled *pgxpool.Conn) loan {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lendLocked(pooled)
}

func (p *pools) lendLocked(pooled *pgxpool.Conn) loan {
	conn := pooled.Conn()
	g := cmp.Or(generationOf(conn), p.current)
	conn.PgConn().CustomData()[generationKey] = g
	if g.busy == 0 {
		g.quiet = time.Now()
	}
	g.busy++
	p.spares.note(g.busy)
	doubts, lent := g.doubts, time.Now()
	return loan{conn, func() {
		answered := !conn.IsClosed()
		if g.ctx.Err() != nil || p.single && p.own.Stat().IdleConns() > 0 {
			hangUp(g.ctx, conn) // the pool drops it
		}
		pooled.Release()
		defer p.wake()
		p.mu.Lock()
		defer p.mu.Unlock()
		g.busy--
		if answered {
			g.quiet = time.Now()
			p.rest.answered(g.quiet.Sub(lent), p.logins.age())
		}
		if answered && doubts != g.doubts && g == p.current {
			g.suspects--
			if g.suspects == 0 {
				g.urgent = false
				p.logins.backOff()
			}
		}
	}}
}

// doubt keeps calls off each present connection until it has answered.
func (p *pools) doubt() {
	p.hosts.doubt()
	defer p.wake()
	idle := p.own.AcquireAllIdle(p.ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	g, delay := p.current, time.Duration(0)
	if g.busy > 0 {
		delay = headStart
	}
	for _, pooled := range idle {
		p.ping(p.lendLocked(pooled), delay)
	}
	g.doubts++
	g.suspects, g.urgent = g.busy, true
}

// ping releases a connection when it has answered, and then closes the channel.
func (p *pools) ping(l loan, delay time.Duration) <-chan struct{} {
	delete(l.conn.PgConn().CustomData(), uncheckedKey)
	done := make(chan struct{})
	p.running.Go(func() {
		defer close(done)
		defer l.release()
		ctx, cancel := context.WithTimeout(generationOf(l.conn).ctx, callTimeout)
		defer cancel()
		if retry.Sleep(ctx, delay) {
			_ = l.conn.Ping(ctx) // without an answer, pgx closes the connection
		}
	})
	return done
}

// retire makes later calls use new connections, because the present ones lead to the wrong server. Calls in flight go on.
func (p *pools) retire() {
	p.hosts.doubt()
	p.own.Reset()
	defer p.wake()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.logins.cancel()
	p.nextGeneration()
}

// nextGeneration needs p.mu.
func (p *pools) nextGeneration() {
	if p.current != nil {
		p.current.end()
	}
	p.current = &generation{}
	p.current.ctx, p.current.end = context.WithCancel(p.ctx)
}
