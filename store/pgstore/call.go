package pgstore

import (
	"cmp"
	"context"
	"errors"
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

// look is call for a statement that changes nothing. It may ride behind another one, and waits longer for its turn.
func (s *Store) look(ctx context.Context, read func(pgx.Rows) error, sql string, args ...any) error {
	return s.send(ctx, &request{statement: statement{sql, args}, read: read, readOnly: true})
}

// call runs one statement, which is a transaction of its own, and reads its rows. It repeats a statement that certainly had no effect,
// so read may run more than once. For a reader of a store without tables, read does not run.
func (s *Store) call(ctx context.Context, read func(pgx.Rows) error, sql string, args ...any) error {
	return s.callAfter(ctx, nil, read, sql, args...)
}

// statement is SQL with its arguments.
type statement struct {
	sql  string
	args []any
}

// callAfter is call with statements that take locks, and run first in the same transaction. It returns errLocked if one gives up.
func (s *Store) callAfter(ctx context.Context, before []statement, read func(pgx.Rows) error, sql string, args ...any) error {
	return s.send(ctx, &request{statement: statement{sql, args}, before: before, read: read})
}

// send runs a request, and repeats it as call says.
func (s *Store) send(ctx context.Context, r *request) error {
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
	defer s.enqueue(bounded, r)()
	if s.tables.absent.Load() {
		if exist, _, err := s.ensure(bounded); err != nil || !exist {
			return s.fail(ctx, err)
		}
		s.tables.absent.Store(false)
	}
	for attempt := 0; ; attempt++ {
		sent := time.Now()
		begun, err := s.query(bounded, r)
		_, noLogin := errors.AsType[*pgconn.ConnectError](err)
		answered = !noLogin
		if len(r.before) > 0 && pgerr.HasCode(err, pgerr.LockTimeout) {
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
