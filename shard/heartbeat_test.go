package shard_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestShardsWithAHeartbeatOutlastAnOutage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := faultstore.New(memstore.New())
		defer st.Close()
		ctx, stop := context.WithCancel(t.Context())
		var members sync.WaitGroup
		defer members.Wait()
		defer stop()
		var begun, ended atomic.Int64
		for range 2 {
			members.Go(func() {
				m, err := tenure.Join(ctx, st, tenure.Options{TTL: 2 * time.Minute, Heartbeat: 3 * time.Second})
				if err != nil {
					t.Error(err)
					return
				}
				defer m.Close()
				_ = shard.Run(ctx, m, "g", shard.Options{Count: 4}, func(ctx context.Context, _ *shard.Term) error {
					begun.Add(1)
					defer ended.Add(1)
					<-ctx.Done()
					return nil
				})
			})
		}
		time.Sleep(38 * time.Second) // virtual time
		before := ended.Load()
		heal := st.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: time.Hour})
		time.Sleep(110 * time.Second) // virtual time
		heal()
		time.Sleep(5 * time.Minute) // virtual time
		if lost, held := ended.Load()-before, begun.Load()-ended.Load(); lost != 0 || held != 4 {
			t.Errorf("%d terms have ended, and %d shards are held", lost, held)
		}
	})
}
