//go:build unix

package pgstore

import (
	"context"
	"errors"
	"net/url"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/pgstore/internal/pgerr"
)

// writers is the number of overlapping transactions in tests and benchmarks.
const writers = 32

// ungatedLimitSQL sets the timeouts of a transaction that is fenced without the gates.
const ungatedLimitSQL = `SELECT bool_and(set_config(name, (CASE WHEN setting::bigint BETWEEN 1 AND $1 THEN setting::bigint ELSE $1 END)::text, true) IS NOT NULL)
	FROM pg_settings WHERE name IN ('idle_in_transaction_session_timeout', 'statement_timeout', 'transaction_timeout')`

// fencer is the type of Store.Fence.
type fencer func(s *Store, ctx context.Context, tx pgx.Tx, guard store.Cond, until time.Time) error

func ungatedFence(s *Store, ctx context.Context, tx pgx.Tx, guard store.Cond, until time.Time) error { //nolint:revive // the order of a method
	if _, err := tx.Exec(ctx, ungatedLimitSQL, pgx.QueryExecModeExec, time.Until(until).Milliseconds()); err != nil {
		return err
	}
	revision := int64(revisions.Own(s.revisionStore, guard).Revision)
	return tx.QueryRow(ctx, ungatedFenceSQL, pgx.QueryExecModeExec, []byte(guard.Key), revision).Scan(new(bool))
}

// calledFence is the fence of Store.Tx.
func calledFence(s *Store, ctx context.Context, tx pgx.Tx, guard store.Cond, until time.Time) error { //nolint:revive // the order of a method
	return s.callFence(guard, until, func(call string) error {
		_, err := tx.Exec(ctx, call)
		return err
	})
}

// userPool returns a program's pool with room for all writers. It also works behind a pooler.
func userPool(t testing.TB, address string) *pgxpool.Pool {
	t.Helper()
	conf, err := pgxpool.ParseConfig(address)
	testenv.Check(t, err)
	conf.MaxConns, conf.ConnConfig.DefaultQueryExecMode = writers+1, pgx.QueryExecModeExec
	pool, err := pgxpool.NewWithConfig(t.Context(), conf)
	testenv.Check(t, err)
	t.Cleanup(pool.Close)
	return pool
}

// serializable returns the URL of a database in which that is the default isolation.
func serializable(t *testing.T) string {
	t.Helper()
	address := newDatabase(t)
	u, err := url.Parse(address)
	testenv.Check(t, err)
	administer(t, address, "ALTER DATABASE "+u.Path[1:]+" SET default_transaction_isolation = serializable")
	return address
}

// keepBusy calls write in n goroutines, in each until it fails. It returns when all have written, with a function that waits for their end.
func keepBusy(t testing.TB, n int, write func() error) (wait func()) {
	t.Helper()
	var begun, running sync.WaitGroup
	begun.Add(n)
	for range n {
		running.Go(func() {
			err := write()
			begun.Done()
			if err != nil {
				t.Errorf("the first transaction: %v", err)
			}
			for err == nil {
				err = write()
			}
		})
	}
	t.Cleanup(running.Wait)
	begun.Wait()
	return running.Wait
}

// The writers heed only the fence, and the seat is never without a transaction unless new ones wait.
func TestAChangeOfTheSeatGetsThroughOverlappingTransactions(t *testing.T) {
	t.Parallel()
	direct := func(t *testing.T) string { return newDatabase(t) }
	for name, c := range map[string]struct {
		change   string
		database func(*testing.T) string
		fence    fencer
		writers  int
	}{
		"depose":                 {"depose", direct, (*Store).Fence, writers},
		"hand-over":              {"resign", direct, (*Store).Fence, 8},
		"revocation":             {"revoke", direct, (*Store).Fence, 8},
		"depose behind a pooler": {"depose", pooled, (*Store).Fence, 8},
		"depose, serializable":   {"depose", serializable, (*Store).Fence, 8},
		"depose, function":       {"depose", direct, calledFence, 8},
		"revocation, function":   {"revoke", direct, calledFence, 8},
		"depose without gates":   {"depose", direct, ungatedFence, 8},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
			defer cancel()
			address := c.database(t)
			st, other, pool := open(t, address, Options{}), open(t, address, Options{}), userPool(t, address)
			l := campaign(t, st, "a", "x")
			var changed atomic.Bool
			wait := keepBusy(t, c.writers, func() error {
				late := changed.Load()
				err := pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
					if err := c.fence(st, ctx, tx, l.Guard().Cond(), time.Now().Add(time.Hour)); err != nil {
						return err
					}
					_, err := tx.Exec(ctx, "SELECT pg_sleep(0.05 + random() / 10)")
					return err
				})
				if late && err == nil {
					t.Error("a transaction has begun after the change, and has committed")
				}
				if pgerr.HasCode(err, "57P01") {
					t.Error("the backend of a live leader was terminated")
				}
				return err
			})
			switch c.change {
			case "depose":
				testenv.Check(t, tenure.NewView(other, "x").Depose(ctx, l.Token(), tenure.Reason{}))
			case "resign":
				testenv.Check(t, l.Resign(ctx))
			case "revoke":
				seat, err := other.List(ctx, store.Keys(l.Guard().Key))
				testenv.Check(t, err)
				testenv.Check(t, other.Revoke(ctx, seat.Entries[0].Lease))
			}
			changed.Store(true)
			wait()
			testenv.Check(t, ctx.Err())
		})
	}
}

// A change that waits at the gate of one term delays no transaction of the member's other terms.
func TestAWaitingChangeDelaysOnlyItsOwnTerm(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), newDatabase(t)
	st, pool := open(t, address, Options{}), userPool(t, address)
	m, err := tenure.Join(ctx, st, tenure.Options{TTL: time.Hour})
	testenv.Check(t, err)
	defer func() { _ = m.Close() }()
	x, err1 := m.Campaign(ctx, "x", tenure.CampaignOptions{})
	y, err2 := m.Campaign(ctx, "y", tenure.CampaignOptions{})
	testenv.Check(t, errors.Join(err1, err2))
	deleted := make(chan error, 1)
	testenv.Check(t, st.Tx(ctx, pool, x, func(pgx.Tx) error {
		go func() {
			_, err := st.Commit(ctx, store.Tx{Then: []store.Op{store.Delete(x.Guard().Key)}})
			deleted <- err
		}()
		testenv.Eventually(t, "the change waits", func() bool {
			return exec1(t, address, "SELECT count(*)::text FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'advisory'") == "1"
		})
		return st.Tx(ctx, pool, y, func(pgx.Tx) error { return nil })
	}))
	testenv.Check(t, <-deleted)
}
