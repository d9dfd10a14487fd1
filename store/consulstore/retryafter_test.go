package consulstore

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

func TestRetryAfterIsPassedOnWithoutARetry(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusTooManyRequests, http.StatusServiceUnavailable} {
		var requests atomic.Int64
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			w.Header().Set("Retry-After", "5")
			http.Error(w, "slow down", status)
		}))
		t.Cleanup(server.Close)
		r, err := connect(server.URL, Options{})
		testenv.Check(t, err)
		testenv.CloseAtEnd(t, r)
		ctx := t.Context()
		for name, call := range map[string]func() error{
			"Load":            func() error { _, _, err := r.Load(ctx, "a"); return err },
			"Refresh":         func() error { _, _, err := r.Refresh(ctx, "a", "1-1"); return err },
			"Swap":            func() error { _, err := r.Swap(ctx, "a", "", []byte("a")); return err },
			"Changed":         func() error { return r.Changed(ctx, "a", "1-1") },
			"checkDatacenter": func() error { return r.checkDatacenter(ctx) },
		} {
			err := call()
			wait, _ := retry.Busy(err)
			if !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), "slow down") {
				t.Errorf("%s, status %d: got %v", name, status, err)
			}
			if n := requests.Swap(0); n != 1 || wait != 5*time.Second || retry.Throttled(err) != (status == http.StatusTooManyRequests) {
				t.Errorf("%s, status %d: %d requests, a wait of %v, and throttled is %v", name, status, n, wait, retry.Throttled(err))
			}
		}
	}
}
