package consulstore

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/consultest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

func tryOpen(t *testing.T, how storeurl.Options, url string) error {
	st, _, err := how.Open(t.Context(), url, Driver())
	if err != nil {
		return err
	}
	return st.Close()
}

func TestMembersMustNameOneOfSeveralDatacenters(t *testing.T) {
	t.Parallel()
	ports, err := testenv.FreePorts(2)
	testenv.Check(t, err)
	start := func(name string, port int) *consultest.Server {
		return consultest.New(t, 1, "-datacenter", name, "-serf-wan-port", fmt.Sprint(port),
			"-retry-join-wan", testenv.Address(ports[0]), "-retry-interval-wan", "100ms")[0]
	}
	url := "consul://" + start("east", ports[0]).Addr() + "/app"
	testenv.Check(t, tryOpen(t, storeurl.Options{}, url))
	start("west", ports[1])
	testenv.Eventually(t, "a member without dc= is refused", func() bool {
		err := tryOpen(t, storeurl.Options{}, url)
		return errors.Is(err, store.ErrInvalid) && strings.Contains(err.Error(), "dc=") && strings.Contains(err.Error(), "west")
	})
	testenv.Check(t, tryOpen(t, storeurl.Options{}, url+"?dc=east"))
	testenv.Check(t, tryOpen(t, storeurl.Options{ReadOnly: true}, url))
}

func TestOpenWhenAProxyHidesTheDatacenters(t *testing.T) {
	t.Parallel()
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address(t)})
	for status, want := range map[int]error{http.StatusForbidden: nil, http.StatusNotFound: nil, http.StatusBadGateway: store.ErrUnavailable} {
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasPrefix(r.URL.Path, "/v1/catalog/") {
				w.WriteHeader(status)
				return
			}
			forward.ServeHTTP(w, r)
		}))
		t.Cleanup(proxy.Close)
		if err := tryOpen(t, storeurl.Options{}, "consul://"+proxy.Listener.Addr().String()+"/hidden"); !errors.Is(err, want) {
			t.Errorf("status %d: got %v, want %v", status, err, want)
		}
	}
}

func TestAReaderLeavesAnEmptyStoreAlone(t *testing.T) {
	t.Parallel()
	st, _, err := storeurl.Options{ReadOnly: true}.Open(t.Context(), "consul://"+address(t)+"/untouched", Driver())
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, st)
	if l, err := st.List(t.Context(), store.Prefix("")); err != nil || l.Revision > 1 {
		t.Errorf("the revision is %d (%v), so the reader has written", l.Revision, err)
	}
}
