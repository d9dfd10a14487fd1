package once

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
)

// Starting a job takes several store requests, so a shutdown can fall between a job's scheduled time and the start of its run. Plain cron
// would already have started that job. To avoid skipping it, a time that was due at shutdown gets one "last call", unless it already has a
// record or was held back by a pause or drain. The first matching row applies:
//
//	event                                                                the last call
//	-------------------------------------------------------------------  -------------------------------------
//	the replica cannot withdraw its announcement                         ends; warns if it knows of no rival
//	a poll shows a record, a pause, a drain, or another replica for it   ends
//	an earlier run of the job is still in progress here                  ends, and warns
//	Set has replaced the task, or the store has lost its data            ends, and warns
//	the health check fails, or the grace period or lastCallTimeout ends  ends, and warns
//	its member is elected                                                runs the job, within the grace period
//
// Invariants:
//
//   - A last call polls only after its replica has withdrawn its announcement. So if all replicas stop together, at least one of them sees
//     no other replica, and runs the job.
//   - If another replica takes the job, the last call costs one poll, which all last calls share.
//   - A last call begins at most one run. It never starts a retry or a requested run.
//
// A restart waits for the running jobs, and the next process only runs times that are less than lateStart old. So during a restart, a time
// that comes later also gets a last call, if jobs are still running after bridgeAfter. Jobs that are due more often get none, because they
// could keep the process from ever ending.

// lastCallTimeout limits how long a scheduler that is shutting down tries to start a job that was already due. The grace period is not
// enough of a limit, because in "tenure cron" it can be a day.
const lastCallTimeout = 30 * time.Second

// bridgeAfter is how long a restarting scheduler leaves a time to the next process.
const bridgeAfter = lateStart / 2

// bridgeRestart keeps handling scheduled times after the stop, while a restart waits for running jobs.
func (dp *dispatcher) bridgeRestart(before time.Time) {
	if restarts := dp.opts.private.Restarts; restarts == nil || !dp.isWorking() || !restarts() {
		return
	}
	dp.bridging = true
	for dp.isWorking() {
		time.Sleep(clockCheck / 10)
		now := dp.opts.Clock().Round(0)
		dp.tick(now, now.Sub(before))
		before = now
	}
}

func (r *replica) isWorking() (working bool) {
	for range r.runs.Range {
		return true
	}
	return r.detached.Load() > 0
}

// awaitBridge reports whether a time that came during a restart needs a last call.
func (tc *taskCall) awaitBridge() bool {
	if next := tc.c.next; !next.IsZero() && next.Sub(tc.at) <= bridgeAfter {
		return false
	}
	select {
	case <-time.After(bridgeAfter - tc.r.opts.Clock().Sub(tc.at)):
		return true
	case <-tc.r.idle:
		return false
	}
}

// lastCall implements environment for the final attempt to start a job that was already due when its scheduler began to shut down.
type lastCall struct {
	*taskCall
	giveUp context.CancelCauseFunc // ends the attempt; any cause other than errStopped produces a warning
}

// runLastCall makes one final attempt to start a job that was due when the shutdown began, so that the run is not skipped. The argument set
// is the taskSet.number of the job's task, and shows whether the task has been replaced since. It returns errStopped unless the job ran
// here.
func (tc *taskCall) runLastCall(ctx context.Context, set int64, p *progress, grace time.Duration) error {
	r := tc.r
	begun := p.seen.revision != 0 || p.ran
	heldByOrder := p.heldBy != nil && (p.heldBy.pause != nil || p.heldBy.drain != nil)
	if tc.state != triggerWanted || !tc.isScheduled() || tc.owed != nil || begun || heldByOrder || tc.inRestart && !tc.awaitBridge() {
		return errStopped
	}
	<-r.left
	if !r.withdrawn {
		if len(r.fleet.rivals()) == 0 {
			tc.warnNotBegun(errors.New("this host cannot write to the store"))
		}
		return errStopped
	}
	graced, release := r.withGrace(ctx, grace)
	defer release()
	limited, cancel := context.WithTimeoutCause(ctx, lastCallTimeout, fmt.Errorf("the job could not start within %v", lastCallTimeout))
	defer cancel()
	open, giveUp := context.WithCancelCause(limited)
	defer giveUp(nil)

	c := *tc.c // copied, because the interrupted call's goroutines may still read it
	c.env, c.stop = &lastCall{tc, giveUp}, open
	c.mayBegin = func(js jobState, term tenure.Token) bool {
		switch {
		case r.sets.Load() != set:
			giveUp(errors.New("its tasks were just replaced"))
		case !r.mayBegin(js, term):
			giveUp(errors.New("the store has just lost its data"))
		}
		return open.Err() == nil
	}
	p.call = &c
	err := p.do(graced)
	tc.aborted = graced.Err() != nil
	switch why := context.Cause(open); {
	case p.ran:
		return err
	case err == nil, errors.Is(why, errStopped):
	case why != nil:
		tc.warnNotBegun(why)
	case tc.aborted:
		tc.warnNotBegun(errors.New("its grace period has expired"))
	default:
		tc.warnNotBegun(err)
	}
	return errStopped
}

func (tc *taskCall) warnNotBegun(why error) {
	tc.c.warn(fmt.Errorf("the run for %s has not begun on this host: the scheduler is stopping, and %w; if no other replica runs it, run it manually", stamp(tc.at), why))
}

func (*lastCall) admit(jobState, bool, *store.Entry) bool { return true }

func (lc *lastCall) polled(p *poll, js jobState) {
	_, runsHere := lc.r.runs.Load(lc.job)
	switch {
	case js.entry != nil, js.pause != nil, js.drain != nil, len(lc.r.contenders(lc.job, &p.Listing)) > 0:
		lc.giveUp(errStopped)
	case runsHere:
		lc.giveUp(errors.New("an earlier run of the job has not ended"))
	}
}

func (lc *lastCall) runBegun(storedSpec bool) {
	lc.giveUp(errStopped)
	lc.taskCall.runBegun(storedSpec)
}

func (lc *lastCall) campaign(ctx context.Context, forRun bool, takeTurn func(context.Context, tenure.Term) error) error {
	err := lc.taskCall.campaign(ctx, forRun, takeTurn)
	if errors.Is(err, tenure.ErrUnhealthy) {
		lc.giveUp(errors.New("its health check is failing"))
	}
	return err
}

// withGrace returns a context that is canceled when the scheduler has been stopping for longer than the given grace period.
func (r *replica) withGrace(ctx context.Context, grace time.Duration) (_ context.Context, release func()) {
	ctx, abort := context.WithCancelCause(ctx)
	unhook := r.shutdown.AfterGrace(ctx, grace, func(cause error) { abort(fmt.Errorf(schedulerStopped+"%w", cause)) })
	return ctx, func() {
		unhook()
		abort(nil)
	}
}
