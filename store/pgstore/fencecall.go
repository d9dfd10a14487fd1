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

// A fence has two forms. The statements of fence.go work in every schema, but the server plans them each time, because a pooler may
// keep no prepared statement. The SQL function fence_1 keeps its plan, and its call can travel with BEGIN. Both forms promise:
//
//   - The user's function runs only after the server has locked the row of the seat at the term's revision. The lock lasts until the
//     transaction ends, and stops the changes of every release, at every isolation level.
//   - The gates are taken before the row; see fence_queue.go.
//   - The limits count from when the transaction has its connection, and also end the fence's own waits. A shorter limit stays.
//   - No lock, setting or prepared statement outlasts the transaction.
//   - A refusal never closes a single connection that the caller has passed.
//
// Tx and TxSQL call the function, and begin again with the statements if it is missing. Fence cannot begin again, so it uses the statements.

const (
	fenceFunction = "fence_1"
	fenceRefusal  = "tenure_term_is_over" // the function raises this code; see schema.sql
)

var errNoFenceFunction = errors.New("postgres: the function " + fenceFunction + " is missing or forbidden")

// callFence passes the call of the function to exec. The call has no parameters, because a message with two statements takes none.
func (s *Store) callFence(guard store.Cond, until time.Time, exec func(call string) error) error {
	guard, rest, err := s.fenceArguments(guard, until)
	if err != nil {
		return err
	}
	err = exec(fmt.Sprintf("SELECT %s('%x', %d, %d, %d)", pgx.Identifier{s.schema, fenceFunction}.Sanitize(),
		guard.Key, int64(guard.Revision), s.gateOf(guard.Key, guard.Revision), rest))
	switch { // not every driver of database/sql shows the SQLSTATE, and the server translates neither name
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

// callsFence reports whether transactions try the function.
func (s *Store) callsFence() bool { return !s.ungated && s.tables.fenceFunction.Load() }

// beginWithFence sends BEGIN and the call in one message. conn must belong to a pool, because older versions of pgx close it if that fails.
func (s *Store) beginWithFence(ctx context.Context, conn *pgx.Conn, guard store.Cond, until time.Time) (tx pgx.Tx, err error) {
	err = s.callFence(guard, until, func(call string) error {
		if tx, err = conn.BeginTx(ctx, pgx.TxOptions{BeginQuery: "begin; " + call}); err != nil && !conn.IsClosed() {
			_, _ = conn.Exec(ctx, "rollback") // if this fails, the pool drops the connection
		}
		return err
	})
	return tx, err
}
