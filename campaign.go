package tenure

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/election/late"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/keyspace"
)

// A member that campaigns is waiting, leading or stopping:
//
//	          Campaign, Lead             elected
//	outside ------------------> waiting ---------> leading
//	 ^   ^                       |   ^                |
//	 |   |  context ended,       |   |                |  clean end, or loss
//	 |   |  Close, error         |   |                |
//	 |   +-----------------------+   |                v
//	 |                               +----------- stopping
//	 |                             after a loss,      |
//	 |                             in Lead            |
//	 +------------------------------------------------+
//	        after a clean end, or, in Campaign, a loss

// Campaign waits until this member leads the election. ctx limits only that wait. The term lasts until you call Resign or Close, or until
// it ends with an [ErrLost] or [ErrYielded]. Stop your work when the term's context ends, and then call Resign.
//
// If ctx ends during the wait, Campaign removes the candidate from the store before it returns. It tries for at most 5 s, or for about 1 s
// if the store is unavailable. After that the member keeps trying in the background. If this member campaigns for the same election again,
// the new campaign first waits for that cleanup, or for the cleanup after a lost or resigned term.
//
// The member cannot see when the work of such a term stops, so the process exits for late work only with CampaignOptions.ExitIfLate.
//
// Campaign does not wait for a first successful health check; see [Options.Health]. But if CampaignOptions.Health ended the previous
// campaign, the new one waits until its check succeeds.
//
// Errors: [ErrInvalid], [ErrAlreadyCandidate], [ErrClosed], [ErrDuplicateMember], [ErrRefused], [ErrConditionFailed], ctx's error, and
// store errors that a retry cannot fix.
func (m *Member) Campaign(ctx context.Context, election string, opts CampaignOptions) (*Leadership, error) {
	l, err := m.startCampaign(ctx, election, opts)
	if err != nil {
		return nil, &Error{Op: "campaign", Election: election, Err: err}
	}
	return l, nil
}

func (m *Member) startCampaign(ctx context.Context, election string, opts CampaignOptions) (*Leadership, error) {
	c, err := m.addCandidacy(ctx, &candidacy{election: election, opts: opts})
	if err != nil {
		return nil, err
	}
	l, err := m.await(ctx, c)
	if err != nil {
		return nil, err
	}
	return m.handOut(ctx, l)
}

// handOut returns a new term to the caller of Campaign or TryCampaign. If the campaign's conditions do not hold, it resigns instead.
func (m *Member) handOut(ctx context.Context, l *Leadership) (*Leadership, error) {
	if err := l.checkConditions(ctx); err != nil && l.Cause() == nil {
		cause := err
		if ctx.Err() != nil {
			cause = ErrResigned
		}
		m.cleanUp(ctx, func(ctx context.Context) { _ = l.leave(ctx, cause, protocol.Nominee{}) }) // after a timeout, the hand-over continues in the background
		return nil, err
	}
	l.guardCampaign()
	return l, nil // the term may have ended already, which the caller learns from Cause
}

// cleanUp calls the function wait, which blocks until an ended candidacy's keys are gone from the store. The function gets the timeout of
// one request, even if ctx is canceled.
func (m *Member) cleanUp(ctx context.Context, wait func(context.Context)) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), min(m.opts.requestTimeout(), revokeTimeout))
	defer cancel()
	wait(ctx)
}

// candidacy is a member's campaign for one election, from the call of Campaign or Lead until
// none of its keys is left in the store.
type candidacy struct {
	ctx      context.Context // parent of the terms' contexts; unless c.managed, they inherit only its values
	election string
	opts     CampaignOptions
	planner  bool             // campaigns to be a shard group's planner, so it may use the group's name
	try      bool             // started by TryLead or TryCampaign: never joins the queue, and has at most one term
	managed  bool             // run by Lead or TryLead, which know when a term's work has stopped
	ofGroup  bool             // the election is internal to a group of shards, which reports its own stuck work
	drain    time.Duration    // how long the function may take to return (LeadOptions.DrainTimeout)
	releases bool             // LeadOptions.ReleaseOverrun
	limits   late.Limits      // for the work of its terms, once they have ended
	won      chan *Leadership // delivers each new term; has a buffer of one
	done     chan struct{}
	err      error // valid once done is closed

	// Member.mu protects the following fields.
	priority     int
	preemptAfter time.Duration
	unhealthy    error // why the campaign's health check forbids leading, or nil
	ineligible   error // why the campaign's policy forbids leading, or nil
	blocked      blockedLeaseError
	checkedSeat  Token // token of the last term that warnOfNameClashes has checked

	term      *Leadership // the current term, until its work has stopped
	idle      *Leadership // equals c.term once the work has stopped and only keys remain to be deleted
	seated    bool        // other members are waiting for this candidacy to hand over leadership
	cancelled bool        // the candidacy was told to end
	finished  bool        // the candidacy has ended, and c.done is closed
}

// active reports whether the candidacy has neither ended nor been told to end.
func (c *candidacy) active() bool { return !c.cancelled && !c.finished }

// waiting reports whether the candidacy waits to be elected.
func (c *candidacy) waiting() bool { return c.term == nil && !c.cancelled }

// leaving reports whether the candidacy is over, but its keys have not been deleted from the store yet.
func (c *candidacy) leaving() bool { return c.term == nil && c.cancelled }

// setIneligible records why a candidacy must not lead; a nil error lets it lead. reason points to c.unhealthy or c.ineligible.
// Only a change of eligibility reaches the protocol. Replacing one error with another does not.
func (m *Member) setIneligible(c *candidacy, reason *error, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	changed := (*reason == nil) != (err == nil)
	*reason = err
	if changed && c.active() {
		m.amendCampaign(c)
	}
}

// campaignEvent returns the event that gives the protocol a candidacy's current settings and eligibility. Member.mu is held.
func (m *Member) campaignEvent(c *candidacy) protocol.Campaign {
	ev := protocol.Campaign{Election: c.election, Priority: c.priority, Yield: c.preemptAfter, Try: c.try}
	for _, reason := range []error{m.unhealthy, c.unhealthy, c.ineligible} {
		if ev.Barred == nil {
			ev.Barred = reason
		}
	}
	ev.Aside = m.backoffLeft(c.election)
	if !c.planner {
		ev.Unless = []string{keyspace.GroupKey(c.election)}
	}
	return ev
}

// SetPriority changes the priority with which this member campaigns. If the member leads and may be preempted, the new priority applies
// immediately. If it is waiting, it moves behind the other candidates that have the new priority. Errors: [ErrNotCandidate].
func (m *Member) SetPriority(election string, priority int) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := m.candidates[election]
	if c == nil || c.cancelled {
		return &Error{Op: "set priority", Election: election, Err: ErrNotCandidate}
	}
	c.priority = priority
	m.amendCampaign(c)
	return nil
}

// amendCampaign tells the protocol that a candidacy's settings or eligibility have changed. It does nothing while a function from an older
// session's term is still running, because leadAgain sends the update when that function returns. Member.mu is held.
func (m *Member) amendCampaign(c *candidacy) {
	if c.term == nil || c.term.s == m.session {
		ev := m.campaignEvent(c)
		ev.Amend = true
		m.post(ev)
	}
}

// checkCandidacy returns an error if the campaign's arguments are invalid or ctx has ended.
func (m *Member) checkCandidacy(ctx context.Context, c *candidacy) error {
	if err := checkName("election name", c.election); err != nil {
		return err
	}
	if err := c.opts.validate(); err != nil {
		return err
	}
	if err := checkConds(c.opts.If, m.st.Capabilities()); err != nil {
		return err
	}
	return ctx.Err()
}

// addCandidacy registers a candidacy with the member and starts its campaign.
func (m *Member) addCandidacy(ctx context.Context, c *candidacy) (*candidacy, error) {
	if err := m.checkCandidacy(ctx, c); err != nil {
		return nil, err
	}
	if !c.try { // for TryLead and TryCampaign, prepareTry has already waited, with a timeout
		if err := m.awaitPreviousCampaign(ctx, c.election); err != nil {
			return nil, err
		}
	}
	c.opts.If = slices.Clone(c.opts.If)
	if p := c.opts.Policy; p != nil {
		log := m.panicLog("election", c.election)
		if may, _ := mayCampaign(p, m.identity(), log); may != Yes { // followPolicy asks again, and reports any error
			c.ineligible = ErrIneligible
		}
	}
	c.priority, c.preemptAfter, c.limits = c.opts.Priority, c.opts.PreemptAfter, m.stopLimits(c)
	c.ctx, c.won, c.done = ctx, make(chan *Leadership, 1), make(chan struct{})
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case m.closing:
		return nil, ErrClosed
	case m.err != nil:
		return nil, m.err
	case m.candidates[c.election] != nil:
		return nil, ErrAlreadyCandidate
	}
	if c.opts.Health != nil && !c.try { // TryLead and TryCampaign have just passed their health check
		c.unhealthy = m.leftUnhealthy[c.election]
	}
	delete(m.leftUnhealthy, c.election)
	m.candidates[c.election] = c
	m.startChecks(c)
	ev := m.campaignEvent(c)
	ev.EmptyAt = m.readAhead(ctx).EmptyAt(c.election, m.opts.ID)
	m.post(ev)
	return c, nil
}

// readAhead returns a recent read with which a campaign may begin, or nil. Each read is returned only once. Member.mu is held.
func (m *Member) readAhead(ctx context.Context) *memberapi.Read {
	read := m.ahead
	m.ahead = nil
	if time.Since(m.joined) > m.opts.round(m.opts.TTL) {
		read = nil
	}
	return cmp.Or(memberapi.TakeLook(ctx), read)
}

// startChecks starts the goroutines that poll a candidacy's health check and policy. They run until it ends. Member.mu is held.
func (m *Member) startChecks(c *candidacy) {
	if c.opts.Health == nil && c.opts.Policy == nil {
		return
	}
	ctx, cancel := context.WithCancel(m.ctx)
	m.wg.Go(func() {
		defer cancel()
		select {
		case <-c.done:
		case <-ctx.Done():
		}
	})
	if check := c.opts.Health; check != nil {
		m.wg.Go(func() {
			m.watchHealth(ctx, c.election, m.limited(check), func(err error) { m.setIneligible(c, &c.unhealthy, err) })
		})
	}
	if policy := c.opts.Policy; policy != nil {
		m.wg.Go(func() { m.followPolicy(ctx, c, policy) })
	}
}

// post sends an event to the current session. Between sessions it drops the event, which is safe because sessionStarted resubmits all
// waiting candidacies. Member.mu is held.
func (m *Member) post(ev protocol.Event) {
	if m.session != nil {
		m.session.inbox.Put(ev)
	}
}

// await waits until the candidate is elected, and returns the term. If ctx ends first, await cancels the candidacy.
func (m *Member) await(ctx context.Context, c *candidacy) (*Leadership, error) {
	select {
	case l := <-c.won:
		return l, nil
	case <-c.done:
		select {
		case l := <-c.won: // the term has already ended, which the caller learns from Cause
			return l, nil
		default:
			return nil, c.err
		}
	case <-ctx.Done():
	}
	m.mu.Lock()
	m.cancelCandidacy(c)
	m.mu.Unlock()
	m.cleanUp(ctx, func(leave context.Context) { m.awaitEnd(leave, c) })
	return nil, ctx.Err()
}

// cancelCandidacy ends a candidacy in any state. Its keys are deleted from the store in the background. Member.mu is held.
func (m *Member) cancelCandidacy(c *candidacy) {
	if !c.active() {
		return
	}
	c.cancelled = true
	cause := ErrResigned
	if m.closing {
		cause = ErrClosed
		c.err = ErrClosed
	}
	if c.term == nil {
		if m.session == nil {
			m.finish(c, c.err)
		} else {
			m.post(protocol.Withdraw{Election: c.election})
		}
		return
	}
	c.term.resign(cause)
	select {
	case <-c.won: // no caller has received the term, so we must report its work as stopped ourselves
		c.term.drained()
		c.term = nil
	default:
		if !c.managed {
			c.term.drained()
		}
	}
}

// finish ends a candidacy that has no keys left in the store. Member.mu is held.
func (m *Member) finish(c *candidacy, err error) {
	if c.finished {
		return
	}
	c.finished = true
	if c.err == nil {
		c.err = err
	}
	if c.unhealthy != nil {
		m.leftUnhealthy[c.election] = c.unhealthy
	}
	delete(m.candidates, c.election)
	close(c.done)
}

// candidacyDone handles the protocol's report that a candidacy has no keys left in the store.
func (m *Member) candidacyDone(election string, err error) {
	if errors.Is(err, protocol.ErrExcluded) {
		err = errGroup
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	c := m.candidates[election]
	switch {
	case c == nil:
	case c.waiting() && err == nil: // a stale report about an earlier candidacy
	case c.managed && c.term != nil: // its function is still running, so leadAgain ends the candidacy later
	default:
		m.finish(c, err)
	}
}

// candidacy returns this member's candidacy for an election, or nil.
func (m *Member) candidacy(election string) *candidacy {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.candidates[election]
}

// elected delivers a new term to its candidacy. If the candidacy was canceled, it resigns the term instead.
func (m *Member) elected(c *candidacy, l *Leadership) {
	m.mu.Lock()
	cancelled := c.cancelled
	if !cancelled {
		c.term, c.seated = l, true
		c.won <- l // never blocks: the buffer is empty, because any earlier term was received
	}
	m.mu.Unlock()
	m.history.began(l)
	info := l.info()
	m.notify(func() {
		m.opts.Logger.Info("elected", "election", info.Election, "member", info.Member, "token", info.Token)
		if f := m.opts.Trace.Elected; f != nil {
			f(info)
		}
	})
	if cancelled {
		l.resign(ErrResigned)
		l.drained()
	}
}

// termEnded handles the end of a term: it updates the flap count and the history, and notifies the Logger and Trace.
func (m *Member) termEnded(l *Leadership) {
	info, cause := l.info(), l.Cause()
	if errors.Is(cause, ErrLost) || errors.Is(cause, ErrUnhealthy) {
		m.mu.Lock()
		m.flapped(info.Election)
		m.mu.Unlock()
	}
	m.history.ended(l)
	args := l.s.withLastError(cause, "election", info.Election, "member", info.Member, "token", info.Token, "cause", cause)
	m.notify(func() {
		m.opts.Logger.Log(l.ctx, warn.LevelOfEnd(cause), warn.TermEnded, args...)
		if f := m.opts.Trace.Ended; f != nil {
			f(info, cause)
		}
	})
}

func (l *Leadership) info() TermInfo {
	return TermInfo{Election: l.c.election, Member: l.s.m.opts.ID, Token: l.token}
}
