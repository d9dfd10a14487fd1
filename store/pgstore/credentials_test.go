//go:build unix

package pgstore

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore/internal/dsn"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// reconnect makes a call and starts a watch, each on a new connection.
func reconnect(ctx context.Context, st *Store) error {
	st.pool.Raw().Reset()
	l, err := st.List(ctx, store.Keys("a"))
	if err != nil {
		return err
	}
	for _, err := range st.Watch(ctx, "a", l.Revision) {
		return err
	}
	return errors.New("the watch ended without an error")
}

func TestCertificates(t *testing.T) {
	t.Parallel()
	srv := pgtest.New(t)
	// replace gives the server a new authority. It returns certificates that the server accepts.
	replace := func() *testenv.Certs {
		certs, err := testenv.NewCerts(t.TempDir())
		must(t, err)
		must(t, srv.RequireTLS(t.Context(), certs.CA, certs.Server, certs.ServerKey))
		return certs
	}
	url := func(mode string, c *testenv.Certs) string {
		return fmt.Sprintf("%s&sslmode=%s&sslrootcert=%s&sslcert=%s&sslkey=%s", srv.URL("template1"), mode, c.CA, c.Client, c.ClientKey)
	}
	certs := replace()
	st := open(t, url("verify-full", certs), Options{})

	renewed := replace()
	must(t, renewed.MarkClientFiles())
	must(t, certs.MarkClientFiles())
	checkCommonTLS(t, strings.TrimSuffix(srv.URL("template1"), "?sslmode=disable"), renewed, certs)
	for _, mode := range []string{"require", "verify-ca", "verify-full"} {
		must(t, reconnect(t.Context(), open(t, url(mode, renewed), Options{})))
		if _, err := Open(t.Context(), url(mode, renewed)+"&sslrootcert="+certs.CA, Options{}); err == nil || !strings.Contains(err.Error(), "unknown authority") {
			t.Errorf("%s with another authority: %v", mode, err)
		}
	}
	if _, err := Open(t.Context(), url("require", renewed)+"&sslcert=&sslkey=", Options{}); !errors.Is(err, store.ErrDenied) {
		t.Errorf("without a client certificate: %v", err)
	}
	_, err := Open(t.Context(), url("require", renewed)+"&sslrootcert="+renewed.ClientKey, Options{})
	if !errors.Is(err, store.ErrInvalid) || !strings.Contains(err.Error(), "has a private key") || strings.Contains(err.Error(), pgtest.Password) {
		t.Errorf("with a key for an authority: %v", err)
	}

	if err := reconnect(t.Context(), st); !errors.Is(err, store.ErrDenied) {
		t.Errorf("with the old certificates: %v", err)
	}
	must(t, errors.Join(os.Rename(renewed.CA, certs.CA), os.Rename(renewed.Client, certs.Client), os.Rename(renewed.ClientKey, certs.ClientKey)))
	if err := reconnect(t.Context(), st); err != nil {
		t.Errorf("with the renewed certificates: %v", err)
	}
}

func TestHandlesFollowRenewedCertificates(t *testing.T) {
	t.Parallel()
	ctx, srv := t.Context(), pgtest.New(t)
	certs, err := testenv.NewCerts(t.TempDir())
	must(t, err)
	must(t, srv.RequireTLS(ctx, certs.CA, certs.Server, certs.ServerKey))
	url := func(mode string) string {
		secure := strings.Replace(srv.URL("template1"), "sslmode=disable", "sslmode="+mode, 1) // of two, an old pgx takes the first
		return fmt.Sprintf("%s&sslrootcert=%s&sslcert=%s&sslkey=%s", secure, certs.CA, certs.Client, certs.ClientKey)
	}
	db, err := sql.Open("pgx", url("verify-ca"))
	must(t, err)
	testenv.CloseAtEnd(t, db)
	hooked := programDB(t, srv.URL("template1"), stdlib.OptionBeforeConnect(func(_ context.Context, c *pgx.ConnConfig) error {
		now, err := pgx.ParseConfig(url("verify-full"))
		if err == nil {
			*c = *now
		}
		return err
	}))
	pool, err := pgxpool.New(ctx, url("verify-full"))
	must(t, err)
	defer pool.Close()
	fromPool, err := New(ctx, pool, Options{})
	must(t, err)
	testenv.CloseAtEnd(t, fromPool)
	stores := map[string]*Store{"a pool": fromPool}
	for name, db := range map[string]*sql.DB{"sql.Open": db, "a hook": hooked, "stdlib.OpenDB": programDB(t, url("verify-full"))} {
		db.SetMaxIdleConns(0) // after the restart of the server, closing an old connection would fail
		stores[name] = fromDB(t, db)
	}

	renewed, err := testenv.NewCerts(t.TempDir())
	must(t, err)
	must(t, srv.RequireTLS(ctx, renewed.CA, renewed.Server, renewed.ServerKey))
	for name, st := range stores {
		if writeAnew(ctx, st) == nil {
			t.Errorf("%s: the old certificates still work", name)
		}
	}
	must(t, errors.Join(os.Rename(renewed.CA, certs.CA), os.Rename(renewed.Client, certs.Client), os.Rename(renewed.ClientKey, certs.ClientKey)))
	for name, st := range stores {
		if err := writeAnew(ctx, st); err != nil {
			t.Errorf("%s: with the renewed certificates: %v", name, err)
		}
	}
}

func TestAChangedPasswordFile(t *testing.T) {
	t.Parallel()
	url, file := newDatabase(t), filepath.Join(t.TempDir(), "pgpass")
	admin, user := open(t, url, Options{}), fmt.Sprint("user", databases.Add(1))
	set := func(verb, password string) {
		_, err := admin.pool.Raw().Exec(t.Context(), fmt.Sprintf("%s ROLE %s SUPERUSER LOGIN PASSWORD '%s'", verb, user, password))
		must(t, errors.Join(err, os.WriteFile(file, []byte("*:*:*:*:"+password+"\n"), 0o600)))
	}
	set("CREATE", "old")
	st := open(t, strings.Replace(url, pgtest.User+":"+pgtest.Password, user, 1)+"&passfile="+file, Options{})
	must(t, os.Remove(file))
	if err := reconnect(t.Context(), st); err != nil {
		t.Errorf("while the file is away: %v", err)
	}
	set("ALTER", "new")
	if err := reconnect(t.Context(), st); err != nil {
		t.Errorf("with the new password: %v", err)
	}
}

func TestAChangedServiceDoesNotMoveOrWeakenAStore(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "services")
	url := "postgres://?service=s&servicefile=" + file
	const service = "[s]\nhost=a,b\nsslmode=verify-full\npassword=old\n"
	for change, want := range map[string]string{
		"": "new", "host=a,c": "old", "dbname=other": "old", "user=other": "old", "sslmode=require": "old", "sslmode=disable": "old",
	} {
		must(t, os.WriteFile(file, []byte(service), 0o600))
		conf, err := dsn.Parse(url)
		must(t, errors.Join(err, os.WriteFile(file, []byte(service+"password=new\n"+change), 0o600)))
		must(t, dsn.Rereading(url)(t.Context(), conf.ConnConfig))
		if got := conf.ConnConfig.Password; got != want {
			t.Errorf("after %q, a connection has the %s settings", change, got)
		}
	}
}

// Programs that log in with short-lived tokens get them in the hook of their pool.
func TestWatchesLogInWithTheHookOfThePool(t *testing.T) {
	t.Parallel()
	conf, err := pgxpool.ParseConfig(newDatabase(t) + "&password=wrong")
	must(t, err)
	conf.BeforeConnect = func(_ context.Context, c *pgx.ConnConfig) error { c.Password = pgtest.Password; return nil }
	pool, err := pgxpool.NewWithConfig(t.Context(), conf)
	must(t, err)
	defer pool.Close()
	st, err := New(t.Context(), pool, Options{})
	must(t, err)
	must(t, errors.Join(reconnect(t.Context(), st), st.Close()))
}
