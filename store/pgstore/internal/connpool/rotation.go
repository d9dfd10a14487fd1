package connpool

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore/internal/dsn"
	"github.com/tenure-go/tenure/store/pgstore/internal/pgerr"
)

// The settings and the server never change at the same moment. This file has the second attempts that bridge the gap.

// identityKey is the key of a context for an identity that replaces that of the settings.
type identityKey struct{}

// identify gives one login the identity of ctx, if that has one. It remembers the identity that the server accepts.
func (p *Pool) identify(ctx context.Context, conf *pgconn.Config) {
	if id, ok := ctx.Value(identityKey{}).(*dsn.Identity); ok {
		conf.User, conf.Password = id.User, id.Password
	}
	id, after := dsn.IdentityOf(conf), conf.AfterConnect
	conf.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		p.accepted.Store(&id)
		if after == nil {
			return nil
		}
		return after(ctx, conn)
	}
}

// withAccount calls login. After a refusal it tries the last accepted identity, because a file may have changed before the server.
// Then it tries a new account of the program's DB.
func withAccount[C any](ctx context.Context, p *Pool, login func(context.Context) (C, error)) (C, error) {
	conn, err := login(ctx)
	refused, ok := errors.AsType[*pgconn.ConnectError](err)
	if !ok || !slices.ContainsFunc(pgerr.OfEachHost(err), pgerr.BadCredentials) {
		return conn, err
	}
	if last := p.accepted.Load(); last != nil && *last != dsn.IdentityOf(refused.Config) {
		if conn, err := login(context.WithValue(ctx, identityKey{}, last)); err == nil {
			return conn, nil
		}
	}
	if p.renewAccount == nil {
		return conn, err
	}
	if failure := p.renewAccount(ctx); errors.Is(failure, store.ErrDenied) {
		return conn, err
	} else if failure != nil {
		return conn, failure
	}
	return login(ctx)
}

// reloginPause limits the logins of a user that lacks a right.
const reloginPause = 2 * time.Second

// Relogin replaces the connections after a statement has lacked a right. They outlive the rights of their user, and even the user,
// while the settings may name another one. It reports whether they were replaced after the statement was sent.
func (p *Pool) Relogin(ctx context.Context, sent time.Time) bool {
	p.mu.Lock()
	last := p.reloggedIn
	due := sent.Sub(last) > reloginPause
	if due {
		p.reloggedIn = time.Now()
	}
	p.mu.Unlock()
	if !due {
		return last.After(sent)
	}
	if p.renewAccount != nil {
		_ = p.renewAccount(ctx) // the last account stays
	}
	p.Retire()
	return true
}
