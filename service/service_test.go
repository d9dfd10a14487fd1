package service_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/service"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

func idle(ctx context.Context, _ tenure.Term) error {
	<-ctx.Done()
	return ctx.Err()
}

var errSignal = errors.New("a signal")

// start runs a replica in a bubble. Stop ends it, and returns the result of Run.
func start(t *testing.T, svc *service.Service, work func(context.Context, tenure.Term) error) (stop func() error) {
	ctx, cancel := context.WithCancelCause(t.Context())
	result := make(chan error, 1)
	go func() { result <- svc.Run(ctx, work) }()
	synctest.Wait()
	return func() error {
		cancel(errSignal)
		defer synctest.Wait()
		return <-result
	}
}

func named(st store.Store, id string) *service.Service {
	return service.New(st, "a/b", service.Options{Member: tenure.Options{ID: id}})
}

func expect(t *testing.T, h http.Handler, path string, status int, text string) {
	t.Helper()
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "http://billing.example"+path, nil)
	r.Header.Set("Accept", "text/html")
	h.ServeHTTP(w, r)
	if w.Code != status || !strings.Contains(w.Body.String(), text) {
		t.Errorf("%s: %d %.300s; want %d with %s", path, w.Code, w.Body, status, text)
	}
}

func TestAStopIsNoFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		away := faultstore.New(memstore.New())
		defer away.Close()
		away.Inject(faultstore.Fault{Kind: faultstore.Partition})
		leader, standby := start(t, named(st, "a"), idle), start(t, named(st, "b"), idle)
		if err := start(t, named(away, "c"), idle)(); err != nil {
			t.Errorf("while it joins: %v", err)
		}
		if err := standby(); err != nil {
			t.Errorf("a standby: %v", err)
		}
		if err := leader(); err != nil {
			t.Errorf("the leader: %v", err)
		}
	})
}

func TestAReplicaWaitsForAStoreThatIsAwayAtItsStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := faultstore.New(memstore.New())
		defer st.Close()
		time.AfterFunc(5*time.Minute, st.Inject(faultstore.Fault{Kind: faultstore.Fail}))
		var log strings.Builder
		svc := service.New(st, "n", service.Options{Member: tenure.Options{Logger: slog.New(slog.NewTextHandler(&log, nil))}})
		if err := svc.Run(t.Context(), func(context.Context, tenure.Term) error { return errSignal }); !errors.Is(err, errSignal) {
			t.Errorf("it has not led: %v", err)
		}
		if n := strings.Count(log.String(), "waiting for the store"); n < 1 || n > 6 {
			t.Errorf("%d warnings in five minutes, want one a minute", n)
		}
	})
}

func TestAReplicaEndsWhenItsPasswordHasChanged(t *testing.T) {
	for limit, want := range map[time.Duration]error{0: tenure.ErrRefused, -1: nil} {
		synctest.Test(t, func(t *testing.T) {
			st := faultstore.New(memstore.New())
			defer st.Close()
			stop := start(t, service.New(st, "n", service.Options{Member: tenure.Options{RefusalLimit: limit}}), idle)
			st.Inject(faultstore.Fault{Kind: faultstore.Fail, Err: store.ErrDenied})
			time.Sleep(2 * time.Minute) // virtual time
			if err := stop(); !errors.Is(err, want) {
				t.Errorf("limit %v: %v, want %v", limit, err, want)
			}
		})
	}
}

func TestAnEndpointWithoutAHostGetsAWarning(t *testing.T) {
	st := memstore.New()
	defer st.Close()
	for endpoint, warns := range map[string]bool{
		":8001": true, "0.0.0.0:8001": true, "[::]:8001": true, "http://:8001/base": true, "https://0.0.0.0": true,
		"": false, "10.0.0.1:8001": false, "[::1]:8001": false, "https://host/base": false, "unix:///run/app": false, "room 7": false,
	} {
		var log strings.Builder
		member := tenure.Options{Endpoint: endpoint, Logger: slog.New(slog.NewTextHandler(&log, nil))}
		err := service.New(st, "n", service.Options{Member: member}).Run(t.Context(), func(context.Context, tenure.Term) error { return nil })
		if err != nil || strings.Contains(log.String(), "other hosts cannot reach") != warns {
			t.Errorf("endpoint %q: error %v, log:\n%s", endpoint, err, &log)
		}
	}
}

func TestAStopHidesNoOtherError(t *testing.T) {
	flush := errors.New("the flush has failed")
	for name, c := range map[string]struct{ returns, want error }{
		"nil":           {nil, nil},
		"the cause":     {fmt.Errorf("query: %w", errSignal), nil},
		"a fence":       {fmt.Errorf("%w: %w", store.ErrConflict, errSignal), nil},
		"another error": {flush, flush},
		"both":          {fmt.Errorf("end: %w", errors.Join(context.Canceled, flush)), flush},
	} {
		synctest.Test(t, func(t *testing.T) {
			st := memstore.New()
			defer st.Close()
			stop := start(t, named(st, "a"), func(ctx context.Context, _ tenure.Term) error {
				<-ctx.Done()
				return c.returns
			})
			if err := stop(); !errors.Is(err, c.want) {
				t.Errorf("%s: %v, want %v", name, err, c.want)
			}
		})
	}
}

func TestACancellationWithoutAStopIsAFailure(t *testing.T) {
	st := memstore.New()
	defer st.Close()
	err := named(st, "a").Run(t.Context(), func(context.Context, tenure.Term) error { return context.Canceled })
	if !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

func TestHealthzFailsUntilTheReplicaHasReachedItsStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := faultstore.New(memstore.New())
		defer st.Close()
		mend := st.Inject(faultstore.Fault{Kind: faultstore.Partition})
		svc := named(st, "a")
		stop := start(t, svc, idle)
		time.Sleep(time.Hour) // virtual time: the verdict must last
		expect(t, svc.Handler(), "/healthz", 503, "has not joined")
		expect(t, svc.Handler(), "/livez", 200, "true")
		mend()
		time.Sleep(time.Minute) // virtual time, longer than any pause between two attempts
		expect(t, svc.Handler(), "/healthz", 200, "true")

		again := named(st, "a") // it waits for the ID, so it has reached the store
		stopAgain := start(t, again, idle)
		expect(t, again.Handler(), "/healthz", 200, "true")
		expect(t, again.Handler(), "/readyz", 503, "has not joined")
		if err := errors.Join(stopAgain(), stop()); err != nil {
			t.Error(err)
		}
	})
}

func TestTheHandlerFollowsTheReplicaBelowAPrefix(t *testing.T) {
	for _, strip := range []string{"/x/tenure", "/x/tenure/"} {
		synctest.Test(t, func(t *testing.T) {
			st := memstore.New()
			defer st.Close()
			b, mux := named(st, "b"), http.NewServeMux()
			mux.Handle("/x/tenure/", http.StripPrefix(strip, b.Handler()))
			has := func(path string, status int, text string) { t.Helper(); expect(t, mux, "/x/tenure"+path, status, text) }
			has("/healthz", 200, "true")
			has("/readyz", 503, "has not joined")
			has("/v1/member", 200, `"ttl":"15s"`)
			if b.Member() != nil {
				t.Error("a member before Run")
			}

			stopA, stopB := start(t, named(st, "a"), idle), start(t, b, idle)
			has("/readyz", 200, "true")
			has("/leader/a%2Fb", 503, `"leader":"a"`)
			has("/v1/elections/a%2Fb/leader", 200, `"leader":"a"`)
			has("/", 200, `src="page.js"`)
			has("/page.js", 200, `fetch("overview.json"`)
			has("/overview.json", 200, "member b")
			has("/metrics", 404, "no metrics")

			errA := stopA()
			has("/leader/a%2Fb", 200, `"leads":true`)
			has("/v1/elections/a%2Fb/history", 200, `"member":"a"`)
			if _, ok := b.Member().Leading("a/b"); !ok {
				t.Error("the member does not lead")
			}

			if err := errors.Join(errA, stopB()); err != nil {
				t.Error(err)
			}
			has("/leader/a%2Fb", 503, `"leads":false`)
			has("/readyz", 503, "closed")
		})
	}
}

func TestInvalidCalls(t *testing.T) {
	st := memstore.New()
	defer st.Close()
	twice := named(st, "a")
	if err := twice.Run(t.Context(), func(context.Context, tenure.Term) error { return nil }); err != nil {
		t.Fatal(err)
	}
	for name, err := range map[string]error{
		"a second Run": twice.Run(t.Context(), idle),
		"no work":      named(st, "a").Run(t.Context(), nil),
		"no election":  service.New(st, "", service.Options{}).Run(t.Context(), idle),
		"a bad TTL":    service.New(st, "n", service.Options{Member: tenure.Options{TTL: -1}}).Run(t.Context(), idle),
		"no address":   named(st, "a").Run(t.Context(), idle, &http.Server{}),
		"a nil server": named(st, "a").Run(t.Context(), idle, nil),
	} {
		if !errors.Is(err, tenure.ErrInvalid) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
