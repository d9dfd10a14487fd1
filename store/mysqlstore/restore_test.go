//go:build unix

package mysqlstore

import (
	"crypto/rand"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/storectx/handlestate"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/mysqltest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// No process remembers the lost commits. One of the handles was opened before the restore, but has seen none of them.
func TestRestoredDumpCountsAsFailover(t *testing.T) {
	t.Parallel()
	srv := mysqltest.New(t)
	srv.Must(t, "SET GLOBAL innodb_flush_log_at_trx_commit = 1, GLOBAL sync_binlog = 1")
	put := func(st *Store, key string) (store.Revision, error) {
		res, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(key, nil, store.NoLease)}})
		return res.Revision, err
	}
	urls := []string{srv.URL() + "?name=plain", srv.URL() + "?name=on&synchronous=on", srv.URL() + "?name=idle"}
	var writers []*Store
	for _, url := range urls {
		st := opened(t, url)
		lease, err := st.Grant(t.Context(), time.Hour) // sets the length of the wait
		testenv.Check(t, err)
		testenv.Check(t, st.Revoke(t.Context(), lease.ID))
		writers = append(writers, st)
	}
	idle, _, err := connect(t.Context(), poolOf(t, urls[2]), Options{Name: "idle"})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, idle)
	srv.Must(t, "CREATE TABLE dump AS SELECT * FROM tenure_registers")
	var lost store.Revision
	for _, st := range writers {
		rev, err := put(st, keyspace.SeatKey("job"))
		testenv.Check(t, errors.Join(err, st.Close()))
		lost = max(lost, rev)
	}

	testenv.Eventually(t, "the next second", func() bool { return srv.Must(t, "SELECT UNIX_TIMESTAMP() > "+idle.fromTable(createdSQL)) == "1" })
	began := time.Now()
	srv.Must(t, "DROP TABLE tenure_registers", tableSQL(tableName), "INSERT INTO tenure_registers SELECT * FROM dump")
	book, version, err := idle.Load(t.Context(), regstore.Book)
	testenv.Check(t, err)
	_, err = idle.Swap(t.Context(), regstore.Book, version, book)
	if promoted, ok := errors.AsType[*failover.PromotedError](err); !ok || promoted.Since.Before(began) {
		t.Errorf("a handle from before the restore at %v got %#v", began, err)
	}
	for _, url := range urls[:2] {
		st := opened(t, url)
		if _, err := put(st, keyspace.SeatKey("job")); !errors.Is(err, handlestate.ErrFailedOver) {
			t.Errorf("%s: a seat was written with the error %v", st.registers.opts.Name, err)
		}
		if l, err := st.List(t.Context(), store.Keys("any")); err != nil || l.Revision <= lost {
			t.Errorf("%s: revision %d follows the lost %d, error %v", st.registers.opts.Name, l.Revision, lost, err)
		}
	}
}

func poolOf(t *testing.T, url string) *pool {
	t.Helper()
	u, err := parseURL(url)
	testenv.Check(t, err)
	p, err := u.pool()
	testenv.Check(t, err)
	return p
}

func TestOnlyStampsOfOneNodeAreCompared(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		table, book stamp
		want        bool
	}{
		{".2", ".1", true}, {".1", ".2", true}, {".1", ".1", false}, {".1", "", false}, {"", ".1", false},
		{"99999.1800000001", "99999.1800000000", true}, {"7.2", "8.1", false},
	} {
		if v := c.book.newVersion(); c.table.replaces(v) != c.want || len(v) > 32 {
			t.Errorf("table %q, version %q: want %v", c.table, v, c.want)
		}
	}
}

// Vitess can read information_schema within a DELETE, but not within an INSERT or an UPDATE.
func TestWritesWorkBehindVitess(t *testing.T) {
	t.Parallel()
	proxy := storeenv.BalanceMySQL(t, func(_ int, statement string) string {
		if strings.HasPrefix(statement, "SELECT") || strings.HasPrefix(statement, "DELETE") {
			return statement
		}
		return strings.ReplaceAll(statement, "information_schema.", "")
	}, server(t))
	url := proxy.URL + "?name=" + rand.Text()
	testenv.Check(t, errors.Join(put(t.Context(), opened(t, url), "new"), put(t.Context(), opened(t, url), "used before")))
}
