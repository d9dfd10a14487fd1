package s3store

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/s3test"
)

var server = testenv.Shared(s3test.Start)

func TestMain(m *testing.M) {
	if err := s3test.SetEnv(); err != nil {
		log.Fatal(err)
	}
	os.Exit(testenv.Main(m, 16))
}

// at returns the options of a new store.
func at(endpoint string) Options { return Options{Name: "t" + rand.Text()[:12], Endpoint: endpoint} }

func opened(t *testing.T, opts Options) *Store {
	t.Helper()
	s, err := Open(t.Context(), s3test.Bucket, opts)
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, s)
	return s
}

// fails checks the kind of an error, and parts of its text.
func fails(t *testing.T, err, kind error, parts ...string) {
	t.Helper()
	if !errors.Is(err, kind) {
		t.Fatalf("got %v; want %v", err, kind)
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("%q lacks %q", err, part)
		}
	}
}

func openFails(t *testing.T, opts Options, kind error, parts ...string) {
	t.Helper()
	s, err := Open(t.Context(), s3test.Bucket, opts)
	if err == nil {
		testenv.CloseAtEnd(t, s)
	}
	fails(t, err, kind, parts...)
}

// front starts a proxy before the shared server, and returns its endpoint. pass sends a request on.
func front(t *testing.T, handle func(w http.ResponseWriter, r *http.Request, pass http.Handler)) string {
	t.Helper()
	addr, transport := server(t).Addr(), &http.Transport{MaxIdleConnsPerHost: 16}
	pass := &httputil.ReverseProxy{
		Transport: transport, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError),
		Rewrite: func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", addr },
	}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handle(w, r, pass) }))
	t.Cleanup(func() { s.Close(); transport.CloseIdleConnections() })
	return s.URL
}

// sign signs a request with the keys of the server, so that a proxy may change it.
func sign(t *testing.T, r *http.Request) *http.Request {
	r.Header.Del("X-Amz-Security-Token")
	hash := cmp.Or(r.Header.Get("X-Amz-Content-Sha256"), "UNSIGNED-PAYLOAD")
	r.Header.Set("X-Amz-Content-Sha256", hash)
	keys := aws.Credentials{AccessKeyID: s3test.AccessKey, SecretAccessKey: s3test.SecretKey}
	if err := v4.NewSigner().SignHTTP(r.Context(), keys, r, hash, "s3", "us-east-1", time.Now()); err != nil {
		t.Error(err)
	}
	return r
}

// administer sends a request of the owner of a server.
func administer(t *testing.T, s *s3test.Server, method, path, body string, header ...string) {
	t.Helper()
	r, err := http.NewRequest(method, s.Endpoint()+path, strings.NewReader(body))
	testenv.Check(t, err)
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	_, err = testenv.Request{Method: method, URL: r.URL.String(), Body: body, Header: sign(t, r).Header}.Do(t.Context())
	testenv.Check(t, err)
}

// refuse answers as S3 does.
func refuse(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, `<?xml version="1.0" encoding="UTF-8"?><Error><Code>%s</Code><Message>no</Message></Error>`, code)
}

// record sends a request on, and keeps the answer.
func record(r *http.Request, pass http.Handler) *httptest.ResponseRecorder {
	kept := httptest.NewRecorder()
	pass.ServeHTTP(kept, r)
	return kept
}

func replay(w http.ResponseWriter, kept *httptest.ResponseRecorder) {
	maps.Copy(w.Header(), kept.Header())
	w.WriteHeader(kept.Code)
	_, _ = w.Write(kept.Body.Bytes())
}
