package redial

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/internal/lookup"
)

// answering counts requests, and gives each the same status.
type answering struct{ status, requests int }

func (a *answering) RoundTrip(*http.Request) (*http.Response, error) {
	a.requests++
	return &http.Response{StatusCode: a.status, Body: http.NoBody}, nil
}

// After a 5xx, the first copy of a write may have taken effect.
func TestOnlyADeniedWriteIsSentAgainWithOtherCredentials(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "token")
	testenv.Check(t, os.WriteFile(file, []byte("new"), 0o600))
	for status, want := range map[int]int{200: 1, 401: 2, 403: 2, 409: 1, 429: 1, 500: 1, 502: 1, 503: 1, 504: 1} {
		server := &answering{status: status}
		renewing := &Renewing[string]{
			Reread: func(old string) (string, bool) { return "new", old != "new" },
			Build:  func(string, lookup.DialFunc) (http.RoundTripper, error) { return server, nil },
		}
		testenv.Check(t, renewing.Start("old"))
		for _, transport := range []http.RoundTripper{renewing, Token(server, file, "old", func(http.Header, string) {})} {
			server.requests = 0
			req, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://store.test", strings.NewReader("value"))
			testenv.Check(t, err)
			res, err := transport.RoundTrip(req)
			testenv.Check(t, err)
			testenv.Check(t, res.Body.Close())
			if server.requests != want {
				t.Errorf("%T: status %d has led to %d requests; want %d", transport, status, server.requests, want)
			}
		}
	}
}
