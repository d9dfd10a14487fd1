package sqlitestore

import (
	"context"
	"database/sql/driver"
	"errors"
	"math"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
)

const (
	pauseMin = 200 * time.Microsecond
	pauseMax = 5 * time.Millisecond

	// maxTime is the largest possible clock reading. It stands for "never".
	maxTime = math.MaxInt64
)

// state is the single row of the state table, which every transaction reads first.
type state struct {
	revision, compacted, lease, logged int64
}

// txn is a transaction.
type txn struct {
	*conn
	state

	// These fields are used only by write transactions.
	now   time.Duration // read after taking the lock, and so after all requests were made
	moved bool          // the file was replaced since the last write
	dirty bool
	n     int64 // number of changes logged so far for the next revision
}

// errAgain means that the operation raced with another process, typically one that is changing the files, and should be retried.
var errAgain = errors.New("the files are being changed")

// retryWhileBusy calls the function try until it returns something other than SQLITE_BUSY or errAgain. We don't use SQLite's busy timeout,
// because it ignores contexts and sleeps in long steps.
func (s *Store) retryWhileBusy(ctx context.Context, try func() error) error {
	pauses := retry.Backoff{Min: pauseMin, Max: pauseMax, Jitter: retry.Around}
	for {
		if err := s.checkOpen(ctx); err != nil {
			return err
		}
		if err := try(); !busy(err) && !errors.Is(err, errAgain) {
			return s.fail(err)
		}
		_ = s.wait(ctx, pauses.Next()) // if the wait is interrupted, the next iteration returns the error
	}
}

// checkOpen returns an error if the store is closed or ctx is done.
func (s *Store) checkOpen(ctx context.Context) error {
	select {
	case <-s.done:
		return store.ErrClosed
	default:
		return ctx.Err()
	}
}

// take waits for a connection from pool. The result is nil if that connection has not been opened yet.
func (s *Store) take(ctx context.Context, pool chan *conn) (*conn, error) {
	if err := s.checkOpen(ctx); err != nil {
		return nil, err
	}
	select {
	case c := <-pool:
		return c, nil
	case <-s.done:
		return nil, store.ErrClosed
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// begin starts a transaction and takes the write lock. Once it succeeds, the transaction ignores ctx, because the remaining work is short
// and interrupting COMMIT would leave the outcome unknown.
func (s *Store) begin(ctx context.Context, c *conn) error {
	var in *place
	defer func() {
		if in != nil {
			in.leave()
		}
	}()
	return s.retryWhileBusy(ctx, func() error {
		for {
			_, err := c.exec("BEGIN IMMEDIATE")
			if !busy(err) || s.checkOpen(ctx) != nil {
				return err
			}
			if in != nil {
				limit := time.Duration(maxTime)
				if end, ok := ctx.Deadline(); ok {
					limit = time.Until(end)
				}
				in.wait(limit)
				continue
			}
			in = s.queue.join(c.fileSet[0])
			if in == nil {
				return err
			}
		}
	})
}

// finish commits the transaction. If it fails, the outcome is unknown.
func (s *Store) finish(c *conn) error {
	if _, err := c.exec("COMMIT"); err != nil {
		c.rollback()
		return s.fail(err)
	}
	return nil
}

// errForeignClock means that a read cannot proceed until a write transaction has recorded this process's clock in the file; see adopt.
var errForeignClock = errors.New("the file's lease times are not known to use this kernel's clock")

// load reads the state row within a transaction. It returns errMoved if the connection's files were removed or replaced.
func (s *Store) load(c *conn) (state, error) {
	if err := s.claim.check(); err != nil { // we may have waited long for the lock
		return state{}, err
	}
	if err := s.inPlace(c); err != nil {
		return state{}, err
	}
	row, err := c.first("SELECT revision, compacted, lease, logged, adoption FROM state")
	if err != nil {
		return state{}, err
	}
	n := numbers(row)
	if len(n) != 5 {
		return state{}, s.stateless()
	}
	if err := s.mapClock(c, n[4]); err != nil {
		return state{}, err
	}
	s.saw(n[0])
	return state{revision: n[0], compacted: n[1], lease: n[2], logged: n[3]}, nil
}

// use calls the function try with c, which the caller took from pool, and then returns the connection to pool. If the connection's files
// turn out to have been removed or replaced, that call had no effect. It is then repeated with a new connection, and with moved set to
// true.
func (s *Store) use(ctx context.Context, pool chan *conn, c *conn, try func(c *conn, moved bool) error) (err error) {
	defer func() { pool <- c }()
	for moved := false; ; moved = true {
		if err := s.claim.check(); err != nil {
			return err
		}
		if c == nil {
			if c, err = s.connect(ctx); err != nil {
				return err
			}
		}
		err := try(c, moved)
		if broken(err) {
			// SQLite's cached data may be corrupt too, so make the next call open a new connection.
			s.forgetLog()
			err, c = errors.Join(s.fail(err), s.closeConn(c)), nil
			_ = s.retryWhileBusy(ctx, s.checkIdleConns) // best effort: err is the error to report
			return err
		}
		if !errors.Is(err, errMoved) && (err == nil || isOurs(err) || s.inPlace(c) == nil) {
			return s.fail(err)
		}
		if err := s.retryWhileBusy(ctx, func() error { return s.abandon(c) }); err != nil {
			return err
		}
		c = nil
	}
}

func numbers(row []driver.Value) []int64 {
	out := make([]int64, len(row))
	for i, v := range row {
		out[i], _ = v.(int64)
	}
	return out
}
