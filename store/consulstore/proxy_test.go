package consulstore

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"

	"github.com/tenure-go/tenure/store"
)

// A proxy that has lost its route answers 404, as Consul does for a key that does not exist.
func TestA404OfAProxyIsAnOutage(t *testing.T) {
	t.Parallel()
	var lost atomic.Bool
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address(t)})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if lost.Load() {
			http.NotFound(w, r)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	st := opened(t, proxy.URL, Options{Name: "proxy"}) // Open has read a key that does not exist
	lost.Store(true)
	if _, err := st.List(t.Context(), store.Keys("a")); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("got %v, want %v", err, store.ErrUnavailable)
	}
}
