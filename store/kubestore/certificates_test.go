package kubestore

import (
	"crypto/tls"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/etcdtest"
	"github.com/tenure-go/tenure/store"
)

// Only the handshake matters here, so any server will do.
func TestCertificatesWithAByteOrderMark(t *testing.T) {
	t.Parallel()
	certs, err := etcdtest.NewCerts(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	trust, err1 := certs.TLS(false)
	pair, err2 := tls.LoadX509KeyPair(certs.Server, certs.ServerKey)
	if err := errors.Join(err1, err2, certs.MarkClientFiles()); err != nil {
		t.Fatal(err)
	}
	srv := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	srv.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientCAs: trust.RootCAs, ClientAuth: tls.RequireAndVerifyClientCert}
	srv.StartTLS()
	defer srv.Close()
	conf := &rest.Config{Host: srv.URL, TLSClientConfig: rest.TLSClientConfig{CAFile: certs.CA, CertFile: certs.Client, KeyFile: certs.ClientKey}}
	client, err := newClient(conf)
	if err == nil {
		_, err = client.Get().DoRaw(t.Context())
	}
	if err != nil {
		t.Error(err)
	}
	conf.CAFile = certs.ClientKey
	if _, err := newClient(conf); !errors.Is(err, store.ErrInvalid) || !strings.Contains(err.Error(), "has a private key") {
		t.Errorf("with a key for an authority: %v", err)
	}
}
