package consulstore

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/coldstart"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// behindProxy opens a store through a proxy. The proxy answers a request itself if fault returns a status.
func behindProxy(t *testing.T, name string, fault func(*http.Request) int) store.Store {
	t.Helper()
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address(t)})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if status := fault(r); status != 0 {
			w.WriteHeader(status)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	return opened(t, proxy.URL, Options{Name: name})
}

// A proxy that has lost its route answers 404, as Consul does for a key that does not exist.
func TestA404OfAProxyIsAnOutage(t *testing.T) {
	t.Parallel()
	var lost atomic.Bool
	st := behindProxy(t, "proxy", func(*http.Request) int {
		if lost.Load() {
			return http.StatusNotFound
		}
		return 0
	})
	lost.Store(true) // Open has read a key that does not exist
	if _, err := st.List(t.Context(), store.Keys("a")); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("got %v, want %v", err, store.ErrUnavailable)
	}
}

// Every other read fails. Another reader of the store may take a turn, but without retries ten reads in a row never pass.
func TestReadsPassAProxyWithASickBackEnd(t *testing.T) {
	t.Parallel()
	var sick atomic.Bool
	var reads atomic.Int64
	st := behindProxy(t, "sick-back-end", func(r *http.Request) int {
		if !sick.Load() || r.Method != http.MethodGet || r.URL.Query().Has("index") {
			return 0
		}
		turn := reads.Add(1)
		if turn%2 == 0 {
			return 0
		}
		return http.StatusBadGateway
	})
	tenReadsPass := func() bool {
		for range 10 {
			if _, err := st.List(t.Context(), store.Keys("a")); err != nil {
				return false
			}
		}
		return true
	}
	sick.Store(true)
	testenv.Eventually(t, "ten reads of the book", tenReadsPass)

	sick.Store(false)
	_, err := st.Grant(t.Context(), time.Hour) // the store now follows the book
	testenv.Check(t, err)
	sick.Store(true)
	testenv.Eventually(t, "ten checks of its version", tenReadsPass)
}

func TestRejectedRequestsAreBusyAndRepeated(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusTooManyRequests, http.StatusServiceUnavailable} {
		var rejections atomic.Int64
		st := behindProxy(t, fmt.Sprint("busy-", status), func(*http.Request) int {
			if rejections.Add(-1) >= 0 {
				return status
			}
			return 0
		})
		rejections.Store(2)
		_, err := st.List(t.Context(), store.Keys("a"))
		testenv.Check(t, err)
		put := store.Tx{Then: []store.Op{store.Put("a", nil, store.NoLease)}}
		rejections.Store(2)
		_, err = st.Commit(t.Context(), put)
		testenv.Check(t, err)
		rejections.Store(100)
		_, err = st.(*Store).registers.Swap(t.Context(), "a", "", []byte("a"))
		if _, busy := retry.Busy(err); !busy || !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("status %d: busy is %v, and the error is %v", status, busy, err)
		}
	}
}

// A server that is starting answers 403 to a valid token, so store.Await must be able to recognize that answer.
func TestRefusalIsMarkedAsPossibleDuringAStart(t *testing.T) {
	t.Parallel()
	var refuses atomic.Bool
	st := behindProxy(t, "starting", func(*http.Request) int {
		if refuses.Load() {
			return http.StatusForbidden
		}
		return 0
	})
	refuses.Store(true)
	_, err := st.List(t.Context(), store.Keys("a"))
	if _, marked := errors.AsType[coldstart.RefusalError](err); !marked || !errors.Is(err, store.ErrDenied) {
		t.Errorf("marked is %v, and the error is %v", marked, err)
	}
}
