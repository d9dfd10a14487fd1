package web

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/status/web/overview"
)

// looking returns the handler of a process with an overview, which read returns.
func looking(read func(context.Context) (*overview.Document, error)) http.Handler {
	p := pages()
	p.Overview = read
	return Handler(p, false)
}

func askWith(h http.Handler, path, header, value string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodGet, path, nil)
	r.Host = "127.0.0.1:9100"
	r.Header.Set(header, value)
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func pass(d time.Duration) { time.Sleep(d) } // of virtual time

// A load balancer does not get the page for browsers.
func TestOnlyBrowsersGetThePage(t *testing.T) {
	t.Parallel()
	h := looking(func(context.Context) (*overview.Document, error) { return &overview.Document{}, nil })
	for accept, want := range map[string]int{
		"text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8": 200,
		"": 404, "*/*": 404, "application/json": 404,
	} {
		w := askWith(h, "/", "Accept", accept)
		if w.Code != want || (want == 404) != json.Valid(w.Body.Bytes()) || w.Header().Get("Vary") != "Accept" {
			t.Errorf("Accept: %q: %d, want %d; %s", accept, w.Code, want, w.Body)
		}
	}
	if w := askWith(Handler(pages(), false), "/", "Accept", "text/html"); w.Code != 404 {
		t.Errorf("a process without an overview: %d", w.Code)
	}
}

// The page names files that exist, and the browser runs nothing else.
func TestFilesOfThePage(t *testing.T) {
	t.Parallel()
	h := looking(func(context.Context) (*overview.Document, error) { return &overview.Document{}, nil })
	html := askWith(h, "/", "Accept", "text/html")
	named := regexp.MustCompile(`(?:href|src)="([^"#]+)"`).FindAllStringSubmatch(html.Body.String(), -1)
	if len(named) < 4 {
		t.Errorf("the page names %q", named)
	}
	for _, m := range append(named, []string{"", "overview.json"}) {
		if m[1] == "v1/elections" {
			continue // for browsers without scripts
		}
		w := ask(h, http.MethodGet, "/"+m[1])
		if w.Code != http.StatusOK || w.Body.Len() == 0 {
			t.Errorf("%s: %d, %d bytes", m[1], w.Code, w.Body.Len())
		}
		if m[1] != "overview.json" && w.Header().Get("Content-Security-Policy") != policy {
			t.Errorf("%s may run anything", m[1])
		}
		if w.Header().Get("Cache-Control") != "no-store" || w.Header().Get("X-Content-Type-Options") != "nosniff" {
			t.Errorf("%s: %v", m[1], w.Header())
		}
	}
	if inline := regexp.MustCompile(`(?i)<script>|\son\w+=|style=`).FindString(html.Body.String()); inline != "" {
		t.Errorf("the policy forbids %q", inline)
	}
}

// All who look at the page share one read of the store a second. Nobody looks: no read.
func TestViewersShareReads(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var reads atomic.Int64
		h := looking(func(context.Context) (*overview.Document, error) {
			reads.Add(1)
			pass(100 * time.Millisecond)
			return &overview.Document{From: "x"}, nil
		})
		pass(time.Hour)
		if reads.Load() != 0 {
			t.Errorf("%d reads for nobody", reads.Load())
		}
		done := make(chan int)
		for i := range 50 {
			go func() {
				pass(time.Duration(i) * 37 * time.Millisecond)
				code := http.StatusOK
				for range 60 {
					if got := ask(h, http.MethodGet, "/overview.json").Code; got != http.StatusOK {
						code = got
					}
					pass(time.Second)
				}
				done <- code
			}()
		}
		for range 50 {
			if code := <-done; code != http.StatusOK {
				t.Errorf("a viewer got %d", code)
			}
		}
		if got := reads.Load(); got < 30 || got > 70 {
			t.Errorf("%d reads in about a minute", got)
		}
	})
}

func TestTheOverviewIsSentWhenItHasChanged(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		doc := overview.Document{From: "a"}
		h := looking(func(context.Context) (*overview.Document, error) { return &doc, nil })
		first := askWith(h, "/overview.json", "Accept-Encoding", "gzip")
		small, err := gzip.NewReader(first.Body)
		if err != nil {
			t.Fatal(err)
		}
		plain, err := io.ReadAll(small)
		if err != nil || !bytes.Equal(plain, ask(h, http.MethodGet, "/overview.json").Body.Bytes()) || !json.Valid(plain) {
			t.Errorf("with gzip: %s, %v", plain, err)
		}
		tag := first.Header().Get("ETag")
		pass(2 * time.Second)
		if w := askWith(h, "/overview.json", "If-None-Match", tag); w.Code != http.StatusNotModified || w.Body.Len() != 0 || w.Header().Get("Tenure-Now") == first.Header().Get("Tenure-Now") {
			t.Errorf("nothing has changed: %d, %s, %v", w.Code, w.Body, w.Header())
		}
		doc.From = "b"
		pass(2 * time.Second)
		if w := askWith(h, "/overview.json", "If-None-Match", tag); w.Code != http.StatusOK || !strings.Contains(w.Body.String(), `"from":"b"`) {
			t.Errorf("after a change: %d, %s", w.Code, w.Body)
		}
	})
}

// A client that goes away while its request reads the store takes nothing from the others.
func TestViewersThatLeave(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := looking(func(ctx context.Context) (*overview.Document, error) {
			select {
			case <-time.After(time.Second):
				return &overview.Document{}, nil
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		})
		ctx, leave := context.WithCancel(t.Context())
		go func() {
			r := httptest.NewRequestWithContext(ctx, http.MethodGet, "/overview.json", nil)
			r.Host = ""
			h.ServeHTTP(httptest.NewRecorder(), r)
		}()
		synctest.Wait()
		code := make(chan int)
		go func() { code <- ask(h, http.MethodGet, "/overview.json").Code }()
		synctest.Wait()
		leave()
		if got := <-code; got != http.StatusOK {
			t.Errorf("the other one got %d", got)
		}
	})
}

func TestTheStoreOfTheOverviewIsAway(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var reads atomic.Int64
		h := looking(func(ctx context.Context) (*overview.Document, error) {
			if reads.Add(1) == 1 {
				return nil, errors.New("the store is away")
			}
			<-ctx.Done()
			return nil, ctx.Err()
		})
		for range 3 {
			if w := ask(h, http.MethodGet, "/overview.json"); w.Code != http.StatusServiceUnavailable || !strings.Contains(w.Body.String(), `"error":"the store is away"`) {
				t.Errorf("got %d, %s", w.Code, w.Body)
			}
		}
		if reads.Load() != 1 {
			t.Errorf("%d reads of a store that is away", reads.Load())
		}
		pass(2 * time.Second)
		if w := ask(h, http.MethodGet, "/overview.json"); w.Code != http.StatusGatewayTimeout || !strings.Contains(w.Body.String(), "has not answered within 5s") {
			t.Errorf("a store that hangs: %d, %s", w.Code, w.Body)
		}
	})
}
