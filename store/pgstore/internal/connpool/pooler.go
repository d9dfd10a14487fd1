package connpool

import (
	"context"
	"errors"
	"strconv"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/store/pgstore/internal/dsn"
)

// A transaction pooler gives each transaction another session of the server, so prepared statements and LISTEN do not work.
// A pooler must route requests to cancel a statement. So it tells the client a process ID of its own at the login, and the
// store compares that ID with the one that the server reports. Session poolers and some proxies look the same.

// Keys in the custom data of a connection.
const (
	proxiedKey    = "tenure: proxied"    // the connection may end at a pooler
	unpreparedKey = "tenure: unprepared" // it prepares no statements
)

// IsProxied reports whether a connection may end at a pooler.
func IsProxied(conn *pgconn.PgConn) bool { return conn.CustomData()[proxiedKey] != nil }

// NotePoolers makes a pool notice a pooler. The pool then drops that first connection, because pgx cannot change its mode, and the
// later ones prepare no statements. With primary, a login also refuses a server that cannot be written to.
func NotePoolers(conf *pgxpool.Config, primary bool) {
	var seen atomic.Bool
	before := conf.BeforeConnect
	conf.BeforeConnect = func(ctx context.Context, c *pgx.ConnConfig) error {
		if before != nil {
			if err := before(ctx, c); err != nil {
				return err
			}
		}
		if seen.Load() {
			dsn.PrepareNothing(c)
		}
		validate, unprepared := c.ValidateConnect, !dsn.Prepares(c)
		c.ValidateConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
			proxied, readOnly, err := inspect(ctx, conn)
			if err != nil {
				return err
			}
			if proxied {
				conn.CustomData()[proxiedKey] = true
				seen.Store(true)
			}
			if unprepared {
				conn.CustomData()[unpreparedKey] = true
			}
			switch {
			case validate != nil:
				return validate(ctx, conn)
			case primary && readOnly:
				return OnPrimary(ctx, conn)
			}
			return nil
		}
		return nil
	}
}

// suitsPooler is false for a connection that would prepare statements behind a pooler.
func suitsPooler(conn *pgconn.PgConn) bool {
	return !IsProxied(conn) || conn.CustomData()[unpreparedKey] != nil
}

// ForPrimary must begin each statement. Pgpool-II would otherwise send reads to a standby, which lags. Nothing shows Pgpool at a login.
const ForPrimary = "/*NO LOAD BALANCE*/ "

// inspect asks in one round trip what a new connection leads to.
func inspect(ctx context.Context, conn *pgconn.PgConn) (proxied, readOnly bool, err error) {
	row, err := onlyRow(ctx, conn, 2, "SELECT pg_backend_pid(), current_setting('transaction_read_only')")
	if err != nil {
		return false, false, err
	}
	return string(row[0]) != strconv.FormatUint(uint64(conn.PID()), 10), string(row[1]) == "on", nil
}

// onlyRow returns the row of a statement that runs during a login.
func onlyRow(ctx context.Context, conn *pgconn.PgConn, columns int, sql string) ([][]byte, error) {
	results, err := conn.Exec(ctx, ForPrimary+sql).ReadAll()
	if err != nil {
		return nil, err
	}
	if len(results) != 1 || len(results[0].Rows) != 1 || len(results[0].Rows[0]) != columns {
		return nil, errors.New("the server does not answer as PostgreSQL does")
	}
	return results[0].Rows[0], nil
}
