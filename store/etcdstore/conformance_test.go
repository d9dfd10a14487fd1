package etcdstore

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storetest"
)

func TestConformance(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	for name, lab := range conforming {
		t.Run(name, func(t *testing.T) {
			testenv.Representative(t, name == "three nodes" || name == "password")
			t.Parallel()
			conf := lab.config(t)
			conf.Prefix = "conformance/"
			h := storetest.Harness{
				Open: func(ctx context.Context) (store.Store, error) {
					s, err := Open(ctx, conf)
					if err != nil {
						return nil, err
					}
					return s, nil
				},
				Compact: compact,
				Slack:   5 * time.Second, // the suites of all clusters run at the same time
			}
			for name, err := range run(t.Context(), h) {
				t.Run(name, func(t *testing.T) {
					if err != nil { // a case that could not run is an error, too
						t.Error(err)
					}
				})
			}
		})
	}
}

// run runs all cases. It runs more of them at the same time than go test would, because most of
// them wait.
func run(ctx context.Context, h storetest.Harness) map[string]error {
	const atOnce = 8
	var all sync.WaitGroup
	var mu sync.Mutex
	results := map[string]error{}
	slots := make(chan struct{}, atOnce)
	for _, c := range storetest.Cases() {
		slots <- struct{}{}
		all.Go(func() {
			defer func() { <-slots }()
			err := c.Run(ctx, h)
			mu.Lock()
			defer mu.Unlock()
			results[c.Name] = err
		})
	}
	all.Wait()
	return results
}

func compact(ctx context.Context, st store.Store) error {
	l, err := st.(*Store).list(ctx, store.Query{}) // with etcd's own revision
	if err != nil {
		return err
	}
	if ctx, _, err = st.(*Store).login.sign(ctx); err != nil {
		return err
	}
	_, err = st.(*Store).client.Compact(ctx, int64(l.Revision), clientv3.WithCompactPhysical())
	if errors.Is(err, rpctypes.ErrCompacted) { // by another case, and no write followed
		return nil
	}
	return err
}
