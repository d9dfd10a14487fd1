package redial

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestOnlyNewConnectionsTakeANewAuthority(t *testing.T) {
	t.Parallel()
	old, err1 := testenv.NewCerts(t.TempDir())
	next, err2 := testenv.NewCerts(t.TempDir())
	testenv.Check(t, errors.Join(err1, err2))
	var received atomic.Int64
	serve := func(certs *testenv.Certs) string {
		pair, err := tls.LoadX509KeyPair(certs.Server, certs.ServerKey)
		testenv.Check(t, err)
		s := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			n, _ := io.Copy(io.Discard, r.Body) // the sum shows a failure
			received.Add(n)
		}))
		s.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
		s.StartTLS()
		t.Cleanup(s.Close)
		return s.URL
	}
	connected, withdrawn, renewed := serve(old), serve(old), serve(next)
	conf, err := old.TLS(false)
	testenv.Check(t, err)
	given := &http.Transport{TLSClientConfig: conf, DialContext: new(net.Dialer).DialContext}
	if _, kept := Trusting(given, next.CA, Linger).(*Lingering); !kept {
		t.Error("a file replaces authorities that have not come from it")
	}
	client := &http.Client{Transport: Trusting(given, old.CA, Linger)}
	defer client.CloseIdleConnections()
	post := func(url string) error {
		res, err := client.Post(url, "", strings.NewReader("x"))
		if err != nil {
			return err
		}
		return res.Body.Close()
	}

	testenv.Check(t, post(connected))
	testenv.Check(t, os.Rename(next.CA, old.CA))
	if err := post(withdrawn); !errors.As(err, new(*tls.CertificateVerificationError)) {
		t.Errorf("a new connection with the withdrawn authority: %v", err)
	}
	testenv.Check(t, post(connected))
	testenv.Check(t, post(renewed))
	if received.Load() != 3 {
		t.Errorf("the servers got %d bodies for 3 writes", received.Load())
	}
}
