//go:build unix

package pgstore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/pgstore/internal/dsn"
)

// newHome gives the test an empty home folder, and hides the variables of libpq.
func newHome(t *testing.T) string {
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "PG") {
			t.Setenv(name, "")
		}
	}
	home := t.TempDir()
	t.Setenv("HOME", home)
	if !dsn.ParsesAsLibpq { // that pgx asks the system for the home folder
		t.Setenv("PGPASSFILE", filepath.Join(home, ".pgpass"))
		t.Setenv("PGSERVICEFILE", filepath.Join(home, ".pg_service.conf"))
	}
	return home
}

func TestPasswordAndServiceFilesAsPeopleSaveThem(t *testing.T) {
	home := newHome(t)
	for form, save := range map[string]func(string) string{
		"plain":  func(s string) string { return s },
		"marked": func(s string) string { return "\ufeff" + strings.ReplaceAll(s, "\n", "\r\n") },
		"UTF-16": func(s string) string { return "\xff\xfe" + strings.Join(strings.Split(s, ""), "\x00") + "\x00" },
	} {
		must(t, os.WriteFile(filepath.Join(home, ".pgpass"), []byte(save("a:5432:d:u:first\nlocalhost:*:*:*:socket\n*:*:*:*:any\n")), 0o600))
		must(t, os.WriteFile(filepath.Join(home, ".pg_service.conf"), []byte(save("[s]\nhost=b\npassword=service\n[bare]\nhost=c\n")), 0o600))
		for address, want := range map[string]string{
			"postgres://u@a/d":              "a first",
			"host=a dbname=d user=u":        "a first",
			"host=/run":                     "/run socket",
			"postgres://u:own@a/d":          "a own",
			"postgres://?service=s":         "b service",
			"postgres://u:own@a/?service=s": "a own",
			"service = 'bare'":              "c any",
		} {
			if conf, err := dsn.Parse(address); err != nil {
				t.Errorf("%s, %s: %v", form, address, err)
			} else if got := conf.ConnConfig.Host + " " + conf.ConnConfig.Password; got != want {
				t.Errorf("%s, %s: got %q, want %q", form, address, got, want)
			}
		}
		if _, err := dsn.Parse("service=typo"); err == nil || !strings.Contains(err.Error(), "unable to find service") {
			t.Errorf("%s, an unknown service: %v", form, err)
		}
	}
}

func TestMarkedCertificatesFromEverySource(t *testing.T) {
	home := newHome(t)
	certs, err := testenv.NewCerts(t.TempDir())
	must(t, err)
	must(t, certs.MarkClientFiles())
	check := func(address string) {
		t.Helper()
		if conf, err := dsn.Parse("host=a sslmode=require " + address); err != nil {
			t.Errorf("%q: %v", address, err)
		} else if c := conf.ConnConfig.TLSConfig; c.RootCAs == nil || len(c.Certificates) != 1 {
			t.Errorf("%q: authorities %v, %d certificates", address, c.RootCAs, len(c.Certificates))
		}
	}
	list := fmt.Sprintf("sslrootcert=%s\nsslcert=%s\nsslkey=%s", certs.CA, certs.Client, certs.ClientKey)
	check(list)
	must(t, os.WriteFile(filepath.Join(home, ".pg_service.conf"), []byte("[s]\n"+list), 0o600))
	check("service=s")
	dir := filepath.Join(home, ".postgresql")
	must(t, errors.Join(os.Mkdir(dir, 0o700), os.Rename(certs.CA, dir+"/root.crt"),
		os.Rename(certs.Client, dir+"/postgresql.crt"), os.Rename(certs.ClientKey, dir+"/postgresql.key")))
	check("")
}

func TestANamedPipeIsReadOnce(t *testing.T) {
	home := newHome(t)
	for _, c := range []struct{ address, pipe, content string }{
		{"postgres://a?passfile=" + home + "/1", "1", "*:*:*:*:secret"},
		{"service=s servicefile=" + home + "/2", "2", "[s]\npassword=secret"},
		{"host=a", ".pgpass", "*:*:*:*:secret"},
	} {
		pipe, done := filepath.Join(home, c.pipe), make(chan error)
		must(t, syscall.Mkfifo(pipe, 0o600))
		go func() { done <- os.WriteFile(pipe, []byte(c.content), 0) }()
		conf, err := dsn.Parse(c.address)
		must(t, err)
		must(t, <-done)
		go func() { done <- dsn.Rereading(c.address)(t.Context(), conf.ConnConfig) }()
		select {
		case err := <-done:
			if err != nil || conf.ConnConfig.Password != "secret" {
				t.Errorf("%s: password %q, %v", c.address, conf.ConnConfig.Password, err)
			}
		case <-time.After(30 * time.Second):
			t.Errorf("%s: a connection waits for the pipe", c.address)
			must(t, errors.Join(os.WriteFile(pipe, nil, 0), <-done))
		}
	}
}

// Since version 5.14, pgx reads the files of a client certificate for each connection, which a pipe does not allow.
func TestClientKeyFromAPipeIsKept(t *testing.T) {
	pipe := filepath.Join(newHome(t), "key")
	certs, err := testenv.NewCerts(t.TempDir())
	must(t, err)
	key, err := os.ReadFile(certs.ClientKey)
	must(t, err)
	must(t, syscall.Mkfifo(pipe, 0o600))
	done := make(chan error)
	go func() { done <- os.WriteFile(pipe, key, 0) }()
	conf, err := dsn.Parse("postgres://a?sslmode=require&sslcert=" + certs.Client + "&sslkey=" + pipe)
	must(t, err)
	must(t, <-done)
	if n := len(conf.ConnConfig.TLSConfig.Certificates); n != 1 {
		t.Errorf("got %d certificates, want 1", n)
	}
}
