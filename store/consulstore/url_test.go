package consulstore

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/consul/api"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/consultest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// expectLasting fails unless a URL is refused with an error that no caller waits for.
func expectLasting(t *testing.T, url string, is error, says string) {
	t.Helper()
	var err error
	testenv.Eventually(t, "a lasting error of "+url, func() bool {
		var s *Store
		if s, err = OpenURL(t.Context(), url); err == nil {
			testenv.Check(t, s.Close())
		}
		// An agent that hangs up can reset the connection before the client has read why.
		return !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), " tcp ") && !strings.Contains(err.Error(), "closed")
	})
	if !errors.Is(err, is) || errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), says) {
		t.Errorf("%s: got %v, want %v that says %q", url, err, is, says)
	}
}

func TestHTTPS(t *testing.T) {
	certs, err := testenv.NewCerts(t.TempDir())
	testenv.Check(t, err)
	others, err := testenv.NewCerts(t.TempDir())
	testenv.Check(t, err)
	ports, err := testenv.FreePorts(1)
	testenv.Check(t, err)
	plain := consultest.New(t, 1, "-hcl", fmt.Sprintf(`ports { https = %d }
		ca_file = %q, cert_file = %q, key_file = %q, verify_incoming_https = true`, ports[0], certs.CA, certs.Server, certs.ServerKey))[0].Addr()
	host := testenv.Address(ports[0])
	trusting := "consuls://" + host + "/?cacert=" + certs.CA
	whole := trusting + "&cert=" + certs.Client + "&certkey=" + certs.ClientKey
	works := func(url string) {
		t.Helper()
		s, err := OpenURL(t.Context(), url)
		testenv.Check(t, err)
		testenv.Check(t, errors.Join(write(t, s), s.Close()))
	}
	works(whole)
	expectLasting(t, "consuls://"+host+"/?cacert="+others.CA, store.ErrInvalid, "with cacert= or in CONSUL_CACERT")
	expectLasting(t, trusting, store.ErrDenied, "specify one with cert= and certkey=")
	expectLasting(t, trusting+"&cert="+certs.Expired+"&certkey="+certs.ExpiredKey, store.ErrDenied, "wants a valid client certificate")
	expectLasting(t, trusting+"&cert="+others.Client+"&certkey="+others.ClientKey, store.ErrDenied, "an authority that it trusts")
	expectLasting(t, trusting+"&cert="+certs.Client, store.ErrInvalid, "only one of cert and certkey")
	expectLasting(t, "consul://"+host, store.ErrInvalid, "connect with consuls://")
	expectLasting(t, "consuls://"+plain, store.ErrInvalid, "the port speaks plain HTTP")

	// The variables give what the URL leaves out, and nothing else.
	t.Setenv(api.HTTPAddrEnvName, host)
	t.Setenv(api.HTTPCAFile, "absent")
	t.Setenv(api.HTTPClientCert, certs.Client)
	t.Setenv(api.HTTPClientKey, certs.ClientKey)
	works("CONSULS:///jobs/?cacert=" + certs.CA)
	t.Setenv(api.HTTPCAFile, certs.CA)
	works("consuls:///")
	t.Setenv(api.HTTPSSLVerifyEnvName, "false")
	t.Setenv(api.HTTPTLSServerName, "another.test")
	expectLasting(t, whole, store.ErrInvalid, "CONSUL_TLS_SERVER_NAME")
}

func TestWrongSettingsAreNoOutage(t *testing.T) {
	t.Parallel()
	addr := address(t)
	client, err := api.NewClient(&api.Config{Address: addr})
	testenv.Check(t, err)
	_, err = client.KV().Put(&api.KVPair{Key: "library/book", Value: []byte("a novel")}, nil)
	testenv.Check(t, err)
	expectLasting(t, "consul://"+addr+"/library", store.ErrInvalid, "is corrupt, or belongs to another program")
	expectLasting(t, "consul://"+addr+"/?dc=elsewhere", store.ErrInvalid, `the servers do not know the datacenter "elsewhere"`)
	expectLasting(t, "consul://127.0.0.1:85000/", store.ErrInvalid, "at most 65535")
	expectLasting(t, "consul://https://"+addr, store.ErrInvalid, "two schemes")
	for address, says := range map[string]string{"consul://" + addr + "/jobs": "OpenURL", addr + "/jobs": "want HOST:PORT"} {
		if _, err := Open(t.Context(), address, Options{}); !errors.Is(err, store.ErrInvalid) || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: got %v, want an error that says %q", address, err, says)
		}
	}
}

func TestFilesAreSpelledAbsolute(t *testing.T) {
	t.Parallel()
	dir, err := os.Getwd()
	testenv.Check(t, err)
	want := "consuls://h/jobs?cacert=" + url.QueryEscape(filepath.Join(dir, "ca.pem")) + "&dc=a"
	if got, err := storeurl.Spell("Consuls://h/jobs?dc=a&cacert=ca.pem", Driver()); got != want {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

func FuzzURL(f *testing.F) {
	for _, rest := range []string{"", "h", "[::1]/a/b/?dc=d", "h:1/?cacert=a&cert=b&certkey=/c#x", "h/?dc=%zz", "h/?a;b", "1/x@h"} {
		f.Add(rest)
	}
	f.Fuzz(func(t *testing.T, rest string) {
		if spelled, err := storeurl.Spell("consuls://"+rest, Driver()); err == nil {
			if again, err := storeurl.Spell(spelled, Driver()); again != spelled {
				t.Errorf("%q is spelled %q, and then %q: %v", rest, spelled, again, err)
			}
		}
		if strings.Contains(rest, "s3cret") {
			return
		}
		for _, url := range []string{"consul://u:s3cret@" + rest, "consul://h/?token=s3cret&" + rest} {
			if _, err := storeurl.Spell(url, Driver()); err == nil || strings.Contains(err.Error(), "s3cret") {
				t.Errorf("%q: %v", url, err)
			}
		}
	})
}
