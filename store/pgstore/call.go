package pgstore

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/tenure-go/tenure/store/pgstore/internal/connpool"
	"github.com/tenure-go/tenure/store/pgstore/internal/pgerr"
)

// sql puts a statement into the schema of the store.
func (s *Store) sql(text string) string { return within(text, s.schema) }

// reread is look for the reads of listings and watches. These may have no near deadline, and would wait long on a silent
// connection. So they begin again when another call gets no answer, and scan must forget the rows of an earlier attempt.
func (s *Store) reread(ctx context.Context, scan func(pgx.Rows) error, sql string, args ...any) error {
	if deadline, bounded := ctx.Deadline(); bounded && time.Until(deadline) <= connpool.LongIdle {
		return s.look(ctx, scan, sql, args...)
	}
	return s.silence.Watch(ctx, func(ctx context.Context) error { return s.look(ctx, scan, sql, args...) })
}

// look is call for a statement that changes nothing. It waits longer for its turn.
func (s *Store) look(ctx context.Context, read func(pgx.Rows) error, sql string, args ...any) error {
	return s.send(ctx, connpool.ReadTurnTimeout, nil, read, sql, args)
}

// call runs one statement, which is a transaction of its own, and reads its rows. It repeats a statement that certainly had no effect,
// so read may run more than once. For a reader of a store without tables, read does not run.
func (s *Store) call(ctx context.Context, read func(pgx.Rows) error, sql string, args ...any) error {
	return s.callAfter(ctx, nil, read, sql, args...)
}

// statement is a statement whose result does not matter.
type statement struct {
	sql  string
	args []any
}

// callAfter is call with statements that take locks, and run first in the same transaction. It returns errLocked if one gives up.
func (s *Store) callAfter(ctx context.Context, before []statement, read func(pgx.Rows) error, sql string, args ...any) error {
	return s.send(ctx, connpool.TurnTimeout, before, read, sql, args)
}

// send is callAfter with the time for which the call waits for its turn.
func (s *Store) send(ctx context.Context, patience time.Duration, before []statement, read func(pgx.Rows) error, sql string, args []any) error {
	if err := s.errClosed(); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	bounded, cancel := context.WithTimeout(ctx, connpool.CallTimeout)
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()
	end, answered := s.silence.BeginAttempt(bounded), true
	defer func() { end(answered) }()
	defer s.leaveIfStalled(bounded)()
	defer s.pool.AwaitTurn(bounded, patience)()
	if s.tables.absent.Load() {
		if exist, _, err := s.ensure(bounded); err != nil || !exist {
			return s.fail(ctx, err)
		}
		s.tables.absent.Store(false)
	}
	for attempt := 0; ; attempt++ {
		sent := time.Now()
		begun, err := s.query(bounded, read, sql, args, before...)
		_, noLogin := errors.AsType[*pgconn.ConnectError](err)
		answered = !noLogin
		if len(before) > 0 && pgerr.HasCode(err, pgerr.LockTimeout) {
			return errLocked
		}
		if attempt > connpool.Connections || err == nil || bounded.Err() != nil {
			return s.fail(ctx, err)
		}
		if err := s.mend(bounded, sent, begun, err); err != nil {
			return s.fail(ctx, err)
		}
	}
}

// mend returns nil if a failed statement had no effect and may succeed now. It removes the cause if it can. Otherwise it returns
// err, or an error that says more.
func (s *Store) mend(ctx context.Context, sent time.Time, begun bool, err error) error {
	switch {
	case pgerr.HasCode(err, pgerr.NotSerializable): // the default isolation has changed since the start
		s.tables.strict.Store(true)
		return nil
	case pgerr.HasCode(err, pgerr.Deadlock):
		return nil
	case pgerr.HasCode(err, pgerr.NoSchema, pgerr.NoTable, pgerr.NoFunction), pgerr.LacksIdentity(err):
		// A restore can remove the tables, or bring back older ones. Package revisions notices the loss.
		exist, _, failure := s.ensure(ctx)
		switch {
		case exist && failure == nil:
			return nil
		case failure != nil && pgerr.LacksIdentity(err): // it lasts only if the upgrade can never succeed
			return failure
		}
	case pgerr.QueueIsFull(err):
		// The server drops old notifications after a commit that notifies, and none can succeed now. This function drops them, too.
		var used float64
		if s.ask(ctx, firstRow(&used), "SELECT pg_notification_queue_usage()") == nil && used < 1 {
			return nil
		}
	case pgerr.HasCode(err, pgerr.NoRight):
		if s.pool.Relogin(ctx, sent) {
			return nil
		}
		if c, failure := s.inspect(ctx); failure == nil && c.ours {
			return cmp.Or(s.checkRights(c), err) // it names the one GRANT
		}
	case !begun && (pgerr.Unsent(err) || pgerr.Ended(err)): // the connection has died while it was idle
		return nil
	}
	return err
}

// query runs a statement once. begun is true if a row has arrived, or may still arrive.
//
// pgx closes the connection of a cancelled statement. So a statement outlives its caller, until its connection is replaced or for
// CallTimeout. read never runs after query has returned.
func (s *Store) query(ctx context.Context, read func(pgx.Rows) error, sql string, args []any, before ...statement) (begun bool, err error) {
	conn, release, err := s.pool.Acquire(ctx)
	if err != nil {
		return false, err
	}
	if len(before) > 0 { // it must leave the queue for a fence's lock with its caller
		defer release()
		return s.queryOn(ctx, conn, read, sql, args, before...)
	}
	var result struct {
		begun bool
		err   error
	}
	var claimed atomic.Bool // by the answer, or by the caller when it gives up
	current, done := connpool.WhileCurrent(conn), make(chan struct{})
	running, cancel := context.WithTimeout(context.WithoutCancel(ctx), connpool.CallTimeout)
	s.pool.Go(func() {
		defer close(done)
		defer cancel()
		defer release()
		result.begun, result.err = s.queryOn(running, conn, func(rows pgx.Rows) error {
			abandoned := claimed.Swap(true)
			if abandoned {
				return nil
			}
			return read(rows)
		}, sql, args)
	})
	select {
	case <-done:
	case <-ctx.Done():
		reading := claimed.Swap(true)
		if !reading {
			stop := context.AfterFunc(current, cancel)
			context.AfterFunc(running, func() { stop() })
			return true, ctx.Err()
		}
		cancel()
		<-done
	}
	return result.begun, result.err
}

// queryOn is query on a given connection, which the end of ctx closes.
func (s *Store) queryOn(ctx context.Context, conn *pgx.Conn, read func(pgx.Rows) error, sql string, args []any, before ...statement) (begun bool, err error) {
	starting := !s.tables.opened.Load() // these statements only read, and run once
	switch strict := s.tables.strict.Load() || len(before) > 0; {
	case strict, s.synchronous && !starting:
		begun, err = s.queryBatch(ctx, conn, strict, read, s.sql(sql), args, before...)
	case starting && conn.Config().DefaultQueryExecMode != pgx.QueryExecModeSimpleProtocol: // preparing takes a round trip
		begun, err = queryPlain(ctx, conn, read, s.sql(sql), append([]any{pgx.QueryExecModeExec}, args...))
	default:
		begun, err = queryPlain(ctx, conn, read, s.sql(sql), args)
	}
	if pgerr.HasCode(err, pgerr.ReadOnlyServer) { // a demoted primary keeps its connections; a new one finds the new primary
		_ = conn.Close(ctx) // the pool drops it in any case
		s.pool.Retire()
	}
	return begun, err
}

// queryBatch is queryPlain with settings. They hold for one transaction, so they pass a pooler. All statements travel together,
// so a client that freezes leaves no transaction open.
//
// The functions wait for the lock of state, and must then see the commits of others. If the default isolation is stricter than
// read committed, the server refuses that.
func (s *Store) queryBatch(ctx context.Context, conn *pgx.Conn, strict bool, read func(pgx.Rows) error, sql string, args []any,
	before ...statement,
) (begun bool, err error) {
	var batch pgx.Batch
	if strict {
		batch.Queue("BEGIN ISOLATION LEVEL READ COMMITTED")
	}
	if s.synchronous {
		batch.Queue(warningsSQL)
	}
	for _, b := range before {
		batch.Queue(s.sql(b.sql), b.args...)
	}
	batch.Queue(sql, args...).Query(func(rows pgx.Rows) (err error) {
		begun, err = readAll(rows, read)
		return err
	})
	if strict {
		batch.Queue("COMMIT")
	}
	err = conn.SendBatch(ctx, &batch).Close()
	if waitWasCancelled(conn) {
		return true, errUnreplicated
	}
	if !conn.IsClosed() && conn.PgConn().TxStatus() == 'E' { // the server has skipped the COMMIT
		_, _ = conn.Exec(ctx, "ROLLBACK") // if this fails, the pool drops the connection
	}
	return begun, err
}

func queryPlain(ctx context.Context, conn *pgx.Conn, read func(pgx.Rows) error, sql string, args []any) (begun bool, err error) {
	rows, err := conn.Query(ctx, sql, args...)
	if err != nil {
		return false, err
	}
	return readAll(rows, read)
}

// firstRow returns a function that scans the first row, if there is one.
func firstRow(into ...any) func(pgx.Rows) error {
	return func(rows pgx.Rows) error {
		if !rows.Next() {
			return rows.Err()
		}
		return rows.Scan(into...)
	}
}

// readAll reads and closes rows. It calls read only when the server has answered. begun is true if a row has arrived.
func readAll(rows pgx.Rows, read func(pgx.Rows) error) (begun bool, err error) {
	answer := &answer{Rows: rows, begun: rows.Next()}
	err = read(answer)
	rows.Close()
	return answer.begun, errors.Join(err, rows.Err())
}

// answer is the rows of a statement. Once it has begun, the statement may have taken effect.
type answer struct {
	pgx.Rows
	begun bool // the result of the first Rows.Next
	asked bool // Next has returned that result
}

// Next implements pgx.Rows.
func (a *answer) Next() bool {
	if a.asked {
		return a.Rows.Next()
	}
	a.asked = true
	return a.begun
}
