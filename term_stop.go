package tenure

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/election/late"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// Package late times the work of a term that has ended. This file chooses its thresholds, and gives it the member's means to react.
//
// Say a leader's function hangs after a clean end. The member keeps the seat until the function returns, so that two never work at once.
// To everybody else that looks like a healthy leader, although nobody works. So the process exits, or, where it must not, reports the work
// under the key that "tenure status", the page and the alert WorkNotStopped read.
//
// Before such an exit, the member deposes itself. It replaces its seat with a vacancy, a record that makes the successor wait briefly. The
// successor times the vacancy from when it sees it, and this process from before sending it, so the process exits first.

// exitVacancy is how long the successor waits for a process that has announced its exit.
const exitVacancy = time.Second

// stopMargin returns how long after Term.Until another member may lead.
func (o Options) stopMargin() time.Duration {
	if o.PeerListen != "" {
		return min(o.Margin, o.PeerTimeout/10)
	}
	return o.Margin
}

// lossLimits returns the thresholds that apply once another member may lead.
func (o Options) lossLimits() late.Limits {
	limits := late.Limits{Margin: o.stopMargin()}
	if !o.NeverExit {
		limits.Exit = late.StopTime(limits.Margin)
	}
	return limits
}

// stopLimits returns the thresholds for the work of a new candidacy.
func (m *Member) stopLimits(c *candidacy) late.Limits {
	limits := m.opts.lossLimits()
	limits.Drain, limits.Hung = DefaultDrainTimeout, late.HungAfter
	if c.managed {
		limits.Drain, limits.Hung = c.drain, max(c.drain, late.HungAfter)
	}
	switch {
	case c.opts.ExitIfLate:
		limits.Exit, limits.Hung, limits.ExitIfHung, limits.Asked = limits.Margin/2, limits.Drain, true, true
	case c.releases, c.ofGroup, m.guarded: // Lead's error, the group or the guard reports the work
		limits.Exit, limits.Hung = 0, 0
	case !c.managed: // after a lost term, the caller of Campaign need not resign, so its silence proves nothing
		limits.Exit = 0
	case !m.forJobs: // a stuck job leaves the other jobs working, and cannot choose its drain timeout
		limits.Unhealthy, limits.ExitIfHung = limits.Drain, !m.opts.NeverExit
	}
	return limits
}

// runs records that a function of the user runs on this goroutine, until the result is called. It implements memberapi.Session.Runs.
func (l *Leadership) runs(function any) (returned func()) {
	call := late.Calling(function)
	outer := l.running.Swap(call)
	return func() { l.running.CompareAndSwap(call, outer) }
}

// lateWork describes the work of this term, which has just ended. The channel done is closed when that work has returned.
func (l *Leadership) lateWork(done, cancel <-chan struct{}) late.Work {
	m, ended := l.s.m, time.Now()
	return late.Work{
		Limits: l.c.limits, Term: l, Done: done, Cancel: cancel, Hangs: l.hangs.C(), Running: l.running.Load, Nested: &l.nested, Idle: l.isIdle,
		Overran: func() { m.overran(l, l.c.limits.Drain) },
		Report: func() func() {
			m.unstopped.SetSince(l.c.election, fmt.Sprintf("the term with token %d has ended, but its work has not returned; end the process", l.token), ended)
			return func() { m.unstopped.Set(l.c.election, "") }
		},
		Vacate: l.vacate,
		Warn:   m.logWarning, Logger: m.opts.Logger, Member: m.opts.ID, Args: []any{"election", l.c.election, "token", l.token},
	}
}

// vacate deposes this member's own term, so that the successor waits only for exitVacancy. If the commit fails, the successor waits for the
// lease to expire.
func (l *Leadership) vacate(why string) {
	m := l.s.m
	l.recordedEnd.Store(nil) // the history must keep the term's own cause, and not this depose
	vacancy := min(exitVacancy, l.s.lease.TTL)
	seat := store.Entry{
		Key: keyspace.SeatKey(l.c.election), Modified: l.token, Lease: l.s.lease.ID,
		Value: keyspace.Encode(keyspace.NewSeat(keyspace.SessionID(l.s.lease.ID), m.opts.ID, m.opts.Endpoint, vacancy)),
	}
	tx := protocol.Depose(l.c.election, &seat, vacancy, keyspace.Order{By: m.opts.ID, Why: why + ", so its process exits"})
	tx = protocol.RequireCopy(tx, &store.Entry{Key: keyspace.TermKey(keyspace.SessionID(l.s.lease.ID), l.c.election), Modified: l.token})
	late.Within(min(vacancy/2, late.Protection(l)), func(ctx context.Context) { _, _ = m.st.Commit(ctx, tx) })
}

// guardCampaign enforces CampaignOptions.ExitIfLate for a term that is returned by Campaign or TryCampaign.
func (l *Leadership) guardCampaign() {
	m := l.s.m
	m.mu.Lock()
	defer m.mu.Unlock()
	if l.c.opts.ExitIfLate && !m.closing {
		l.running.Store(late.Elsewhere())
		m.wg.Go(func() {
			<-l.ctx.Done() // cannot block Close, because Close ends every term
			l.lateWork(l.stopped, m.ctx.Done()).Await()
		})
	}
}

func (m *Member) overran(l *Leadership, after time.Duration) {
	info := l.info()
	m.notify(func() {
		m.opts.Logger.Warn("the function still runs after its drain time",
			"election", info.Election, "member", info.Member, "token", info.Token, "drain_timeout", after)
		if f := m.opts.Trace.Overrun; f != nil {
			f(info, after)
		}
	})
}

// A call such as Lead should not hang on its way out just because the store is unreachable. The code below decides when it must wait
// anyway: while its work is running, and while it holds a seat (the leader record) that would otherwise block the election for a TTL. In
// all other cases the call returns, and the member keeps trying to delete its keys in the background until Close.

// probe tests whether the store answers.
func (m *Member) probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, m.opts.joinTimeout())
	defer cancel()
	_, err := m.st.List(ctx, store.Query{})
	return err
}

// mayWork reports whether a candidacy's work is running or could still start. Member.mu is held.
func (c *candidacy) mayWork() bool {
	if c.term != nil && c.managed {
		return c.idle != c.term
	}
	return !c.cancelled
}

// needsStore reports whether a candidacy must wait for the store. Member.mu is held.
func (c *candidacy) needsStore(hasDeputy bool) bool {
	if c.finished {
		return false
	}
	mustHandOver := c.seated && !hasDeputy // a deputy would end our lease after we have gone
	return c.mayWork() || mustHandOver
}

// mayLeave reports whether none of the candidacies needs the store.
func (m *Member) mayLeave(all ...*candidacy) bool {
	peersWork := m.peers != nil && !m.st.Capabilities().Forgetful
	m.mu.Lock()
	defer m.mu.Unlock()
	hasDeputy := peersWork && m.session != nil && m.session.hasDeputy.Load()
	return !slices.ContainsFunc(all, func(c *candidacy) bool { return c != nil && c.needsStore(hasDeputy) })
}

// awaitEnd waits until a candidacy's keys have been deleted. If the store is unreachable, it returns as soon as mayLeave allows.
func (m *Member) awaitEnd(ctx context.Context, c *candidacy) {
	m.absence.Wait(ctx, c.done, func() bool { return m.mayLeave(c) })
}

// awaitPreviousCampaign waits for the end of an earlier campaign for the election, whose caller may have returned already.
func (m *Member) awaitPreviousCampaign(ctx context.Context, election string) error {
	m.mu.Lock()
	last := m.candidates[election]
	leaving := last != nil && (last.leaving() || last.endsWithTerm()) && m.running()
	m.mu.Unlock()
	if !leaving {
		return nil
	}
	select {
	case <-last.done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// endsWithTerm reports whether a candidacy started by Campaign is already certain to end, because its term was lost or resigned. Member.mu
// is held.
func (c *candidacy) endsWithTerm() bool {
	l := c.term
	if l == nil || c.managed {
		return false
	}
	return l.released.Load() || l.lapsed.Load() || errors.Is(l.Cause(), ErrLost)
}

// setIdle records that the term's function has stopped working and is only deleting its keys. The argument seated says whether other
// members are still waiting for a hand-over. It implements memberapi.Session.Idle.
func (l *Leadership) setIdle(seated bool) {
	l.s.m.mu.Lock()
	defer l.s.m.mu.Unlock()
	if l.c.term == l {
		l.c.idle, l.c.seated = l, seated
	}
}

func (l *Leadership) isIdle() bool {
	l.s.m.mu.Lock()
	defer l.s.m.mu.Unlock()
	return l.c.idle == l
}

// detach waits for a cleanup to close the channel done. If the store is unreachable or too slow, and none of the elections has to wait for
// the store, detach returns true early and leaves the waiting to Close. It implements memberapi.Member.Detach.
func (m *Member) detach(done <-chan struct{}, elections ...string) bool {
	needed := func(election string) bool { return !m.mayLeave(m.candidacy(election)) }
	mayLeave := func() bool { return !slices.ContainsFunc(elections, needed) }
	if m.absence.WaitAtMost(revokeTimeout, done, mayLeave) { // bounded, because a store may answer reads but reject writes
		return false
	}
	m.mu.Lock()
	closing := m.closing
	if !closing {
		m.wg.Go(func() { <-done })
	}
	m.mu.Unlock()
	if closing {
		<-done
	}
	return !closing
}

// cancelCandidacies ends every candidacy. It returns the candidacies, and whether any of them still has to hand over leadership.
func (m *Member) cancelCandidacies() (open []*candidacy, seated bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	open = slices.Collect(maps.Values(m.candidates))
	for _, c := range open {
		seated = seated || c.seated
		m.cancelCandidacy(c)
	}
	return open, seated
}
