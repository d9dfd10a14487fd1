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

// A connection keeps the plan of its first listing, which may date from a time when the tables were small.
func TestAListingReadsOnlyItsOwnRows(t *testing.T) {
	t.Parallel()
	const (
		keys = 150
		list = `SELECT count(key) FROM tenure.list_1($1, $2, false)`
		grow = `INSERT INTO tenure.leases SELECT i, 1, 1 FROM generate_series(1, 10000) i;
			INSERT INTO tenure.entries SELECT ('leaders/' || i)::bytea, '', 1, 1, i FROM generate_series(1, 10000) i;`
		analyze = `ANALYZE tenure.entries, tenure.leases;`
		few     = `INSERT INTO tenure.leases VALUES (-1, 1, 1); INSERT INTO tenure.entries VALUES ('members/a', '', 1, 1, -1);`
	)
	var q store.Query
	for i := range keys {
		q.Keys = append(q.Keys, fmt.Sprint("leaders/", i+1))
	}
	low, high := spans(q)
	for name, sql := range map[string]struct{ before, after string }{
		"no statistics":              {few, grow},
		"statistics of large tables": {grow + analyze, ""},
		"statistics of small tables": {few + analyze, grow},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, url := t.Context(), newDatabase(t)
			open(t, url, Options{})
			conn, err := pgx.Connect(ctx, url)
			testenv.Check(t, err)
			defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()
			exec := func(sql string, args ...any) {
				_, err := conn.Exec(ctx, sql, args...)
				testenv.Check(t, err)
			}
			rowsRead := func() (n int) {
				testenv.Check(t, conn.QueryRow(ctx, `SELECT sum(seq_tup_read + idx_tup_fetch)::bigint FROM pg_stat_xact_user_tables`).Scan(&n))
				return n
			}
			exec(sql.before)
			exec(list, low, high)
			exec("BEGIN;" + sql.after)
			var found int
			before := rowsRead()
			testenv.Check(t, conn.QueryRow(ctx, list, low, high).Scan(&found))
			if read := rowsRead() - before; found != keys || read > 5*keys {
				t.Errorf("the server has read %d rows, and found %d of %d keys", read, found, keys)
			}
		})
	}
}
