//go:build unix

package redisstore

import (
	"context"
	"crypto/rand"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storetest"
)

func TestFullStoreConforms(t *testing.T) {
	t.Parallel()
	url := address(t)
	for _, c := range storetest.Cases() {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			opts := Options{Name: rand.Text(), AcceptDataLoss: true}
			err := c.Run(t.Context(), storetest.Harness{
				Open: func(ctx context.Context) (store.Store, error) {
					s, err := Open(ctx, url, opts)
					if err != nil {
						return nil, err
					}
					return s, nil
				},
				Compact: func(ctx context.Context, st store.Store) error { return st.(*Store).Compact(ctx) },
				TTL:     time.Second,
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
}

func TestFullStoreElects(t *testing.T) {
	t.Parallel()
	url, opts := address(t), Options{Name: rand.Text(), AcceptDataLoss: true}
	if err := operatetest.Run(t.Context(), func() store.Store { return opened(t, url, opts) }, 4*time.Second); err != nil {
		t.Error(err)
	}
}
