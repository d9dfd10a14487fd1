//go:build unix

package job

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/internal/memberapi"
	"github.com/tenure-go/tenure/once"
)

// RunUntil is Run for a job with --overlap. If the command still runs shortly before the next time, the run gives up the seat.
// e.Background owns the command from then on, and package once records its result later.
// With a zero next, it is Run.
func (e *Executor) RunUntil(ctx context.Context, j Job, r once.Run, next time.Time) (*guard.Exit, memberapi.End) {
	if next.IsZero() {
		return e.Run(ctx, j, r)
	}
	own, stop := context.WithCancelCause(context.WithoutCancel(ctx)) // the command may outlast the run
	detach := context.AfterFunc(ctx, func() { stop(context.Cause(ctx)) })
	var exit *guard.Exit
	var end memberapi.End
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
	case <-time.After(time.Until(next) - min(time.Second, next.Sub(r.At)/10)): // so the next run finds the seat free
	}
	if !detach() {
		<-ended
		return exit, end
	}
	e.Info("background", j.Name, "the command for %s goes on beside later runs", r.At.Format(time.RFC3339))
	lateEnd := make(chan memberapi.Ending, 1)
	e.Background.adopt(j.Name, j.Finish, func(ctx context.Context) {
		defer context.AfterFunc(ctx, func() { stop(context.Cause(ctx)) })()
		if j.Timeout > 0 {
			limit := time.AfterFunc(j.Timeout-time.Since(began), func() { stop(fmt.Errorf("%w of %v", once.ErrTimeout, j.Timeout)) })
			defer limit.Stop()
		}
		<-ended
		late := lateRecord(r, end.Err, cause)
		lateEnd <- memberapi.Ending{
			State: string(late.State), Error: late.Error, Output: late.Output, ExitCode: late.ExitCode, TimedOut: late.TimedOut, Rest: end.Rest,
		}
		e.finishLate(ctx, j, late, time.Since(began).Round(time.Millisecond))
	})
	return nil, memberapi.End{Kind: memberapi.GoesOn, Rest: e.Background.rest(lateEnd)}
}

// lateRecord returns the result of a command that has outlasted its run. cause says why it was stopped, if it was.
func lateRecord(run once.Run, err, cause error) once.Record {
	r := once.Record{At: run.At, State: once.Failed, Token: run.Term.Token(), Tries: run.Try}
	if exit, ok := errors.AsType[*once.ExitError](err); ok {
		r.ExitCode, r.Output = exit.Code, exit.Output
	}
	switch {
	case errors.Is(cause, once.ErrTimeout):
		r.Error, r.TimedOut = cause.Error(), true
	case cause != nil:
		r.State, r.ExitCode, r.Error = once.Lost, 0, "the command was cut off: "+cause.Error()
	case errors.Is(err, once.ErrLost):
		r.State, r.Error = once.Lost, err.Error()
	case err != nil:
		r.Error = err.Error()
	default:
		r.State = once.Done
	}
	return r
}

// finishLate logs the result of a command that has outlasted its run, and runs its hook.
func (e *Executor) finishLate(ctx context.Context, j Job, r once.Record, took time.Duration) {
	switch at := r.At.Format(time.RFC3339); r.State {
	case once.Done:
		e.Info("done", j.Name, "%s is done after %v", at, took)
	case once.Failed:
		e.Error("failed", j.Name, "%s has failed after %v: %s", at, took, r.Error)
	default:
		e.Warn("lost", j.Name, "%s was lost after %v: %s", at, took, r.Error)
	}
	e.Finish(ctx, j, r)
}
