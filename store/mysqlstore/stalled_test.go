//go:build unix

package mysqlstore_test

import (
	"context"
	"database/sql"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/mysqltest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// The old primary answers logins and reads, and its writes hang, as when it has lost its disk. Without synchronous=on, it might
// acknowledge the writes of other members again.
func TestOnlyWithSynchronousOnAMemberLeavesAPrimaryWhoseWritesHang(t *testing.T) {
	t.Parallel()
	primary := mysqltest.New(t)
	replica := testenv.Own(t, primary.Replicate)
	for _, server := range []*mysqltest.Server{primary, replica} {
		server.Must(t, "SET GLOBAL sync_binlog = 1", "SET GLOBAL innodb_flush_log_at_trx_commit = 1")
	}
	url := mysqltest.URL(mysqltest.User, primary.Addr()+","+replica.Addr())
	on, plain := rigOpen(t, url+"?name=on&synchronous=on", storeurl.Options{}), rigOpen(t, url+"?name=plain", storeurl.Options{})
	rigPut(t, on, "before")
	rigPut(t, plain, "before")
	testenv.Check(t, replica.CatchUp(t.Context(), primary))

	db, err := sql.Open("mysql", primary.DSN())
	testenv.Check(t, err)
	defer db.Close()
	table := primary.Must(t, "SHOW TABLES")
	locks, err := db.BeginTx(t.Context(), nil)
	testenv.Check(t, err)
	defer locks.Rollback()
	_, err = locks.ExecContext(t.Context(), "UPDATE "+table+" SET format = format")
	testenv.Check(t, err)
	testenv.Check(t, replica.Promote(t.Context()))

	writes := func(st store.Store) bool {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		_, err := st.Commit(ctx, store.Tx{Then: []store.Op{store.Put("key", []byte("after"), store.NoLease)}})
		return err == nil
	}
	testenv.Eventually(t, "a write with synchronous=on succeeds", func() bool { return writes(on) })
	if got := rigGet(t, rigOpen(t, replica.URL()+"?name=on", storeurl.Options{ReadOnly: true})); got != "after" {
		t.Errorf("the new primary has %q", got)
	}
	for range 2 {
		_ = writes(plain) // after a move it would wait, too
	}
	if got := replica.Must(t, "SELECT COUNT(*) FROM "+table+" WHERE store = 'plain' AND server LIKE CONCAT('%:', @@port, ' %')"); got != "0" {
		t.Errorf("without synchronous=on, a member has written %s rows on the new primary", got)
	}
}
