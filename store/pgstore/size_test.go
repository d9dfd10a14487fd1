//go:build unix

package pgstore

import (
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
)

// Renewals and hand-overs update the same few rows. PostgreSQL uses their space again.
func TestTablesStaySmall(t *testing.T) {
	round.Only(t, "stores/capacity") // it keeps a server busy for a minute
	t.Parallel()

	// A member renews its session 778,000 times a month with the default TTL.
	renewals := round.Size(20_000, 20_000)
	st := open(t, newDatabase(t), Options{})
	l, err := st.Grant(t.Context(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	size := func() (bytes int64) {
		err := st.pool.Raw().QueryRow(t.Context(), `SELECT sum(pg_total_relation_size(c.oid))::bigint FROM pg_class c
			JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = 'tenure' AND relkind = 'r' AND relname <> 'log'`).Scan(&bytes)
		if err != nil {
			t.Fatal(err)
		}
		return bytes
	}
	var early int64
	for i := range renewals {
		if _, err := st.Renew(t.Context(), l.ID); err != nil {
			t.Fatal(err)
		}
		if i%20 == 0 {
			if _, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("seat", make([]byte, 200), l.ID)}}); err != nil {
				t.Fatal(err)
			}
		}
		if i == renewals/10 {
			early = size()
		}
	}
	late := size()
	t.Logf("after %d renewals %d kB, after a tenth of them %d kB", renewals, late>>10, early>>10)
	if late > 2*early+1<<20 {
		t.Errorf("the tables have grown from %d to %d bytes", early, late)
	}
}
