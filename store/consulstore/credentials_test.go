package consulstore

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/consultest"
)

// encrypted starts a server that wants a client certificate. install writes one, which may have expired, into the files of conf.
func encrypted(t *testing.T) (url string, conf api.Config, install func(expired bool)) {
	t.Helper()
	dir := t.TempDir()
	certs, err := testenv.NewCerts(dir)
	if err != nil {
		t.Fatal(err)
	}
	ports, err := testenv.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	consultest.New(t, 1, "-hcl", fmt.Sprintf(`ports { https = %d }, ca_file = %q, cert_file = %q, key_file = %q, verify_incoming_https = true`,
		ports[0], certs.CA, certs.Server, certs.ServerKey))
	own := api.TLSConfig{CAFile: certs.CA, CertFile: filepath.Join(dir, "own.pem"), KeyFile: filepath.Join(dir, "own-key.pem")}
	return fmt.Sprintf("https://127.0.0.1:%d", ports[0]), api.Config{TLSConfig: own}, func(expired bool) {
		t.Helper()
		files := map[string]string{certs.Client: own.CertFile, certs.ClientKey: own.KeyFile}
		if expired {
			files = map[string]string{certs.Expired: own.CertFile, certs.ExpiredKey: own.KeyFile}
		}
		for from, to := range files {
			text, err := os.ReadFile(from)
			if err == nil {
				err = os.WriteFile(to, text, 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
}

// A store whose certificate has expired works again when its files have the new one.
func TestARenewedCertificate(t *testing.T) {
	t.Parallel()
	url, conf, install := encrypted(t)
	install(true)
	defaults, used := api.DefaultConfig(), api.DefaultConfig()
	defaults.TLSConfig, used.TLSConfig = conf.TLSConfig, conf.TLSConfig
	_, err := api.NewClient(used) // it sets HttpClient
	testenv.Check(t, err)
	for name, conf := range map[string]api.Config{"only files": conf, "DefaultConfig": *defaults, "that of a client": *used} {
		install(true)
		r, err := connect(url, Options{Config: conf})
		testenv.Check(t, err)
		if _, _, err := r.Load(t.Context(), "x"); err == nil {
			t.Errorf("%s: the server takes the expired certificate", name)
		}
		install(false)
		if _, _, err := r.Load(t.Context(), "x"); err != nil {
			t.Errorf("%s: with the renewed certificate: %v", name, err)
		}
		testenv.Check(t, r.Close())
	}
}

func TestThePoolAndTheTimeoutOfAClientDoNotApply(t *testing.T) {
	t.Parallel()
	url, conf, install := encrypted(t)
	install(false)
	secure, err := api.SetupTLSConfig(&conf.TLSConfig)
	testenv.Check(t, err)
	transport := &http.Transport{TLSClientConfig: secure, MaxConnsPerHost: 1}
	defer transport.CloseIdleConnections()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url+"/v1/agent/self", nil)
	testenv.Check(t, err)
	unread, err := transport.RoundTrip(req) // it keeps the only connection
	testenv.Check(t, err)
	defer unread.Body.Close()
	r, err := connect(url, Options{Config: api.Config{HttpClient: &http.Client{Transport: transport, Timeout: time.Nanosecond}}})
	testenv.Check(t, err)
	_, _, err = r.Load(t.Context(), "x")
	testenv.Check(t, errors.Join(err, r.Close()))
}

// When a connection answers no more, the next request uses another one.
func TestALostConnection(t *testing.T) {
	t.Parallel()
	url, conf, install := encrypted(t)
	install(false)
	proxy, err := testenv.NewProxy(url)
	if err != nil {
		t.Fatal(err)
	}
	r, err := connect(proxy.Endpoint, Options{Config: conf})
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := r.Load(t.Context(), "x"); err != nil {
		t.Fatal(err)
	}
	proxy.Cut()
	before := proxy.Clients()
	for patience := time.Now().Add(20 * time.Second); proxy.Clients() == before; {
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		if _, _, err := r.Load(ctx, "x"); err == nil {
			t.Error("an answer through the cut")
		}
		cancel()
		if time.Now().After(patience) {
			t.Fatal("all requests use the lost connection")
		}
	}
	if err := r.Close(); err != nil {
		t.Error(err)
	}
	if err := proxy.Close(); err != nil {
		t.Error(err)
	}
}

func TestCertificatesWithAByteOrderMark(t *testing.T) {
	url, conf, install := encrypted(t)
	install(false)
	files := testenv.Certs{CA: conf.TLSConfig.CAFile, Client: conf.TLSConfig.CertFile, ClientKey: conf.TLSConfig.KeyFile}
	if err := files.MarkClientFiles(); err != nil {
		t.Fatal(err)
	}
	t.Setenv(api.HTTPCAFile, files.CA)
	t.Setenv(api.HTTPClientCert, files.Client)
	t.Setenv(api.HTTPClientKey, files.ClientKey)
	st, err := Open(t.Context(), url, Options{})
	if err == nil {
		err = st.Close()
	}
	if err != nil {
		t.Error(err)
	}
}
