//go:build unix

package kubestore

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/store"
)

// wire is the connection of a client to the API server. It may change a request, or answer it.
type wire struct {
	http.RoundTripper
	fault func(*http.Request) *http.Response
}

func (w wire) RoundTrip(r *http.Request) (*http.Response, error) {
	if answer := w.fault(r); answer != nil {
		return answer, nil
	}
	return w.RoundTripper.RoundTrip(r)
}

func over(conf *rest.Config, fault func(*http.Request) *http.Response) *rest.Config {
	conf.WrapTransport = func(t http.RoundTripper) http.RoundTripper { return wire{t, fault} }
	return conf
}

// takeTurns has members lead in turns. After ten terms the fault strikes, if there is one, and there have to be n more. No term may
// be lost.
func takeTurns(t *testing.T, n int, conf *rest.Config, opts Options, ttl time.Duration, fault func()) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	turns := operatetest.Turns{TTL: ttl, Terms: n, Kept: true, Fault: fault, Open: func() store.Store {
		st, err := Open(ctx, conf, opts)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = st.Close() }) // the API server may be away
		return st
	}}
	if err := turns.Run(ctx); err != nil {
		t.Error(err)
	}
}

// Every other request of each kind is refused. Random refusals would sometimes last for a whole TTL.
func TestMembersTakeTurnsWhileTheAPIServerIsBusy(t *testing.T) {
	t.Parallel()
	const tooMany = `{"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "TooManyRequests",
		"message": "too many requests, please try again later", "code": 429}`
	var busy atomic.Bool
	var mu sync.Mutex
	requests := map[string]int{}
	conf := over(config(t, kubetest.Member), func(r *http.Request) *http.Response {
		mu.Lock()
		defer mu.Unlock()
		kind := r.Method + r.URL.Path + r.URL.Query().Get("watch")
		requests[kind]++
		if !busy.Load() || requests[kind]%2 == 0 {
			return nil
		}
		return answer(r, http.StatusTooManyRequests, tooMany)
	})
	takeTurns(t, 8, conf, Options{Namespace: namespace(t, allVerbs)}, 0, func() { busy.Store(true) })
}

// Every other watch ends at once, because the API server has forgotten the version at which it begins.
func TestMembersTakeTurnsAlthoughVersionsAreTooOld(t *testing.T) {
	t.Parallel()
	const tooOld = `{"type": "ERROR", "object": {"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "Expired",
		"message": "too old resource version: 1 (2)", "code": 410}}`
	var watches atomic.Int64
	conf := over(config(t, kubetest.Member), func(r *http.Request) *http.Response {
		if r.URL.Query().Get("watch") == "" || watches.Add(1)%2 == 0 {
			return nil
		}
		return answer(r, http.StatusOK, tooOld)
	})
	takeTurns(t, 8, conf, Options{Namespace: namespace(t, allVerbs)}, 0, nil)
	if watches.Load() < 4 {
		t.Errorf("%d watches of three members", watches.Load())
	}
}

// The token of a service account expires, and the kubelet writes a new one to the same file.
func TestATokenIsRenewedOnDisk(t *testing.T) {
	t.Parallel()
	opts := Options{Namespace: namespace(t, allVerbs)}
	conf, file := config(t, ""), filepath.Join(t.TempDir(), "token")
	var valid atomic.Value // the text that the API server accepts now
	renew := func(text string) {
		valid.Store(text)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Error(err)
		}
	}
	renew("first")
	conf.BearerTokenFile = file
	var renewed atomic.Int64
	over(conf, func(r *http.Request) *http.Response {
		if r.Header.Get("Authorization") == "Bearer second" {
			renewed.Add(1)
		}
		if r.Header.Get("Authorization") == "Bearer "+valid.Load().(string) {
			r.Header.Set("Authorization", "Bearer "+kubetest.Member)
		}
		return nil
	})
	takeTurns(t, 8, conf, opts, 0, func() { renew("second") })
	if renewed.Load() == 0 {
		t.Error("the new token was never sent")
	}
}
