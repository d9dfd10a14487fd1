package redial

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// overHTTP runs a test with each protocol. get returns the address that the server has seen.
func overHTTP(t *testing.T, test func(t *testing.T, gateway *testenv.Proxy, conns *Transport, get func(time.Duration) (string, error))) {
	t.Helper()
	for _, name := range []string{"http 1", "https 1", "https 2"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			scheme, version, _ := strings.Cut(name, " ")
			server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.RemoteAddr) }))
			server.EnableHTTP2 = version == "2"
			if scheme == "https" {
				server.StartTLS()
			} else {
				server.Start()
			}
			t.Cleanup(server.Close)
			gateway, conns := testenv.ProxyTo(t, server.Listener.Addr().String()), &Transport{}
			conns.Next = struct{ http.RoundTripper }{server.Client().Transport} // a wrapper of the program
			if version == "1" {
				conns.Next = &Lingering{Transport: server.Client().Transport.(*http.Transport)}
			}
			defer conns.CloseIdleConnections()
			test(t, gateway, conns, func(limit time.Duration) (string, error) {
				ctx, cancel := context.WithTimeout(t.Context(), limit)
				defer cancel()
				req, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+"://"+gateway.Addr, http.NoBody)
				testenv.Check(t, err)
				res, err := conns.RoundTrip(req)
				if err != nil {
					return "", err
				}
				defer res.Body.Close()
				client, err := io.ReadAll(res.Body)
				return string(client), err
			})
		})
	}
}

func TestAConnectionOutlastsAStallWhileNewOnesFail(t *testing.T) {
	t.Parallel()
	overHTTP(t, func(t *testing.T, gateway *testenv.Proxy, conns *Transport, get func(time.Duration) (string, error)) {
		t.Helper()
		_, err := get(testenv.Patience)
		testenv.Check(t, err)
		gateway.Retarget("")
		gateway.Cut()
		for range 3 {
			if _, err := get(300 * time.Millisecond); err == nil {
				t.Fatal("an answer during the stall")
			}
			conns.Retire()
		}
		gateway.Heal()
		testenv.Eventually(t, "an answer on the old connection", func() bool { _, err := get(time.Second); return err == nil })
	})
}

func TestAConnectionIsRetiredIfANewOneWorks(t *testing.T) {
	t.Parallel()
	overHTTP(t, func(t *testing.T, _ *testenv.Proxy, conns *Transport, get func(time.Duration) (string, error)) {
		t.Helper()
		old, err := get(testenv.Patience)
		testenv.Check(t, err)
		testenv.Eventually(t, "an answer on a new connection", func() bool {
			conns.Retire()
			now, err := get(testenv.Patience)
			return err == nil && now != old
		})
	})
}

func TestClosingEndsARequestThatLingers(t *testing.T) {
	t.Parallel()
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { leave(); <-r.Context().Done() }))
	defer server.Close()
	l := &Lingering{Transport: &http.Transport{}}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, server.URL, http.NoBody)
	testenv.Check(t, err)
	if _, err := l.RoundTrip(req); err == nil || l.end == nil { //nolint:bodyclose // a failed request has no body
		t.Errorf("the request does not linger: %v", err)
	}
	l.CloseIdleConnections()
	if l.end != nil {
		t.Error("the request still lingers")
	}
}

func TestOneRequestLingersForAMinute(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var open atomic.Int32
		l := &Lingering{Transport: &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
			client, server := net.Pipe()
			open.Add(1)
			go func() { _, _ = io.Copy(io.Discard, server); open.Add(-1) }()
			return client, nil
		}}}
		defer l.CloseIdleConnections()
		for range 3 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://store.test", http.NoBody)
			testenv.Check(t, err)
			if _, err := l.RoundTrip(req); err == nil { //nolint:bodyclose // a failed request has no body
				t.Error("a silent server has answered")
			}
			cancel()
		}
		for minutes, want := range []int32{1, 0} {
			synctest.Wait()
			if got := open.Load(); got != want {
				t.Errorf("after %d minutes, %d requests linger; want %d", minutes, got, want)
			}
			pass(t.Context(), time.Minute)
		}
	})
}
