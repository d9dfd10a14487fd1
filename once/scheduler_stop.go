package once

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
)

// A job needs some requests to begin, so a stop can come between its time and its run. Plain cron would have begun that job.
// So a time that was due at the stop gets a last call, unless it has a record or an order held it back.
// The first row that fits applies:
//
//	event                                                                the last call
//	-------------------------------------------------------------------  ---------------------------------
//	the replica cannot withdraw its announcement                         ends; warns if it knows no rival
//	poll: a record, a pause, a drain, or another replica takes the job   ends
//	poll: an earlier run goes on here                                    ends, and warns
//	Set has replaced the task, or the store was emptied                  ends, and warns
//	the health check fails; the grace or lastCallTimeout passes          ends, and warns
//	its member is elected                                                runs the job, within the grace
//
// Invariants:
//
//   - A last call polls only after its replica has withdrawn its announcement. So of replicas that stop together, at least one
//     finds no other.
//   - If another replica takes the job, the last call costs one poll, which all last calls share.
//   - A last call begins at most one run. It begins no retry, no request and no later time.

// lastCallTimeout limits the wait for the run to begin, because the grace of "tenure cron" can be a day.
const lastCallTimeout = 30 * time.Second

// lastCall is the environment of a call after the stop of its scheduler.
type lastCall struct {
	*taskCall
	giveUp context.CancelCauseFunc // with errStopped if nothing is lost
}

// runLastCall follows a call that the stop has ended, and whose task is of the given call of Set.
// It returns errStopped unless the job has run here.
func (tc *taskCall) runLastCall(ctx context.Context, set int64, p *progress, grace time.Duration) error {
	r := tc.r
	begun := p.seen.revision != 0 || p.ran
	heldByOrder := p.heldBy != nil && (p.heldBy.pause != nil || p.heldBy.drain != nil)
	if tc.state != triggerWanted || !tc.isScheduled() || begun || heldByOrder {
		return errStopped
	}
	<-r.left
	if !r.withdrawn {
		if len(r.fleet.rivals()) == 0 {
			tc.warnNotBegun(errors.New("the store does not take this host's writes"))
		}
		return errStopped
	}
	graced, release := r.withGrace(ctx, grace)
	defer release()
	limited, cancel := context.WithTimeoutCause(ctx, lastCallTimeout, fmt.Errorf("the job could not begin within %v", lastCallTimeout))
	defer cancel()
	open, giveUp := context.WithCancelCause(limited)
	defer giveUp(nil)

	c := *tc.c // goroutines of the former call may still read it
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
		tc.warnNotBegun(errors.New("its grace has ended"))
	default:
		tc.warnNotBegun(err)
	}
	return errStopped
}

func (tc *taskCall) warnNotBegun(why error) {
	tc.c.warn(fmt.Errorf("the run for %s has not begun on this host: the scheduler stops, and %w; if no other replica runs it, run the job by hand", stamp(tc.at), why))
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

func (lc *lastCall) runBegun() {
	lc.giveUp(errStopped)
	lc.taskCall.runBegun()
}

func (lc *lastCall) campaign(ctx context.Context, forRun bool, takeTurn func(context.Context, tenure.Term) error) error {
	err := lc.taskCall.campaign(ctx, forRun, takeTurn)
	if errors.Is(err, tenure.ErrUnhealthy) {
		lc.giveUp(errors.New("its health check fails"))
	}
	return err
}

// withGrace returns a context that ends a grace after the scheduler has stopped.
func (r *replica) withGrace(ctx context.Context, grace time.Duration) (_ context.Context, release func()) {
	ctx, abort := context.WithCancelCause(ctx)
	unhook := r.shutdown.AfterGrace(ctx, grace, func(cause error) { abort(fmt.Errorf(schedulerStopped+"%w", cause)) })
	return ctx, func() {
		unhook()
		abort(nil)
	}
}
