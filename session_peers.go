package tenure

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/election/peer"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// This file runs a session's peer.Holder, inside the session's loop. The holder appoints a deputy, which may revoke the session's lease if
// this member falls silent. It therefore also maintains the "short deadline", at most one PeerTimeout ahead, by which the session's work
// must stop.

// startHolder creates a new session's holder and sets its first short deadline, if the member has peers.
func (s *session) startHolder() {
	p, o := s.m.peers, s.m.opts
	if p == nil {
		return
	}
	s.holder = peer.NewHolder(s.clock.Now(), peer.Config{
		Self: p.endpoint.Self, Lease: s.lease.ID, TTL: s.lease.TTL, Heartbeat: o.round(s.lease.TTL),
		Timeout: o.PeerTimeout, Drift: o.Drift, Nonce: rand.Uint64() >> 1,
	})
	s.short.Set(s.holder.Deadline())
	s.wantDeputy()
	p.holder.Store(s.peerInbox)
}

// wantDeputy tells the holder to find a deputy, or to do without one while the store can lose commits (Forgetful). Even a session that
// leads nothing needs a deputy, because a dead member would otherwise keep its ID and its place in each queue until the TTL.
func (s *session) wantDeputy() {
	if s.m.st.Capabilities().Forgetful {
		s.tellHolder(peer.Forgo{})
	} else {
		s.tellHolder(peer.Want{})
	}
}

// stepHolder feeds one event to the holder and carries out the resulting actions. It returns the cause if the session must end.
func (s *session) stepHolder(ev peer.Event) error {
	m, t := s.m, time.Now()
	now := s.clock.Instant(t)
	for _, action := range s.holder.Step(now, ev) {
		switch a := action.(type) {
		case peer.Expire:
			return a.Cause
		case peer.Send:
			m.peers.endpoint.Send(a)
		case peer.Request:
			s.wg.Go(func() { s.peerInbox.Put(m.peers.request(s.ctx, a)) })
		case peer.Unaffected:
			s.inbox.Put(protocol.FailedOver{Timer: a.Timer})
		case peer.Find:
			m.peers.findSoon()
		case peer.Unreached:
			m.noDeputy(fmt.Errorf("no peer answers, for example %q at %v; check that only that peer uses the address, and that UDP can pass between it and %v",
				a.Peer.Member, a.Peer.Address, m.peers.endpoint.Self.Address))
		case peer.Short:
			s.short.Set(a.Until)
			info, changed := PeerInfo{Deputy: a.Deputy, Until: t.Add(s.short.Left(now))}, a.Deputy != s.deputy
			s.deputy = a.Deputy
			s.hasDeputy.Store(a.Deputy != "")
			m.notify(func() {
				if changed {
					m.opts.Logger.Info("deputy changed", "member", m.opts.ID, "deputy", info.Deputy)
				}
				if f := m.opts.Trace.Peer; f != nil {
					f(info)
				}
			})
		}
	}
	return nil
}

// withHolder lets the peer.Holder process its own queued events first, and then returns the given events for the protocol to process. If
// the holder ends the session, withHolder returns a single Expire event instead.
//
// The holder always sees a heartbeat's read before the protocol does, because heartbeat.read queues the result for the holder first.
func (s *session) withHolder(events []protocol.Event) []protocol.Event {
	if s.holder == nil {
		return events
	}
	for _, ev := range append(s.peerInbox.TakeAll(), peer.Tick{}) {
		if cause := s.stepHolder(ev); cause != nil {
			return []protocol.Event{protocol.Expire{Cause: cause}}
		}
	}
	return events
}

// tellHolder queues an event, if the session has a holder.
func (s *session) tellHolder(ev peer.Event) {
	if s.holder != nil {
		s.peerInbox.Put(ev)
	}
}

// renewedAt reports a successful renewal to the holder and to the deputy. It returns the heartbeat's query q, extended to also read the
// session's deputy appointments.
func (s *session) renewedAt(sent protocol.Instant, q store.Query) store.Query {
	if p := s.m.peers; p != nil {
		t := time.Now()
		s.peerInbox.Put(peer.Renewed{Sent: sent})
		s.wantDeputy()
		p.inbox.Put(peer.Renewed{Sent: p.clock.Instant(t).Add(time.Duration(sent.Mono - s.clock.Instant(t).Mono))})
		q.Prefixes = append(slices.Clip(q.Prefixes), keyspace.DeputiesOf(keyspace.SessionID(s.lease.ID)))
	}
	return q
}

// alive reports whether both the lease's deadline and, with peers, the short deadline are still in the future.
func (s *session) alive(now protocol.Instant) bool {
	return s.trust.Ahead(now) && (s.holder == nil || s.short.Ahead(now))
}

// capToShortDeadline limits a remaining duration to the time until the short deadline, which applies with peers.
func (s *session) capToShortDeadline(now protocol.Instant, left time.Duration) time.Duration {
	if s.holder == nil {
		return left
	}
	return min(left, s.short.Left(now))
}
