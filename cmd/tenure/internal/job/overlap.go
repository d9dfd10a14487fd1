//go:build unix

package job

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/once"
)

// RunUntil is like Run, for a job with --overlap. The parameter next is the job's next scheduled time. If the command is still running
// shortly before then, the run gives up leadership so that the next run can start. e.Background takes over the command, and package once
// records its result later. If next is zero, RunUntil just calls Run.
func (e *Executor) RunUntil(ctx context.Context, j Job, r once.Run, next time.Time) (*guard.Exit, jobapi.End) {
	if next.IsZero() {
		return e.Run(ctx, j, r)
	}
	own, stop := context.WithCancelCause(context.WithoutCancel(ctx)) // the command may outlive the run
	detach := context.AfterFunc(ctx, func() { stop(context.Cause(ctx)) })
	var exit *guard.Exit
	var end jobapi.End
	var cause error
	began, ended := time.Now(), make(chan struct{})
	go func() {
		defer close(ended)
		defer stop(nil)
		exit, end = e.Run(own, j, r)
		cause = context.Cause(own)
	}()
	select {
	case <-ended:
		detach()
		return exit, end
	case <-time.After(time.Until(next) - min(time.Second, next.Sub(r.At)/10)): // a little early, to free leadership for the next run
	}
	if !detach() {
		<-ended
		return exit, end
	}
	e.Info("background", j.Name, "the command for %s goes on beside later runs", r.At.Format(time.RFC3339))
	detached, _ := e.Background.adopt(j.Name, j.Finish, func(ctx context.Context) jobapi.End {
		defer context.AfterFunc(ctx, func() { stop(context.Cause(ctx)) })()
		if j.Timeout > 0 {
			limit := time.AfterFunc(j.Timeout-time.Since(began), func() { stop(fmt.Errorf("%w of %v", once.ErrTimeout, j.Timeout)) })
			defer limit.Stop()
		}
		<-ended
		return lateEnd(end, cause)
	})
	return nil, jobapi.End{Kind: jobapi.GoesOn, Detached: detached}
}

// lateEnd returns the outcome of a command that kept running after its run gave up leadership. cause is why the command was stopped, or
// nil.
func lateEnd(end jobapi.End, cause error) jobapi.End {
	end.Kind = jobapi.Ended
	switch {
	case errors.Is(cause, protocol.ErrStopped):
		end.Kind = jobapi.Stopped
	case errors.Is(cause, once.ErrTimeout) && end.Err != nil:
		end.Err = fmt.Errorf("%w: %w", cause, end.Err)
	case cause != nil && !errors.Is(cause, once.ErrTimeout):
		end.Kind, end.Err = jobapi.CutOff, fmt.Errorf("the command was interrupted: %w", cause)
	}
	return end
}
