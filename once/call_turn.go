package once

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
)

// Once a call leads the job's election, it reads the record and follows the first matching row:
//
//	record                          step
//	------------------------------  -------------------------------------------------------------
//	this call's own run, whose      write the outcome
//	  outcome is not recorded yet
//	none or covered, and another    see call_versions.go and call_turn_period.go
//	  version has served the time
//	none; it is too late to begin   end with ErrMissed
//	none                            write "running"; call the function; write "done" or "failed"
//	running, and its host may have  release the seat until that host has had time to write
//	  a result (call_outage.go)       its result (call_run_result.go)
//	running, in an earlier term     the run is lost. If a retry is allowed and due, run the job again.
//	                                  Otherwise write "lost"; if no retry is allowed, end with ErrLost
//	failed, or lost                 if a retry is allowed, release the seat until it is due, and run
//	                                  the job again. Otherwise close the record, and end
//	done, or covered                end
//
// A call remembers the last record that it wrote or read. If the store loses that record, the call uses the remembered one and writes it
// back. Options.Previous passes this memory on to the next call. But if later runs may have pushed the record out, the call just ends,
// because the run may have succeeded without the call seeing it. Before any try, the call checks whether the store may have lost a record
// that the call has never seen; see call_turn_doubt.go.

// turn is what a call does during one term as leader of the job's election. It runs on the term's goroutine.
type turn struct {
	progress
	callCtx  context.Context // the call's context, which outlives the term
	deadline time.Time       // the first try must start before this; see waitLimit
	term     tenure.Term
	settled  bool // we have already waited for another host's result; see environment.settle
	result   turnResult
}

// turnResult tells the call's loop how a term as leader has ended.
type turnResult int

const (
	interrupted turnResult = iota // the term was lost, so another turn may follow
	decided                       // the leader resigned, and the turn's error is the call's result
	postponed                     // the call goes back to waiting, for example because a retry is not due or the host is drained
)

// take does the leader's work for one term. It reads the job's state and acts on it, and starts over if the record changes in between.
func (t *turn) take(ctx context.Context, term tenure.Term) error {
	t.term = term
	defer t.resign()
	for {
		js, err := t.read(ctx)
		if err != nil {
			return err
		}
		if err := t.step(ctx, js); !errors.Is(err, errChanged) {
			return err
		}
	}
}

// resign ends the term. Unless the term was already lost, the campaign then ends too.
func (t *turn) resign() {
	if t.term.Held() {
		_ = t.term.Resign(context.Background()) // does not block
	}
	if t.result != postponed && errors.Is(t.term.Cause(), tenure.ErrResigned) {
		t.result = decided
	}
}

// isLate reports whether it is too late to start the job. It checks two clocks, because the monotonic clock can stop while the host sleeps,
// and the wall clock can be set back.
func (t *turn) isLate() bool {
	pastDeadline := !t.deadline.IsZero() && !time.Now().Before(t.deadline)
	return pastDeadline || !t.next.IsZero() && !t.opts.Clock().Before(t.next)
}

// step acts on the job's record, following the table at the top of this file.
func (t *turn) step(ctx context.Context, js jobState) error {
	switch o := t.pending; {
	case o == nil:
	case js.entry == nil, o.replaces(js.record):
		t.mergeStored(js.record)
		return t.recordOutcome(ctx, js.entry)
	case o.own && o.matches(js.record):
		return t.onRecorded(js.revision) // our write succeeded, but its reply was lost
	default:
		t.logResult()
		t.pending = nil // drop our outcome, because another host has replaced the record
	}
	if t.isTakenOver(js) {
		return nil
	}
	if t.awaitsRunByHand() {
		return t.runByHand(ctx, js)
	}
	if js.entry == nil && (t.wasTrimmed(js) || t.wasDisplaced(js)) {
		return t.endTrimmed()
	}
	r, forgotten, err := t.forgottenRecord(ctx, js)
	if err != nil {
		return err
	}
	if !forgotten {
		if handled, err := t.stepBesideVersions(ctx, js); handled {
			return err
		}
		if js.entry == nil && t.isLate() {
			return t.missedError(js)
		}
		r = js.record
	}
	if t.mayGetResult(r) && !t.settled {
		return t.awaitResult(ctx)
	}
	if d := t.doubtAfter(js, r); !d.lostAt.IsZero() {
		return t.stepInDoubt(ctx, js, r, d)
	}
	if r.State == "" {
		return t.run(ctx, js, r)
	}
	return t.stepAfter(ctx, js, r, forgotten)
}

// awaitResult gives another host time to write the result of its run; see storeUptime. It either gives up leadership for now, or sleeps and
// returns errChanged so that the record is read again.
func (t *turn) awaitResult(ctx context.Context) error {
	if t.poller.storeUptime.left() > 0 {
		t.result, t.expectsResult = postponed, true
		return nil
	}
	if !retry.Sleep(ctx, t.env.settle()) {
		return context.Cause(ctx)
	}
	t.settled = true
	return errChanged
}

// stepAfter decides what to do after the run r, whose term has ended. The argument forgotten is true if the store has lost r.
func (t *turn) stepAfter(ctx context.Context, js jobState, r Record, forgotten bool) error {
	running, due := r.State == Running, t.timeLeft(r) <= 0
	if running {
		r = r.lost()
		if r.Token == t.cutOff.Token && !r.marks.Final { // add the cause that we remember, unless an operator's stop is recorded
			r.Ended, r.Error, r.marks.Yielded = t.cutOff.Ended, t.cutOff.Error, t.cutOff.marks.Yielded
		}
		if t.retryDelay(r) > 0 && !r.marks.Stopped {
			r.Ended, due = t.now(), false
		}
	}
	switch again := t.needsRun(r); {
	case again && due:
		return t.run(ctx, js, r)
	case running:
		t.conclude(r, fmt.Errorf("%w on %s in try %d, and may have done its work; the job will not run again for %s; %s",
			ErrLost, r.Member, max(r.Tries, 1), stamp(t.at), jobrecord.LostAdvice(t.job, t.at, t.replicas != nil)), false, "")
	case forgotten: // write the record back, so that other hosts don't repeat the run
		t.pending = &outcome{token: r.Token, record: r, value: r.encode()}
	case !again && !t.isOpen(r):
		t.last = r
		return nil
	case !due:
		t.result = postponed
		return nil
	default:
		var output string
		if e := entryOf(js.outputs, t.outputKey()); e != nil {
			output = string(e.Value)
		}
		t.conclude(r, nil, false, output)
	}
	return t.recordOutcome(ctx, js.entry)
}
