package embedded_test

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure/embedded"
)

// A new cluster serves for up to 4 s before it has decided its version. That happens too rarely for
// a test, so a proxy in front of the first server gives etcd's answer of that time.
func TestAServerJoinsAClusterThatHasNoVersionYet(t *testing.T) {
	t.Parallel()
	conf := config(t, "a")
	conf.ListenPeer = addresses(t, 1)[0]
	forward := &httputil.ReverseProxy{
		Rewrite:       func(r *httputil.ProxyRequest) { r.SetURL(&url.URL{Scheme: "http", Host: conf.ListenPeer}) },
		FlushInterval: -1,
		ErrorHandler:  func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
	}
	var asked atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/version" && asked.Add(1) <= 2 {
			_, _ = io.WriteString(w, `{"etcdserver":"3.7.0","etcdcluster":"not_decided"}`) // etcd checks it
			return
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	conf.Peer = proxy.Listener.Addr().String()
	token := lead(t, start(t, conf))
	if next := lead(t, start(t, joining(t, "b", []embedded.Config{conf}))); next <= token {
		t.Errorf("token %d comes after %d", next, token)
	}
	if n := asked.Load(); n <= 2 {
		t.Errorf("the joining server asked %d times for the version", n)
	}
}

// A lone server that restarts with a new peer address answers clients a moment before it has stored that address. A server that joins in
// that moment reads the old one.
func TestJoinFollowsANewPeerAddress(t *testing.T) {
	t.Parallel()
	conf := config(t, "a")
	conf.ListenPeer = addresses(t, 1)[0]
	var running atomic.Pointer[embedded.Server]
	old := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadGateway)
		if a := running.Swap(nil); a != nil {
			content(t, a.Endpoint(), func(ctx context.Context, client *clientv3.Client) error {
				list, err := client.MemberList(ctx)
				if err == nil {
					_, err = client.MemberUpdate(ctx, list.Members[0].ID, []string{"http://" + conf.ListenPeer})
				}
				return err
			})
		}
	}))
	t.Cleanup(old.Close)
	conf.Peer = old.Listener.Addr().String()
	running.Store(start(t, conf))
	wantVoters(t, start(t, joining(t, "b", []embedded.Config{conf})), "a b")
}
