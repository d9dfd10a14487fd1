package pgstore

import (
	"context"
	"strings"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/revisions"
)

// skipSQL raises the revision from $1 to $2, just before promoted_1 adds its fixed jump. It does nothing if another member has jumped first.
// It is not part of that function, so that it also works with tables that nobody has upgraded. promoted_1 skips the jump if the store knows
// of no lease, but the first one may be among the lost commits, so skipSQL records the shortest TTL, $3.
const skipSQL = `UPDATE "tenure".state SET revision = $2, longest = greatest(longest, $3) WHERE revision = $1`

// promotedSQL records a promotion. $11 is a lease ID if revisions must jump, and 0 otherwise. With a lease, it also runs a commit and drops
// the history for watches, which may have seen commits that are now lost.
const promotedSQL = `SELECT "tenure".compact_1(CASE WHEN $11::bigint = 0 THEN 0 ELSE ("tenure".commit_1($1, $2, $3, $4, $5, $6, $7, $8)).revision END)
	FROM "tenure".promoted_1($9, $10, $11)`

// promoted records in the store that a standby was promoted, or that the tables are a copy. What it does depends on whether commits may have been lost:
//
//	replication                    the promoted standby              the store
//	asynchronous                   may be missing any commit         writes revisions.FailoverKey, which delays some commits
//	synchronous, spare standbys    may be missing confirmed commits  does the same
//	synchronous, no spare standby  has every acknowledged commit     continues without a delay
//	any, and the tables are a copy may be missing any commit         writes revisions.FailoverKey
//
// Revisions jump in every case, because readers of the old primary can also see writes that it has not acknowledged. The jump lets a handle
// that saw such a write tell the failover from a restored backup.
//
// promoted_1 deletes revisions.RecordKey, so that every handle notices the promotion. That record holds the offset that is added to all
// revisions, and tokens would go backwards without it, so the same statement writes it again. No commit can change the record before
// promoted_1 has run.
func (s database) promoted(ctx context.Context) error {
	l, same, err := s.list(ctx, store.Keys(revisions.RecordKey, revisions.FailoverKey))
	if err != nil || same {
		return err
	}
	n, err := s.countStandbys(ctx)
	if err != nil {
		return err
	}
	copied, since, err := s.examineChange(ctx)
	if err != nil {
		return err
	}
	earlier := l.Entry(revisions.FailoverKey) != nil // keep the wait of an earlier failover, whose key promoted_1 overwrites
	waits := !s.synchronous || s.lagging.Load() || !n.complete() || copied || earlier
	record := l.Entry(revisions.RecordKey)
	again, err := s.rewrite(record, l.Revision, waits)
	if err != nil {
		return err
	}
	var skip []statement
	if record != nil {
		to := revisions.JumpTo(l.Revision, record.Value) - revisions.FailoverJump
		skip = []statement{{skipSQL, []any{int64(l.Revision), int64(to), int64(s.Capabilities().MinTTL)}}}
		if waits && !since.IsZero() && !n.spare() { // with a spare standby, the old primary may have acknowledged commits after the promotion
			again.Then = append(again.Then, revisions.PutLost(since))
		}
	}
	var lease store.LeaseID // without a lease, promoted_1 only records the new timeline
	if waits || record != nil {
		lease = s.observer.NewID()
	}
	args := append(argumentsOf(again).list(), []byte(revisions.RecordKey), []byte(revisions.FailoverKey), int64(lease))
	return s.callAfter(ctx, skip, nothing, promotedSQL, args...)
}

const (
	// promotionAgeSQL returns how many seconds ago the server was already a primary and had the tables, whose origin is $1. PostgreSQL does
	// not record the time of a promotion. But only a primary starts a WAL writer or runs autovacuum, and it cannot become a standby without
	// a restart. The WAL writer is hidden from ordinary users, so there may be no row.
	promotionAgeSQL = `SELECT extract(epoch FROM clock_timestamp() - greatest(at, to_timestamp(nullif($1::text, '')::bigint / 1e6)))::float8
		FROM (SELECT backend_start FROM pg_stat_activity WHERE backend_type = 'walwriter'
			UNION ALL SELECT unnest(ARRAY[last_autovacuum, last_autoanalyze]) FROM pg_stat_all_tables) seen(at)
		WHERE at >= pg_postmaster_start_time() ORDER BY at LIMIT 1`

	// restoreAgeSQL returns how many seconds ago the tables were restored. It returns no row if they have been written since origin_1 was
	// refreshed, as on a former subscriber.
	restoreAgeSQL = `SELECT extract(epoch FROM clock_timestamp())::float8 - o.micros / 1e6::float8
		FROM "tenure".origin_1 o, "tenure".state s WHERE age(s.xmin) >= age(o.xmin)`

	firstTimeline = "00000001"
)

// writer is a result of the SQL function timeline_1, split into its parts.
type writer struct{ server, tables, origin string }

func parseWriter(text string) (w writer) {
	w.server, w.tables, _ = strings.Cut(text, " in ")
	w.origin = w.tables[strings.LastIndexByte(w.tables, '/')+1:]
	return w
}

// examineChange reports whether the tables are a copy of those that were written last. It also returns a time after which no lost commit
// was made, or zero if that is unknown. Without that time, a job that runs a day after the failover would count as possibly lost.
func (s database) examineChange(ctx context.Context) (copied bool, since time.Time, err error) {
	c, err := s.inspect(ctx)
	if err != nil || !c.current {
		return false, since, s.fail(ctx, err)
	}
	var stored, current string
	if err := s.call(ctx, firstRow(&stored, &current), `SELECT timeline, "tenure".timeline_1(timeline) FROM "tenure".state`); err != nil {
		return false, since, err
	}
	was, is := parseWriter(stored), parseWriter(current)
	switch {
	case was.tables == is.tables:
		return false, s.timeOf(ctx, promotionAgeSQL, is.origin), nil
	case was.origin == is.origin || is.origin == "": // no restore has made this copy
		return true, since, nil
	}
	since = s.timeOf(ctx, restoreAgeSQL)
	if !since.IsZero() && is.server != firstTimeline { // a promotion may have followed the restore
		since = s.timeOf(ctx, promotionAgeSQL, is.origin)
	}
	return true, since, nil
}

// timeOf runs a query for an age in seconds, and converts it to a time on this host's clock, which may differ from the server's. It returns
// zero if the age is unknown or the query fails. The caller then assumes the latest possible time.
func (s database) timeOf(ctx context.Context, ageSQL string, args ...any) time.Time {
	age := -1.0
	if err := s.call(ctx, firstRow(&age), ageSQL, args...); err != nil || age < 0 {
		return time.Time{}
	}
	return time.Now().Add(-time.Duration(age * float64(time.Second)))
}

// rewrite returns the transaction that recreates revisions.RecordKey, which holds the revision offset. The transaction applies only if the
// SQL function promoted_1 has deleted that key.
func (s database) rewrite(record *store.Entry, before store.Revision, waits bool) (tx store.Tx, err error) {
	if record == nil {
		return tx, nil
	}
	value := record.Value
	tx.Then = revisions.Jump(before)
	if !waits {
		tx.Then = revisions.JumpWithoutWait(before)
	}
	if s.synchronous {
		tx.Then = append(tx.Then, store.Delete(standbysKey))
	} else {
		value, err = revisions.RenameLife(value)
	}
	tx.If, tx.Then = []store.Cond{store.Absent(record.Key)}, append(tx.Then, store.Put(record.Key, value, store.NoLease))
	return tx, err
}
