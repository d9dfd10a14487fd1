package service

import (
	"context"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/memberapi"
)

// Loop returns work for a leader or a shard. It calls round until the term ends or round fails, with a pause after each call.
//
// A hung loop would keep its term, because the process still renews the lease. So if one round takes longer than limit, the term ends with
// [tenure.ErrUnhealthy], which cancels the round's context. The election's history, or the shard's status, says why, and another replica
// takes over once the round has returned. If it does not return within the DrainTimeout, 30 s by default, the process exits; see
// [tenure.Options.NeverExit]. A shard that then hangs on its next holder too is only reported as stuck, so that one bad tenant does not end
// every replica. Set limit above the outages that a round should wait out.
//
// Loop panics if pause or limit is not positive.
func Loop[T tenure.Term](pause, limit time.Duration, round func(context.Context, T) error) func(context.Context, T) error {
	if pause <= 0 || limit <= 0 {
		panic(fmt.Sprintf("service: a loop with a pause of %v and a limit of %v; both must be positive", pause, limit))
	}
	hung := fmt.Errorf("%w: a round of the loop took more than %v", tenure.ErrUnhealthy, limit)
	return func(ctx context.Context, t T) error {
		timed := func() error {
			timer := time.AfterFunc(limit, func() {
				if !memberapi.EndHungTerm(t, hung) && !memberapi.EndHungShard(t, hung) {
					_ = t.Resign(ctx) // another kind of term, which cannot record a cause
				}
			})
			defer timer.Stop()
			return round(ctx, t)
		}
		for ctx.Err() == nil {
			if err := timed(); err != nil {
				return err
			}
			retry.Sleep(ctx, pause)
		}
		return nil
	}
}
