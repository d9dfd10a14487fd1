package redisstore

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/internal/lookup"
)

func TestTLSVerifiesTheNameAndNotItsAddress(t *testing.T) {
	t.Parallel()
	server := httptest.NewTLSServer(nil) // its certificate lists 127.0.0.1, but not localhost
	defer server.Close()
	roots, names := x509.NewCertPool(), new(lookup.Resolver)
	defer names.Close()
	roots.AddCert(server.Certificate())
	dial := newDialer(&redis.Options{DialTimeout: testenv.Patience, TLSConfig: &tls.Config{RootCAs: roots}}, names)
	at := server.Listener.Addr().String()
	conn, err := dial(t.Context(), "tcp", at)
	testenv.Check(t, err)
	testenv.Check(t, conn.Close())
	_, err = dial(t.Context(), "tcp", strings.Replace(at, "127.0.0.1", "localhost", 1))
	if _, ok := errors.AsType[x509.HostnameError](err); !ok {
		t.Errorf("got %v", err)
	}
}
