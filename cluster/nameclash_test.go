package cluster

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestAnElectionWithTheNameOfAClusterGetsOneWarning(t *testing.T) {
	t.Parallel()
	for order, want := range map[string]int{"node member": 1, "member node": 1, "node1 node2": 0, "member1 member2": 0} {
		synctest.Test(t, func(t *testing.T) {
			st := memstore.New()
			defer st.Close()
			var log strings.Builder
			logger := slog.New(slog.NewTextHandler(&log, nil))
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			var closed sync.WaitGroup
			for id := range strings.FieldsSeq(order) {
				if strings.HasPrefix(id, "node") {
					n, err := New(st, "a/b", id, Options{Logger: logger})
					if err == nil {
						err = n.Start(ctx)
					}
					if err != nil {
						t.Fatal(err)
					}
					closed.Go(func() { <-ctx.Done(); _ = n.Close() })
				} else {
					m, err := tenure.Join(ctx, st, tenure.Options{ID: id, Logger: logger})
					if err != nil {
						t.Fatal(err)
					}
					closed.Go(func() {
						defer m.Close()
						_ = m.Lead(ctx, "a/b", func(ctx context.Context, _ tenure.Term) error { <-ctx.Done(); return nil }, tenure.LeadOptions{})
					})
				}
				synctest.Wait()
			}
			closed.Wait()
			if got := strings.Count(log.String(), "the same name"); got != want {
				t.Errorf("%s: %d warnings, want %d:\n%s", order, got, want, &log)
			}
		})
	}
}
