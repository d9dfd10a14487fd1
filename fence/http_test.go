package fence_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/fence"
	"github.com/tenure-go/tenure/fence/internal/paused"
	"github.com/tenure-go/tenure/internal/testenv"
)

func newGate(t testing.TB, marks fence.Marks, opts fence.GateOptions) *fence.Gate {
	t.Helper()
	if opts.Elections == nil {
		opts.Elections = []string{"nightly"}
	}
	g, err := fence.NewGate(marks, opts)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// visit is a request as its leader and its handler see it.
type visit struct {
	pause   func(keeps bool)
	arrive  func()          // by the handler, or by its gate after a refusal
	arrived <-chan struct{} // then it is closed
}

// body is a request's body. Its leader is paused when the handler has begun to read it.
type body struct {
	visit
	sent bool
}

func (b *body) Read(p []byte) (int, error) {
	if b.sent {
		return 0, io.EOF
	}
	b.sent = true
	<-b.arrived
	b.pause(false)
	return copy(p, "x"), nil
}

func TestPausedLeadersDoNotReachHandlers(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	for _, version := range []int{1, 2} {
		t.Run(fmt.Sprint("HTTP", version), func(t *testing.T) {
			t.Parallel()
			pauses(t, version)
		})
	}
}

func pauses(t *testing.T, version int) {
	var (
		place  atomic.Int64 // what the leaders write to
		visits sync.Map     // by token
		gate   atomic.Pointer[fence.Gate]
	)
	// The handler is one of the worst: it does not look at its context.
	handler := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		term, err := fence.ParseTerm(r.Header.Get(fence.Header))
		if err != nil {
			t.Error(err)
			return
		}
		v, _ := visits.Load(term.Token)
		v.(visit).arrive()
		if _, err := io.ReadAll(r.Body); err != nil {
			return
		}
		v.(visit).pause(true)
		place.Store(int64(term.Token))
	})
	marks := paused.Folder(t)
	restart := func() { gate.Store(newGate(t, fence.FileMarks(marks), fence.GateOptions{})) }
	mux := http.NewServeMux()
	mux.Handle("/open", handler)
	mux.HandleFunc("/fenced", func(w http.ResponseWriter, r *http.Request) {
		gate.Load().Handler(handler).ServeHTTP(w, r)
		if term, err := fence.ParseTerm(r.Header.Get(fence.Header)); err == nil {
			if v, ok := visits.Load(term.Token); ok {
				v.(visit).arrive() // the answer waits for the rest of the request
			}
		}
	})
	server := httptest.NewUnstartedServer(mux)
	server.EnableHTTP2 = version == 2
	server.StartTLS()
	defer server.Close()

	play := func(path string, rounds int) paused.Result {
		t.Helper()
		r, err := paused.Place{
			Write: func(ctx context.Context, token tenure.Token, pause func(bool)) error {
				arrived, arrive := context.WithCancel(ctx)
				defer arrive()
				v := visit{pause, arrive, arrived.Done()}
				visits.Store(token, v)
				defer visits.Delete(token)
				pause(false)
				req, err := http.NewRequestWithContext(ctx, http.MethodPost, server.URL+path, &body{visit: v})
				if err != nil {
					return err
				}
				client := &http.Client{Transport: fence.Transport(server.Client().Transport, fence.Term{Election: "nightly", Token: token})}
				resp, err := client.Do(req)
				if err != nil {
					return err
				}
				defer resp.Body.Close()
				if resp.ProtoMajor != version {
					return errors.New(resp.Proto)
				}
				switch resp.StatusCode {
				case http.StatusOK:
					restart()
					return nil
				case http.StatusPreconditionFailed:
					return fence.ErrStale
				}
				return errors.New(resp.Status)
			},
			Last:    func(context.Context) (tenure.Token, error) { return tenure.Token(place.Load()), nil },
			Refusal: fence.ErrStale,
		}.Play(t.Context(), rounds, 0)
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	restart()
	if r := play("/fenced", 1000); r.Stale > 0 || r.Refused == 0 || r.Unknown == 0 {
		t.Errorf("%+v", r)
	}
	if r := play("/open", 100); r.Stale == 0 {
		t.Errorf("without a fence: %+v", r)
	}
}

func TestHandlerSaysWhyItRefuses(t *testing.T) {
	t.Parallel()
	marks := fence.FileMarks(paused.Folder(t))
	if err := marks.Raise(t.Context(), fence.Term{Election: "nightly", Token: 7}); err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	lost := fence.FileMarks("/secret/place")
	for _, c := range []struct {
		what   string
		marks  fence.Marks
		tokens []string
		status int
		says   string
	}{
		{"the newest token", marks, []string{"nightly=7"}, 200, "term nightly=7"},
		{"an old token", marks, []string{"nightly=6"}, 412, "token 6"},
		{"no token", marks, nil, 428, fence.Header},
		{"an empty token", marks, []string{""}, 400, "billing=57"},
		{"a negative token", marks, []string{"nightly=-7"}, 400, "billing=57"},
		{"two tokens", marks, []string{"nightly=7", "nightly=8"}, 400, "send one"},
		{"another election", marks, []string{"weekly=7"}, 400, "weekly"},
		{"marks that are away", lost, []string{"nightly=7"}, 503, "try again"},
	} {
		g := newGate(t, c.marks, fence.GateOptions{Logger: slog.New(slog.NewTextHandler(&log, nil))})
		h := g.Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			term, _ := fence.FromContext(r.Context())
			_, _ = fmt.Fprint(w, "term ", term)
		}))
		r, w := httptest.NewRequest(http.MethodPost, "/", nil), httptest.NewRecorder()
		r.Header[fence.Header] = c.tokens
		h.ServeHTTP(w, r)
		if w.Code != c.status || !strings.Contains(w.Body.String(), c.says) || strings.Contains(w.Body.String(), "secret") {
			t.Errorf("%s: %d %q", c.what, w.Code, w.Body)
		}
	}
	if got := log.String(); !strings.Contains(got, "level=ERROR") || !strings.Contains(got, "/secret/place") || !strings.Contains(got, "level=WARN") {
		t.Errorf("the log has %s", got)
	}
}

func TestHandlerLetsRequestsWithoutATokenThrough(t *testing.T) {
	t.Parallel()
	g := newGate(t, fence.FileMarks(paused.Folder(t)), fence.GateOptions{Optional: true})
	h := g.Handler(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if term, ok := fence.FromContext(r.Context()); ok {
			t.Errorf("the request has term %v", term)
		}
	}))
	for token, status := range map[string]int{"": 200, "nightly": 400} {
		r, w := httptest.NewRequest(http.MethodPost, "/", nil), httptest.NewRecorder()
		if token != "" {
			r.Header.Set(fence.Header, token)
		}
		if h.ServeHTTP(w, r); w.Code != status {
			t.Errorf("%q: %d", token, w.Code)
		}
	}
}

// sender is an http.RoundTripper that shows what it was given.
type sender func(*http.Request) (*http.Response, error)

func (s sender) RoundTrip(r *http.Request) (*http.Response, error) { return s(r) }

func TestTransportSendsTheTerm(t *testing.T) {
	t.Parallel()
	term := fence.Term{Election: "jobs in \n Zürich=7", Token: 1<<63 - 1}
	given := httptest.NewRequest(http.MethodPost, "http://127.0.0.1/", http.NoBody)
	given.Header = nil
	if _, err := fence.Transport(sender(func(r *http.Request) (*http.Response, error) {
		if got, err := fence.ParseTerm(r.Header.Get(fence.Header)); err != nil || got != term {
			t.Errorf("sent %q: %v, %v", r.Header, got, err)
		}
		return httptest.NewRecorder().Result(), nil
	}), term).RoundTrip(given); err != nil { //nolint:bodyclose // a recorder has no connection
		t.Error(err)
	}
	if given.Header != nil {
		t.Errorf("the caller's request has %v", given.Header)
	}
}

func TestTransportSendsNothingWithoutATerm(t *testing.T) {
	t.Parallel()
	body := &closed{Reader: strings.NewReader("x")}
	r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1/", body)
	_, err := fence.Transport(sender(func(*http.Request) (*http.Response, error) {
		t.Error("the request was sent")
		return nil, errors.ErrUnsupported
	}), fence.Term{Election: "nightly"}).RoundTrip(r) //nolint:bodyclose // there is no response
	if !errors.Is(err, tenure.ErrInvalid) || !body.closed {
		t.Errorf("got %v, body closed: %v", err, body.closed)
	}
}

type closed struct {
	io.Reader
	closed bool
}

func (c *closed) Close() error { c.closed = true; return nil }
