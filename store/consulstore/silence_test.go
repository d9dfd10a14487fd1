package consulstore

import (
	"context"
	"crypto/rand"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

func TestSilentConnectionsAreLeft(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"http1", "http2"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			opts, scheme, target := Options{Name: "silent-" + name}, "http://", address(t)
			other := opened(t, target, opts)
			if name == "http2" { // only with a client of the program
				front := httptest.NewUnstartedServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: target}))
				front.EnableHTTP2 = true
				front.StartTLS()
				t.Cleanup(front.Close)
				opts.Config = api.Config{HttpClient: &http.Client{Transport: front.Client().Transport}}
				scheme, target = "https://", front.Listener.Addr().String()
			}
			balancer := testenv.ProxyTo(t, target)
			st := opened(t, scheme+balancer.Addr, opts)
			testenv.Check(t, operatetest.OutlivesSilence(t.Context(), t, st, other, func() {
				var reads sync.WaitGroup
				for range 8 { // they leave idle connections
					reads.Go(func() {
						if _, err := st.List(t.Context(), store.Keys("a")); err != nil {
							t.Error(err)
						}
					})
				}
				reads.Wait()
				_, err := st.List(t.Context(), store.Keys("a")) // or a busy machine would look like a slow network
				testenv.Check(t, err)
				balancer.Silence()
			}))
		})
	}
}

func TestAWaitDoesNotTakeTheLastConnection(t *testing.T) {
	t.Parallel()
	gateway := testenv.ProxyTo(t, address(t))
	r, err := connect(gateway.Addr, Options{Name: rand.Text()})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, r)
	version, err := r.Swap(t.Context(), "k", "", []byte("v"))
	testenv.Check(t, err)
	gateway.Retarget("")
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if r.Changed(ctx, "k", version) == nil {
		t.Error("the wait had a connection")
	}
	_, _, err = r.Load(t.Context(), "k")
	testenv.Check(t, err)
}
