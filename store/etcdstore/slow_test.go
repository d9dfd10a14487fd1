package etcdstore

import (
	"context"
	"testing"
	"time"
)

func TestOpenTriesAgainWithLongerLimits(t *testing.T) {
	t.Parallel()
	conf := named(t, plain.config(t))
	conf.DialTimeout = 0 // the default
	quick := conf.lookup
	conf.lookup = func(ctx context.Context, host string) ([]string, error) {
		if deadline, _ := ctx.Deadline(); time.Until(deadline) <= attemptTimeout {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		return quick(ctx, host)
	}
	opened(t, conf)
}
