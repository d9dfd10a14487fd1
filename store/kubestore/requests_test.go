package kubestore

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// imitation answers in place of an API server.
type imitation func(*http.Request) *http.Response

func (f imitation) RoundTrip(r *http.Request) (*http.Response, error) { return f(r), nil }

func answer(r *http.Request, code int, body string) *http.Response {
	return &http.Response{
		StatusCode: code, Request: r, ProtoMajor: 1, ProtoMinor: 1,
		Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(strings.NewReader(body)),
	}
}

func TestRetryAfterIsObeyed(t *testing.T) {
	t.Parallel()
	for _, code := range []int{http.StatusTooManyRequests, http.StatusServiceUnavailable} {
		synctest.Test(t, func(t *testing.T) {
			last := map[string]time.Time{}
			o, err := newObjects(&rest.Config{Host: "http://127.0.0.1", Transport: imitation(func(r *http.Request) *http.Response {
				if after := time.Since(last[r.URL.Path]); after < 4*time.Second {
					t.Errorf("%d: the next request came after %v", code, after)
				}
				last[r.URL.Path] = time.Now()
				return &http.Response{StatusCode: code, Header: http.Header{"Retry-After": {"4"}}, Body: http.NoBody}
			})}, Options{})
			testenv.Check(t, err)
			for _, name := range []string{"a", "b"} {
				for range 10 {
					ctx, cancel := context.WithTimeout(t.Context(), 900*time.Millisecond)
					if _, _, err := o.Load(ctx, name); !errors.Is(err, store.ErrUnavailable) || retry.Throttled(err) != (code == http.StatusTooManyRequests) {
						t.Errorf("%d: throttled is %v, and the error is %v", code, retry.Throttled(err), err)
					}
					cancel()
				}
			}
			if len(last) != 2 {
				t.Errorf("requests: %v", last)
			}
		})
	}
}

// The session paces its heartbeats, so the driver must not wait. It still sends nothing during the delay, unless a term is about to end.
func TestHeartbeatGetsABusyAnswerImmediately(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		code       int
		retryAfter string
		urgent     bool
		wait       time.Duration
		requests   int
	}{
		{http.StatusTooManyRequests, "4", false, 4 * time.Second, 1},
		{http.StatusTooManyRequests, "4", true, 4 * time.Second, 2},
		{http.StatusServiceUnavailable, "4", false, 4 * time.Second, 1},
		{http.StatusTooManyRequests, "", false, heartbeatBackoff, 2},
		{http.StatusServiceUnavailable, "", false, 0, 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			requests := 0
			o, err := newObjects(&rest.Config{Host: "http://127.0.0.1", Transport: imitation(func(*http.Request) *http.Response {
				requests++
				return &http.Response{StatusCode: c.code, Header: http.Header{"Retry-After": {c.retryAfter}}, Body: http.NoBody}
			})}, Options{})
			testenv.Check(t, err)
			began := time.Now()
			for range 2 {
				_, err := o.Swap(retry.Heartbeat(t.Context(), c.urgent), "a", "1", nil)
				if wait, busy := retry.Busy(err); !busy || wait != c.wait || !errors.Is(err, store.ErrUnavailable) {
					t.Errorf("%+v: busy is %v, the wait is %v, and the error is %v", c, busy, wait, err)
				}
			}
			if requests != c.requests || time.Since(began) != 0 {
				t.Errorf("%+v: %d requests in %v", c, requests, time.Since(began))
			}
		})
	}
}

// The rate limit of a proxy may answer 429 without Retry-After.
func TestAThrottledRequestIsRetriedWithBackoff(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		requests, refusals := 0, 3
		o, err := newObjects(&rest.Config{Host: "http://127.0.0.1", Transport: imitation(func(*http.Request) *http.Response {
			requests++
			if requests <= refusals {
				return &http.Response{StatusCode: http.StatusTooManyRequests, Body: http.NoBody}
			}
			return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}
		})}, Options{})
		testenv.Check(t, err)
		began := time.Now()
		if _, err := o.Swap(t.Context(), "a", "1", nil); err != nil || time.Since(began) > time.Second {
			t.Errorf("after %d requests in %v: %v", requests, time.Since(began), err)
		}

		requests, refusals = 0, 1000
		_, err = o.Swap(t.Context(), "a", "1", nil)
		if !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), "too many requests") || !retry.Throttled(err) || requests > 25 {
			t.Errorf("a lasting limit, after %d requests: %v", requests, err)
		}
	})
}

// A write that gets a 5xx may have taken effect.
func TestOnlyReadsAreRetriedAfterAServerError(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		requests := 0
		o, err := newObjects(&rest.Config{Host: "http://127.0.0.1", Transport: imitation(func(r *http.Request) *http.Response {
			requests++
			switch {
			case requests%2 == 1:
				return &http.Response{StatusCode: http.StatusBadGateway, Body: http.NoBody}
			case r.URL.Query().Has("includeObject"):
				return answer(r, http.StatusOK, `{"kind": "Table", "apiVersion": "meta.k8s.io/v1"}`)
			}
			return answer(r, http.StatusOK, `{"kind": "Lease", "apiVersion": "coordination.k8s.io/v1"}`)
		})}, Options{})
		testenv.Check(t, err)
		_, err = o.lease(t.Context(), "a")
		testenv.Check(t, err)
		_, err = o.same(t.Context(), "1")
		testenv.Check(t, err)
		if _, err := o.Swap(t.Context(), "a", "", []byte("a")); !errors.Is(err, store.ErrUnavailable) || requests != 5 {
			t.Errorf("a write, after %d requests: %v", requests, err)
		}
	})
}

type brokenBody struct{}

func (brokenBody) Read([]byte) (int, error) { return 0, context.Canceled }

// A process of its own has the default settings of klog.
func TestTheClientPrintsNothing(t *testing.T) {
	t.Parallel()
	const child = "KUBESTORE_TEST_QUIET"
	if os.Getenv(child) == "" {
		cmd := testenv.Command(os.Args[0], "-test.run=^TestTheClientPrintsNothing$")
		cmd.Env = append(os.Environ(), child+"=1")
		var stderr strings.Builder
		cmd.Stderr = &stderr
		if out, err := cmd.Output(); err != nil || stderr.Len() > 0 {
			t.Errorf("%v: %s%s", err, out, stderr.String())
		}
		return
	}
	token := filepath.Join(t.TempDir(), "token")
	testenv.Check(t, os.WriteFile(token, []byte("t"), 0o600))
	synctest.Test(t, func(t *testing.T) {
		o, err := newObjects(&rest.Config{Host: "http://127.0.0.1", BearerTokenFile: token, Timeout: time.Second, Transport: imitation(func(r *http.Request) *http.Response {
			res := &http.Response{StatusCode: http.StatusNotFound, Header: http.Header{"Warning": {`299 - "old"`}}, Body: http.NoBody}
			if strings.HasSuffix(r.URL.Path, "slow") {
				time.Sleep(time.Minute) // in virtual time; the token is then read again
			}
			if strings.HasSuffix(r.URL.Path, "broken") {
				res.Body = io.NopCloser(brokenBody{})
			}
			return res
		})}, Options{})
		testenv.Check(t, err)
		for i, name := range []string{"warned", "slow", "broken"} {
			if _, _, err := o.Load(t.Context(), name); !errors.Is(err, store.ErrUnavailable) {
				t.Error(err)
			}
			if i == 0 {
				testenv.Check(t, os.Remove(token))
			}
		}
	})
}

// A member has several reads of the store's state in flight. On a busy server, one of them has nearly always just been rejected.
func TestReadsAndWritesOfTheStateHaveSeparateDelays(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var sent []string
		began, reject := time.Now(), false
		o, err := newObjects(&rest.Config{Host: "http://127.0.0.1", Transport: imitation(func(r *http.Request) *http.Response {
			sent = append(sent, r.Method+" "+time.Since(began).String())
			if reject {
				return &http.Response{StatusCode: http.StatusTooManyRequests, Header: http.Header{"Retry-After": {"4"}}, Body: http.NoBody}
			}
			return answer(r, http.StatusOK, `{"kind": "Lease", "apiVersion": "coordination.k8s.io/v1",
				"metadata": {"name": "tenure", "resourceVersion": "1", "annotations": {"`+valueKey+`": "nonce "}}}`)
		})}, Options{})
		testenv.Check(t, err)
		_, version, err := o.Load(t.Context(), regstore.Book)
		testenv.Check(t, err)

		sent, reject = nil, true
		for range 5 {
			for _, call := range []func(context.Context) error{
				func(ctx context.Context) error { _, _, err := o.Load(ctx, regstore.Book); return err },
				func(ctx context.Context) error {
					_, err := o.Swap(ctx, regstore.Book, version, []byte("v"))
					return err
				},
			} {
				ctx, cancel := context.WithTimeout(t.Context(), 700*time.Millisecond)
				if err := call(ctx); !retry.Throttled(err) {
					t.Errorf("got %v, want the server's 429", err)
				}
				cancel()
			}
		}
		if want := []string{"GET 0s", "PUT 700ms", "GET 4.2s", "PUT 4.9s"}; !slices.Equal(sent, want) {
			t.Errorf("sent %q, want %q", sent, want)
		}
	})
}
