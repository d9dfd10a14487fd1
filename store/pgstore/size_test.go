//go:build unix

package pgstore

import (
	"flag"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

const defaultRenewals = 20_000

// A member renews its session 778,000 times a month with the default TTL.
var renewals = flag.Int("pgstore.renewals", defaultRenewals, "renewals in TestTablesStaySmall")

// Renewals and hand-overs update the same few rows. PostgreSQL uses their space again.
func TestTablesStaySmall(t *testing.T) {
	t.Parallel()
	testenv.Representative(t, *renewals != defaultRenewals) // it keeps a server busy for a minute
	st := open(t, newDatabase(t), Options{})
	l, err := st.Grant(t.Context(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	size := func() (bytes int64) {
		err := st.pool.QueryRow(t.Context(), `SELECT sum(pg_total_relation_size(c.oid))::bigint FROM pg_class c
			JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = 'tenure' AND relkind = 'r' AND relname <> 'log'`).Scan(&bytes)
		if err != nil {
			t.Fatal(err)
		}
		return bytes
	}
	var early int64
	for i := range *renewals {
		if _, err := st.Renew(t.Context(), l.ID); err != nil {
			t.Fatal(err)
		}
		if i%20 == 0 {
			if _, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("seat", make([]byte, 200), l.ID)}}); err != nil {
				t.Fatal(err)
			}
		}
		if i == *renewals/10 {
			early = size()
		}
	}
	late := size()
	t.Logf("after %d renewals %d kB, after a tenth of them %d kB", *renewals, late>>10, early>>10)
	if late > 2*early+1<<20 {
		t.Errorf("the tables have grown from %d to %d bytes", early, late)
	}
}
