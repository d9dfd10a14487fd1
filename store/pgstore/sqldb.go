package pgstore

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/store"
)

// FromDB opens the store in the database of db, which GORM, sqlx and ent also have. It returns the same errors as [Open]. db must use
// the driver github.com/jackc/pgx/v5/stdlib; another one is refused with [store.ErrInvalid].
//
// The store borrows a connection for a moment, and opens connections of its own with the same settings and role. So a heartbeat
// never waits for the program's queries. Whenever the server refuses the credentials, the store lets db log in, and takes those that
// the hook BeforeConnect has set. Close leaves db open.
//
// If db comes from stdlib.OpenDBFromPool, the hooks belong to that pool: give it to [New].
func FromDB(ctx context.Context, db *sql.DB, opts Options) (*Store, error) {
	if db == nil {
		return nil, fmt.Errorf("%w: postgres: db is nil: pass the result of sql.Open, or call OpenURL", store.ErrInvalid)
	}
	l := &lender{db: db}
	if err := l.learn(ctx); err != nil {
		return nil, err
	}
	conf, err := pgxpool.ParseConfig("") // pgx takes no other Config
	if err != nil {
		return nil, fmt.Errorf("%w: postgres: %s", store.ErrInvalid, withoutSecrets(err))
	}
	conf.ConnConfig, conf.BeforeConnect = l.latest.Load().conf.Copy(), l.apply
	if validate := conf.ConnConfig.ValidateConnect; validate != nil && !opts.ReadOnly {
		conf.ConnConfig.ValidateConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
			if err := validate(ctx, conn); err != nil && !has[*pgconn.NotPreferredError](err) { // the program may prefer a standby
				return err
			}
			return onPrimary(ctx, conn)
		}
	}
	notePoolers(conf, !opts.ReadOnly)
	opts.lender = l
	return newStore(ctx, conf, opts)
}

// lender learns from the connections of a program's DB how to log in. Package sql gives no access to the connector, which has the hooks.
type lender struct {
	db     *sql.DB
	latest atomic.Pointer[account]
}

// account is how a connection of the program has logged in.
type account struct {
	conf *pgx.ConnConfig
	role string // after SET ROLE, or "none"
}

// apply puts the latest account into the settings of one login.
func (l *lender) apply(_ context.Context, c *pgx.ConnConfig) error {
	a := l.latest.Load()
	now := a.conf.Config.Copy()
	c.User, c.Password = now.User, now.Password
	setServers(&c.Config, servers(now))
	if a.role != "none" {
		c.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
			if now.AfterConnect != nil {
				if err := now.AfterConnect(ctx, conn); err != nil {
					return err
				}
			}
			return conn.Exec(ctx, "SET ROLE "+pgx.Identifier{a.role}.Sanitize()).Close()
		}
	}
	return nil
}

// learn takes the account of the next connection that db lends.
func (l *lender) learn(ctx context.Context) error {
	bounded, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	conn, err := l.db.Conn(bounded)
	if err != nil {
		return l.fail(ctx, err)
	}
	defer func() { _ = conn.Close() }() // it returns to db
	var a account
	if err := conn.Raw(func(raw any) error { a.conf = configOf(raw); return nil }); err != nil {
		return l.fail(ctx, err)
	}
	if a.conf == nil {
		return fmt.Errorf(`%w: postgres: db has the driver %T: import github.com/jackc/pgx/v5/stdlib and use sql.Open("pgx", DSN), `+
			"or give the DSN to pgstore.Open", store.ErrInvalid, l.db.Driver())
	}
	if err := conn.QueryRowContext(bounded, "SHOW role", pgx.QueryExecModeExec).Scan(&a.role); err != nil { // the mode passes a pooler
		return l.fail(ctx, err)
	}
	l.latest.Store(&a)
	return nil
}

// configOf returns the settings of a driver's connection, or nil if it is not one of pgx.
func configOf(raw any) *pgx.ConnConfig {
	switch c := raw.(type) {
	case interface{ Conn() *pgx.Conn }:
		return c.Conn().Config()
	case interface{ Raw() driver.Conn }: // a wrapper for tracing
		return configOf(c.Raw())
	}
	return nil
}

// renew makes db log in, and learns that account. It only holds the idle connections aside, because the program cannot replace them
// if its password is wrong. It closes one if db has no room for another.
func (l *lender) renew(ctx context.Context) error {
	bounded, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	for range l.db.Stats().Idle + 1 {
		if l.db.Stats().Idle == 0 && !l.full() {
			break
		}
		conn, err := l.db.Conn(bounded)
		if err != nil {
			return l.fail(ctx, err)
		}
		defer func() { _ = conn.Close() }() // it returns to db after learn
		if l.full() {
			_ = conn.Raw(func(any) error { return driver.ErrBadConn }) // db closes it
			break
		}
	}
	return l.learn(ctx)
}

// full reports whether all connections that db may have are in use.
func (l *lender) full() bool {
	now := l.db.Stats()
	return now.MaxOpenConnections > 0 && now.InUse >= now.MaxOpenConnections
}

// fail explains why db has lent no connection.
func (l *lender) fail(ctx context.Context, err error) error {
	if errors.Is(err, context.DeadlineExceeded) && l.full() {
		return fmt.Errorf("%w: postgres: all connections of db are in use, and the store needs one for a moment: raise SetMaxOpenConns: %w",
			store.ErrUnavailable, err)
	}
	unopened := Store{ctx: ctx, schema: DefaultSchema}
	return unopened.failLogin(ctx, err)
}

// withAccount calls login, and again with a new account if the server refuses the credentials. l may be nil.
func withAccount[C any](ctx context.Context, l *lender, login func(context.Context) (C, error)) (C, error) {
	const renewals = 3 // a busy db may lend an old connection instead of a new one
	for try := 0; ; try++ {
		conn, err := login(ctx)
		if l == nil || !badCredentials(err) || try == renewals {
			return conn, err
		}
		if failure := l.renew(ctx); errors.Is(failure, store.ErrDenied) {
			return conn, err
		} else if failure != nil {
			return conn, failure
		}
	}
}

func badCredentials(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return false
	}
	_, kind := refusedLogin(e)
	return strings.HasPrefix(e.Code, "28") || errors.Is(kind, store.ErrDenied)
}
