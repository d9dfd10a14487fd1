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

// Tx calls fn in a transaction that commits only while the term t is current. db is a pool or a connection of yours, to the
// database of the store:
//
//	err := st.Tx(ctx, pool, t, func(tx pgx.Tx) error {
//		_, err := tx.Exec(ctx, "UPDATE accounts ...")
//		return err
//	})
//
// Tx commits if fn returns nil, and rolls back otherwise. If the term is lost or released, Tx does not call fn, and the term ends in this
// process, too. The error is then a [store.ErrConflict] and the cause of the term. Return it from the function of
// [tenure.Lead], which campaigns again.
//
// After a clean end, such as a shutdown or a transfer, the term stays current in the database until the function of Lead has
// returned. So that function can still save a checkpoint with Tx. Its own context has ended by then, so pass one from
// [context.WithoutCancel], with a timeout.
//
// If the database is away, Tx waits with a pool until it is back, or until the term or ctx ends. It calls fn at most once. So an
// outage that begins during fn or the commit is a [store.ErrUnavailable], and that commit may have happened.
//
// No other member can be elected while the transaction is open. So Tx limits the time of each statement, and of each pause
// between two, to the time that the term has left: between a half and nine tenths of the TTL. From PostgreSQL 17 on, the limit
// applies to the whole transaction. Split longer work, or choose a longer TTL. If the server does not end the transaction of a
// frozen leader, another member terminates its backend when the lease has expired.
//
// Transactions may overlap. A Depose or a hand-over waits for those that are open, and later ones wait behind it. So fn must not
// wait for another call of Tx.
//
// Unlike [tenure.Commit], Tx does not order the transactions of one term. A commit with an unknown outcome can take effect after
// your next one, unless both transactions lock the same row.
func (s *Store) Tx(ctx context.Context, db interface {
	Begin(ctx context.Context) (pgx.Tx, error)
}, t tenure.Term, fn func(pgx.Tx) error,
) error {
	guard, err := tenure.GuardOf(t)
	if err != nil {
		return err
	}
	return transact(ctx, s, t, db, fn, func(call bool, fn func(pgx.Tx) error) (refusal, err error) {
		if pool, ok := db.(*pgxpool.Pool); ok && call { // a type that wraps a pool may do more in its Begin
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

// txInPool runs a transaction whose fence takes no round trip of its own.
func (s *Store) txInPool(ctx context.Context, pool *pgxpool.Pool, t tenure.Term, guard tenure.Guard, fn func(pgx.Tx) error) (refusal, err error) {
	conn, err := pool.Acquire(ctx)
	if err != nil {
		return nil, err
	}
	defer conn.Release()
	tx, refusal := s.beginWithFence(ctx, conn.Conn(), guard.Cond(), s.limit(t, guard))
	if isReadOnly(refusal) {
		connpool.HangUp(ctx, conn.Conn()) // the pool drops it; a new connection may find a primary
	}
	if refusal != nil {
		return refusal, nil
	}
	defer func() { _ = tx.Rollback(ctx) }() // it does nothing after a commit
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
	return transact(ctx, s, t, db, fn, func(call bool, fn func(*sql.Tx) error) (refusal, err error) {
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
		defer func() { _ = tx.Rollback() }() // it does nothing after a commit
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

// transact chooses the form of the fence (see fencecall.go), and begins again after an outage until it has called fn. run returns the
// error of the fence as refusal, and has then not called fn.
func transact[T any](ctx context.Context, s *Store, t tenure.Term, db any, fn func(T) error, run func(call bool, fn func(T) error) (refusal, err error)) error {
	called := false
	noted := func(tx T) error {
		called = true
		return fn(tx)
	}
	outage := newOutageWait(t)
	for {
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

// verifier is a term that can ask the store. Those of elections and of shards can.
type verifier interface{ Verify(context.Context) error }

// fenceFailed makes a term learn that its fence has failed, and returns the error for the caller. Any failure may mean the end of the
// term: with a strict isolation level, PostgreSQL reports a seat that has just changed as a serialization failure.
func fenceFailed(ctx context.Context, t tenure.Term, fenced error) error {
	l, ok := t.(verifier)
	if !ok {
		return fenced
	}
	err := l.Verify(ctx)
	over := errors.Is(fenced, errOver)
	if over && err == nil && t.Held() {
		return fmt.Errorf("%w: postgres: the term is current, but the transaction does not see it; use the database of the store, on its primary",
			store.ErrInvalid)
	}
	if over { // if the store has not answered, the next heartbeat or the deadline ends the term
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
