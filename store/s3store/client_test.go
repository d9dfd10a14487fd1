package s3store

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/s3test"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

type handler = func(w http.ResponseWriter, r *http.Request, pass http.Handler)

// harmed returns registers, and a function that gives their next n requests to a handler.
func harmed(t *testing.T) (*registers, func(n int64, h handler)) {
	var left atomic.Int64
	var harm atomic.Pointer[handler]
	st := opened(t, at(front(t, func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if left.Add(-1) >= 0 {
			(*harm.Load())(w, r, pass)
		} else {
			pass.ServeHTTP(w, r)
		}
	})))
	return st.registers, func(n int64, h handler) { harm.Store(&h); left.Store(n) }
}

func refusing(status int, code string) handler {
	return func(w http.ResponseWriter, _ *http.Request, _ http.Handler) { refuse(w, status, code) }
}

func TestPassingTroubleIsRetried(t *testing.T) {
	t.Parallel()
	for code, status := range map[string]int{"SlowDown": 503, "TooManyRequests": 429, "ConditionalRequestConflict": 409, "InternalError": 500, "RequestTimeout": 400} {
		t.Run(code, func(t *testing.T) {
			t.Parallel()
			r, harm := harmed(t)
			harm(2, refusing(status, code))
			version, err := r.Swap(t.Context(), "a", "", []byte("a"))
			testenv.Check(t, err)
			harm(attempts, refusing(status, code))
			_, err = r.Swap(t.Context(), "a", version, []byte("b"))
			fails(t, err, store.ErrUnavailable, code)
			if _, busy := retry.Busy(err); busy != (status >= http.StatusTooManyRequests) {
				t.Errorf("busy is %v for the status %d", busy, status)
			}
		})
	}
}

func TestRetryAfterIsPassedOnWithoutARetry(t *testing.T) {
	t.Parallel()
	r, harm := harmed(t)
	for _, c := range []struct {
		statuses  []int // only the last answer has Retry-After
		throttled bool
	}{
		{[]int{429}, true},
		{[]int{503}, false},
		{[]int{500, 429}, false}, // the first attempt may have taken effect
	} {
		var requests atomic.Int64
		harm(int64(len(c.statuses)), func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			n := int(requests.Add(1))
			if n == len(c.statuses) {
				w.Header().Set("Retry-After", "5")
			}
			refuse(w, c.statuses[n-1], "SlowDown")
		})
		_, err := r.Swap(t.Context(), "a", "", []byte("a"))
		fails(t, err, store.ErrUnavailable, "SlowDown")
		if wait, _ := retry.Busy(err); wait != 5*time.Second || retry.Throttled(err) != c.throttled {
			t.Errorf("statuses %v: the wait is %v, and throttled is %v", c.statuses, wait, retry.Throttled(err))
		}
	}
}

func TestOpenWaitsForRetryAfterInItsProbe(t *testing.T) {
	t.Parallel()
	var rejected atomic.Pointer[time.Time]
	opened(t, at(front(t, func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if r.Method == http.MethodPut && rejected.CompareAndSwap(nil, new(time.Now())) {
			w.Header().Set("Retry-After", "1")
			refuse(w, http.StatusTooManyRequests, "SlowDown")
			return
		}
		if at := rejected.Load(); at != nil && time.Since(*at) < time.Second {
			t.Errorf("%s came %v after the rejection", r.Method, time.Since(*at))
		}
		pass.ServeHTTP(w, r)
	})))
}

func TestALostSuccessIsNoRefusal(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(http.ResponseWriter){
		"the connection breaks": func(http.ResponseWriter) { panic(http.ErrAbortHandler) },
		"status 500":            func(w http.ResponseWriter) { refuse(w, http.StatusInternalServerError, "InternalError") },
		"status 503":            func(w http.ResponseWriter) { refuse(w, http.StatusServiceUnavailable, "SlowDown") },
		"status 504":            func(w http.ResponseWriter) { refuse(w, http.StatusGatewayTimeout, "RequestTimeout") },
	} {
		t.Run(name, func(t *testing.T) {
			r, harm := harmed(t)
			harm(1, func(w http.ResponseWriter, q *http.Request, pass http.Handler) { record(q, pass); lose(w) })
			version, err := r.Swap(t.Context(), "a", "", []byte("a"))
			testenv.Check(t, err)
			if _, now, err := r.Load(t.Context(), "a"); err != nil || now != version {
				t.Fatalf("the version is %q, %v; want %q", now, err, version)
			}

			harm(1, func(w http.ResponseWriter, q *http.Request, pass http.Handler) {
				written := regstore.Version(record(q, pass).Header().Get("ETag"))
				if _, err := r.Swap(q.Context(), "a", written, []byte("another write")); err != nil {
					t.Error(err)
				}
				lose(w)
			})
			_, err = r.Swap(t.Context(), "a", version, []byte("b"))
			if fails(t, err, store.ErrUnavailable); errors.Is(err, regstore.ErrRefused) {
				t.Errorf("a write that has taken effect was refused: %v", err)
			}
		})
	}
}

func TestAnswersOfAProxyAreOutages(t *testing.T) {
	t.Parallel()
	r, harm := harmed(t)
	var followed atomic.Bool
	elsewhere := front(t, func(http.ResponseWriter, *http.Request, http.Handler) { followed.Store(true) })
	for name, h := range map[string]handler{
		"404":       func(w http.ResponseWriter, q *http.Request, _ http.Handler) { http.NotFound(w, q) },
		"no bucket": refusing(http.StatusNotFound, "NoSuchBucket"),
		"a page":    func(w http.ResponseWriter, _ *http.Request, _ http.Handler) { _, _ = fmt.Fprint(w, "<html>") },
		"a redirect": func(w http.ResponseWriter, q *http.Request, _ http.Handler) {
			http.Redirect(w, q, elsewhere, http.StatusTemporaryRedirect)
		},
	} {
		t.Run(name, func(t *testing.T) {
			harm(2, h)
			_, _, err := r.Load(t.Context(), "a")
			fails(t, err, store.ErrUnavailable, "endpoint=")
			_, err = r.Swap(t.Context(), "a", `"1"`, []byte("a"))
			fails(t, err, store.ErrUnavailable, "endpoint=")
		})
	}
	if followed.Load() {
		t.Error("a request has followed the redirect")
	}
}

func TestAWrongRegionIsCorrected(t *testing.T) {
	t.Parallel()
	t.Run("in the body", func(t *testing.T) { opened(t, at(s3test.New(t, "--region", "eu-west-1").Endpoint())) })
	for code, status := range map[string]int{"PermanentRedirect": http.StatusMovedPermanently, "TemporaryRedirect": http.StatusTemporaryRedirect} {
		t.Run("in the header of a "+code, func(t *testing.T) {
			opts := at(front(t, func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
				if strings.Contains(r.Header.Get("Authorization"), "/us-east-1/") {
					pass.ServeHTTP(w, r)
					return
				}
				w.Header().Set("X-Amz-Bucket-Region", "us-east-1")
				refuse(w, status, code)
			}))
			opts.Region = "eu-west-1"
			opened(t, opts)
		})
	}
}

func TestAWrongClockIsCorrected(t *testing.T) {
	t.Parallel()
	r := opened(t, at(server(t).Endpoint())).registers
	for _, wrong := range []time.Duration{time.Hour, -time.Hour} {
		r.skew.Store(int64(wrong))
		_, _, err := r.Load(t.Context(), "a")
		testenv.Check(t, err)
	}
}

func FuzzAnswer(f *testing.F) {
	f.Add(404, []byte("<Error><Code>NoSuchKey</Code></Error>"))
	f.Add(400, []byte("<Error><Code>AuthorizationHeaderMalformed</Code><Message>a\nb</Message><Region>eu-west-1</Region></Error>"))
	f.Add(301, []byte("<Error><Region>example.com/</Region></Error>"))
	f.Add(200, []byte("<ListBucketResult><Name>app</Name></ListBucketResult>"))
	f.Add(200, wrap([]byte("value")))
	f.Fuzz(func(t *testing.T, status int, body []byte) {
		c, a := &client{bucket: "app"}, answer{status: status, body: body, fault: parseFault(body)}
		if root := a.document(); !strings.Contains(string(body), root) || root != "" && status != http.StatusOK {
			t.Errorf("%q with the status %d is the document %q", body, status, root)
		}
		if text := c.explain(request{}, a).Error(); len(text) > 4000 || strings.ContainsAny(text, "\n\r\x1b") {
			t.Errorf("the error is %q", text)
		}
		if c.followRegion(a, "") && strings.ContainsAny(*c.region.Load(), "./@:#?\\") {
			t.Errorf("the region %q can change the host", *c.region.Load())
		}
		if value, err := unwrap("a", body); err == nil && len(value) != len(body)-headerSize {
			t.Errorf("%q has the value %q", body, value)
		}
		if value, err := unwrap("a", wrap(body)); len(body) <= limit && (err != nil || string(value) != string(body)) {
			t.Errorf("%q comes back as %q, %v", body, value, err)
		}
	})
}

func TestTheFullPoolOfAnHTTPClientDelaysNothing(t *testing.T) {
	t.Parallel()
	transport := &http.Transport{MaxConnsPerHost: 1}
	defer transport.CloseIdleConnections()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server(t).Endpoint(), nil)
	testenv.Check(t, err)
	unread, err := transport.RoundTrip(req) // it keeps the only connection
	testenv.Check(t, err)
	defer unread.Body.Close()
	opts := withKeys(at(server(t).Endpoint()), s3test.AccessKey, s3test.SecretKey)
	opts.Config.HTTPClient = &http.Client{Transport: transport}
	opened(t, opts)
}
