package kubestore

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// serveNames starts a server that answers with the name in the client's certificate. Only TLS matters here, so it is
// not a real API server.
func serveNames(t *testing.T) (*testenv.Certs, *rest.Config) {
	t.Helper()
	certs, err := testenv.NewCerts(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	trust, err1 := certs.TLS(false)
	pair, err2 := tls.LoadX509KeyPair(certs.Server, certs.ServerKey)
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	srv := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, r.TLS.PeerCertificates[0].Subject.CommonName) // the client checks it
	}))
	srv.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientCAs: trust.RootCAs, ClientAuth: tls.RequireAndVerifyClientCert}
	srv.EnableHTTP2 = true
	srv.StartTLS()
	t.Cleanup(srv.Close)
	return certs, &rest.Config{Host: srv.URL, CAFile: certs.CA, CertFile: certs.Client, KeyFile: certs.ClientKey}
}

func TestCertificatesWithAByteOrderMark(t *testing.T) {
	t.Parallel()
	certs, conf := serveNames(t)
	if err := certs.MarkClientFiles(); err != nil {
		t.Fatal(err)
	}
	client, _, err := newClient(conf)
	if err == nil {
		_, err = client.Get().DoRaw(t.Context())
	}
	if err != nil {
		t.Error(err)
	}
	conf.CAFile = certs.ClientKey
	if _, _, err := newClient(conf); !errors.Is(err, store.ErrInvalid) || !strings.Contains(err.Error(), "has a private key") {
		t.Errorf("with a key for an authority: %v", err)
	}
}

// The API server checks the certificate of a connection at each request. So the old connection must end, too.
func TestARenewedCertificateIsUsed(t *testing.T) {
	t.Parallel()
	for name, marks := range map[string][2]string{
		"plain":                       {"", ""},
		"byte-order mark":             {"\ufeff", "\ufeff"},
		"only the new one has a mark": {"", "\ufeff"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			certs, conf := serveNames(t)
			dir := t.TempDir()
			conf.CertFile, conf.KeyFile = filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key")
			install := func(mark, cert, key string) {
				for from, to := range map[string]string{cert: conf.CertFile, key: conf.KeyFile} {
					text, err := os.ReadFile(from)
					if err := errors.Join(err, os.WriteFile(to, append([]byte(mark), text...), 0o600)); err != nil {
						t.Fatal(err)
					}
				}
			}
			install(marks[0], certs.Client, certs.ClientKey)
			client, _, err := newClient(conf)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := client.Get().DoRaw(t.Context()); string(got) != "tenure test client" {
				t.Fatalf("before the renewal the server saw %q, %v", got, err)
			}
			install(marks[1], certs.Server, certs.ServerKey) // clients may use it, too
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			for {
				got, err := client.Get().DoRaw(t.Context())
				if string(got) == "tenure test server" {
					return
				}
				select {
				case <-time.After(50 * time.Millisecond):
				case <-ctx.Done():
					t.Fatalf("after the renewal the server still sees %q, %v", got, err)
				}
			}
		})
	}
}
