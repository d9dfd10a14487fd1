//go:build unix

package pgstore

import (
	"context"
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

func TestALargeCommitWritesOnceAndReadsOnlyItsOwnRows(t *testing.T) {
	t.Parallel()
	ctx, url := t.Context(), newDatabase(t)
	open(t, url, Options{})
	conn, err := pgx.Connect(ctx, url)
	testenv.Check(t, err)
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()
	exec := func(sql string, args ...any) {
		_, err := conn.Exec(ctx, sql, args...)
		testenv.Check(t, err)
	}
	var tx store.Tx
	for i := range 40 {
		changed, deleted, added := fmt.Sprint("k", i), fmt.Sprint("k", 100+i), fmt.Sprint("new", i)
		tx.If = append(tx.If, store.Exists(changed), store.ModifiedAt(deleted, 1), store.Absent(added))
		tx.Then = append(tx.Then, store.Put(changed, nil, store.NoLease), store.Delete(deleted), store.Put(added, nil, store.NoLease))
	}
	exec(`CREATE SEQUENCE writes;
		CREATE FUNCTION wrote() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM nextval('writes'); RETURN NULL; END $$;
		CREATE TRIGGER wrote AFTER INSERT OR UPDATE OR DELETE ON tenure.entries EXECUTE FUNCTION wrote();
		INSERT INTO tenure.entries VALUES ('a', '', 1, 1, 0); ANALYZE tenure.entries`)
	exec(commitSQL, argumentsOf(store.Tx{Then: tx.Then[:1]}).list()...) // the connection keeps the plans for a small table
	exec(`BEGIN; INSERT INTO tenure.entries SELECT ('k' || i)::bytea, '', 1, 1, 0 FROM generate_series(1, 10000) i`)
	count := func() (writes, rows int) {
		testenv.Check(t, conn.QueryRow(ctx, `SELECT currval('writes'), sum(seq_tup_read + idx_tup_fetch)::bigint FROM pg_stat_xact_user_tables`).Scan(&writes, &rows))
		return writes, rows
	}
	writesBefore, rowsBefore := count()
	exec(commitSQL, argumentsOf(tx).list()...)
	writes, rows := count()
	if writes, rows = writes-writesBefore, rows-rowsBefore; writes != 3 || rows > 5*len(tx.Then) {
		t.Errorf("for %d keys the server has made %d writes, and read %d rows; want one write of each kind", len(tx.Then), writes, rows)
	}
}
