package embedded_test

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/embedded"
	"github.com/tenure-go/tenure/internal/testenv"
)

// Etcd reads its files itself, and accepts only clean PEM. Files of users are often not clean,
// and are renewed while etcd runs.
func TestCertificatesAsPeopleSaveThem(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	first, err := testenv.NewCerts(dir)
	if err != nil {
		t.Fatal(err)
	}
	renewed, err := testenv.NewCerts(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	saved := embedded.TLS{Cert: filepath.Join(dir, "cert"), Key: filepath.Join(dir, "key"), CA: filepath.Join(dir, "ca")}
	save := func(file string, from ...string) {
		t.Helper()
		text := "\ufeff"
		for _, name := range from {
			data, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			text += "  " + strings.ReplaceAll(string(data), "\n", "\r\n  ")
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	save(saved.Cert, first.Server)
	save(saved.Key, first.ServerKey)
	save(saved.CA, first.CA, renewed.CA)
	confs := trio(t)
	for i := range confs {
		confs[i].ClientTLS, confs[i].PeerTLS = saved, saved
	}
	servers := startAll(t, confs)
	for _, s := range servers {
		lead(t, s)
	}

	save(saved.Cert, renewed.Server)
	save(saved.Key, renewed.ServerKey)
	conf, err := renewed.TLS(true) // it trusts only the new authority
	if err != nil {
		t.Fatal(err)
	}
	deadline := time.Now().Add(time.Minute)
	for {
		c, err := tls.Dial("tcp", confs[0].Client, conf)
		if err == nil {
			_ = c.Close() // nothing was sent
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("the renewed certificate is not shown: %v", err)
		}
		time.Sleep(10 * time.Millisecond) // between two attempts
	}
	lead(t, servers[0])
}
