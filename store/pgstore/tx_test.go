//go:build unix

package pgstore

import (
	"context"
	"database/sql"
	"errors"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// The leader's watch is silent and its next heartbeat is far away, so only the fence can tell it that its seat is gone.
func TestALeaderThatTheFenceRefusesCampaignsAgain(t *testing.T) {
	t.Parallel()
	for _, client := range []string{"pgx", "pgxpool", "database/sql"} {
		t.Run(client, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
			defer cancel()
			url := newDatabase(t)
			conn, read := ledger(t, url)
			db, err := sql.Open("pgx", url)
			testenv.Check(t, err)
			defer func() { _ = db.Close() }()
			st := open(t, url, Options{})
			handle := map[string]beginner{"pgx": conn, "pgxpool": userPool(t, url)}[client]
			write := func(term tenure.Term, line string, result error) error {
				if handle != nil {
					return st.Tx(ctx, handle, term, func(tx pgx.Tx) error {
						_, err := tx.Exec(ctx, "INSERT INTO ledger VALUES ($1)", line)
						return errors.Join(err, result)
					})
				}
				return st.TxSQL(ctx, db, term, func(tx *sql.Tx) error {
					_, err := tx.ExecContext(ctx, "INSERT INTO ledger VALUES ($1)", line)
					return errors.Join(err, result)
				})
			}
			wire := faultstore.New(store.Sub(st, "sub/"))
			wire.Inject(faultstore.Fault{Kind: faultstore.Stall})
			m, err := tenure.Join(ctx, wire, tenure.Options{TTL: time.Hour})
			testenv.Check(t, err)
			defer func() { _ = m.Close() }()

			terms, failed := 0, errors.New("the work has failed")
			testenv.Check(t, m.Lead(ctx, "x", func(ctx context.Context, term tenure.Term) error {
				if terms++; terms == 2 {
					return write(term, "second", nil)
				}
				if err := write(term, "failed", failed); !errors.Is(err, failed) {
					t.Errorf("a failed transaction returns %v", err)
				}
				if err := write(term, "first", nil); err != nil {
					return err
				}
				if _, err := st.Commit(ctx, store.Tx{Then: []store.Op{store.Delete("sub/leaders/x")}}); err != nil {
					return err
				}
				err := write(term, "late", nil)
				if !errors.Is(err, store.ErrConflict) || !errors.Is(err, tenure.ErrLost) {
					t.Errorf("a late transaction returns %v", err)
				}
				return err
			}, tenure.LeadOptions{}))
			if got := read(); got != "first second" {
				t.Errorf("the table has %q", got)
			}
		})
	}
}

func TestTheFenceEndsTheTermOfAShard(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	url := newDatabase(t)
	conn, read := ledger(t, url)
	st := open(t, url, Options{})
	wire := faultstore.New(store.Sub(st, "sub/"))
	m, err := tenure.Join(ctx, wire, tenure.Options{TTL: time.Hour})
	testenv.Check(t, err)
	defer func() { _ = m.Close() }()

	var late error
	_ = shard.Run(ctx, m, "x", shard.Options{Count: 1}, func(ctx context.Context, term *shard.Term) error { // ends with cancel
		defer cancel()
		defer wire.Inject(faultstore.Fault{Kind: faultstore.Stall})() // only the fence can tell that the seat is gone
		write := func(line string) error {
			return st.Tx(context.WithoutCancel(ctx), conn, term, func(tx pgx.Tx) error {
				_, err := tx.Exec(ctx, "INSERT INTO ledger VALUES ($1)", line)
				return err
			})
		}
		if late = write("first"); late == nil {
			_, late = st.Commit(ctx, store.Tx{Then: []store.Op{store.Delete(term.Guard().Key)}})
		}
		if late == nil {
			late = write("late")
		}
		return nil
	})
	if got := read(); got != "first" || !errors.Is(late, store.ErrConflict) || !errors.Is(late, tenure.ErrDispossessed) {
		t.Errorf("the table has %q, and a late transaction returns %v", got, late)
	}
}

func TestATransactionInAnotherDatabaseIsRefused(t *testing.T) {
	t.Parallel()
	st, other := open(t, newDatabase(t), Options{}), newDatabase(t)
	conn, _ := ledger(t, other) // it has a store, too
	l := campaign(t, st, "a", "x")
	err := st.Tx(t.Context(), conn, l, func(pgx.Tx) error { return errors.New("the function was called") })
	if !errors.Is(err, store.ErrInvalid) || !l.Held() {
		t.Errorf("got %v; the term is held: %v", err, l.Held())
	}
}

func TestATransactionSavesACheckpointUntilTheWorkHasReturned(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	conn, read := ledger(t, url)
	st := open(t, url, Options{})
	m, err := tenure.Join(t.Context(), st, tenure.Options{TTL: time.Hour})
	testenv.Check(t, err)
	defer func() { _ = m.Close() }()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var write func(line string) error
	_ = m.Lead(ctx, "x", func(ctx context.Context, term tenure.Term) error { // ends with stop
		write = func(line string) error {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), testenv.Patience)
			defer cancel()
			return st.Tx(ctx, conn, term, func(tx pgx.Tx) error {
				_, err := tx.Exec(ctx, "INSERT INTO ledger VALUES ($1)", line)
				return err
			})
		}
		stop()
		<-term.Context().Done()
		return write("checkpoint")
	}, tenure.LeadOptions{})
	testenv.Check(t, m.Close())
	if late := write("late"); read() != "checkpoint" || !errors.Is(late, store.ErrConflict) {
		t.Errorf("the table has %q, and a late transaction returns %v", read(), late)
	}
}
