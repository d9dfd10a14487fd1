package pgstore

import (
	"cmp"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/internal/warn"
	"github.com/tenure-go/tenure/store/internal/lookup"
)

const (
	// connections is the largest number of connections for the calls of a store, besides retired ones. Most of the time a store has
	// one, and a second one while there are watches.
	connections = 4
	// poolSize leaves room for silent connections and logins, which pgx counts for many seconds after their calls have ended.
	poolSize = 256
	// longIdle is the idle time after which a connection is checked before its use.
	longIdle = 15 * time.Second
	// pingTimeout is when that check is overdue.
	pingTimeout = 2 * time.Second
	// loginTimeout limits a login, unless the URL has connect_timeout. The pool would wait for two minutes.
	loginTimeout = 10 * time.Second
	// closeTimeout is how long Close waits for the server. pgx would wait for 15 s on a silent connection.
	closeTimeout = 500 * time.Millisecond
	// fullPause is about how long a store does with the connections that it has, after the server has refused one as too many.
	fullPause = 2 * time.Second
)

// pools has the connections for the calls of a store.
type pools struct {
	own      *pgxpool.Pool
	names    lookup.Resolver
	hosts    hosts
	readOnly readOnlyServers
	spares   spares
	limit    loginLimit
	accepted atomic.Pointer[identity] // by the latest login
	lender   *lender                  // nil without a DB of the program
	single   bool                     // calls share one connection, unless one is overdue
	polls    bool                     // watches use it, too
	cut      context.CancelFunc       // closes all sockets of the own pool

	ctx     context.Context // ends when close begins
	stop    context.CancelFunc
	running sync.WaitGroup // logins, pings and statements
	queue   chan struct{}  // holds the token of the first call that waits for a connection
	changed chan struct{}  // wakes that call
	fresh   chan loan      // gives it a new connection

	mu      sync.Mutex
	current *generation
	logins  logins
	rest    rest

	reloggedIn time.Time // see relogin
}

// newPools makes the own pool from conf, which it changes. It opens no connection.
func newPools(ctx context.Context, conf *pgxpool.Config, opts Options) (*pools, error) {
	p := &pools{lender: opts.lender, single: opts.OneConnection || opts.oneIdle, polls: opts.OneConnection}
	p.queue, p.changed, p.fresh = make(chan struct{}, 1), make(chan struct{}, 1), make(chan loan)
	p.hosts.schema = cmp.Or(opts.Schema, DefaultSchema)
	open, cut := context.WithCancel(context.Background())
	if opts.lookUp {
		conf.ConnConfig.LookupFunc = p.names.Host
	}
	conf.MaxConns, conf.MinIdleConns = poolSize, 0
	conf.MinConns = 1 // a store that ends the session of a dead process must not have to log in first
	conf.ShouldPing = func(_ context.Context, c pgxpool.ShouldPingParams) bool {
		if c.IdleDuration > longIdle { // heartbeats come sooner, and are repeated if a connection has died
			c.Conn.PgConn().CustomData()[uncheckedKey] = true
		}
		return false // the pool would close a connection whose ping is slow
	}
	fixed := conf.ConnConfig.ConnectTimeout != 0
	if severalHosts(&conf.ConnConfig.Config) {
		conf.ConnConfig.ConnectTimeout = cmp.Or(conf.ConnConfig.ConnectTimeout, hostTimeout)
	}
	conf.ConnConfig.ConnectTimeout = cmp.Or(conf.ConnConfig.ConnectTimeout, loginTimeout)

	before, trial := conf.BeforeConnect, warn.IsTrial(ctx)
	conf.BeforeConnect = func(ctx context.Context, c *pgx.ConnConfig) error {
		if ctx.Value(idleOnly{}) != nil {
			return errNoIdle
		}
		if login, ok := ctx.Value(loginContext{}).(context.Context); ok {
			ctx = login
			defer func() { c.DialFunc = dialWhile(login, c.DialFunc) }() // last, because copies of c outlive the login
		}
		if before != nil {
			if err := before(ctx, c); err != nil {
				return err
			}
		}
		p.identify(ctx, &c.Config)
		c.DialFunc = dialWhile(open, c.DialFunc)
		c.OnNotification = func(*pgconn.PgConn, *pgconn.Notification) {} // pgx would keep those that a pooler passes on
		closeOnce(&c.Config)
		if opts.Synchronous {
			noteCancelledWaits(&c.Config)
		}
		p.readOnly.apply(open, &c.Config)
		if !fixed {
			p.limit.apply(&c.Config)
		}
		if trial {
			guardTrial(&c.Config, p.hosts.schema)
		}
		return p.hosts.order(ctx, &c.Config)
	}
	// The pool must not open its MinConns at once. The first call would not wait for that connection, so each start would cost
	// the server two logins.
	own, err := pgxpool.NewWithConfig(context.WithValue(ctx, idleOnly{}, true), conf)
	if err != nil {
		cut()
		return nil, err
	}
	p.own, p.spares.pool, p.cut = own, own, cut
	p.ctx, p.stop = context.WithCancel(open)
	p.nextGeneration()
	return p, nil
}

// close closes the own pool.
func (p *pools) close() {
	defer p.names.Close()
	defer p.cut()
	defer time.AfterFunc(closeTimeout, p.cut).Stop()
	p.spares.stop()
	p.stop()
	p.mu.Lock()
	p.logins.cancel()
	p.mu.Unlock()
	p.own.Close()
	p.running.Wait() // only the holder of a connection could still start a goroutine
}

// dialWhile returns a dialer whose attempts and connections end with open. pgx also dials to cancel a statement.
func dialWhile(open context.Context, dial pgconn.DialFunc) pgconn.DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if err := open.Err(); err != nil {
			return nil, err
		}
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
