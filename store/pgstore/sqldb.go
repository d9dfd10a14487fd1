package pgstore

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"maps"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/handle"
	"github.com/tenure-go/tenure/store/pgstore/internal/connpool"
	"github.com/tenure-go/tenure/store/pgstore/internal/dsn"
	"github.com/tenure-go/tenure/store/pgstore/internal/pgerr"
)

// FromDB opens the store in the database that db connects to. GORM, sqlx and ent can all provide such a *sql.DB. FromDB returns the same
// errors as [Open]. db must use the driver github.com/jackc/pgx/v5/stdlib; any other is rejected with [store.ErrInvalid].
//
// The store briefly borrows one connection, and then opens its own with the same settings and role, so a heartbeat never waits for the
// program's queries. Like [New], it rereads credential files and respects the lifetime of connections. Close leaves db open.
//
// If db comes from stdlib.OpenDB or OpenDBFromPool, the store runs its hooks as [New] does: they see the values of ctx, and cannot weaken
// synchronous_commit. If the connector is wrapped, the store cannot see the hooks. Then, whenever the server refuses a login or a
// privilege, the store logs in through db's connector, and copies the credentials and the role that the hooks have set.
func FromDB(ctx context.Context, db *sql.DB, opts Options) (*Store, error) {
	if db == nil {
		return nil, fmt.Errorf("%w: postgres: db is nil: pass the result of sql.Open, or call OpenURL", store.ErrInvalid)
	}
	conf, err := pgxpool.ParseConfig("") // pgx only accepts a Config that ParseConfig has created
	if err != nil {
		return nil, fmt.Errorf("%w: postgres: %s", store.ErrInvalid, pgerr.WithoutSecrets(err))
	}
	l, hooked := &lender{db: db, opening: ctx}, configOfConnector(db, conf)
	if err := l.learn(ctx, db); err != nil {
		return nil, blameHook(ctx, db, hooked, err)
	}
	if hooked != nil {
		conf = hooked
	} else {
		opts.lender = l
		l.configure(conf)
	}
	if isProgramsHook(conf.AfterConnect) {
		adoptHooks(ctx, conf, opts)
	} else {
		conf.AfterConnect = nil
		conf.AfterConnect = l.withRole(adoptHooks(ctx, conf, opts).AfterConnect)
	}
	lifetime, idleTime := handle.Lifetimes(db)
	conf.MaxConnLifetime, conf.MaxConnIdleTime = cmp.Or(lifetime, conf.MaxConnLifetime), cmp.Or(idleTime, conf.MaxConnIdleTime)
	if validate := conf.ConnConfig.ValidateConnect; validate != nil && !opts.ReadOnly {
		conf.ConnConfig.ValidateConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
			if err := validate(ctx, conn); err != nil && !pgerr.Has[*pgconn.NotPreferredError](err) { // the program may prefer a standby
				return err
			}
			return connpool.OnPrimary(ctx, conn)
		}
	}
	connpool.NotePoolers(conf, opts.writesTo(), !opts.ReadOnly)
	return newStore(ctx, conf, opts)
}

// lender finds out how to log in by borrowing a connection from the program's sql.DB and copying its settings. It is for a DB whose hooks
// the store cannot see.
type lender struct {
	db      *sql.DB
	opening context.Context // the context passed to FromDB; hooks see its values
	latest  atomic.Pointer[account]
}

// account holds the settings with which one of the program's connections logged in.
type account struct {
	conf   *pgx.ConnConfig
	role   string                // the role chosen with SET ROLE, or "none"
	follow func(*pgx.ConnConfig) // rereads the credential files; see dsn.Following
}

// configure makes conf log in the way the program's sql.DB did. A BeforeConnect hook that we cannot see may have set synchronous_commit. So
// conf starts with the DSN's value, and our own hook then sets the value that the sql.DB used. That lets protectCommits see the change.
func (l *lender) configure(conf *pgxpool.Config) {
	conf.ConnConfig, conf.BeforeConnect = l.latest.Load().conf.Copy(), l.apply
	if !hidesHooks(l.db) {
		return
	}
	used := conf.ConnConfig.RuntimeParams
	conf.ConnConfig.RuntimeParams = withCommitParam(used, commitParam(dsn.NamedParams(conf.ConnConfig)))
	conf.BeforeConnect = func(ctx context.Context, c *pgx.ConnConfig) error {
		c.RuntimeParams = maps.Clone(used)
		return l.apply(ctx, c)
	}
}

// apply copies the most recently learned credentials into the settings of one login.
func (l *lender) apply(_ context.Context, c *pgx.ConnConfig) error {
	a := l.latest.Load()
	now := a.conf.Copy()
	a.follow(now)
	c.User, c.Password = now.User, now.Password
	dsn.TakeServers(&c.Config, &now.Config)
	return nil
}

// withRole returns a hook that gives a new connection the most recently learned role, and then calls the hook next unless that is nil.
func (l *lender) withRole(next connHook) connHook {
	return func(ctx context.Context, conn *pgx.Conn) (err error) {
		if role := l.latest.Load().role; role != "none" {
			err = conn.PgConn().Exec(ctx, "SET ROLE "+pgx.Identifier{role}.Sanitize()).Close()
		}
		if err != nil || next == nil {
			return err
		}
		return next(ctx, conn)
	}
}

// learn borrows a connection from db, and saves its login settings and role in l.latest.
func (l *lender) learn(ctx context.Context, db *sql.DB) error {
	bounded, cancel := context.WithTimeout(ctx, connpool.LoginTimeout)
	defer cancel()
	conn, err := db.Conn(bounded)
	if err != nil && bounded.Err() == nil && !pgerr.Has[*pgconn.ConnectError](err) {
		return maybeHookError{failDB(ctx, db, err)}
	}
	if err != nil {
		return failDB(ctx, db, err)
	}
	defer func() { _ = conn.Close() }() // returns the connection to db's pool
	var a account
	if err := conn.Raw(func(raw any) error { a.conf = configOf(raw); return nil }); err != nil {
		return failDB(ctx, db, err)
	}
	if a.conf == nil {
		return fmt.Errorf(`%w: postgres: db uses the driver %T: import github.com/jackc/pgx/v5/stdlib and use sql.Open("pgx", DSN), `+
			"or pass the DSN to pgstore.Open", store.ErrInvalid, l.db.Driver())
	}
	if err := conn.QueryRowContext(bounded, "SHOW role", pgx.QueryExecModeExec).Scan(&a.role); err != nil { // this mode works through a pooler
		return failDB(ctx, db, err)
	}
	a.follow = dsn.Following(a.conf)
	l.latest.Store(&a)
	return nil
}

// configOf returns the settings of a driver's connection, or nil if it is not a pgx connection.
func configOf(raw any) *pgx.ConnConfig {
	switch c := raw.(type) {
	case interface{ Conn() *pgx.Conn }:
		return c.Conn().Config()
	case interface{ Raw() driver.Conn }: // a wrapper for tracing
		return configOf(c.Raw())
	}
	return nil
}

// renew learns the current credentials by opening a new connection with db's connector. It avoids db's pool if it can, because the pool may
// be full, and the program cannot replace a pooled connection while its password is wrong.
func (l *lender) renew(ctx context.Context) error {
	ctx = withValues(ctx, l.opening)
	connector, ok := handle.Connector(l.db)
	if !ok {
		return l.learn(ctx, l.db)
	}
	own := handle.OpenDB(connector)
	defer func() { _ = own.Close() }() // nothing was written, so the error doesn't matter
	return l.learn(ctx, own)
}

// failDB translates the error of a failed attempt to borrow a connection from db.
func failDB(ctx context.Context, db *sql.DB, err error) error {
	now := db.Stats()
	if errors.Is(err, context.DeadlineExceeded) && now.MaxOpenConnections > 0 && now.InUse >= now.MaxOpenConnections {
		return fmt.Errorf("%w: postgres: all connections of db are in use, and the store needs one for a moment: raise SetMaxOpenConns: %w",
			store.ErrUnavailable, err)
	}
	unopened := Store{ctx: ctx, schema: DefaultSchema}
	return unopened.fail(ctx, err)
}
