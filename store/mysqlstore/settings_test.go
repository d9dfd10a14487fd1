//go:build unix

package mysqlstore

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/storectx/handlestate"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/mysqltest"
	"github.com/tenure-go/tenure/store"
)

// The data comes up under another server's name, as on a shared disk.
func TestSynchronousOnSavesTheWaitUnlessTheSettingsContradictIt(t *testing.T) {
	t.Parallel()
	srv := mysqltest.New(t)
	srv.Must(t, "SET GLOBAL innodb_flush_log_at_trx_commit = 1, GLOBAL sync_binlog = 1")
	url, _, _ := strings.Cut(srv.URL(), "?")
	plain, on := opened(t, url+"?name=plain"), opened(t, url+"?name=on&synchronous=on")
	commit := func(st *Store) error {
		_, err := st.Grant(t.Context(), time.Hour) // it sets the length of the wait
		if err == nil {
			_, err = st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(keyspace.SeatKey("job"), nil, store.NoLease)}})
		}
		return err
	}
	testenv.Check(t, errors.Join(commit(plain), commit(on)))
	srv.Must(t, "SET GLOBAL server_id = 71")
	if err := commit(plain); !errors.Is(err, handlestate.ErrFailedOver) {
		t.Errorf("with a plain URL: %v", err)
	}
	if err := commit(on); err != nil || on.Warning() != "" {
		t.Errorf("with synchronous=on: %v, and the warning %q", err, on.Warning())
	}

	await := func(st *Store, setting string, holds func() bool) {
		t.Helper()
		srv.Must(t, "SET GLOBAL "+setting)
		testenv.Eventually(t, "the store notices "+setting, func() bool {
			st.registers.settings.Expire()
			st.Warning()
			return holds()
		})
	}
	ignored := func() bool { return on.Capabilities().FailoverWait }
	if srv.IsMariaDB() { // MySQL needs a plugin
		srv.Must(t, "SET GLOBAL rpl_semi_sync_master_timeout = 0")
		await(on, "rpl_semi_sync_master_enabled = 1", ignored)
		await(on, "rpl_semi_sync_master_enabled = 0", func() bool { return !ignored() })
	}
	await(on, "innodb_flush_log_at_trx_commit = 2", ignored)
	srv.Must(t, "SET GLOBAL server_id = 72")
	if err := commit(on); !errors.Is(err, handlestate.ErrFailedOver) || on.Warning() != "" {
		t.Errorf("with settings that lose commits: %v, and the warning %q", err, on.Warning())
	}
	await(plain, "innodb_flush_log_at_trx_commit = 0", func() bool { return strings.Contains(plain.Warning(), "is 0") && plain.Capabilities().Forgetful })
	await(plain, "max_allowed_packet = 65536", func() bool { return strings.Contains(plain.Warning(), "max_allowed_packet") })
}

func TestSynchronousIsOnOrOff(t *testing.T) {
	if _, err := parseURL("mysql://app@db/shop?synchronous=yes"); err == nil || !strings.Contains(err.Error(), "want on or off") {
		t.Errorf("got %v", err)
	}
}
