//go:build unix

package rotations

import (
	"crypto/tls"
	"io"
	"log"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/s3test"
)

func s3(t *testing.T, certs *testenv.Certs) server {
	s := s3test.New(t, "--iam-cache-disable")
	front := tlsProxy(t, s.Addr(), certs)
	users := object{}
	set := func(l login, role string) { users[l.user] = object{"access": l.user, "secret": l.secret, "role": role} }
	return server{
		create:    func(l login) { set(l, "admin") },
		remove:    func(l login) { delete(users, l.user) },
		revoke:    func(l login) { set(l, "user") },
		setSecret: func(_, l login) { set(l, "admin") },
		reload: func() {
			write(t, s.File("users.json"), toJSON(t, object{"accessAccounts": users}))
			front.CloseClientConnections()
		},
		client: func(home string, l login) settings {
			write(t, home+"/.aws/credentials", "[default]\naws_access_key_id="+l.user+"\naws_secret_access_key="+l.secret+"\n")
			return settings{"s3://" + s3test.Bucket + "/" + l.store + "?endpoint=" + front.URL + "&", []string{"AWS_EC2_METADATA_DISABLED=true"}}
		},
		badLogin: "SignatureDoesNotMatch|InvalidAccessKeyId", noRight: "AccessDenied",
	}
}

// tlsProxy checks client certificates, which versitygw cannot do. It reads the files for each connection.
func tlsProxy(t *testing.T, addr string, certs *testenv.Certs) *httptest.Server {
	quiet := log.New(io.Discard, "", 0)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: addr})
	front := httptest.NewUnstartedServer(proxy)
	proxy.ErrorLog, front.Config.ErrorLog = quiet, quiet
	front.TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		trust, err := certs.TLS(false)
		if err != nil {
			return nil, err
		}
		pair, err := tls.LoadX509KeyPair(certs.Server, certs.ServerKey)
		return &tls.Config{Certificates: []tls.Certificate{pair}, ClientCAs: trust.RootCAs, ClientAuth: tls.RequireAndVerifyClientCert}, err
	}}
	front.StartTLS()
	t.Cleanup(front.Close)
	return front
}
