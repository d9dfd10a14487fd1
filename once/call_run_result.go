package once

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// If a finished run's result were dropped during a store outage, another host would repeat the job. A result ("done" or "failed" for the
// call's own run) starts no work, so it is safe to write without holding the seat. The turn therefore keeps retrying for as long as the
// store is down, even after its term has ended and while another run holds the seat. Other hosts wait for that; see call_outage.go.
//
// The first attempt is conditional on the seat, like every other write. Each retry reads first, and follows the first matching row:
//
//	the read shows                              the retry
//	------------------------------------------  ---------------------------------------------------------------------
//	the result                                  succeeds. With VisibleEarly, it continues until a write is acknowledged
//	another run's record, or none               gives up, because only the leader may write then
//	no pause, or an operator's pause            writes if record and pause are unchanged; a failover's delay doesn't apply
//	a store move's pause, and we hold the seat  writes if the record is unchanged and we still hold the seat
//	a store move's pause                        gives up, because the record may already be copied to the new store
//
// A result also replaces "lost" in the record of the same run, because that means no other try has started; see supersedeLoss.
//
// A retry can't skip the read, because after a restore from a backup, another record may have the same revision as our "running" record.

// errNotWritten means that a write's conditions failed. The caller should read again to find out why.
var errNotWritten = errors.New("the store has changed since the read")

// isResult reports whether o is the success or failure of the call's own run. Such a result may be written without being the leader.
func (o *outcome) isResult() bool {
	return o.own && (o.record.State == Done || o.record.State == Failed)
}

// replaces reports whether the outcome may replace a stored record.
func (o *outcome) replaces(stored Record) bool {
	takenForLost := stored.State == Lost && o.isResult() && stored.Member == o.record.Member
	return stored.Token == o.token && (stored.State == Running || takenForLost)
}

// mergeStored updates the unwritten outcome with what others have written into the run's record: an operator's stop request, or the state
// "lost".
func (t *turn) mergeStored(stored Record) {
	t.obeyStop(stored)
	if stored.State == Lost {
		t.supersedeLoss(stored)
	}
}

// supersedeLoss prepares our result to replace a record that another host has marked as lost. The loss is kept among the earlier tries,
// because it may have raised an alert. If that host has already made the record final, the job is not retried and Options.Finished is not
// called again.
func (t *turn) supersedeLoss(lost Record) {
	o := t.pending
	lost.Ended, lost.Error = time.Time{}, "its host was out of reach, and has recorded the result later"
	o.record.earlier, o.record.Note = t.packedStartsUpTo(lost, jobState{}), cmp.Or(o.record.Note, lost.Note)
	if lost.marks.RetryAt.IsZero() {
		o.record.marks.Final, o.record.marks.RetryAt = true, time.Time{}
	}
	if lost.marks.Closer > o.token {
		o.record.marks.Closer = lost.marks.Closer
	}
	o.value = o.record.encode()
}

// logResult logs a run's unwritten result, at most once, because that result may never reach the store.
func (p *progress) logResult() {
	o := p.pending
	if o == nil || !o.isResult() || o.record.awaitsCommand() || p.logged == o.token {
		return
	}
	p.logged = o.token
	result := "succeeded"
	if o.record.State == Failed {
		why := o.record.Error
		if o.err != nil { // prefer the full error, because the stored text omits URL paths
			why = o.err.Error()
		}
		result = "failed (" + why + ")"
	}
	p.warn(fmt.Errorf("the run for %s %s on this host, but the store did not confirm the result, so other hosts may treat the run as lost", stamp(p.at), result))
}

// writeResult replaces the "running" record with the pending result. It retries until recordTimeout after the call's context has ended.
func (t *turn) writeResult(run *store.Entry) (*store.Entry, error) {
	ctx, cancel := linger(t.callCtx)
	defer cancel()
	ctx = retry.Final(ctx)
	member, writes := t.opts.Member, troubleOf(t.sessionless, t.opts.Member, t.job, warn.RequestRecordRun)
	refusals := warn.NewRefusals(member.RefusalLimit, member.TTL)
	pauses := retry.Backoff{Min: shortestPause, Max: resultPause(member.TTL), Jitter: retry.Below}
	written, err := t.commitResult(ctx, run, t.ownSeat())
	for mayPass(err) {
		if class := errclass.Of(err); class.NeedsPerson || class.Rejected { // outages are skipped here, because the member reports them
			writes.failed(err)
		}
		// An operator's request to stop the run changes the record, so our first write then always fails. That is not worth a warning.
		byOrder := errors.Is(err, errNotWritten) && errors.Is(t.term.Cause(), protocol.ErrStopped)
		if t.term.Cause() != nil && !byOrder {
			t.logResult()
		}
		if refused := refusals.Add(warn.RequestRecordRun, err); refused != nil && member.RefusalLimit > 0 {
			return nil, refused
		}
		if !retry.Sleep(ctx, pauses.Next()) {
			break
		}
		written, err = t.retryResult(ctx)
	}
	if err == nil {
		writes.answered()
	}
	return written, err
}

// mayPass reports whether err is a transient error, so that the write should be retried.
func mayPass(err error) bool {
	final := errors.Is(err, errChanged) || errors.Is(err, errSeatGone) || errclass.Of(err).Permanent
	return err != nil && !final
}

// retryResult reads the record and tries again to write the result, following the table at the top of this file.
func (t *turn) retryResult(ctx context.Context) (*store.Entry, error) {
	pauseKey := keyspace.PauseKey(t.job)
	l, err := within(ctx, resultTimeout(t.opts.Member.TTL), t.st.List, store.Keys(t.key(), keyspace.SeatKey(t.job), pauseKey))
	if err != nil {
		return nil, err
	}
	js, _ := t.observe(&l) // an undecodable record is treated as another run's
	own := js.record.Member == t.opts.Member.ID && js.record.Token == t.pending.token
	recorded := own && t.pending.matches(js.record)
	seated := modified(js.seat) == t.term.Token()
	replaces := own && t.pending.replaces(js.record)
	if replaces {
		t.mergeStored(js.record)
	}
	switch {
	case recorded && !t.st.Capabilities().VisibleEarly:
		return js.entry, nil
	case !recorded && !replaces:
		return nil, whyRefused(seated)
	case js.pause == nil:
		return t.commitResult(ctx, js.entry, store.Absent(pauseKey))
	case keyspace.IsOperatorOrder(js.pause):
		return t.commitResult(ctx, js.entry, store.ModifiedAt(pauseKey, js.pause.Modified))
	case seated:
		return t.commitResult(ctx, js.entry, t.ownSeat())
	}
	return nil, errSeatGone
}

// commitResult writes the result if the record is unchanged and the condition guard holds.
func (t *turn) commitResult(ctx context.Context, run *store.Entry, guard store.Cond) (*store.Entry, error) {
	return t.writeFitting(run, func(value []byte, notes []store.Op) (*store.Entry, error) {
		res, err := within(ctx, resultTimeout(t.opts.Member.TTL), t.st.Commit, store.Tx{
			If:   []store.Cond{store.ModifiedAt(t.key(), run.Modified), guard},
			Then: append([]store.Op{store.Put(t.key(), value, store.NoLease)}, notes...),
		})
		switch {
		case err != nil:
			return nil, err
		case !res.Committed:
			return nil, errNotWritten
		}
		return &store.Entry{Key: t.key(), Value: value, Modified: res.Revision}, nil
	})
}

// resultTimeout returns the timeout for each request made to write a result. A request that hangs in an outage must time out before the
// other hosts stop waiting for the result.
func resultTimeout(ttl time.Duration) time.Duration { return min(ttl, requestTimeout) }

// resultPause returns the maximum backoff between attempts to write a result.
func resultPause(ttl time.Duration) time.Duration {
	return max(resultTimeout(ttl)/10, shortestPause)
}
