package once

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/secrets/redact"
	"github.com/tenure-go/tenure/store"
)

// progress is a call's mutable state: what it has seen and done so far. It is owned either by the call's loop or, while the call leads, by
// its turn, but never by both.
type progress struct {
	*call
	tried
	place                 // where the record is; a manual run chooses the key once it is the leader
	last     Record       // the record that the call returns
	seen     seenRecord   // the latest record seen, in case the store loses it
	pending  *outcome     // the outcome of a run that still has to be recorded, or nil
	closed   Record       // the final record for Options.Finished; valid only if hasClosed is true
	cutOff   Record       // this call's last interrupted run, with the cause in Error
	logged   tenure.Token // token of the last run that logResult logged
	awaited  time.Time    // Record.Began of the last run that explainPause warned about
	heldBy   *jobState    // the last poll, if it showed the first try blocked by a pause, a drain or another run
	obstacle error        // why the last campaign could not start: a full store or a failed health check
	doubted  doubtWait    // the last wait for other hosts to say whether the job has run

	versions  []version // the job's other versions, as of the last turn
	notBefore time.Time // the end of the backoff after another version's seat was taken

	lastOrder   string // describes the last pause or drain that blocked the call, to explain a missed time
	lastOrderAt time.Time

	ran, ranInCampaign bool // whether the call has started a run at all, and in the current campaign
	expectsResult      bool // the call gave up leadership to wait for another host's late result
}

func newProgress(c *call) progress {
	p := progress{call: c, place: c.planned, last: Record{At: c.planned.at}}
	if r := c.opts.Previous; !c.byHand && r.At.Equal(p.at) && slices.Contains([]State{Done, Failed, Lost, Covered}, r.State) {
		p.seen.note(r, inherited)
	}
	return p
}

// place identifies a record in the store.
type place struct {
	at      time.Time // the time that the run is for, in UTC
	dataKey string    // the record's key, without keyspace.DataPrefix
}

func placeAt(prefix string, at time.Time) place { return place{at.UTC(), prefix + stamp(at)} }

func scheduledPlace(job string, at time.Time) place { return placeAt(keyspace.RunsOf(job), at) }

// key returns the key of the record in the store.
func (p place) key() string { return keyspace.DataPrefix + p.dataKey }

// outcome describes how a run ended. The call holds it until it is recorded in the store.
type outcome struct {
	token  tenure.Token // the run's token
	record Record
	value  []byte // the encoded record, or nil to delete the record
	err    error
	notes  []store.Op // operations that store a failed run's output and delete old outputs
	own    bool       // this call did the run itself
	undoes bool       // the run did nothing, so this restores the previous record
}

// matches reports whether r is the record that the outcome writes.
func (o *outcome) matches(r Record) bool {
	return r.Token == o.token && r.State == o.record.State && r.marks.Closer == o.record.marks.Closer
}

// share tells the call's Scheduler, if any, about the record r, so that the Scheduler can write it back after a data loss.
func (p *progress) share(r Record) {
	if p.replicas != nil && p.place == scheduledPlace(p.job, r.At) {
		p.replicas.remember(p.job, r)
	}
}

// awaitsRunByHand reports whether this is a manual call that has not started its run yet. Such a call ignores the records of earlier runs.
func (p *progress) awaitsRunByHand() bool { return p.byHand && !p.ran }

// awaitsRequest reports whether the call serves a Request whose run has not started yet.
func (p *progress) awaitsRequest() bool { return p.request != "" && p.awaitsRunByHand() }

// unrecordedError returns the error for a call that cannot record its pending outcome.
func (p *progress) unrecordedError(why error) error {
	err := fmt.Errorf("the end of the run for %s is not recorded, so the job may run again: %w", stamp(p.at), why)
	if p.pending.err != nil {
		err = fmt.Errorf("%w; %w", p.pending.err, err)
	}
	return err
}

// orderEcho is how long a pause or drain can still be blamed for a missed time after it was last seen. A call needs a few seconds to notice
// that it was lifted and to start the run.
const orderEcho = 15 * time.Second

// noteOrder remembers any pause or drain in js, to explain a missed time later.
func (p *progress) noteOrder(js jobState) {
	switch {
	case js.pause != nil:
		p.lastOrder, p.lastOrderAt = pauseCause(js.pause), time.Now()
	case js.drain != nil:
		p.lastOrder, p.lastOrderAt = drainCause(js.drain), time.Now()
	}
}

// missedError returns an error that wraps ErrMissed, and lists the causes known to the call followed by those in more.
func (p *progress) missedError(js jobState, more ...error) error {
	err := &missedTimeError{err: fmt.Errorf("%w for %s: not within %v", ErrMissed, stamp(p.at), p.limit.Round(time.Millisecond))}
	for _, e := range slices.Concat(js.scheduled, js.byHand) {
		r, unreadable := decode(p.job, e)
		forLaterTime := !r.ByHand && !p.byHand && r.At.After(p.at) // a run for a later time cannot have blocked ours
		if unreadable == nil && r.State == Running && r.Token == modified(js.seat) && !forLaterTime {
			err.addAs(fmt.Errorf("the run for %s on %s has not ended", stamp(r.At), r.Member), runCause(r))
		}
	}
	if js.other.busy != "" && js.pause == nil {
		err.add(fmt.Errorf("%s, which does the same work, was running or paused", js.other.busy))
	}
	if p.obstacle != nil {
		err.add(p.obstacle)
	}
	if d := p.doubted.doubt; !d.lostAt.IsZero() && !p.isClear(d) {
		err.add(errors.New(doubtText(d)))
	}
	if js.drain != nil {
		err.addAs(fmt.Errorf("%s is drained%s", drainedName(js.drain), controlIn(js.drain).Order), drainCause(js.drain))
	}
	if js.pause != nil {
		err.addAs(fmt.Errorf("the election is paused%s", controlIn(js.pause).Order), pauseCause(js.pause))
	}
	for _, cause := range more {
		err.add(cause)
	}
	if err.causes == nil && p.poller != nil && p.poller.storeUptime.hasFailedSince(p.called) {
		err.causes = []string{causeOutage}
	}
	if err.causes == nil && p.lastOrder != "" && time.Since(p.lastOrderAt) <= orderEcho {
		err.addAs(errors.New(p.lastOrder+", until just now"), p.lastOrder)
		return orderedError{err}
	}
	if js.drain != nil || js.pause != nil {
		return orderedError{err}
	}
	return err
}

// missedTimeError wraps ErrMissed. It also keeps the causes as a separate list, for Missed.Reason.
type missedTimeError struct {
	err    error // the full error, including the causes
	causes []string
}

func (e *missedTimeError) Error() string { return e.err.Error() }

func (e *missedTimeError) Unwrap() error { return e.err }

func (e *missedTimeError) add(cause error) {
	if brief, ok := errors.AsType[briefError](cause); ok {
		e.addAs(brief.error, brief.cause)
	} else {
		e.addAs(cause, redact.Failure(cause.Error()))
	}
}

// addAs appends cause to the error message. It also appends stored, the wording of that cause for the store, to the list of causes.
func (e *missedTimeError) addAs(cause error, stored string) {
	e.err = fmt.Errorf("%w; %w", e.err, cause)
	e.causes = append(e.causes, stored)
}

// briefError pairs an error with a shorter text, which is stored as the cause of a missed time.
type briefError struct {
	error
	cause string
}

// causeOfMiss returns why a time was missed, or "" if err does not say.
func causeOfMiss(err error) string {
	if missed, ok := errors.AsType[*missedTimeError](err); ok {
		return strings.Join(missed.causes, "; ")
	}
	return ""
}

// orderedError wraps the error for a time that was missed because an operator paused the job or drained the host.
type orderedError struct{ error }

func (e orderedError) Unwrap() error { return e.error }

// Ordered is a marker method. It lets the log of "tenure cron" recognize that an operator caused the error.
func (orderedError) Ordered() {}

// noteMiss stores why a call of Do ended with err before any run started, so that operators can see why the time was missed. That includes
// a call that was canceled while it was blocked. It does nothing if the store itself was the cause.
func (p *progress) noteMiss(ctx context.Context, err error) {
	if p.byHand || p.last.State != "" || err == nil {
		return
	}
	cause := causeOfMiss(err)
	if cause == "" && p.heldBy != nil {
		cause = causeOfMiss(p.missedError(*p.heldBy))
	}
	if cause == causeOutage || cause == causeFailover || cause == "" && p.heldBy == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), noteTimeout)
	defer cancel()
	c := claim{st: p.st, knownCauses: knownCauses{seen: gaps{{From: p.at, To: p.at, Why: cause}}}}
	if k, _ := readJob(ctx, p.st, p.job); k != nil {
		_, _ = c.take(ctx, k, p.opts.Clock()) // best effort: another host may have stored it first, and the caller gets the cause anyway
	}
}
