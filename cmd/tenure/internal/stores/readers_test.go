//go:build unix

package stores

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storetest"
)

// The case needs a store of its own: the handles of other cases would end the lease.
func TestAReaderOutlivesTheLastWriter(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	kinds := []storeenv.Kind{storeenv.SQLite, storeenv.Postgres, storeenv.Redis, storeenv.RedisFull, storeenv.NATS}
	if testenv.FullBreadth() {
		kinds = append(kinds, storeenv.Etcd, storeenv.Consul, storeenv.Kube, storeenv.MySQL, storeenv.S3)
	}
	for _, kind := range kinds {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			testenv.Slow(t)
			url := storeenv.Shared(t, kind).URL
			cases := storetest.Cases()
			c := cases[slices.IndexFunc(cases, func(c storetest.Case) bool { return c.Name == "expiry/read-only" })]
			testenv.Check(t, c.Run(t.Context(), storetest.Harness{Open: opener(url, ToWrite), OpenReadOnly: opener(url, ToRead), Slack: time.Minute}))
		})
	}
}

func opener(url string, how Access) func(context.Context) (store.Store, error) {
	return func(ctx context.Context) (store.Store, error) {
		st, _, err := Open(ctx, url, how)
		return st, err
	}
}
