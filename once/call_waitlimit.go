package once

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/store"
)

// storeOutageTimeout is how long a waiting call retries a failed read after its wait limit, if it knows that the job has started.
const storeOutageTimeout = 10 * time.Minute

// waitLimit is the part of a loop that ends the call if the job does not start in time. At any moment, either its timer is running or one
// of its requests is in flight:
//
//	event                                        next step
//	-------------------------------------------  -------------------------------------------------------
//	the timer fires for the first time           wait for the leases of dead members to expire
//	there were dead members                      restart the timer
//	there were none, or the timer fires again    read the job's state
//	the read fails, and the job has started      retry the read, for up to storeOutageTimeout
//	the job is running, or the call has led      restart the timer, because this host may have to take over
//	any other reply                              end the call
type waitLimit struct {
	deadline    time.Time // the first try must start before this; zero means no limit
	timer       <-chan time.Time
	replies     chan func() // callbacks from finished requests, to be run on the loop's goroutine
	awaitedDead bool
}

func newWaitLimit(c *call) waitLimit {
	if c.limit == 0 {
		return waitLimit{}
	}
	return waitLimit{deadline: c.called.Add(c.limit), timer: time.After(c.limit - time.Since(c.called)), replies: make(chan func(), 1)}
}

// send runs request on another goroutine, and then runs the function that it returns on the loop's goroutine. Only that function may access
// the loop's fields.
func (l *loop) send(request func(context.Context, *call) (then func())) {
	ctx, c, replies := l.ctx, l.call, l.wait.replies
	l.wg.Go(func() { replies <- request(ctx, c) })
}

func (l *loop) onLimit() {
	if l.wait.awaitedDead {
		l.checkJob(nil)
	} else {
		l.awaitDead()
	}
}

// awaitDead waits until the leases of members that appear dead have expired. On a store without native leases, a call whose wait limit is
// below the TTL would otherwise never stay long enough to take over from a dead host.
func (l *loop) awaitDead() {
	deadline := l.wait.deadline
	l.wait.awaitedDead, l.wait.deadline = true, time.Time{} // lift the deadline, since we may be elected before AwaitOverdue returns
	l.send(func(ctx context.Context, c *call) func() {
		dead, _ := store.AwaitOverdue(ctx, c.st) // on an error, the original deadline applies
		return func() {
			if len(dead) == 0 {
				l.wait.deadline = deadline
				l.checkJob(nil)
				return
			}
			l.wait.deadline, l.wait.timer = time.Now().Add(l.limit), time.After(l.limit)
			l.poller.pollSoon()
		}
	})
}

// checkJob reads the job's state, and ends the call if there is no point in waiting longer. failure is the error of the previous read, or
// nil. If it is not nil, checkJob retries the read for up to storeOutageTimeout.
func (l *loop) checkJob(failure error) {
	turns, q := l.turns, l.wholeJob()
	l.send(func(ctx context.Context, c *call) func() {
		ctx, waits := failover.Notice(ctx, c.st)
		var listing store.Listing
		var err error
		if failure == nil {
			listing, err = c.list(ctx, q)
		} else {
			ctx, cancel := context.WithTimeoutCause(ctx, storeOutageTimeout, failure)
			defer cancel()
			listing, err = c.awaitList(ctx, q, c.trouble(warn.RequestReadRuns))
		}
		delay := waits().Election(c.job)
		return func() {
			switch {
			case l.ctx.Err() != nil:
			case l.state == inTurn, l.state == releasing, l.turns != turns: // we were the leader during this read, so it may be stale
				l.wait.timer = time.After(l.limit)
			case err != nil && failure == nil && l.seen.revision > inherited:
				l.checkJob(err)
			default:
				l.onCheck(&listing, delay, err)
			}
		}
	})
}

func (l *loop) onCheck(listing *store.Listing, delay *failover.Delay, err error) {
	var js jobState
	if err == nil {
		js, err = l.observeAll(listing)
	}
	barred := js.drain != nil || errors.Is(l.obstacle, tenure.ErrUnhealthy)
	switch {
	case failover.DelayOf(err) != nil:
		l.endWaiting(Record{}, l.missedError(jobState{}, briefError{err, causeFailover}))
	case err != nil:
		l.endWaiting(Record{}, l.missedError(jobState{}, briefError{fmt.Errorf("the store is not available: %w", err), causeOutage}))
	case l.isTakenOver(js):
		l.end(nil)
	case l.isFinal(js): // the run finished, but the poller has not delivered that yet
		l.endWaiting(js.record, nil)
	case js.entry == nil && delay != nil:
		l.endWaiting(js.record, l.missedError(js, briefError{errors.New(delay.Text("runs wait")), causeFailover}))
	case js.entry == nil, barred && js.seat == nil && !js.followsRun():
		l.endWaiting(js.record, l.missedError(js))
	default:
		l.wait.timer = time.After(l.limit)
	}
}
