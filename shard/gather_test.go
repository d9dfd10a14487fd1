package shard_test

import (
	"context"
	"testing"
	"time"

	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store/faultstore"
)

func TestShardsThatStopTogetherGoBackInOneCommit(t *testing.T) {
	t.Parallel()
	inMemory(t, 10, func(c *crew) {
		a := c.add("a", role{work: func(ctx context.Context, t *shard.Term) error {
			<-ctx.Done()
			time.Sleep(time.Duration(t.Index()) * 100 * time.Microsecond) // virtual time
			return nil
		}})
		c.counts(10)
		a.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Name: "seats", Match: writesTo("s/")})
		a.cancel()
		<-a.done
		if n := a.st.Hits("seats"); n != 1 {
			c.Errorf("%d commits have given 10 shards back, want 1", n)
		}
	})
}
