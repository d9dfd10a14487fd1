package once

import (
	"context"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/panics"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/store"
)

// Tries are counted in the record, so the retry limits hold across hosts and restarts. The first matching row says whether the job is tried
// again:
//
//	the last run                                    is the job tried again?
//	----------------------------------------------  ---------------------------------------------------------
//	could not start (ErrUnable)                     yes, immediately, by each call that was not unable itself
//	may still run in an unresponsive agent client   no
//	was stopped by an operator (call_run_stop.go)   no
//	is rejected by Options.Retry                    no; see also refusesFullError. The default allows only a
//	                                                  lost run whose work has yielded, or any with Retries
//	was interrupted by a stop, drain or transfer    yes, immediately, with the same try number; see maxStops
//	any other, with Options.Retries                 up to that many times, after RetryDelay, on any host. Past
//	                                                  the next scheduled time, only a lost run, below 3 losses
//	any other                                       by each call that has not run it yet; a lost run only
//	                                                  below 3 losses
//
// A record is "open" while a retry is planned, or while its host waits to see whether another host retries. The commit that closes it
// stores its term's token in Marks.Closer. Only the call that finds its own token there calls Options.Finished. Later runs for the same
// time preserve the token, so Finished is not called twice.

// maxLosses is the number of lost tries after which a scheduled time is given up, if Options.Retries is 0. It keeps a job that crashes its
// host from crashing all of them.
const maxLosses = 3

// maxStops is how many graceful stops a Scheduler tolerates for one scheduled time without counting them as tries. Further stops count as
// lost tries, because the job may be restarting its own scheduler.
const maxStops = 10

// firstBackoff and longestBackoff bound the delay between retries if Options.RetryDelay is 0.
const firstBackoff, longestBackoff = time.Second, time.Minute

// retryDelay returns the delay between the end of r and the next try.
func (c *call) retryDelay(r Record) time.Duration {
	firstLoss := r.State == Lost && r.marks.Losses <= 1
	if c.opts.RetryDelay > 0 || c.opts.Retries == 0 || firstLoss {
		return c.opts.RetryDelay
	}
	return min(firstBackoff<<min(max(r.Tries, 1)-1, 10), longestBackoff)
}

// tried summarizes a call's own runs whose outcomes have been recorded.
type tried struct {
	own     Record // the most recent of these runs
	failure error  // the error that it returned, if any
	unable  bool   // whether any of the runs could not start (ErrUnable)
}

func (t tried) hasTried() bool { return t.own.State != "" }

func (t tried) with(r Record, err error) tried { return tried{r, err, t.unable || r.marks.Unable} }

// hasTry reports whether this call should retry the job after the finished run r. t describes the call's own earlier tries. The rules are
// in the table at the top of this file.
func (c *call) hasTry(r Record, t tried) bool {
	now, retries := c.opts.Clock(), c.opts.Retries
	inTime := func(at time.Time) bool { return c.next.IsZero() || at.Before(c.next) }
	fewLosses := r.State == Lost && r.marks.Losses < maxLosses
	switch {
	case r.State == Done, r.marks.Final, c.byHand, retries == 0 && t.hasTried():
		return false
	case r.marks.Unable && !t.unable:
		return inTime(now)
	case !c.opts.Retry(r):
		return false
	case r.marks.Stopped:
		return true
	case retries == 0:
		return r.State == Failed || fewLosses
	}
	return max(r.Tries, 1) <= retries && (fewLosses || inTime(later(now, r.Ended.Add(c.retryDelay(r)))))
}

// whatFollows returns a log message that says when the run r will be retried, or why it won't be. It is meant for jobs with
// Options.Retries.
func (c *call) whatFollows(r Record) string {
	switch delay := c.retryDelay(r); {
	case !r.marks.RetryAt.IsZero():
		return fmt.Sprintf("the next try is due in %v", delay)
	case r.marks.Final, c.byHand, !c.opts.Retry(r):
		return "the run will not be retried"
	case r.Tries > c.opts.Retries:
		return "the run will not be retried, because the retries are used up"
	default:
		return fmt.Sprintf("the run will not be retried, because the next scheduled time, %s, comes before the end of the delay of %v", stamp(c.next), delay)
	}
}

// howEnded describes a failed or lost run, as in "try 2 was lost on host-a". It returns "" for any other record.
func (r Record) howEnded() string {
	if !r.isUnsuccessful() {
		return ""
	}
	verb := "has failed"
	if r.State == Lost {
		verb = "was lost"
	}
	text := fmt.Sprintf("try %d %s on %s", max(r.Tries, 1), verb, r.hostName())
	if r.Error != "" {
		text += ": " + r.Error
	}
	return text
}

// needsRun reports whether this call should retry the job after the finished run r.
func (p *progress) needsRun(r Record) bool { return p.hasTry(r, p.tried) }

// isOpen reports whether r is not final yet, in which case this call must mark it as final if no host retries the job.
func (p *progress) isOpen(r Record) bool {
	ownRun := p.hasTried() && r.Token == p.own.Token
	owesFinished := ownRun && p.opts.Finished != nil && r.marks.Closer == 0
	return !r.marks.RetryAt.IsZero() || owesFinished
}

// isFinal reports whether this call has nothing left to do for the scheduled time.
func (p *progress) isFinal(js jobState) bool {
	hasEnded := js.entry != nil && js.record.State != Running
	return hasEnded && !p.needsRun(js.record) && !p.isOpen(js.record) && !js.followsRun()
}

// isTakenOver reports whether this call has used its only try, and another host has started the next one.
func (p *progress) isTakenOver(js jobState) bool {
	usedOnlyTry := p.hasTried() && p.opts.Retries == 0
	return usedOnlyTry && js.entry != nil && js.record.Token != p.own.Token
}

// nextTry returns the try number for the run that follows r. For the first run, r is zero.
func (p *progress) nextTry(r Record) int {
	switch {
	case r.State == "", r.State == Covered:
		return 1
	case r.marks.Stopped, r.marks.Unable && !p.unable:
		return max(r.Tries, 1)
	}
	return max(r.Tries, 1) + 1
}

// timeLeft returns how much longer the call must wait before it retries the run r or marks its record as final.
func (p *progress) timeLeft(r Record) time.Duration {
	if !r.isUnsuccessful() || r.marks.Stopped || r.marks.Final {
		return 0
	}
	pause := p.retryDelay(r)
	switch again := p.needsRun(r); {
	case again && r.marks.Unable && !p.unable:
		return 0
	case again && r.marks.Unable:
		pause = max(pause, p.env.handOver())
	case again:
	case !r.marks.RetryAt.IsZero():
		pause = r.marks.RetryAt.Sub(r.Ended) + p.env.handOver()
	case r.marks.Unable:
		pause = p.env.handOver()
	default:
		pause += p.env.handOver()
	}
	return min(r.Ended.Add(pause).Sub(p.opts.Clock()), pause-time.Since(p.seen.since)) // in case the other host's clock is ahead
}

// conclude makes r the outcome that is waiting to be written, and decides whether the record is final or stays open for a retry. The
// argument own is true if r is this call's own run, which has just ended.
func (t *turn) conclude(r Record, err error, own bool, output string) {
	after := t.tried
	if own {
		after = after.with(r, err)
	}
	r.marks.RetryAt = time.Time{}
	switch {
	case t.hasTry(r, after):
		r.marks.RetryAt = r.Ended.Add(t.retryDelay(r))
	case t.opts.Finished == nil, r.marks.Closer != 0 && !t.byHand:
	case own && t.hasTry(r, tried{}): // leave it open, because another waiting host may retry
	default:
		r.marks.Closer = t.term.Token()
		t.closed = r
		t.closed.Output = output
	}
	t.pending = &outcome{token: r.Token, record: r, value: r.encode(), err: err, own: own}
}

// onRecorded finishes the leader's work after the run's outcome has been stored at revision.
func (t *turn) onRecorded(revision store.Revision) error {
	o := t.pending
	t.last, t.pending = o.record, nil
	if o.own {
		t.tried = t.with(o.record, o.err)
	}
	if o.undoes {
		return o.err
	}
	t.seen.note(o.record, revision)
	if t.needsRun(o.record) || t.isOpen(o.record) {
		t.result = postponed
		return nil
	}
	return o.err
}

// hasClosed reports whether this call made the record final, and so must call Options.Finished.
func (p *progress) hasClosed() bool {
	return p.closed.marks.Closer != 0 && p.closed.marks.Closer == p.last.marks.Closer && p.opts.Finished != nil
}

// finish runs after the call has ended, and calls Options.Finished if this call made the record final. It skips that if the job's command
// is still running in the background and has no result yet.
func (p *progress) finish(ctx context.Context) {
	if p.hasClosed() && !p.closed.awaitsCommand() {
		p.callFinished(ctx, p.place, p.closed)
	}
}

// callFinished calls Options.Finished. If that fails or panics, the failure is added to the record's note.
func (c *call) callFinished(ctx context.Context, at place, r Record) {
	ctx, r.Job = context.WithoutCancel(ctx), c.job
	show := func(note string) {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		_ = c.amend(ctx, at, r, func(stored Record) Record { return stored.withNote(storedText(note)) }) // the failure is also logged
	}
	if err := panics.CatchAndLog[tenure.PanicError](func() error {
		c.opts.Finished(jobapi.WithRunInfo(ctx, jobapi.RunInfo{Show: show}), r)
		return nil
	}, panicLog(c.opts.Member, c.job)); err != nil {
		c.warn(fmt.Errorf("the Finished callback failed for %s: %w", stamp(at.at), err))
		show("the function Finished has panicked")
	}
}

// delayOfRank returns how long this host waits before it campaigns. The argument rank is the number of hosts that have priority over it.
// The delay uses at most half of the call's wait limit.
func (c *call) delayOfRank(rank int, each time.Duration) time.Duration {
	if c.limit != 0 {
		each = min(each, c.limit/(2*maxRank))
	}
	return time.Duration(min(rank, maxRank)) * each
}
