package promtrace_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/promtrace"
	"github.com/tenure-go/tenure/service"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestAServiceServesTheMetricsOfAllItsParts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		opts := service.Options{Member: tenure.Options{ID: "a"}, Metrics: promtrace.ForService(nil)}
		svc := service.New(st, "relay", opts)
		svc.Schedule(once.SchedulerOptions{}, once.Task{Name: "job", Schedule: once.Every(time.Minute), Work: func(context.Context, once.Run) error { return nil }})
		svc.Shard("tenants", shard.Options{Count: 3}, func(ctx context.Context, _ *shard.Term) error { <-ctx.Done(); return nil })
		reply := httptest.NewRecorder()
		scrape := func(context.Context, tenure.Term) error {
			time.Sleep(90 * time.Second) // virtual time
			svc.Handler().ServeHTTP(reply, httptest.NewRequest(http.MethodGet, "/metrics", nil))
			return nil
		}
		if err := svc.Run(t.Context(), scrape); err != nil {
			t.Fatal(err)
		}
		for _, series := range []string{
			`tenure_is_leader{election="relay",member="a"} 1`, `tenure_job_failed{job_name="job"} 0`, `{group="tenants"} 3`, `tenure_election_standbys{election="relay"} 0`,
		} {
			if !strings.Contains(reply.Body.String(), series) {
				t.Errorf("%s is missing from:\n%s", series, reply.Body)
			}
		}
		if err := service.New(st, "other", opts).Run(t.Context(), scrape); !errors.Is(err, tenure.ErrInvalid) {
			t.Errorf("a second service with the same metrics: got %v", err)
		}
	})
}
