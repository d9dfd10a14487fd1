//go:build unix

package test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
)

// gate is a TLS server in front of an etcd server that speaks plain text. It records the client
// certificates that it was shown, and can cut all connections.
type gate struct {
	net.Listener
	target string
	live   sync.WaitGroup

	mu    sync.Mutex
	shown []int64 // serial numbers
	open  []net.Conn
}

func newGate(t *testing.T, target string, certs *testenv.Certs) *gate {
	t.Helper()
	conf, err := certs.TLS(false)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.LoadX509KeyPair(certs.Server, certs.ServerKey)
	if err != nil {
		t.Fatal(err)
	}
	g := &gate{target: target}
	g.Listener, err = tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{pair}, NextProtos: []string{"h2"},
		ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: conf.RootCAs,
		VerifyConnection: func(state tls.ConnectionState) error {
			g.mu.Lock()
			defer g.mu.Unlock()
			g.shown = append(g.shown, state.PeerCertificates[0].SerialNumber.Int64())
			return nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	g.live.Go(func() {
		for {
			c, err := g.Accept()
			if err != nil {
				return // closed
			}
			g.live.Go(func() { g.pass(c) })
		}
	})
	t.Cleanup(func() {
		if err := g.Close(); err != nil {
			t.Error(err)
		}
		g.cut()
		g.live.Wait()
	})
	return g
}

func (g *gate) pass(client net.Conn) {
	defer client.Close()
	server, err := net.Dial("tcp", g.target)
	if err != nil {
		return
	}
	defer server.Close()
	g.mu.Lock()
	g.open = append(g.open, client, server)
	g.mu.Unlock()
	g.live.Go(func() {
		_, _ = io.Copy(server, client) // until one of them is closed
		_ = server.Close()
	})
	_, _ = io.Copy(client, server) // as above
}

func (g *gate) cut() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, c := range g.open {
		_ = c.Close() // fails if the other side has closed it
	}
	g.open = nil
}

func (g *gate) wasShown(serial int64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Contains(g.shown, serial)
}

func serialOf(t *testing.T, certFile, keyFile string) int64 {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(pair.Certificate[0])
	if err != nil {
		t.Fatal(err)
	}
	return cert.SerialNumber.Int64()
}

// TestAMemberConnectsWithARenewedCertificate renews a certificate on disk while a member runs. That
// usually happens well before the old one expires.
func TestAMemberConnectsWithARenewedCertificate(t *testing.T) {
	t.Parallel()
	_, host := startEtcd(t, etcdtest.Options{})
	dir := t.TempDir()
	certs, err := testenv.NewCerts(dir)
	if err != nil {
		t.Fatal(err)
	}
	g := newGate(t, host, certs)
	w := newWorldOver(t, dir, "etcds://"+g.Addr().String()+"/?cacert=ca.pem&cert=client.pem&certkey=client-key.pem")
	w.lead("a", append([]string{"n", "--ttl", "5s"}, forever...)...)
	first, renewed := serialOf(t, certs.Client, certs.ClientKey), serialOf(t, certs.Server, certs.ServerKey)
	if !g.wasShown(first) || g.wasShown(renewed) {
		t.Fatalf("shown at first: %v", g.shown)
	}
	if err := errors.Join(os.Rename(certs.Server, filepath.Join(dir, "client.pem")), os.Rename(certs.ServerKey, filepath.Join(dir, "client-key.pem"))); err != nil {
		t.Fatal(err)
	}
	g.cut()
	testenv.Eventually(t, "a connection with the renewed certificate", func() bool { return g.wasShown(renewed) })
}
