package pgstore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/store"
)

// There are two ways to fence a transaction. The statements in fence.go need no right to call a function, but the server plans them
// each time, because a pooler may not support prepared statements. The SQL function fence_1 caches its plan, and can be called in the same
// message as BEGIN. Both ways guarantee the following:
//
//   - The user's function runs only after the server has locked the seat's row at the term's revision. The lock lasts until the transaction
//     ends, and blocks changes at every isolation level.
//   - The gates (advisory locks) are taken before the row lock; see fence_queue.go.
//   - The timeouts count from when the transaction gets its connection, and also limit the fence's own waits. A shorter timeout is kept.
//   - No lock, setting or prepared statement remains after the transaction.
//   - If the caller passed a single connection instead of a pool, a failed fence never closes it.
//
// Tx and TxSQL call the function, and restart the transaction with the plain statements if it is missing. Fence cannot restart its caller's
// transaction, so it always uses the statements.

const (
	fenceFunction = "fence_1"
	fenceRefusal  = "tenure_term_is_over" // the error message that fence_1 raises; see schema.sql
)

var errNoFenceFunction = errors.New("postgres: the function " + fenceFunction + " is missing, or this user may not call it")

// callFence builds the SQL that calls fence_1, and runs it with exec. The arguments are inlined, because the call may share a message with
// BEGIN, and a message with two statements cannot have parameters.
func (s *Store) callFence(guard store.Cond, until time.Time, exec func(call string) error) error {
	guard, rest, err := s.fenceArguments(guard, until)
	if err != nil {
		return err
	}
	err = exec(fmt.Sprintf("SELECT %s('%x', %d, %d, %d)", pgx.Identifier{s.schema, fenceFunction}.Sanitize(),
		guard.Key, int64(guard.Revision), s.gateOf(guard.Key, guard.Revision), rest))
	switch { // match the text: not every database/sql driver exposes the SQLSTATE, and these names are never translated
	case err == nil:
		return nil
	case strings.Contains(err.Error(), fenceRefusal):
		return errOver
	case strings.Contains(err.Error(), fenceFunction):
		s.tables.fenceFunction.Store(false)
		return errNoFenceFunction
	}
	return err
}

// callsFence reports whether transactions should try the SQL function fence_1.
func (s *Store) callsFence() bool { return !s.ungated && s.tables.fenceFunction.Load() }

// beginWithFence sends BEGIN and the call of fence_1 in one message. conn must belong to a pool, because older versions of pgx close the
// connection if BEGIN fails.
func (s *Store) beginWithFence(ctx context.Context, conn *pgx.Conn, guard store.Cond, until time.Time) (tx pgx.Tx, err error) {
	err = s.callFence(guard, until, func(call string) error {
		if tx, err = conn.BeginTx(ctx, pgx.TxOptions{BeginQuery: "begin; " + call}); err != nil && !conn.IsClosed() {
			_, _ = conn.Exec(ctx, "rollback") // if this fails, the pool drops the connection
		}
		return err
	})
	return tx, err
}
