//go:build unix

package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/once"
)

// runTerm is the term for one run of a job. Its context is also canceled when the run's time limit expires or the client leaves.
type runTerm struct {
	tenure.Term
	ctx context.Context
	run once.Run
}

func (t runTerm) Context() context.Context { return t.ctx }
func (t runTerm) Cause() error             { return cmp.Or(t.Term.Cause(), context.Cause(t.ctx)) }

// work is called by once.Do to have the client perform one run. See "Job runs" in doc.go for the possible results.
func (j *jobCall) work(ctx context.Context, run once.Run) (end jobapi.End) {
	j.delay.due.Store(false)
	j.mu.Lock()
	if !j.runBegun {
		j.lastStart.Store(new(time.Now()))
	}
	j.runBegun, j.idleSince = true, time.Time{}
	j.mu.Unlock()
	defer func() {
		j.mu.Lock()
		defer j.mu.Unlock()
		if end.Err != nil || ctx.Err() != nil {
			j.idleSince = time.Now()
		}
	}()
	var keep *keepAlive
	if j.mayBlock {
		keep = &keepAlive{show: jobapi.RunInfoIn(ctx).Show}
		keep.limit, _ = ctx.Deadline()
	}
	t, gone := j.offerRun(ctx, run, keep)
	j.lastRun = t != nil && t.report != nil && t.report.Last
	defer func() { end.Yielded = t == nil || !t.promised || t.report != nil && t.report.Yielded }() // without a promise, no work has begun

	switch {
	case t == nil:
		return j.endUnoffered(ctx)
	case keep != nil && keep.abandoned:
		run.Note(keep.note)
		return j.endReported(ctx, run, t, jobapi.Abandoned)
	case j.mayBlock && t.report != nil && t.report.Complete:
		return j.endReported(ctx, run, t, jobapi.Ended)
	}
	if interrupted, cause := j.interruption(ctx, t, gone); cause != nil {
		j.cancel(cause)
		<-ctx.Done() // brief: ctx derives from the context just canceled
		return interrupted
	}
	return j.endReported(ctx, run, t, jobapi.Returned)
}

// offerRun hands a run to the client, and returns when the run's term has ended. t is nil if the client was never told about the run. The
// error is non-nil if the client left or went silent.
func (j *jobCall) offerRun(ctx context.Context, run once.Run, keep *keepAlive) (t *term, gone error) {
	held, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	defer context.AfterFunc(j.clientCtx, func() { stop(context.Cause(j.clientCtx)) })()
	in, end := context.WithCancelCause(j.clientCtx)
	defer end(nil)
	if j.doCtx.Err() == nil {
		j.log.Info("elected", "a client is running the job for %s, token %d", stamp(run.At), run.Term.Token())
		t = j.hold(campaign{in, end, j.askWithin, j.limits, keep}, runTerm{run.Term, held, run})
	}
	return t, cmp.Or(context.Cause(in), context.Cause(j.clientCtx))
}

// endUnoffered ends a run that the client was never told about.
func (j *jobCall) endUnoffered(ctx context.Context) jobapi.End {
	if left := context.Cause(j.clientCtx); left != nil {
		j.cancel(left)
	}
	<-ctx.Done() // brief: the request, the term or the time limit has already ended
	return jobapi.End{Err: once.ErrUnable}
}

// interruption checks whether the run ended in a way that must also cancel once.Do. If so, it returns the run's result and the cause for
// the cancellation. Otherwise cause is nil. once.Do counts an interrupted run as an attempt only if the cause wraps ErrLost.
func (j *jobCall) interruption(ctx context.Context, t *term, gone error) (end jobapi.End, cause error) {
	left := context.Cause(j.clientCtx)
	neverAsked := j.mayBlock && !t.promised && gone != nil
	aborted := j.mayBlock && ctx.Err() == nil && j.is(func(c *client) bool { return c.saidBye })
	vanished := t.report == nil && gone != nil
	agentStops := t.stopping && errors.Is(left, errShutdown) && ctx.Err() == nil
	switch {
	case neverAsked:
		return jobapi.End{Kind: jobapi.NotBegun, Err: once.ErrUnable}, cmp.Or(left, errBlockedAtStart)
	case aborted:
		return jobapi.End{Err: errClientAborted}, errClientAborted
	case vanished:
		return jobapi.End{Err: fmt.Errorf("%w: %w", once.ErrLost, gone)}, fmt.Errorf("%w: %w", tenure.ErrLost, gone)
	case agentStops:
		return jobapi.End{Err: left}, left
	}
	return jobapi.End{}, nil
}

// endReported derives the run's result from the client's "done" report. It does not cancel once.Do yet, so that the result can be recorded.
func (j *jobCall) endReported(ctx context.Context, run once.Run, t *term, kind jobapi.EndKind) jobapi.End {
	j.cancelAfterClient()
	if t.stopping && run.Term.Cause() != nil {
		<-ctx.Done() // brief: the term has already ended
	}
	finished := t.report != nil && !t.report.Lost && !t.stopping && t.promised
	obeyed := t.report != nil && errors.Is(context.Cause(ctx), protocol.ErrStopped) // stopped by an operator; once.Do records that
	if kind == jobapi.Ended || finished || obeyed {
		return jobapi.End{Kind: kind, Err: t.failure()}
	}
	return jobapi.End{Kind: kind, Err: fmt.Errorf("%w: the client did not finish the job", once.ErrLost)}
}

// cancelAfterClient arranges to cancel once.Do when the client leaves or, if c.recording is set, when the agent stops. It waits for
// recordGrace first, so that once.Do can record the result of a client that closes right after "done" (invariant A9 in doc.go).
func (j *jobCall) cancelAfterClient() {
	wanted := j.clientCtx
	if j.is(func(c *client) bool { return c.recording }) {
		wanted = j.serving
	}
	recorded := j.recorded
	j.cancellers.Go(func() {
		select {
		case <-wanted.Done():
			retry.Sleep(j.doCtx, recordGrace)
			j.cancel(context.Cause(j.clientCtx))
		case <-recorded: // otherwise a backlog would keep one goroutine for each run
		case <-j.doCtx.Done():
		}
	})
}

// finished is once.Options.Finished for a call with "in_order". After a success, once.Do continues with the next outstanding time, so the
// call returns to the state that it had before its first run.
//
// A program that is shutting down gets no further run (invariant A16 in doc.go). A backlog can take hours, so the program would be killed
// during a run, and that lost run would block the job.
func (j *jobCall) finished(_ context.Context, r once.Record) {
	if r.State != once.Done {
		return
	}
	close(j.recorded)
	j.recorded = make(chan struct{})
	j.mu.Lock()
	defer j.mu.Unlock()
	j.runBegun, j.recording, j.idleSince = false, false, time.Now()
	switch {
	case j.clientCtx.Err() != nil:
		j.cancel(context.Cause(j.clientCtx))
	case j.lastRun || j.program.stops():
		j.cancel(errProgramStops)
	default:
		j.sendLocked(Event{Ev: "recorded"})
	}
}
