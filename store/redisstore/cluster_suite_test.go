//go:build unix

package redisstore

import (
	"context"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storetest"
)

func TestTheContractHoldsWithReplicas(t *testing.T) {
	round.Only(t, "stores")
	for _, r := range []storeenv.Replication{storeenv.RedisFullSentinel, storeenv.RedisCluster} {
		t.Run(string(r), func(t *testing.T) {
			s := storeenv.Replicated(t, r)
			verified := make(chan error, 1)
			go func() {
				verified <- storetest.Verify(t.Context(), storetest.Harness{
					Open:    func(ctx context.Context) (store.Store, error) { return OpenURL(ctx, s.URL) },
					Compact: func(ctx context.Context, st store.Store) error { return st.(*Store).Compact(ctx) },
					TTL:     2 * time.Second, Slack: 10 * time.Second,
				})
			}()
			for moves := 0; ; {
				select {
				case err := <-verified:
					t.Logf("the slot has moved %d times", moves)
					testenv.Check(t, err)
					return
				case <-time.After(500 * time.Millisecond):
					if s.Replicas.MoveSlot != nil {
						s.Replicas.MoveSlot(func() {})
						moves++
					}
				}
			}
		})
	}
}
