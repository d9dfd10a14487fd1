package tenure

import (
	"context"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/inbox"
	"github.com/tenure-go/tenure/internal/election/late"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/store"
)

// This file gives packages shard, once and service, and the tenure command, access to unexported parts of a Member.

func init() { //nolint:gochecknoinits // package memberapi cannot import this one, and these parts are no API
	memberapi.MemberOf = func(m any) memberapi.Member { return m.(*Member).parts() }
	memberapi.SessionlessOf = func(st store.Store, opts any) memberapi.Sessionless { return sessionless(st, opts.(Options)) }
	memberapi.CheckFree = checkFree
	memberapi.SetPlanner = func(opts any) { opts.(*LeadOptions).planner = true }
	memberapi.SetOfGroup = func(opts any) { opts.(*LeadOptions).ofGroup = true }
	memberapi.EndHungTerm = func(term any, cause error) bool {
		l, ok := term.(*Leadership)
		if ok {
			l.hangs.Close()
			l.resign(cause)
		}
		return ok
	}
	memberapi.SessionOf = func(term any) memberapi.Session {
		l := term.(*Leadership)
		return memberapi.Session{Lease: l.s.lease.ID, Context: l.s.ctx, Idle: l.setIdle, Runs: l.runs, WhyNotHeld: l.lossCause, Writer: l.s.writer}
	}
}

func (m *Member) parts() memberapi.Member {
	return memberapi.Member{
		Store: m.st, Endpoint: m.opts.Endpoint, TTL: m.opts.TTL, Notify: m.notify, Trouble: m.trouble,
		Heartbeat: m.opts.round(m.opts.TTL), WithoutStore: m.withoutStore,
		Warn: m.logWarning, PanicLog: m.panicLog, Absence: m.absence, Detach: m.detach,
		SetUnhealthy: m.setUnhealthy, WatchHealth: m.watchHealth, HealthLimit: m.healthLimit(), CheckFirstHealth: m.checkFirstHealth,
		Late: late.Work{Limits: m.opts.lossLimits(), Warn: m.logWarning, Logger: m.opts.Logger, Member: m.opts.ID},
		Failed: func(election string, token Token, err error) {
			if f := m.opts.Trace.Failed; f != nil {
				m.notify(func() { f(TermInfo{election, m.opts.ID, token}, err) })
			}
		},
		Overran: func(election string, token Token, after time.Duration) {
			if f := m.opts.Trace.Overrun; f != nil {
				m.notify(func() { f(TermInfo{election, m.opts.ID, token}, after) })
			}
		},
	}
}

// sessionless returns the helpers that work without a session, for callers that may never need to Join.
func sessionless(st store.Store, opts Options) memberapi.Sessionless {
	opts, _ = opts.withDefaults(st.Capabilities()) // invalid options are reported later, by Join
	m := &Member{st: st, opts: opts, instance: nonce(), notifications: inbox.New[func()](), failures: warn.NewFailures(opts.Logger, opts.TTL)}
	return memberapi.Sessionless{
		Notify:        m.notify,
		RunNotifier:   func(stop <-chan struct{}) { m.notifications.Each(stop, m.runCallback) },
		CheckHealth:   func(ctx context.Context) error { return m.checkOnce(ctx, opts.Health) },
		EndDeadStarts: m.endDeadStarts,
	}
}

// errGroup rejects a campaign whose election name belongs to a shard group. Otherwise the member could be elected as the group's planner,
// and would never assign any shards.
var errGroup = fmt.Errorf("%w: %w: the name belongs to a group of shards; choose another name for the election, or join the group",
	ErrInvalid, store.ErrInvalid)
