package pgstore

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/store/internal/newer"
)

// This file evens out the versions of pgx, so that a program can keep the one that it has.

// pingAfter makes a pool check a connection that has been idle for so long. The check takes at most limit, unless conf has its own.
func pingAfter(conf *pgxpool.Config, idle, limit time.Duration) {
	timeout, limited := newer.Field[time.Duration](conf, "PingTimeout"), newer.Has(conf, "PingTimeout") // since 5.8
	*timeout = cmp.Or(*timeout, limit)
	conf.ShouldPing = func(ctx context.Context, p pgxpool.ShouldPingParams) bool {
		if due := p.IdleDuration > idle; !due || limited {
			return due
		}
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		return p.Conn.Ping(ctx) != nil // a timeout closes the connection, so the pool's own ping fails at once
	}
}

// closeOnce keeps pgx from closing a connection twice, which panics before 5.9. PgBouncer can send two fatal errors together.
func closeOnce(c *pgconn.Config) {
	if keep := c.OnPgError; keep != nil {
		c.OnPgError = func(conn *pgconn.PgConn, err *pgconn.PgError) bool { return conn.IsClosed() || keep(conn, err) }
	}
}

// connClosed is errors.Is for pgconn.ErrConnClosed, which has had its name since 5.10.
func connClosed(err error) bool {
	if err == nil {
		return false
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return slices.ContainsFunc(joined.Unwrap(), connClosed)
	}
	return err.Error() == "conn closed" || connClosed(errors.Unwrap(err))
}
