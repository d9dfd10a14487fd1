//go:build unix

package pgstore

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv/pgtest"
)

// What the URL leaves out comes from the environment and from a password file, as with psql.
func TestSettingsFromTheEnvironment(t *testing.T) {
	u, err := url.Parse(newDatabase(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PGHOST", u.Hostname())
	t.Setenv("PGPORT", u.Port())
	t.Setenv("PGUSER", pgtest.User)
	t.Setenv("PGDATABASE", strings.TrimPrefix(u.Path, "/"))
	t.Setenv("PGSSLMODE", "disable")
	t.Setenv("PGPASSWORD", pgtest.Password)
	open(t, "", Options{})
	open(t, "postgres://", Options{})

	t.Setenv("PGPASSWORD", "")
	file := filepath.Join(t.TempDir(), "pgpass")
	if err := os.WriteFile(file, []byte("*:*:*:"+pgtest.User+":"+pgtest.Password+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PGPASSFILE", file)
	open(t, "postgres://", Options{})

	services := filepath.Join(t.TempDir(), "services")
	text := "[elections]\nhost=" + u.Hostname() + "\nport=" + u.Port() + "\nuser=" + pgtest.User + "\ndbname=" + strings.TrimPrefix(u.Path, "/") + "\n"
	if err := os.WriteFile(services, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"PGHOST", "PGPORT", "PGUSER", "PGDATABASE"} {
		t.Setenv(name, "")
	}
	open(t, "postgres://?service=elections&servicefile="+url.QueryEscape(services), Options{})
}
