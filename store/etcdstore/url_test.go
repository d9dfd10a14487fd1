package etcdstore

import (
	"crypto/tls"
	"encoding/pem"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/storeurl"
)

// TestAStoreAsksForItsProxy checks that a store is reached directly unless its URL asks for a
// proxy.
func TestAStoreAsksForItsProxy(t *testing.T) {
	t.Parallel()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodConnect, "http://a:2379", nil)
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"etcd://a":                            "",
		"etcd://a?proxy=http://10.0.0.1:3128": "http://10.0.0.1:3128",
	} {
		text, err := spellURL(text) // the form that child processes get
		if err != nil {
			t.Fatal(err)
		}
		_, rest, _ := strings.Cut(text, ":")
		u, err := parseEtcd("etcd", rest)
		if err != nil {
			t.Fatal(err)
		}
		conf, err := u.config("", "")
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if conf.Proxy != nil {
			through, err := conf.Proxy(request)
			if err != nil {
				t.Fatal(err)
			}
			got = through.String()
		}
		if got != want {
			t.Errorf("%q: through %q, want %q", text, got, want)
		}
	}
	for _, text := range []string{"10.0.0.1:3128", "ftp://a", "http://"} {
		if _, err := proxyOf(text); err == nil || !strings.Contains(err.Error(), "want http://HOST:PORT, or env") {
			t.Errorf("%q: %v", text, err)
		}
	}
	if through, err := proxyOf("env"); through == nil || err != nil {
		t.Errorf("env: %v", err)
	}
}

func TestTheAddressOfABucketGetsAHint(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	for name, protocols := range map[string][]string{"plain": nil, "no ALPN": {}, "HTTP 1": {"http/1.1"}, "HTTP 2": {"h2"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, query := httptest.NewUnstartedServer(http.NotFoundHandler()), ""
			defer s.Close()
			s.Config.ErrorLog, s.TLS = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError), &tls.Config{NextProtos: protocols}
			if protocols == nil {
				s.Start()
			} else {
				s.StartTLS()
				file := filepath.Join(t.TempDir(), "ca.pem")
				testenv.Check(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}), 0o600))
				query = "?cacert=" + url.QueryEscape(file)
			}
			if _, err := OpenURL(t.Context(), s.URL+"/bucket"+query); err == nil || !strings.Contains(err.Error(), "s3://BUCKET?endpoint=") {
				t.Errorf("got %v", err)
			}
		})
	}
}

func FuzzURL(f *testing.F) {
	for _, url := range []string{
		"etcd://a,b:2379/billing", "etcds://app@etcd-1,etcd-2/p%20q?cacert=ca.pem&cert=c.pem&certkey=/k.pem", "etcds://h?certkey=a&certkey=b", "etcd:",
		"etcd://h?x=1", "etcd://%zz@h/%", "etcd://@/", "etcds://h/?cacert=a;b", "etcd://u@h@i,[::1]:1/", "https://a,https://b//p",
	} {
		f.Add(url)
	}
	f.Fuzz(func(t *testing.T, url string) {
		spelled, err := storeurl.Spell(url, Driver())
		if err != nil {
			return
		}
		if again, err := storeurl.Spell(spelled, Driver()); err != nil || again != spelled {
			t.Errorf("%q is spelled %q, and then %q: %v", url, spelled, again, err)
		}
		u, err := parseURL(spelled)
		if err != nil || len(u.hosts) == 0 || strings.Contains(u.path, "?") || strings.Contains(u.path, "//") || strings.ContainsAny(strings.Join(u.hosts, ""), "@/?, ") {
			t.Errorf("%q: hosts %q, path %q, %v", url, u.hosts, u.path, err)
		}
		if conf, err := (etcdURL{user: u.user, hosts: u.hosts, path: u.path}).config("s3cret", ""); err == nil {
			if conf.Username != u.user || strings.Contains(conf.String(), "s3cret") && !strings.Contains(url, "s3cret") {
				t.Errorf("%q: %v", url, conf)
			}
		}
	})
}
