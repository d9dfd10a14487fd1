package pgstore

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/recheck"
	"github.com/tenure-go/tenure/store/pgstore/internal/connpool"
)

// A server that is waiting for a synchronous standby has already committed locally, and cannot roll back. If somebody cancels the statement
// or ends its session, the server stops waiting and sends a warning. After a cancel it even reports success, although a failover would lose
// the commit. So the store watches for that warning, and turns it into an error.

var errUnreplicated = fmt.Errorf("%w: postgres: the wait for the synchronous standby was cancelled, so a failover may lose this write; "+
	"check the standby in pg_stat_replication", store.ErrUnavailable)

// cancelledKey is set in a connection's CustomData when the server warns that it has stopped waiting for a standby.
const cancelledKey = "tenure: wait cancelled"

// noteCancelledWaits makes connections set cancelledKey when they receive that warning.
func noteCancelledWaits(conf *pgconn.Config) {
	next := conf.OnNotice
	conf.OnNotice = func(conn *pgconn.PgConn, n *pgconn.Notice) {
		if n.SeverityUnlocalized == "WARNING" && n.File == "syncrep.c" { // match the file, because the text may be translated and the code is generic
			conn.CustomData()[cancelledKey] = true
		}
		if next != nil {
			next(conn, n)
		}
	}
}

// warningsSQL overrides any client_min_messages that would hide the warning about a canceled wait. It lasts for one transaction, so it
// works through a pooler.
const warningsSQL = `SELECT set_config('client_min_messages', 'warning', true)`

// waitWasCancelled reports whether the server has warned of a canceled wait for a standby since the last call.
func waitWasCancelled(conn *pgx.Conn) bool {
	data := conn.PgConn().CustomData()
	defer delete(data, cancelledKey)
	return data[cancelledKey] != nil
}

const synchronousHint = "postgres: the server replicates synchronously, but synchronous=on is not set, so jobs and leaderless elections wait for their TTL " +
	"after a failover: add synchronous=on to the URL of all members if only a synchronous standby is ever promoted, or else synchronous=off"

const replicationColumns = `current_setting('synchronous_standby_names'), current_setting('synchronous_commit')`

// checkReplication compares the server's settings with Options.Synchronous.
func (s *Store) checkReplication(ctx context.Context) (v recheck.Verdict, err error) {
	var standbys, commit string
	if err := s.call(ctx, firstRow(&standbys, &commit), "SELECT "+replicationColumns); err != nil {
		return v, err
	}
	return s.judgeReplication(standbys, commit), nil
}

// judgeReplication compares Options.Synchronous with the values of synchronous_standby_names and synchronous_commit. No combination is a
// risk, because the option is ignored while the server contradicts it.
func (s *Store) judgeReplication(standbys, commit string) (v recheck.Verdict) {
	lagging := standbys == "" || !connpool.WaitsForStandbys(commit)
	s.lagging.Store(lagging)
	if !lagging && !s.synchronous && !s.noHint {
		v.Warning = synchronousHint
	}
	return v
}

// seekPrimaryIfStalled starts looking for a newer primary if a call to a synchronous server hangs, as calls do on a primary whose standby
// was promoted. ctx has the call's deadline. When the call has returned, run the function that seekPrimaryIfStalled returned.
func (s *Store) seekPrimaryIfStalled(ctx context.Context) (ended func()) {
	timeline, synchronous := s.pool.Server()
	if !synchronous {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	deadline, _ := ctx.Deadline()
	look := func() {
		for again := true; again; again = retry.Sleep(ctx, connpool.StallTime) {
			if now, _ := s.pool.Server(); now != timeline {
				return
			}
			if s.pool.Advance(s.ctx) { // use s.ctx, because a login may take longer than the call has left
				s.silence.Lost(time.Now())
			}
		}
	}
	timer := time.AfterFunc(min(connpool.StallTime, max(time.Until(deadline)*3/4, connpool.StallTime/4)), func() {
		s.mu.Lock() // the lock keeps us from starting a goroutine during Close
		defer s.mu.Unlock()
		if s.ctx.Err() == nil {
			s.running.Go(look)
		}
	})
	return func() {
		timer.Stop()
		cancel()
	}
}
