//go:build unix

package mysqlstore

import (
	"context"
	"database/sql"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/mysqltest"
	"github.com/tenure-go/tenure/store"
)

func TestTwoWritableServersAreRefused(t *testing.T) {
	t.Parallel()
	a, b := server(t).Addr(), mysqltest.New(t)
	urlOf := func(hosts ...string) string {
		return strings.Replace(server(t).URL(), a, strings.Join(hosts, ","), 1) + "?name=two"
	}
	testenv.Eventually(t, "a refusal", func() bool { // a start ignores a slow host
		st, err := OpenURL(t.Context(), urlOf(b.Addr(), a))
		if err == nil {
			testenv.Check(t, st.Close())
		}
		return errors.Is(err, store.ErrInvalid) && strings.Contains(err.Error(), "two writable servers") && strings.Contains(err.Error(), leaveMinority)
	})
	b.Must(t, "SET GLOBAL read_only = 1")
	silent, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	testenv.Check(t, err)
	defer silent.Close()
	testenv.Check(t, put(t.Context(), opened(t, urlOf(b.Addr(), a, a, silent.Addr().String())), "k"))
}

func TestTLSSettingsOfAnOptionFileApply(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	for _, c := range []struct {
		url, options string
		want         tlsMode // 0: a refusal
	}{
		{"app@db/shop", "ssl-mode=REQUIRED", required},
		{"app@db/shop", "ssl_ca = /ca.pem", verifyCA},
		{"app@db/shop", "ssl-ca=/ca.pem\nssl-verify-server-cert", verifyIdentity},
		{"app@db/shop", "ssl-verify-server-cert=off", preferred},
		{"app@db/shop", "ssl-mode=REQIRED", 0},
		{"app@db/shop?ssl-mode=DISABLED", "ssl-mode=REQUIRED", disabled},
		{"app:own@db/shop", "ssl-mode=REQUIRED", preferred},
	} {
		testenv.Check(t, os.WriteFile(filepath.Join(home, ".my.cnf"), []byte("[client]\n"+c.options+"\n"), 0o600))
		u, err := parseURL("mysql://" + c.url)
		testenv.Check(t, err)
		if c.want == 0 {
			_, err = u.pool()
			wantError(t, err, store.ErrInvalid, "VERIFY_CA, VERIFY_IDENTITY")
		} else if u, err = u.withClientTLS(); err != nil || u.mode != c.want {
			t.Errorf("%s with %q: mode %d, %v; want %d", c.url, c.options, u.mode, err, c.want)
		}
	}
}

func TestAStatementBehindALockEndsSoonAndIsRepeated(t *testing.T) {
	t.Parallel()
	st := opened(t, server(t).URL()+"?name="+strings.ToLower(t.Name()))
	testenv.Check(t, put(t.Context(), st, "k"))
	db, err := sql.Open("mysql", server(t).DSN())
	testenv.Check(t, err)
	defer db.Close()
	tx, err := db.BeginTx(t.Context(), nil)
	testenv.Check(t, err)
	defer tx.Rollback()
	r, tries := st.registers, 0
	lock := "UPDATE " + r.table + " SET format = format WHERE " + r.key("book")
	_, err = tx.ExecContext(t.Context(), lock)
	testenv.Check(t, err)
	testenv.Check(t, r.do(t.Context(), func(ctx context.Context, c *conn) error {
		if tries++; tries == 2 {
			testenv.Check(t, tx.Rollback())
		}
		_, err := c.ExecContext(ctx, lock)
		return err
	}))
}

func TestAStartNoticesEachMissingRight(t *testing.T) {
	t.Parallel()
	for right := range strings.SplitSeq(memberRights, ", ") {
		name, url := isolated(t, "")
		server(t).Must(t, "REVOKE "+right+" ON "+name+".* FROM "+name)
		_, err := OpenURL(t.Context(), url)
		wantError(t, err, store.ErrDenied, "GRANT")
	}
}
