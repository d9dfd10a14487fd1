package pgstore

import (
	"cmp"
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/internal/retry"
)

const (
	// connections is the largest number of connections for the calls of a store, besides retired ones. Most of the time a store has
	// one, and a second one while there are watches.
	connections = 4
	// poolSize leaves room for silent connections and logins, which pgx counts for many seconds after their calls have ended.
	poolSize = 256
	// longIdle is the idle time after which a connection is checked before its use.
	longIdle = 15 * time.Second
	// pingTimeout limits that check.
	pingTimeout = 2 * time.Second
	// loginTimeout limits a login, unless the URL has connect_timeout. The pool would wait for two minutes.
	loginTimeout = 10 * time.Second
	// closeTimeout is how long Close waits for the server. pgx would wait for 15 s on a silent connection.
	closeTimeout = 500 * time.Millisecond
	// fullPause is about how long a store does with one connection less, after the server has refused one as too many.
	fullPause = 2 * time.Second
)

// pools has the connections for the calls of a store.
type pools struct {
	own      *pgxpool.Pool
	hosts    hosts
	readOnly readOnlyServers
	spares   spares
	lender   *lender            // nil without a DB of the program
	single   bool               // calls share one connection, unless one is overdue
	polls    bool               // watches use it, too
	cut      context.CancelFunc // closes all sockets of the own pool

	mu    sync.Mutex
	slots chan struct{} // holds a token for each call with a connection that is not retired
}

// newPools makes the own pool from conf, which it changes. It opens no connection.
func newPools(ctx context.Context, conf *pgxpool.Config, opts Options) (*pools, error) {
	p := &pools{lender: opts.lender, single: opts.OneConnection || opts.oneIdle, polls: opts.OneConnection, slots: make(chan struct{}, connections)}
	open, cut := context.WithCancel(context.Background())
	conf.MaxConns, conf.MinIdleConns = poolSize, 0
	conf.MinConns = 1 // a store that ends the session of a dead process must not have to log in first
	// Heartbeats come sooner, and are repeated if a connection has died.
	pingAfter(conf, longIdle, pingTimeout)
	if severalHosts(&conf.ConnConfig.Config) {
		conf.ConnConfig.ConnectTimeout = cmp.Or(conf.ConnConfig.ConnectTimeout, hostTimeout)
	}
	conf.ConnConfig.ConnectTimeout = cmp.Or(conf.ConnConfig.ConnectTimeout, loginTimeout)

	// The pool must not open its MinConns at once. The first call would not wait for that connection, so each start would cost
	// the server two logins.
	type atStart struct{}
	before := conf.BeforeConnect
	conf.BeforeConnect = func(ctx context.Context, c *pgx.ConnConfig) error {
		if ctx.Value(atStart{}) != nil {
			return errors.New("the first call connects") // the pool drops this error
		}
		if before != nil {
			if err := before(ctx, c); err != nil {
				return err
			}
		}
		c.DialFunc = dialWhile(open, c.DialFunc)
		c.OnNotification = func(*pgconn.PgConn, *pgconn.Notification) {} // pgx would keep those that a pooler passes on
		closeOnce(&c.Config)
		if opts.Synchronous {
			noteCancelledWaits(&c.Config)
		}
		p.readOnly.apply(open, &c.Config)
		return p.hosts.order(ctx, &c.Config)
	}
	own, err := pgxpool.NewWithConfig(context.WithValue(ctx, atStart{}, true), conf)
	if err != nil {
		cut()
		return nil, err
	}
	p.own, p.spares.pool, p.cut = own, own, cut
	return p, nil
}

// acquire returns a connection for one statement. The caller calls release after it. If the server has no room for a further
// connection, acquire waits for one that the store has.
func (p *pools) acquire(ctx context.Context) (conn *pgx.Conn, release func(), err error) {
	for {
		p.mu.Lock()
		slots := p.slots
		p.mu.Unlock()
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			return nil, nil, ctx.Err()
		}
		pooled, err := withAccount(ctx, p.lender, p.own.Acquire)
		p.spares.note(len(slots))
		if err == nil {
			return pooled.Conn(), func() {
				p.release(ctx, pooled)
				<-slots
			}, nil
		}
		if has := p.own.Stat(); !tooMany(err) || has.AcquiredConns()+has.IdleConns() == 0 {
			<-slots
			return nil, nil, err
		}
		time.AfterFunc(retry.Around(fullPause), func() { <-slots }) // until then, calls queue for the other slots instead of logging in
	}
}

// release gives a connection back. If calls share one, it closes the connection if another one is idle.
func (p *pools) release(ctx context.Context, pooled *pgxpool.Conn) {
	if p.single && p.own.Stat().IdleConns() > 0 {
		hangUp(ctx, pooled.Conn()) // the pool drops it
	}
	pooled.Release()
}

// retire makes later calls use new connections. Calls in flight go on.
func (p *pools) retire() {
	p.hosts.doubt()
	p.own.Reset()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.slots = make(chan struct{}, connections)
}

// close closes the own pool.
func (p *pools) close() {
	defer p.cut()
	defer time.AfterFunc(closeTimeout, p.cut).Stop()
	p.spares.stop()
	p.own.Close()
}

// dialWhile returns a dialer whose attempts and connections end with open. pgx also dials to cancel a statement.
func dialWhile(open context.Context, dial pgconn.DialFunc) pgconn.DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(open, cancel)()
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return socket{conn, context.AfterFunc(open, func() { _ = conn.Close() })}, nil // its reader gets an error
	}
}

// socket is a connection of dialWhile.
type socket struct {
	net.Conn
	forget func() bool
}

// Close implements net.Conn.
func (s socket) Close() error {
	s.forget()
	return s.Conn.Close()
}
