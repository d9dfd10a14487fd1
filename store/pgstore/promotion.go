package pgstore

import (
	"context"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/revisions"
)

// promotedSQL takes a lease if revisions must jump. It then also drops the history for watches, which may have shown lost commits.
const promotedSQL = `SELECT "tenure".compact_1(CASE WHEN $11::bigint = 0 THEN 0 ELSE ("tenure".commit_1($1, $2, $3, $4, $5, $6, $7, $8)).revision END)
	FROM "tenure".promoted_1($9, $10, $11)`

// promoted takes note that a standby was promoted:
//
//	replication                    the standby                      the store
//	asynchronous                   may lack any commit              writes revisions.FailoverKey, so some commits wait
//	synchronous, spare standbys    may lack what another confirmed  does the same
//	synchronous, no spare standby  has every acknowledged commit    goes on
//
// Revisions jump in each case, because the old primary also shows writes that it has not acknowledged. A handle that has seen one
// can then tell it from a restore.
//
// promoted_1 deletes the record of the base, so that every handle notices. Tokens would fall without the base, so the same statement
// writes the record again. No commit can change the record before promoted_1 has run.
func (s database) promoted(ctx context.Context) error {
	l, _, err := s.list(ctx, store.Keys(revisions.RecordKey, revisions.FailoverKey))
	if err != nil {
		return err
	}
	waits := !s.synchronous || l.Entry(revisions.FailoverKey) != nil // promoted_1 overwrites the key of an earlier failover
	if !waits {
		n, err := s.countStandbys(ctx)
		if err != nil {
			return err
		}
		waits = n.spare()
	}
	again, err := s.rewrite(l.Entry(revisions.RecordKey), l.Revision, waits)
	if err != nil {
		return err
	}
	var lease store.LeaseID // without one, promoted_1 only notes the timeline
	if waits || len(again.Then) > 0 {
		lease = s.observer.NewID()
	}
	return s.call(ctx, nothing, promotedSQL, append(argumentsOf(again).list(), []byte(revisions.RecordKey), []byte(revisions.FailoverKey), int64(lease))...)
}

// rewrite returns the transaction that follows promoted_1, if that has deleted the record.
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
