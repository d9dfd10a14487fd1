//go:build unix

package pgstore

import (
	"errors"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// The standby is away, and an administrator ends the waits for it. Each write is then on the primary alone.
func TestACancelledWaitForTheStandbyIsAnUnknownOutcome(t *testing.T) {
	t.Parallel()
	primary, standby, _ := pair(t)
	url, opts := primary.URL("postgres"), Options{Synchronous: true}
	synchronize(t, primary)
	type write struct {
		name, signal string
		do           func() error
	}
	var writes []write
	for name, st := range map[string]*Store{
		"Open":             open(t, url, opts),
		"New":              inPool(t, url, opts),
		"without warnings": open(t, url+"&client_min_messages=error&default_query_exec_mode=exec", opts),
		"simple protocol":  open(t, url+"&default_query_exec_mode=simple_protocol", opts),
	} {
		put := store.Tx{Then: []store.Op{store.Put("a", nil, store.NoLease)}}
		_, err := st.Commit(t.Context(), put)
		testenv.Check(t, err)
		for _, signal := range []string{"pg_cancel_backend", "pg_terminate_backend"} {
			lease, err := st.Grant(t.Context(), time.Hour)
			testenv.Check(t, err)
			writes = append(writes,
				write{name + ": Commit", signal, func() error { _, err := st.Commit(t.Context(), put); return err }},
				write{name + ": Grant", signal, func() error { _, err := st.Grant(t.Context(), time.Hour); return err }},
				write{name + ": Renew", signal, func() error { _, err := st.Renew(t.Context(), lease.ID); return err }},
				write{name + ": Revoke", signal, func() error { return st.Revoke(t.Context(), lease.ID) }},
			)
		}
	}
	standby.Kill()
	admin := open(t, url, Options{}).pool.Raw()
	for _, w := range writes {
		done := make(chan error, 1)
		go func() { done <- w.do() }()
		testenv.Eventually(t, w.name+" waits for the standby", func() bool {
			signalled, err := admin.Exec(t.Context(), "SELECT "+w.signal+"(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
			testenv.Check(t, err)
			return signalled.RowsAffected() > 0
		})
		if err := <-done; !errors.Is(err, errUnreplicated) { // a repeated write would wait again, until its timeout
			t.Errorf("%s after %s: %v, want %v", w.name, w.signal, err, errUnreplicated)
		}
	}
}
