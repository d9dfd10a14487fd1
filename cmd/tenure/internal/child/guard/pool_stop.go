//go:build unix

package guard

import (
	"context"
	"math"
	"time"
)

// RunStop runs only the stop command of cmd, to clean up after a guard that has died. It retries until the stop command succeeds, or
// another leader on this host runs the same work. The error is ErrLost or the cause of ctx. If ctx ends, the attempts continue until Close.
func (p *Pool) RunStop(ctx context.Context, cmd Command) (StopResult, error) {
	cmd.Args = nil
	pr, err := p.begin(cmd, pack(cmd, false), nil, Deadline{math.MaxInt64, math.MaxInt64})
	if err != nil {
		return NoStop, err
	}
	select {
	case <-pr.done:
	case <-ctx.Done():
		return NoStop, context.Cause(ctx)
	}
	if pr.exit.Stop == NoStop {
		return NoStop, ErrLost
	}
	return pr.exit.Stop, nil
}

// maxRescues limits how many replacement guards run a dead guard's stop commands concurrently.
const maxRescues = 32

// stopWithNewGuard starts a replacement guard to run the stop command of a process whose guard has died. The new guard is not told about
// the member's session, so it never releases that session.
func (p *Pool) stopWithNewGuard(pr *Process) StopResult {
	// A guard takes more memory than a stop command, so limit how many guards a large pool starts concurrently.
	p.rescues <- struct{}{}
	defer func() { <-p.rescues }()
	for ctx := context.Background(); ; time.Sleep(time.Second) {
		var result StopResult
		pool, err := StartPool(ctx, p.args...)
		if err == nil {
			result, err = pool.RunStop(ctx, pr.command)
			pool.Close()
		}
		if err == nil {
			return result
		}
		p.tell(pr, Progress{Failure: "the stop command cannot start", Detail: err.Error()})
	}
}

// StopTime returns how long before its deadline a command must be killed, to leave time for its stop command.
func (c Command) StopTime() time.Duration {
	if c.Stop == nil {
		return 0
	}
	return c.Stop.Timeout
}

// tell locks p.mu and calls pr.tell.
func (p *Pool) tell(pr *Process, progress Progress) {
	p.mu.Lock()
	defer p.mu.Unlock()
	pr.tell(progress)
}

// tell publishes p on Command.Progress, replacing any unread value. pool.mu must be held.
func (pr *Process) tell(p Progress) {
	pr.lingers = true
	select {
	case <-pr.command.Progress:
	default:
	}
	select {
	case pr.command.Progress <- p:
	default: // the channel is nil
	}
}
