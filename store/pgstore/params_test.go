//go:build unix

package pgstore

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore/internal/dsn"
)

// failsForGood checks that Open fails for good, and does not show the password.
func failsForGood(t *testing.T, url string, kind error, says string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	// A server that refuses a certificate may reset the connection before it says why. A member then tries again.
	err := store.Await(ctx, func(ctx context.Context) error {
		st, err := Open(ctx, url, Options{})
		if err == nil {
			_ = st.Close()
		}
		return err
	}, func(err error) { t.Log(err) })
	text := fmt.Sprint(err)
	if !errors.Is(err, kind) || errors.Is(err, store.ErrUnavailable) || !strings.Contains(text, says) ||
		strings.Contains(text, pgtest.Password) || strings.Contains(text, "Sesame") {
		t.Errorf("%s: got %v, want %v with %q and no password", url, err, kind, says)
	}
}

func TestParametersOfLibpqAndOfORMs(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	st := open(t, url+"&keepalives=1&keepalives_idle=30&keepalives_interval=5&keepalives_count=3&tcp_user_timeout=1000&gssencmode=prefer"+
		"&load_balance_hosts=random&fallback_application_name=app&ssl_min_protocol_version=TLSv1.2&sslcompression=0&client_encoding=auto"+
		"&requirepeer=postgres&requiressl=0&replication=false&sslcrl=&cacert=&pgbouncer=true&connection_limit=1&supa=base-pooler.x&work_mem=5MB", Options{})
	var got string
	must(t, st.pool.Raw().QueryRow(t.Context(), "SELECT current_setting('application_name') || ' ' || current_setting('work_mem')").Scan(&got))
	if got != "app 5MB" {
		t.Errorf("the server has the settings %q", got)
	}
	open(t, strings.Replace(url, "127.0.0.1", "db.invalid", 1)+"&hostaddr=127.0.0.1", Options{})
	open(t, strings.Replace(url, "127.0.0.1", "", 1)+"&hostaddr=127.0.0.1", Options{})

	for param, says := range map[string]string{
		"schema=a": "OpenURL", "synchronous=on": "OpenURL",
		"gssencmode=require": "gssencmode", "sslcrl=a.crl": "sslcrl", "requiressl=1": "sslmode=require", "sslaccept=strict": "verify-full",
		"oauth_client_secret=Sesame": "oauth_client_secret", "replication=database": "replication", "host=/none&requirepeer=a": "requirepeer",
		"keepalives_idle=soon": "whole number", "ssl_max_protocol_version=TLSv1.1": "TLSv1.2", "cacert=a.pem": "need TLS",
		"hostaddr=db": "IP addresses", "hostaddr=127.0.0.1,::1": "2 addresses for 1", "cert=a&sslcert=b": "only one",
		"sslmod=require": `"sslmod"`, "work_mem=much": "work_mem", "ssl=verify-full": "only sslmode", "options=nonsense": "remove it",
	} {
		failsForGood(t, url+"&"+param, store.ErrInvalid, says)
	}
	failsForGood(t, url+"&sslmode=require", store.ErrUnsupported, "ssl=on")
	if !dsn.ParsesAsLibpq { // the lowest pgx knows neither, so the server refuses them
		failsForGood(t, url+"&channel_binding=require", store.ErrInvalid, "go get github.com/jackc/pgx")
		failsForGood(t, url+"&require_auth=md5", store.ErrInvalid, "require_auth")
		return
	}
	failsForGood(t, url+"&channel_binding=require", store.ErrDenied, "needs TLS")
	failsForGood(t, url+"&require_auth=md5", store.ErrDenied, "pg_hba.conf")
}

func TestHostaddrKeepsTLS(t *testing.T) {
	newHome(t)
	for address, want := range map[string]string{
		"hostaddr=127.0.0.1":                       "127.0.0.1 [127.0.0.1:5432]",
		"postgres://u:p@/d?hostaddr=127.0.0.1":     "127.0.0.1 [127.0.0.1:5432]",
		"postgres://u@a:1,b:2/d?hostaddr=::1,::1":  "a [[::1]:1]",
		"host=a,a port=1,2 hostaddr=127.0.0.1,::1": "a [127.0.0.1:1 [::1]:2]",
	} {
		conf, err := dsn.Parse(dsn.WithParam(address, "ssl_min_protocol_version", "TLSv1.3"))
		must(t, err)
		c := conf.ConnConfig
		found, err := c.LookupFunc(t.Context(), c.Host)
		if got := fmt.Sprint(c.Host, " ", found); err != nil || got != want || c.TLSConfig == nil || c.TLSConfig.MinVersion != tls.VersionTLS13 {
			t.Errorf("%s: %s, %v, want %s and TLS 1.3", address, got, err, want)
		}
	}
}

func TestVariablesThatPgxDoesNotRead(t *testing.T) {
	url := newDatabase(t)
	t.Setenv("PGHOSTADDR", "127.0.0.2")
	t.Setenv("PGGSSENCMODE", "require")
	failsForGood(t, url, store.ErrInvalid, "PGGSSENCMODE")
	if got := open(t, url+"&gssencmode=disable", Options{}).Warning(); !strings.Contains(got, "PGHOSTADDR") {
		t.Errorf("the warning is %q", got)
	}
}

func TestOpenShowsNoPieceOfAPassword(t *testing.T) {
	t.Parallel()
	for address, says := range map[string]string{
		"postgres://u:a@Sesame@127.0.0.1:1/d":                 "%40",
		"postgres://u:Sesame/Sesame@127.0.0.1:1/d":            "%2F",
		"postgres://u:a@127.0.0.1?Sesame@127.0.0.1:1/d":       "%3F",
		"POSTGRES://u:Sesame@127.0.0.1:1/d?sslmode=disable":   "OpenURL",
		"host=127.0.0.1 password = Sesame port=x":             "port",
		"host=127.0.0.1 port=1 password=open Sesame dbname=d": "two words",
	} {
		failsForGood(t, address, store.ErrInvalid, says)
	}
}

// checkCommonTLS tries the parameters that all stores have. url has none for TLS, and other is not the server's authority.
func checkCommonTLS(t *testing.T, url string, certs, other *testenv.Certs) {
	t.Helper()
	with := func(authority string, client *testenv.Certs) string {
		return fmt.Sprintf("%s?cacert=%s&cert=%s&certkey=%s", url, authority, client.Client, client.ClientKey)
	}
	st, err := OpenURL(t.Context(), with(certs.CA, certs))
	must(t, err)
	must(t, errors.Join(reconnect(t.Context(), st), st.Close()))
	failsForGood(t, with(other.CA, certs), store.ErrDenied, "cacert=FILE")
	failsForGood(t, with(other.CA, certs)+"&sslmode=verify-ca", store.ErrDenied, "cacert=FILE")
	failsForGood(t, with(certs.CA, certs)+"&host=db.invalid&hostaddr=127.0.0.1", store.ErrDenied, "host name")
	failsForGood(t, with(certs.CA, other), store.ErrDenied, "")
}
