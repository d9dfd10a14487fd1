package pgstore

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore/internal/connpool"
)

// Tx calls fn in a transaction that commits only while the term t is current. db is your own pool or connection, and must point to the
// store's database:
//
//	err := st.Tx(ctx, pool, t, func(tx pgx.Tx) error {
//		_, err := tx.Exec(ctx, "UPDATE accounts ...")
//		return err
//	})
//
// Tx commits if fn returns nil, and rolls back otherwise. If the term has been lost or released, Tx does not call fn, and the term also
// ends in this process. The error then wraps [store.ErrConflict] and the cause of the term's end. Return it from the function that you
// passed to [tenure.Lead], which then campaigns again.
//
// After a clean end, such as a shutdown or a transfer, the term stays current in the database until that function has returned, so it can
// still save a checkpoint with Tx. Its own context has ended by then, so pass one from [context.WithoutCancel], with a timeout.
//
// If the database is unreachable and db is a pool, Tx waits until the database is back, or until the term or ctx ends. It calls fn at most
// once. So if an outage begins during fn or the commit, Tx returns [store.ErrUnavailable], and the commit may have happened.
//
// No other member can be elected while the transaction is open. So Tx limits each statement, and each pause between statements, to the time
// that the term has left: between a half and nine tenths of the TTL. From PostgreSQL 17 on, the limit applies to the whole transaction.
// Split longer work, or choose a longer TTL. If the server does not end a frozen leader's transaction, another member terminates its
// backend once the lease has expired.
//
// Transactions may overlap. A Depose or a hand-over waits for those that are open, and later ones wait behind it. So fn must not wait for
// another call of Tx, which could deadlock.
//
// Unlike [tenure.Commit], Tx does not order the transactions of one term. A commit with an unknown outcome can take effect after your next
// one, unless both transactions lock the same row.
func (s *Store) Tx(ctx context.Context, db interface {
	Begin(ctx context.Context) (pgx.Tx, error)
}, t tenure.Term, fn func(pgx.Tx) error,
) error {
	guard, err := tenure.GuardOf(t)
	if err != nil {
		return err
	}
	return transact(ctx, s, t, guard, db, fn, func(call bool, fn func(pgx.Tx) error) (refusal, err error) {
		if pool, ok := db.(*pgxpool.Pool); ok && call { // not for a type that wraps a pool, whose Begin may do more
			return s.txInPool(ctx, pool, t, guard, fn)
		}
		err = pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error {
			if call {
				refusal = s.callFence(guard.Cond(), s.limit(t, guard), func(call string) error {
					_, err := tx.Exec(ctx, call)
					return err
				})
			} else {
				refusal = s.Fence(ctx, tx, guard.Cond(), s.limit(t, guard))
			}
			if refusal != nil {
				return refusal
			}
			return fn(tx)
		})
		return refusal, err
	})
}

// txInPool runs a fenced transaction, and saves a round trip by sending the fence together with BEGIN.
func (s *Store) txInPool(ctx context.Context, pool *pgxpool.Pool, t tenure.Term, guard tenure.Guard, fn func(pgx.Tx) error) (refusal, err error) {
	conn, err := pool.Acquire(ctx)
	if err != nil {
		return nil, err
	}
	defer conn.Release()
	tx, refusal := s.beginWithFence(ctx, conn.Conn(), guard.Cond(), s.limit(t, guard))
	if isReadOnly(refusal) {
		connpool.HangUp(ctx, conn.Conn()) // make the pool drop the connection, because a new one may reach the primary
	}
	if refusal != nil {
		return refusal, nil
	}
	defer func() { _ = tx.Rollback(ctx) }() // a no-op after a commit
	if err := fn(tx); err != nil {
		return nil, err
	}
	return nil, tx.Commit(ctx)
}

// TxSQL is [Store.Tx] for a [sql.DB] or a [sql.Conn].
func (s *Store) TxSQL(ctx context.Context, db interface {
	BeginTx(ctx context.Context, opts *sql.TxOptions) (*sql.Tx, error)
}, t tenure.Term, fn func(*sql.Tx) error,
) error {
	guard, err := tenure.GuardOf(t)
	if err != nil {
		return err
	}
	return transact(ctx, s, t, guard, db, fn, func(call bool, fn func(*sql.Tx) error) (refusal, err error) {
		handle := db
		if pool, ok := db.(*sql.DB); ok {
			conn, err := pool.Conn(ctx)
			if err != nil {
				return nil, err
			}
			defer func() { giveBack(conn, refusal) }()
			handle = conn
		}
		tx, err := handle.BeginTx(ctx, nil)
		if err != nil {
			return nil, err
		}
		defer func() { _ = tx.Rollback() }() // a no-op after a commit
		if call {
			refusal = s.callFence(guard.Cond(), s.limit(t, guard), func(call string) error {
				_, err := tx.ExecContext(ctx, call)
				return err
			})
		} else {
			refusal = s.FenceSQL(ctx, tx, guard.Cond(), s.limit(t, guard))
		}
		if refusal != nil {
			return refusal, nil
		}
		if err := fn(tx); err != nil {
			return nil, err
		}
		return nil, tx.Commit()
	})
}

// transact is the retry loop of Tx and TxSQL. It retries during an outage, as long as fn has not been called. The function run makes one
// attempt. Its argument named call says whether to use the SQL function fence_1; see fencecall.go. If the fence fails, run returns that
// error in its result named refusal, without calling fn.
func transact[T any](ctx context.Context, s *Store, t tenure.Term, guard tenure.Guard, db any, fn func(T) error,
	run func(call bool, fn func(T) error) (refusal, err error),
) error {
	called := false
	noted := func(tx T) error {
		called = true
		return fn(tx)
	}
	outage := newOutageWait(t)
	for {
		if err := s.learnOffset(ctx, guard.Cond()); errors.Is(err, store.ErrUnavailable) && outage.wait(ctx) {
			continue
		} else if err != nil {
			return fenceFailed(ctx, t, err)
		}
		refusal, err := run(s.callsFence(), noted)
		if errors.Is(refusal, errNoFenceFunction) {
			refusal, err = run(false, noted)
		}
		failure := cmp.Or(refusal, err)
		switch away := !called && reconnects(db) && isOutage(failure); {
		case away && outage.wait(ctx):
		case away && ctx.Err() != nil:
			return fmt.Errorf("%w: %w", ctx.Err(), fenceFailed(ctx, t, failure))
		case isReadOnly(refusal):
			return fenceFailed(ctx, t, fmt.Errorf("%w; connect to the primary: with several hosts, add target_session_attrs=read-write to the pool's URL", refusal))
		case away, refusal != nil:
			return fenceFailed(ctx, t, failure)
		case called && outage.explains(ctx, err):
			return fmt.Errorf("%w: postgres: the transaction may or may not have committed: %w", store.ErrUnavailable, err)
		default:
			return err
		}
	}
}

// verifier is implemented by terms that can check with the store whether they are still current, as those of elections and shards can.
type verifier interface{ Verify(context.Context) error }

// fenceFailed makes the term check whether it is still current after its fence has failed, and returns the error for the caller. Any error
// may mean that the term is over: at a strict isolation level, PostgreSQL reports a recent change of leader as a serialization failure.
func fenceFailed(ctx context.Context, t tenure.Term, fenced error) error {
	l, ok := t.(verifier)
	if !ok {
		return fenced
	}
	err := l.Verify(ctx)
	over := errors.Is(fenced, errOver)
	if over && err == nil && t.Held() {
		return fmt.Errorf("%w: postgres: the term is current, but the transaction does not see it; connect to the store's database on the primary",
			store.ErrInvalid)
	}
	if over { // wait for the term to end; if Verify got no answer, the next heartbeat or the deadline ends it
		select {
		case <-t.Context().Done():
		case <-ctx.Done():
		}
	}
	if cause := t.Cause(); cause != nil {
		return fmt.Errorf("%w: %w", errOver, cause)
	}
	return fenced
}
