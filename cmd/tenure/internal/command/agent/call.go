//go:build unix

package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/memberlog"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/election/joblease"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

const (
	// recordGrace is how long once.Do may keep running after the client has sent "done" and disconnected. Without this delay the result
	// would be lost, because once.Do records nothing after its context is canceled. If client.recording is set, the delay starts only when
	// the agent stops serving.
	recordGrace = time.Second
	// unreachableAfter is how long a "once" request must have waited for the store's first answer before it reports the store as
	// unreachable.
	unreachableAfter = 500 * time.Millisecond
	// stopGrace is how long a "once" request keeps waiting for a run after the client's program has been told to stop. Without this delay,
	// a deployment that restarts all hosts could make them all skip a scheduled time.
	stopGrace = 2 * time.Second
)

// Reasons for which the agent cancels a call to once.Do.
var (
	errNextTime       = errors.New("gave up waiting for the run, because the next scheduled time is near")
	errProgramStops   = errors.New("the program is stopping and is leaving the job to other hosts")
	errClientAborted  = errors.New("the client stopped the job before it finished")
	errBlockedAtStart = errors.New("the client was blocked when the job was due to start")
)

// jobCall is one client's call to once.Do. It waits until the job has run, here or on another host. If this client is chosen, once.Do calls
// jobCall.work. See doc.go for the protocol's terms and for invariants A1 to A16.
type jobCall struct {
	*client
	log       memberlog.Log
	askWithin time.Duration // how soon after a run starts the client must send its first "ask"
	limits    limits
	mayBlock  bool        // the request set "patient": the run continues even if the client goes silent
	delay     *storeDelay // tracks whether the run is waiting only for the store

	clientCtx     context.Context         // canceled when the client leaves or the agent stops
	doCtx         context.Context         // passed to once.Do; outlives clientCtx so that a result can be recorded
	cancel        context.CancelCauseFunc // cancels doCtx
	cancellers    sync.WaitGroup          // the goroutines that may call cancel
	storeAnswered atomic.Bool

	// Used only by jobCall.work and jobCall.finished, which never run concurrently.
	recorded chan struct{} // closed and replaced when a success has been recorded in a call with "in_order"
	lastRun  bool          // the client's latest "done" had "last"

	// Guarded by client.mu.
	runBegun  bool      // once.Do has called jobCall.work for the scheduled time that it is handling
	idleSince time.Time // when the call began waiting for a run; zero during a run and after a success
}

func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }

// call serves a "once" request: it runs a job for the current scheduled time, or waits until another host has done so. It never returns
// nil; errRequestComplete means that the client has been sent its result.
func (c *client) call(ctx context.Context, r Request, p plan) error {
	if p.warning != nil {
		c.warn(p.warning)
	}
	called := time.Now()
	last := c.lastCalls.begin(r.Job, p.next(called), called)
	if warning := p.mismatch(r.Job, last.firstCalledAt, called); warning != "" {
		c.trouble("warning", warning)
	}
	delay := newStoreDelay(r, &c.lastStart)
	announcing, stop := context.WithCancel(ctx)
	var announcer sync.WaitGroup
	defer announcer.Wait()
	defer stop()
	announcer.Go(func() { delay.announce(announcing, c) })
	limit := min(p.maxWait(called), cmp.Or(p.opts.WaitTimeout, maxDuration))
	if err := c.awaitStoreFor(ctx, max(limit, tryTimeout)); err != nil { // allow time to open the store even if limit is short
		return err
	}
	waitTimeout, logins := p.opts.WaitTimeout, newLoginWait(called.Add(limit))
	for {
		p.opts.WaitTimeout = max(waitTimeout-time.Since(called), min(waitTimeout, tryTimeout)) // subtract the time spent so far
		err := c.do(ctx, r, p, last, delay)
		if errors.Is(err, store.ErrDenied) && logins.pause(ctx, c, err) {
			continue
		}
		if !errors.Is(err, errBlockedAtStart) {
			return err
		}
		c.awaitClientLine(ctx) // the run never started, so retry once the client responds
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if time.Since(called) >= limit {
			c.send(Event{Ev: "finished", State: "missed", Here: new(false), Message: errBlockedAtStart.Error()})
			return errRequestComplete
		}
	}
}

// do calls once.Do, and sends its result. It never returns nil.
func (c *client) do(ctx context.Context, r Request, p plan, last lastCall, delay *storeDelay) error {
	j := &jobCall{client: c, log: c.log, clientCtx: ctx, mayBlock: r.Patient, delay: delay, idleSince: time.Now()}
	j.log.Election, r.ID = r.Job, tenure.NewID()
	opts := p.opts
	opts.Member, opts.Warn, opts.Previous = c.options(r, j.log), c.warn, last.record
	opts.Waiting = func() { // once.Do has read the store, and the job is not done yet
		j.storeAnswered.Store(true)
		c.answered(warn.Read)
	}
	if opts.InOrder > 0 {
		opts.Finished, j.recorded = j.finished, make(chan struct{})
	}
	askWithin, err := firstAskWithin(opts.Member)
	if err != nil {
		return err
	}
	if c.usesDefaultJobTTL(r) { // keep the election defaults for the heartbeat and first ask, despite the longer TTL
		askWithin = joblease.DefaultHeartbeat(opts.Member)
		opts.Member.Heartbeat = cmp.Or(opts.Member.Heartbeat, askWithin)
	}
	j.askWithin, j.limits = askWithin, limitsOf(opts.Member)

	j.doCtx, j.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	defer j.cancellers.Wait()
	defer j.cancel(nil)
	began := time.Now()
	j.cancellers.Go(func() { j.cancelWhenWaitEnds(p.maxWait(began), opts.Member.TTL) })
	if c.program.keepsAgent.Load() { // this agent ignores stop signals, so the call must watch for them itself
		j.cancellers.Go(j.cancelWhenProgramStops)
	}
	jobapi.SetCall(&opts, jobapi.Call{Due: func(due bool) { delay.noteDue(c, due) }})
	record, err := once.Do(j.doCtx, c.st, r.Job, p.schedule, jobapi.Work(j.work), opts)
	c.lastCalls.end(r.Job, last.nextTime, record)
	return j.sendResult(r, record, err, began)
}

// sendResult translates the result of once.Do into a "finished" event, sends it, and returns errRequestComplete. If it returns any other
// error, it has sent nothing.
func (j *jobCall) sendResult(r Request, record once.Record, err error, began time.Time) error {
	ranHere := record.Member == r.ID
	e := Event{Ev: "finished", State: string(record.State), Here: &ranHere, At: stamp(record.At), Message: record.Error}
	if record.Member != "" {
		e.Member = &record.Member
	}
	if record.State == once.Covered {
		e.Message = record.Note
	}
	if err != nil {
		e.Message = err.Error()
	}
	cause := context.Cause(j.doCtx)
	nextTimeIsNear, missed := errors.Is(cause, errNextTime), errors.Is(err, once.ErrMissed)
	failedHere := ranHere && record.State == once.Failed
	storeUnreachable := !j.storeAnswered.Load() && time.Since(began) >= unreachableAfter
	// In order of precedence: the outcome of this client's own run, then a shutdown, then the reasons for giving up the wait.
	switch {
	case errors.Is(cause, errBlockedAtStart):
		return errBlockedAtStart
	case errors.Is(cause, errClientAborted):
		e.State, e.Message = string(once.Lost), cause.Error()
	case err == nil: // report the record as it is
	case j.mayBlock && failedHere && !nextTimeIsNear: // report the job's failure, even if a shutdown canceled the retry
	case j.clientCtx.Err() != nil:
		return context.Cause(j.clientCtx)
	case errors.Is(cause, errProgramStops):
		e.State, e.Message = "pending", cause.Error()
	case errors.Is(err, once.ErrOutOfOrder) && !failedHere:
		return err
	case (nextTimeIsNear || missed) && storeUnreachable:
		return unanswered(time.Since(began), nil)
	case nextTimeIsNear && j.recorded != nil:
		e.State, e.Message = "pending", fmt.Sprintf("the next scheduled time is near, so its call takes over the outstanding times; see \"%s\"",
			name.Command("tenure jobs", r.Job))
	case nextTimeIsNear:
		e.State, e.Message = "pending", fmt.Sprintf("no run of the job ended before its next scheduled time: the job is running elsewhere, or cannot start; see \"%s\"",
			name.Command("tenure jobs", r.Job))
	case missed:
		e.State = "missed"
	case failedHere, record.State == once.Lost: // report the record as it is
	case errors.Is(err, once.ErrLost): // report "lost", unless a failure was recorded
		if record.State != once.Failed {
			e.State = string(once.Lost)
		}
	default:
		return err
	}
	j.send(e)
	return errRequestComplete
}

// cancelWhenWaitEnds cancels the call when the client leaves or maxWait has elapsed. It does not cancel a call whose run has started
// (invariant A10 in doc.go).
func (j *jobCall) cancelWhenWaitEnds(maxWait, ttl time.Duration) {
	waiting, cancel := context.WithCancel(j.clientCtx)
	defer cancel()
	defer context.AfterFunc(j.doCtx, cancel)()
	if retry.Sleep(waiting, maxWait) {
		if j.storeAnswered.Load() {
			// Some stores expire a lease only after somebody has watched it for a full TTL. Without this extra wait, programs that live for
			// less than a TTL would never take over from a dead host.
			observing, cancel := context.WithTimeout(waiting, ttl+tryTimeout)
			_, _ = store.AwaitOverdue(observing, j.st) // best effort; the next call tries again
			cancel()
		}
		j.cancelUnlessBegun(errNextTime)
	}
	<-waiting.Done()
	j.cancelUnlessBegun(context.Cause(j.clientCtx))
}

// cancelWhenProgramStops cancels the call once the client's program has been told to stop and the call has been idle for stopGrace. Time
// spent waiting only for the store does not count as idle.
func (j *jobCall) cancelWhenProgramStops() {
	for retry.Sleep(j.doCtx, stopGrace/8) {
		j.mu.Lock()
		if j.delay.lasts() && !j.idleSince.IsZero() {
			j.idleSince = time.Now()
		}
		if j.program.stops() && !j.idleSince.IsZero() && time.Since(j.idleSince) >= stopGrace {
			j.cancel(errProgramStops)
		}
		j.mu.Unlock()
	}
}

func (j *jobCall) cancelUnlessBegun(cause error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !j.runBegun {
		j.cancel(cause)
	}
}
