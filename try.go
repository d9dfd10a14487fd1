package tenure

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/store"
)

// A "try" is a call of TryLead or TryCampaign, which takes the seat only if it is free. It moves through these states:
//
//	state     next     event
//	waiting   reading  the keys of the member's previous campaign have been deleted
//	reading   over     there is a live leader, a pause, no answer, or a failed health check
//	reading   taking   none of these
//	taking    leaving  another leader won, there is a pause or a drain, the member may not lead, or time ran out
//	taking    leading  we got the seat
//	leading   leaving  work has returned
//	leaving   over     the store has confirmed the cleanup, or the member continues it in the background
//
// Invariants:
//
//   - T1. A try never joins the queue, so no leader hands it a seat (P6 in internal/election/protocol).
//   - T2. It calls work at most once, and never if it reports that it could not lead.
//   - T3. Apart from ending dead leases, it writes nothing until a read has shown that nobody leads.
//   - T4. It returns ErrTaken only based on an answer from the store, never because of a timeout alone.
//   - T5. Each state before leading has a time limit.

// TryLead calls work if this member can lead the election now, and otherwise returns [ErrTaken]. It never joins the queue of candidates,
// and calls work at most once. Apart from that it is like [Member.Lead], and returns work's result. If the term ends with an [ErrLost] or
// [ErrYielded] before work returns, TryLead returns an error that matches this cause, even if work returns nil.
//
// TryLead works like a lock, and does not remember that the work was done. A member that calls it after work has returned runs the work
// again. To run a job once per scheduled time, use package once.
//
// TryLead waits up to 5 s for a deposed leader to stop. If the leader's heartbeat is overdue, TryLead may wait for up to a TTL to see
// whether that leader is dead, and then takes the seat; see [store.AwaitOverdue]. It does not back off after lost terms
// (Options.FlapLimit), and never preempts a leader, whatever its Priority. It takes a free seat only if Options.Health has succeeded at
// least once, and LeadOptions.Health succeeds now. A check may fail while the program is starting, so TryLead waits for it to succeed until
// Options.HealthGrace has passed since Join.
//
// It returns these errors without calling work:
//
//   - [ErrTaken]: another member, or another call on this member, holds the election. If an operator has paused the election or drained
//     this member, the error also matches [ErrPaused] or [ErrDrained].
//   - [store.ErrUnavailable]: TryLead cannot tell whether the seat is free, because a request got no answer within 5 s or before ctx's
//     deadline. It also returns this error while the election waits for former leaders to stop, after the store has failed over or lost
//     data.
//   - [ErrNotCandidate], with [ErrUnhealthy] or [ErrIneligible]: the seat is free, but this member may not lead.
//   - [ErrInvalid], which includes setting LeadOptions.Requeue or Retry, and the other errors of Lead.
func (m *Member) TryLead(ctx context.Context, election string, work func(context.Context, Term) error, opts LeadOptions) error {
	fail := func(err error) error { return &Error{Op: "try", Election: election, Err: err} }
	c, opts, err := leadCandidacy(election, work, opts)
	if err != nil {
		return fail(err)
	}
	if opts.Requeue || opts.Retry {
		return fail(invalid("TryLead runs only one term; remove Requeue and Retry, or call Lead"))
	}
	l, err := m.try(ctx, c)
	if err != nil {
		return fail(err)
	}
	end, err := l.runWork(ctx, work, opts)
	m.leadAgain(ctx, c, l, end, err, opts) // only cleans up here, because TryLead never campaigns again
	if cause := l.Cause(); end.byOthers(cause) && !errors.Is(err, cause) {
		return errors.Join(fail(cause), err)
	}
	return err
}

// TryCampaign returns a term if this member can lead the election now, and otherwise [ErrTaken]. It suits a Lock/Unlock style of API: call
// [Leadership.Resign] to unlock. As with [Member.Campaign], ctx limits only the wait, and the work must stop when the term's context ends.
// It waits and fails in the same cases as [Member.TryLead]. The member cannot see when the work stops, so the process exits for late work
// only with CampaignOptions.ExitIfLate.
func (m *Member) TryCampaign(ctx context.Context, election string, opts CampaignOptions) (*Leadership, error) {
	l, err := m.try(ctx, &candidacy{election: election, opts: opts})
	if err == nil {
		l, err = m.handOut(ctx, l)
	}
	if err != nil {
		return nil, &Error{Op: "try", Election: election, Err: err}
	}
	return l, nil
}

// try takes leadership if it is available, and returns the new term. It reports a timeout as store.ErrUnavailable.
func (m *Member) try(ctx context.Context, c *candidacy) (*Leadership, error) {
	c.try = true
	l, err := m.takeIfFree(ctx, c)
	explained := errors.Is(err, store.ErrUnavailable) || errors.Is(err, ErrNotCandidate) // a health check's timeout is not the store's fault
	if errors.Is(err, context.DeadlineExceeded) && !explained {
		err = fmt.Errorf("%w: no answer in time: %w", store.ErrUnavailable, err)
	}
	return l, err
}

// takeIfFree campaigns only if a read shows that nobody leads.
func (m *Member) takeIfFree(ctx context.Context, c *candidacy) (*Leadership, error) {
	if err := m.checkCandidacy(ctx, c); err != nil {
		return nil, err
	}
	if err := m.prepareTry(ctx, c.election); err != nil {
		return nil, err
	}
	reading, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(m.ctx, cancel)()
	reading, waits := failover.Notice(reading, m.st)
	err := checkFree(reading, m.st, c.election, storeAway)
	if err == nil {
		err = m.proveHealth(reading, c)
	}
	if m.ctx.Err() != nil {
		return nil, ErrClosed
	}
	if err != nil {
		return nil, err
	}
	limit := memberapi.TryTimeout
	if waits().Due(c.election) { // allow for the wait after a failover, which we may have to observe in full
		limit += m.failoverWait()
	}
	return m.take(ctx, c, limit)
}

// proveHealth returns an error unless both the member's and the campaign's health check have succeeded. HealthGrace alone would not protect
// TryLead, because short work could finish before the grace period ends.
func (m *Member) proveHealth(ctx context.Context, c *candidacy) error {
	err := m.awaitHealth(ctx, c.opts.Health)
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	if errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, ErrUnhealthy) {
		err = fmt.Errorf("%w: the context ended during the health check: %w", ErrUnhealthy, err)
	}
	if errors.Is(err, ErrUnhealthy) {
		return fmt.Errorf("%w: %w", ErrNotCandidate, err)
	}
	return err
}

// prepareTry waits for this member's previous campaign to be cleaned up, so that the new attempt does not mistake that campaign for a
// competitor.
func (m *Member) prepareTry(ctx context.Context, election string) error {
	m.mu.Lock()
	err := m.err
	m.mu.Unlock()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, memberapi.TryTimeout)
	defer cancel()
	return m.awaitPreviousCampaign(ctx, election)
}

// take campaigns in an election that was just seen to have no leader, and waits for at most limit.
func (m *Member) take(ctx context.Context, c *candidacy, limit time.Duration) (l *Leadership, err error) {
	waiting, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if _, err = m.addCandidacy(ctx, c); err == nil {
		l, err = m.await(waiting, c)
	}
	switch _, led := errors.AsType[*protocol.LeaderError](err); {
	case errors.Is(err, ErrUnhealthy), errors.Is(err, ErrIneligible):
		return nil, fmt.Errorf("%w: %w", ErrNotCandidate, err)
	case led, errors.Is(err, ErrPaused), errors.Is(err, ErrDrained), errors.Is(err, ErrAlreadyCandidate):
		return nil, taken(err)
	case errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil:
		return nil, whyNotElected(ctx, NewView(m.st, c.election))
	}
	return l, err
}

// whyNotElected reads the election's status to explain why TryLead or TryCampaign was not elected in time.
func whyNotElected(ctx context.Context, v *View) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	ctx, waits := failover.Notice(ctx, v.st)
	switch status, err := v.Status(ctx); {
	case storeAway(err):
		return &memberapi.UnansweredError{Last: err}
	case err != nil:
		return err
	case status.Vacancy != nil:
		return taken(memberapi.ErrVacancy)
	}
	if err := waits().Refusal(v.election); err != nil {
		return err
	}
	return fmt.Errorf("%w: %w; check that it accepts writes", store.ErrUnavailable, memberapi.ErrNobodyElected)
}

// checkFree returns nil if the election has no live leader and is not paused. It retries a failed read if away(err) is true. It implements
// memberapi.CheckFree.
func checkFree(ctx context.Context, st store.Store, election string, away func(error) bool) error {
	v := NewView(st, election)
	status, err := v.awaitStatus(ctx, away)
	if err != nil {
		return err
	}
	dead, err := awaitDead(ctx, st, status)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("%w: the context ended during the check for a dead leader, which can take its whole TTL; "+
			"allow that much time for the try, or keep the store open between tries: %w", store.ErrUnavailable, ctx.Err())
	}
	unanswered := err != nil && away(err)
	if dead || unanswered { // the status may be out of date
		status, err = v.awaitStatus(ctx, away)
	}
	switch l := status.Leader; {
	case err != nil:
		return err
	case l != nil:
		return taken(&protocol.LeaderError{Member: l.Member, Endpoint: l.Endpoint, Token: l.Token})
	case status.Paused != nil:
		return taken(ErrPaused)
	}
	return nil
}

// awaitStatus reads the election's status, retrying until the store answers or memberapi.TryTimeout has passed.
func (v *View) awaitStatus(ctx context.Context, away func(error) bool) (Status, error) {
	reading, cancel := context.WithTimeout(ctx, memberapi.TryTimeout)
	defer cancel()
	var last error
	for {
		status, err := v.Status(reading)
		if err == nil || !away(err) {
			return status, err
		}
		if last == nil || !errors.Is(err, context.DeadlineExceeded) { // prefer an earlier error, which is more informative than a timeout
			last = err
		}
		if retry.Sleep(reading, memberapi.TryEvery) {
			continue
		}
		if ctx.Err() != nil {
			return Status{}, ctx.Err()
		}
		return Status{}, &memberapi.UnansweredError{Last: last}
	}
}

// awaitDead waits for any overdue leases to expire, and reports whether any lease did expire. Most stores expire a lease only after some
// process has observed it for a whole TTL. Without this wait, short-lived processes that call TryLead would see a dead leader forever.
func awaitDead(ctx context.Context, st store.Store, status Status) (bool, error) {
	ttl := DefaultTTL
	switch {
	case status.Leader != nil:
		ttl = status.Leader.TTL
	case status.Vacancy != nil:
		ttl = status.Vacancy.Victim.TTL
	case len(status.Candidates) == 0:
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, ttl+memberapi.TryTimeout)
	defer cancel()
	dead, err := store.AwaitOverdue(ctx, st)
	return len(dead) > 0, err
}

func storeAway(err error) bool {
	outage := errors.Is(err, store.ErrUnavailable) && !errclass.Of(err).NeedsPerson
	return outage || errors.Is(err, context.DeadlineExceeded)
}

func taken(why error) error { return fmt.Errorf("%w: %w", ErrTaken, why) }
