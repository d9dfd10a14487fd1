//go:build unix

package pgstore

import (
	"context"
	"database/sql"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/store"
)

// countingPool returns a pool, and the number of its attempts to connect.
func countingPool(t *testing.T, url string) (*pgxpool.Pool, *atomic.Int64) {
	t.Helper()
	conf, err := pgxpool.ParseConfig(url)
	must(t, err)
	dials, dial := new(atomic.Int64), conf.ConnConfig.DialFunc
	conf.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		dials.Add(1)
		return dial(ctx, network, address)
	}
	pool, err := pgxpool.NewWithConfig(t.Context(), conf)
	must(t, err)
	t.Cleanup(pool.Close)
	return pool, dials
}

func TestAFencedTransactionWaitsOutARestart(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	server := pgtest.New(t)
	url := server.URL("postgres")
	st := open(t, url, Options{})
	pool, _ := countingPool(t, url)
	single, _ := ledger(t, url)
	db, err := sql.Open("pgx", url)
	must(t, err)
	defer func() { _ = db.Close() }()
	m, err := tenure.Join(ctx, st, tenure.Options{TTL: time.Hour})
	must(t, err)
	defer func() { _ = m.Close() }()

	must(t, m.Lead(ctx, "x", func(ctx context.Context, term tenure.Term) error {
		var calls atomic.Int64
		count := func(pgx.Tx) error {
			calls.Add(1)
			return ctx.Err()
		}
		err := st.Tx(ctx, pool, term, func(tx pgx.Tx) error { return errors.Join(count(tx), server.Shutdown(ctx)) })
		if !errors.Is(err, store.ErrUnavailable) || calls.Load() != 1 {
			t.Errorf("a failed commit: %v after %d calls", err, calls.Load())
		}
		if err := st.Tx(ctx, single, term, count); err == nil || ctx.Err() != nil {
			t.Errorf("a single connection never recovers, but: %v", err)
		}
		var errs [4]error
		var all sync.WaitGroup
		all.Go(func() { errs[0] = st.Tx(ctx, pool, term, count) })
		all.Go(func() { errs[1] = st.TxSQL(ctx, db, term, func(*sql.Tx) error { return count(nil) }) })
		errs[2] = server.Run(ctx)
		all.Wait()
		const demote = "SET default_transaction_read_only = on" // as a connection to a former primary
		errs[3] = errors.Join(
			st.Tx(ctx, pool, term, func(tx pgx.Tx) error { _, err := tx.Exec(ctx, demote); return err }),
			st.TxSQL(ctx, db, term, func(tx *sql.Tx) error { _, err := tx.ExecContext(ctx, demote); return err }),
			st.Tx(ctx, pool, term, count), st.TxSQL(ctx, db, term, func(*sql.Tx) error { return count(nil) }))
		misled, _ := countingPool(t, "host="+t.TempDir())
		if err := st.Tx(ctx, misled, term, count); err == nil || ctx.Err() != nil || calls.Load() != 5 {
			t.Errorf("a pool with a wrong address: %v; %d calls in all", err, calls.Load())
		}
		return errors.Join(errs[:]...)
	}, tenure.LeadOptions{}))
}

func TestAReadOnlyServerGetsFewLoginsAndIsUsedAtOnceAfterwards(t *testing.T) {
	t.Parallel()
	server := pgtest.New(t)
	pool, dials := countingPool(t, server.URL("postgres"))
	st, err := New(t.Context(), pool, Options{})
	must(t, err)
	defer func() { _ = st.Close() }()
	write := func() error {
		_, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("a", nil, store.NoLease)}})
		return err
	}
	readOnly := func(value string) {
		_, err := server.SQL(t.Context(), "ALTER SYSTEM SET default_transaction_read_only = "+value, "SELECT pg_reload_conf()")
		must(t, err)
		for shown := ""; strings.TrimSpace(shown) != value; must(t, err) {
			shown, err = server.SQL(t.Context(), "SHOW default_transaction_read_only")
		}
	}
	readOnly("on")
	const requests = 300
	for range requests {
		if err := write(); !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), "standby") {
			t.Fatal(err)
		}
	}
	if n := dials.Load(); n > requests/2 {
		t.Errorf("%d connections for %d requests", n, requests)
	}
	readOnly("off")
	must(t, write())
}
