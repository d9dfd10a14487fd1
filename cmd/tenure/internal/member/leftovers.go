//go:build unix

package member

import (
	"context"
	"iter"
	"sync"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
)

// parallelStops is how many stop commands StopLeftovers runs at a time.
const parallelStops = 16

// StopLeftovers ends work that a crash or a reboot has left on this host. It runs each stop command, with the environment, folder and
// user of its command, until it succeeds.
func (p *Process) StopLeftovers(ctx context.Context, all iter.Seq2[Work, guard.Command]) (err error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var pool *guard.Pool
	var stops sync.WaitGroup
	turns := make(chan struct{}, parallelStops)
	for work, cmd := range all {
		if turns <- struct{}{}; ctx.Err() != nil {
			break
		}
		if pool == nil {
			if pool, err = guard.StartPool(ctx, child.GuardCommand()...); err != nil {
				return err
			}
		}
		stops.Go(func() {
			defer func() { <-turns }()
			ended := p.Attend(&cmd, work)
			result, err := pool.RunStop(ctx, cmd)
			ended(guard.Exit{Stop: result})
			if err != nil {
				fail(err)
			} else if work.OnCleared != nil {
				work.OnCleared()
			}
		})
	}
	stops.Wait()
	if pool != nil {
		pool.Close()
	}
	return context.Cause(ctx)
}
