//go:build unix

package guard

import (
	"context"
	"math"
	"time"
)

// RunStop runs only the stop command of cmd, until it succeeds or a leader on this host works. It is for work whose guard has died.
// The error is ErrLost or the cause of ctx. In the second case, the attempts go on until Close.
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

// maxRescues is how many new guards run the stop commands of a dead guard at a time.
const maxRescues = 32

// stopWithNewGuard runs the stop command of a process whose guard is dead. The new guard knows no session, so it releases none.
func (p *Pool) stopWithNewGuard(pr *Process) StopResult {
	// A guard takes more memory than a stop command, so the commands of a large pool take turns.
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

// stopTime returns how long before its deadline a command must be killed.
func (c Command) stopTime() time.Duration {
	if c.Stop == nil {
		return 0
	}
	return c.Stop.Timeout
}

// tell is Process.tell for a caller that does not hold p.mu.
func (p *Pool) tell(pr *Process, progress Progress) {
	p.mu.Lock()
	defer p.mu.Unlock()
	pr.tell(progress)
}

// tell replaces the value in Command.Progress. pool.mu must be held.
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
