package once

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/memberapi"
	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/internal/retry"
	"github.com/tenure-go/tenure/store"
)

// In its turn a call reads the record, and takes the first row that applies:
//
//	record                          step
//	------------------------------  -------------------------------------------------------------
//	that of a run of this call      write how the run has ended
//	  whose end is not recorded
//	none; it is too late to begin   end with ErrMissed
//	none                            write "running"; call the function; write "done" or "failed"
//	running, and its host may       give the seat back until that host has had time to write
//	  have a result (contact.go)      its result (result.go)
//	running, in an earlier term     the run is lost. If a try is left and due, run the job again.
//	                                  Otherwise write "lost"; without a try left, end with ErrLost
//	failed, or lost                 if a try is left, give the seat back until it is due, and run
//	                                  the job again. Otherwise close the record, and end
//	done                            end
//
// A call remembers the last record that it has written or read. If the store has lost that record, the
// remembered one counts, and the call writes it again. Options.Previous passes that memory on to the next call.
// But if later runs may have displaced the record, the call ends, because it may have missed a success.

// recordTimeout is how long a call may take to record a result after the end of its context, and any other outcome after
// the end of its term. The seat stays taken for that time.
const recordTimeout = tenure.DefaultDrainTimeout

var (
	// errChanged means that the record is not as it was read.
	errChanged = errors.New("the record has changed")
	// errSeatGone means that a write needs the seat, and that the term has lost it.
	errSeatGone = errors.New("another member may lead by now")
)

// turn is the work of a call in one term of its member. It runs on the goroutine of the term.
type turn struct {
	progress
	callCtx  context.Context // outlasts the term
	deadline time.Time       // see waitLimit
	term     tenure.Term
	settled  bool // the turn has waited for environment.settle
	result   turnResult
}

// turnResult tells the loop how a turn has ended.
type turnResult int

const (
	interrupted turnResult = iota // the term was lost, so another turn may follow
	decided                       // the turn has given up its term, and its error is the result of the call
	postponed                     // the call waits on: the next try is not due, or this host is drained or stops
)

// take reads the job and takes the step that follows. It repeats both if the record has changed.
func (t *turn) take(ctx context.Context, term tenure.Term) error {
	t.term = term
	defer t.resign()
	for {
		listing, err := t.awaitList(ctx, nil)
		if err != nil {
			return err
		}
		js, err := t.observeAll(&listing)
		if err != nil {
			return err
		}
		if err := t.step(ctx, js); !errors.Is(err, errChanged) {
			return err
		}
	}
}

// resign ends the term. If it still held, no other turn follows in this campaign.
func (t *turn) resign() {
	if t.term.Held() {
		_ = t.term.Resign(context.Background()) // returns at once
	}
	if t.result != postponed && errors.Is(t.term.Cause(), tenure.ErrResigned) {
		t.result = decided
	}
}

// isLate reports whether the job may not begin any more. Either clock of the host may say so, because
// one of them can stand still while the host sleeps, and the other can be set.
func (t *turn) isLate() bool {
	pastDeadline := !t.deadline.IsZero() && !time.Now().Before(t.deadline)
	return pastDeadline || !t.next.IsZero() && !t.opts.Clock().Before(t.next)
}

// step takes the step that follows from the record. The table is at the top of this file.
func (t *turn) step(ctx context.Context, js jobState) error {
	switch o := t.pending; {
	case o == nil:
	case js.entry == nil, js.record.State == Running && js.record.Token == o.token:
		return t.recordOutcome(ctx, js.entry)
	case o.own && o.matches(js.record):
		return t.onRecorded(js.revision) // the reply to its write was lost
	default:
		t.pending = nil // another host has written since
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
	switch {
	case err != nil:
		return err
	case forgotten:
	case js.entry == nil && t.isLate():
		return t.missedError(js)
	case js.entry == nil:
		return t.run(ctx, js, Record{})
	default:
		r = js.record
	}
	if t.mayGetResult(r) && !t.settled {
		return t.awaitResult(ctx)
	}
	return t.stepAfter(ctx, js, r, forgotten)
}

// awaitResult gives another host the time to write the result of its run; see contact.
func (t *turn) awaitResult(ctx context.Context) error {
	if t.poller.contact.left() > 0 {
		t.result, t.expectsResult = postponed, true
		return nil
	}
	if !retry.Sleep(ctx, t.env.settle()) {
		return context.Cause(ctx)
	}
	t.settled = true
	return errChanged
}

// stepAfter takes the step that follows the run r, whose term is over.
func (t *turn) stepAfter(ctx context.Context, js jobState, r Record, forgotten bool) error {
	running, due := r.State == Running, t.timeLeft(r) <= 0
	if running {
		if r = r.lost(); t.retryDelay(r) > 0 && !r.marks.Stopped {
			r.Ended, due = t.now(), false
		}
	}
	switch again := t.needsRun(r); {
	case again && due:
		return t.run(ctx, js, r)
	case running:
		t.conclude(r, fmt.Errorf("%w on %s in try %d, and may have done its work; the job does not run again for %s", ErrLost, r.Member, max(r.Tries, 1), stamp(t.at)), false, "")
	case forgotten: // for hosts that come later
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

// recordOutcome replaces the record of a run with its outcome, also if the term has just ended. If it
// fails, it is tried again in the next term of this call.
func (t *turn) recordOutcome(ctx context.Context, run *store.Entry) error {
	defer context.AfterFunc(ctx, t.idle)()
	written, err := t.writeOutcome(ctx, run)
	switch {
	case err == nil:
		return t.onRecorded(modified(written))
	case errors.Is(err, errChanged):
		return err
	}
	return t.unrecordedError(t.awaitLoss(err))
}

// idle tells the member that no work goes on after the end of the term.
func (t *turn) idle() {
	memberapi.SessionOf(t.term).Idle(!errors.Is(t.term.Cause(), tenure.ErrLost))
}

func (t *turn) writeOutcome(ctx context.Context, run *store.Entry) (*store.Entry, error) {
	if run != nil && t.pending.isResult() {
		return t.writeResult(run)
	}
	ctx, cancel := linger(ctx)
	defer cancel()
	return t.writeFitting(run, func(value []byte, notes []store.Op) (*store.Entry, error) {
		return t.write(ctx, run, value, store.Tx{Then: notes})
	})
}

// linger returns a context that ends recordTimeout after ctx.
func linger(ctx context.Context) (context.Context, context.CancelFunc) {
	until, cancel := context.WithCancel(context.WithoutCancel(ctx))
	unhook := context.AfterFunc(ctx, func() { time.AfterFunc(recordTimeout, cancel) })
	return until, func() {
		unhook()
		cancel()
	}
}

// writeFitting calls write with the pending outcome. If the store is full, it leaves out the output, and then most of the error.
func (t *turn) writeFitting(run *store.Entry, write func(value []byte, notes []store.Op) (*store.Entry, error)) (*store.Entry, error) {
	o := t.pending
	written, err := write(o.value, o.notes)
	if errors.Is(err, store.ErrTooLarge) && o.notes != nil {
		defer t.warn(fmt.Errorf("the output of the run for %s is not kept: %w", stamp(t.at), err))
		o.notes = nil
		written, err = write(o.value, nil)
	}
	if errors.Is(err, store.ErrTooLarge) && run != nil && o.record.Error+o.record.Note != "" {
		written, err = write(o.record.encodeWithin(len(run.Value)), nil)
	}
	return written, err
}

// ownSeat is the condition that the term has the seat.
func (t *turn) ownSeat() store.Cond {
	return store.ModifiedAt(protocol.SeatKey(t.job), t.term.Token())
}

// write replaces a record with value, while the term has the seat. from is the record as read; nil: there
// was none. A nil value deletes it. The conditions and writes of more are part of the commit.
//
// write repeats the request while the store does not answer. A request that takes effect late does
// no harm, because it requires the record to be as read.
func (t *turn) write(ctx context.Context, from *store.Entry, value []byte, more store.Tx) (*store.Entry, error) {
	key, seat := t.key(), protocol.SeatKey(t.job)
	tx := store.Tx{If: []store.Cond{store.Absent(key), t.ownSeat()}, Else: []string{key, seat}}
	if from != nil {
		tx.If[0] = store.ModifiedAt(key, from.Modified)
	}
	if value == nil {
		tx.Then = append(tx.Then, store.Delete(key))
	} else {
		tx.Then = append(tx.Then, store.Put(key, value, store.NoLease))
	}
	tx.If, tx.Then = append(tx.If, more.If...), append(tx.Then, more.Then...)
	var res store.Result
	err := store.Await(ctx, func(ctx context.Context) (err error) {
		if res, err = commitWithin(ctx, t.st, tx); errors.Is(err, store.ErrConflict) {
			err = fmt.Errorf("%w: %w", store.ErrUnavailable, err) // try again
		}
		return err
	}, nil)
	if err != nil {
		return nil, err
	}
	now := res.Entry(key)
	deleted := now == nil && value == nil
	stored := now != nil && value != nil && bytes.Equal(now.Value, value)
	written := deleted || stored
	current := res.Entry(seat) != nil && res.Entry(seat).Modified == t.term.Token()
	switch {
	case res.Committed:
		return &store.Entry{Key: key, Value: value, Modified: res.Revision}, nil
	case written && (value == nil || !t.st.Capabilities().VisibleEarly):
		return now, nil // an earlier request took effect, and its reply was lost
	case written && current:
		return t.write(ctx, now, value, store.Tx{}) // a failover can lose it until a write is acknowledged
	}
	return nil, whyRefused(current)
}

// whyRefused returns the error for a write whose conditions do not hold. seated says whether the term still has the seat.
func whyRefused(seated bool) error {
	if seated {
		return errChanged
	}
	return errSeatGone
}

// awaitLoss waits for the end of the term if err is errSeatGone, and adds the cause. It returns other errors unchanged.
func (t *turn) awaitLoss(err error) error {
	if !errors.Is(err, errSeatGone) {
		return err
	}
	<-t.term.Context().Done() // the member notices within a round
	return fmt.Errorf("%w: %w", context.Cause(t.term.Context()), err)
}
