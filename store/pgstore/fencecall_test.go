//go:build unix

package pgstore

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

type beginner interface {
	Begin(context.Context) (pgx.Tx, error)
}

type queryCounter struct{ atomic.Int64 }

func (c *queryCounter) TraceQueryStart(ctx context.Context, _ *pgx.Conn, _ pgx.TraceQueryStartData) context.Context {
	c.Add(1)
	return ctx
}

func (*queryCounter) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData) {}

// wantRoundTrips checks the cost of an empty transaction.
func wantRoundTrips(t *testing.T, address string, opts Options, want int64) {
	t.Helper()
	var sent queryCounter
	conf := userPool(t, address).Config()
	conf.ConnConfig.Tracer = &sent
	pool, err := pgxpool.NewWithConfig(t.Context(), conf)
	testenv.Check(t, err)
	defer pool.Close()
	st := open(t, address, opts)
	l := campaign(t, st, "", `it's\$1`)
	testenv.Check(t, st.Tx(t.Context(), pool, l, func(pgx.Tx) error { return nil }))
	testenv.Check(t, l.Resign(t.Context()))
	if sent.Load() != want {
		t.Errorf("a transaction takes %d round trips, want %d", sent.Load(), want)
	}
}

func TestTheFenceTravelsWithBegin(t *testing.T) {
	t.Parallel()
	wantRoundTrips(t, pooled(t), Options{Schema: `it's "$1" %d`}, 2)
}

func TestTheOwnerAddsTheFenceFunctionForAllUsers(t *testing.T) {
	t.Parallel()
	address := newDatabase(t)
	role, its := newRole(t, address)
	administer(t, address, "ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;"+
		Schema(DefaultSchema)+"DROP FUNCTION tenure.fence_1;"+grantsFor(role))
	wantRoundTrips(t, its, Options{}, 4)
	wantRoundTrips(t, address, Options{}, 2)
	wantRoundTrips(t, its, Options{}, 2)
}

func TestTransactionsGoOnWhenTheFenceFunctionIsLost(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), newDatabase(t)
	role, its := newRole(t, address)
	l := campaign(t, open(t, address, Options{}), "a", "x")
	pool := userPool(t, its)
	conn, err := pool.Acquire(ctx)
	testenv.Check(t, err)
	defer conn.Release()
	db, err := sql.Open("pgx", its)
	testenv.Check(t, err)
	defer func() { _ = db.Close() }()
	administer(t, address, grantsFor(role))
	for _, loss := range []string{"DROP FUNCTION tenure.fence_1", "REVOKE EXECUTE ON FUNCTION tenure.fence_1 FROM PUBLIC"} {
		a, b, c := open(t, address, Options{}), open(t, address, Options{}), open(t, address, Options{})
		for _, st := range []*Store{a, b, c} {
			put(t, st, "k") // it learns the base of the revisions
		}
		administer(t, address, loss)
		var free []string
		look := func() {
			free = append(free, exec1(t, address, "SELECT tenure.free_1('{leaders/x}')::text"))
		}
		testenv.Check(t, errors.Join(
			a.Tx(ctx, pool, l, func(pgx.Tx) error { look(); return nil }),
			b.Tx(ctx, conn, l, func(pgx.Tx) error { look(); return nil }),
			c.TxSQL(ctx, db, l, func(*sql.Tx) error { look(); return nil })))
		if got := strings.Join(free, " "); got != "false false false" || a.callsFence() {
			t.Errorf("after %s, the seat was free: %s; the store calls the function again: %v", loss, got, a.callsFence())
		}
	}
}

func TestBothFormsOfTheFenceSetOnlyTheLimits(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), newDatabase(t)
	st := open(t, address, Options{})
	guard := campaign(t, st, "a", "x").Guard().Cond()
	const settings = `SELECT concat_ws(' ', current_setting('statement_timeout'), current_setting('idle_in_transaction_session_timeout'),
		current_setting('lock_timeout'), current_setting('enable_seqscan'), current_setting('plan_cache_mode'))`
	for own, want := range map[string]string{
		"": "2147483647ms 2147483647ms 0 on auto",
		"&statement_timeout=1d&lock_timeout=5min": "1d 2147483647ms 5min on auto",
	} {
		pool := userPool(t, address+own)
		for i, fence := range []fencer{(*Store).Fence, calledFence} {
			var before, within, after string
			testenv.Check(t, pool.QueryRow(ctx, settings).Scan(&before))
			testenv.Check(t, pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
				return errors.Join(fence(st, ctx, tx, guard, time.Now().AddDate(1, 0, 0)), tx.QueryRow(ctx, settings).Scan(&within))
			}))
			testenv.Check(t, pool.QueryRow(ctx, settings).Scan(&after))
			if within != want || after != before {
				t.Errorf("form %d: the settings are %q, then %q, then %q; want %q in the transaction", i, before, within, after, want)
			}
		}
	}
}

// The snapshot of the fence is older than the change, and still shows the seat.
func TestAFenceThatWaitsBehindAChangeIsRefusedAtEveryIsolationLevel(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	address := newDatabase(t)
	st := open(t, address, Options{})
	for _, level := range []string{"read%20committed", "repeatable%20read", "serializable"} {
		l, pool := campaign(t, st, "", level), userPool(t, address+"&default_transaction_isolation="+level)
		waiting := func(n string) {
			testenv.Eventually(t, n+" wait at the gate", func() bool {
				return exec1(t, address, "SELECT count(*)::text FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'advisory'") == n
			})
		}
		changed, late := make(chan error, 1), make(chan error, 1)
		var called atomic.Bool
		testenv.Check(t, st.Tx(ctx, pool, l, func(pgx.Tx) error {
			go func() {
				_, err := st.Commit(ctx, store.Tx{Then: []store.Op{store.Put(l.Guard().Key, nil, store.NoLease)}})
				changed <- err
			}()
			waiting("1")
			go func() { late <- st.Tx(ctx, pool, l, func(pgx.Tx) error { called.Store(true); return nil }) }()
			waiting("2")
			return nil
		}))
		testenv.Check(t, <-changed)
		if err := <-late; !errors.Is(err, store.ErrConflict) || called.Load() {
			t.Errorf("%s: got %v; the function was called: %v", level, err, called.Load())
		}
	}
}

func TestTheLimitEndsTheWaitOfTheFenceFunction(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	address := newDatabase(t)
	st, pool := open(t, address, Options{}), userPool(t, address)
	guard := campaign(t, st, "a", "x").Guard().Cond()
	testenv.Check(t, pgx.BeginFunc(ctx, pool, func(holder pgx.Tx) error {
		_, err := holder.Exec(ctx, "SELECT FROM tenure.entries FOR UPDATE")
		testenv.Check(t, err)
		err = pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error { return calledFence(st, ctx, tx, guard, time.Now().Add(100*time.Millisecond)) })
		if err == nil || ctx.Err() != nil {
			t.Errorf("got %v, want the end of the limit", err)
		}
		return nil
	}))
}
