package tenure

import (
	"context"
	"fmt"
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
