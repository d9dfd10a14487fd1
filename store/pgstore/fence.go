package pgstore

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/revisions"
)

// Fence lets a transaction that you have begun commit only while a term is current. guard is the condition from tenure.GuardOf, and until
// is Term.Until. Prefer [Store.Tx], which is faster, and which also ends the term in this process if the check fails.
//
// Call Fence first in the transaction. From then on, no other member can be elected until the transaction ends. Fence therefore sets
// timeouts that expire at until. If this program freezes, the server then ends its session and rolls the transaction back. Before
// PostgreSQL 17, the timeout applies to each statement and each pause between statements, and not to their sum. The server enforces no
// timeout while it sends a long result or runs COPY. In that case another member terminates the session once the lease has expired.
//
// If a change of leader, such as a Depose, is already waiting for earlier transactions, Fence waits behind it.
//
// After an error Fence rolls the transaction back. The error is [store.ErrConflict] if the term is over.
func (s *Store) Fence(ctx context.Context, tx pgx.Tx, guard store.Cond, until time.Time) error {
	err := s.fence(ctx, guard, until, func(query string, args ...any) error {
		args = append([]any{pgx.QueryExecModeExec}, args...) // a pooler may not support prepared statements
		return tx.QueryRow(ctx, query, args...).Scan(new(bool))
	})
	if err != nil {
		_ = tx.Rollback(ctx) // if this fails, pgx closes the connection
	}
	return err
}

// FenceSQL is Fence for a transaction of package database/sql.
func (s *Store) FenceSQL(ctx context.Context, tx *sql.Tx, guard store.Cond, until time.Time) error {
	err := s.fence(ctx, guard, until, func(query string, args ...any) error {
		return tx.QueryRowContext(ctx, query, args...).Scan(new(bool))
	})
	if err != nil {
		_ = tx.Rollback() // even if this fails, tx cannot commit
	}
	return err
}

const (
	// limitSQL sets the transaction's timeouts to $1 milliseconds, but keeps any that is already shorter. transaction_timeout exists since
	// PostgreSQL 17. Changing it does not reset a running timer, so each timeout is switched off first. The query avoids the view
	// pg_settings, which would cost more than the rest of the fence.
	limitSQL = `SELECT count(set_config(name, CASE WHEN set_config(name, '0', true) IS NOT NULL THEN $1::bigint::text END, true)) >= 0
		FROM unnest('{idle_in_transaction_session_timeout,statement_timeout,transaction_timeout}'::text[]) name
		WHERE extract(epoch FROM current_setting(name, true)::interval) * 1000 NOT BETWEEN 1 AND $1::bigint`

	seatSQL = `FROM "tenure".entries WHERE substr(key, 1, 1000) = substr($1::bytea, 1, 1000) AND key = $1::bytea AND modified = $2`
	// fenceSQL locks the row of the leader record, and that lock is what fences the transaction. The advisory locks ("gates") only make
	// waiters queue fairly, and show which term a backend works for; see fence_queue.go.
	fenceSQL = `WITH gates AS MATERIALIZED (SELECT pg_advisory_xact_lock_shared(nullif(lease, 0)), pg_advisory_xact_lock_shared($3::bigint) ` + seatSQL + `)
		SELECT true ` + seatSQL + ` AND EXISTS (SELECT FROM gates) FOR SHARE`
	ungatedFenceSQL = `SELECT true ` + seatSQL + ` FOR SHARE`
)

// learnOffset reads the offset between tokens and the revisions in the tables, if the handle may not know it yet. That happens if a program
// holds its term through one handle and fences through another.
func (s *Store) learnOffset(ctx context.Context, guard store.Cond) error {
	if guard.Revision < revisions.FailoverJump || revisions.Own(s.revisionStore, guard) != guard || s.offsetRead.Load() { // no offset is that small
		return nil
	}
	if _, err := s.revisionStore.List(ctx, store.Keys(guard.Key)); err != nil {
		return err
	}
	s.offsetRead.Store(true)
	return nil
}

// fenceArguments translates guard to the revisions that the tables use, and returns it with the timeout in milliseconds.
func (s *Store) fenceArguments(guard store.Cond, until time.Time) (store.Cond, int64, error) {
	guard = revisions.Own(s.revisionStore, guard)
	rest := min(time.Until(until).Milliseconds(), math.MaxInt32) // the largest timeout that the server accepts
	if guard.Kind != store.CondModifiedAt || guard.Revision <= 0 || rest <= 0 {
		return guard, 0, errOver
	}
	return guard, rest, nil
}

func (s *Store) fence(ctx context.Context, guard store.Cond, until time.Time, query func(string, ...any) error) error {
	if err := s.learnOffset(ctx, guard); err != nil {
		return err
	}
	guard, rest, err := s.fenceArguments(guard, until)
	if err != nil {
		return err
	}
	err = query(limitSQL, rest)
	switch {
	case err != nil:
	case s.ungated:
		err = query(s.sql(ungatedFenceSQL), []byte(guard.Key), int64(guard.Revision))
	default:
		err = query(s.sql(fenceSQL), []byte(guard.Key), int64(guard.Revision), s.gateOf(guard.Key, guard.Revision))
	}
	if errors.Is(err, pgx.ErrNoRows) || errors.Is(err, sql.ErrNoRows) {
		return errOver
	}
	return err
}

var errOver = fmt.Errorf("%w: the term is over, and the transaction must not commit", store.ErrConflict)
