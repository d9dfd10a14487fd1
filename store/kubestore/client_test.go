//go:build unix

package kubestore

import (
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	coordination "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/flowcontrol"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/store"
)

// leasesClient stands for the typed client, which takes minutes to compile.
type leasesClient struct{ client *rest.RESTClient }

func (c leasesClient) RESTClient() rest.Interface { return c.client }

// gateway serves the API below a path. It fails each POST in a way that client-go would repeat, once failing is set.
type gateway struct {
	next    http.RoundTripper
	failing atomic.Bool
	failed  atomic.Int64
}

func (g *gateway) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	var below bool
	if req.URL.Path, below = strings.CutPrefix(req.URL.Path, "/clusters/a"); !below {
		return nil, errors.New("no such cluster")
	}
	if g.failing.Load() && req.Method == http.MethodPost {
		g.failed.Add(1)
		return &http.Response{StatusCode: http.StatusBadGateway, Header: http.Header{"Retry-After": {"0"}}, Body: http.NoBody, Request: req}, nil
	}
	return g.next.RoundTrip(req)
}

func TestTheLimitsAndRetriesOfAClientDoNotApply(t *testing.T) {
	t.Parallel()
	conf, opts, g := config(t, kubetest.Member), Options{Namespace: namespace(t, allVerbs)}, new(gateway)
	conf.Host, conf.APIPath, conf.GroupVersion = conf.Host+"/clusters/a", "/apis", &coordination.SchemeGroupVersion
	conf.NegotiatedSerializer = serializer.NewCodecFactory(runtime.NewScheme()).WithoutConversion()
	conf.RateLimiter, conf.Timeout = flowcontrol.NewFakeNeverRateLimiter(), time.Nanosecond
	conf.Wrap(func(next http.RoundTripper) http.RoundTripper { g.next = next; return g })
	client, err := rest.RESTClientFor(conf)
	testenv.Check(t, err)
	if _, err := FromClient(t.Context(), leasesClient{client}, Options{}); !errors.Is(err, store.ErrInvalid) {
		t.Errorf("without a namespace: %v", err)
	}
	if _, err := FromClient(t.Context(), leasesClient{}, opts); !errors.Is(err, store.ErrInvalid) {
		t.Errorf("a fake client: %v", err)
	}
	s, err := FromClient(t.Context(), leasesClient{client}, opts)
	testenv.Check(t, err)
	_, err = s.Grant(t.Context(), time.Minute)
	testenv.Check(t, err)
	g.failing.Store(true)
	if _, err := s.objects.Swap(t.Context(), "a", "", []byte("a")); !errors.Is(err, store.ErrUnavailable) || g.failed.Load() != 1 {
		t.Errorf("a write with an unknown outcome was sent %d times: %v", g.failed.Load(), err)
	}
	testenv.Check(t, s.Close())
	client.Client.Timeout = 0
	testenv.Check(t, client.Get().Throttle(nil).Namespace(opts.Namespace).Resource("leases").Do(t.Context()).Error())
}
