package tenure

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/clock"
	"github.com/tenure-go/tenure/internal/failover"
	"github.com/tenure-go/tenure/internal/inbox"
	"github.com/tenure-go/tenure/internal/peer"
	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/internal/requestcode"
	"github.com/tenure-go/tenure/internal/retry"
	"github.com/tenure-go/tenure/store"
)

// This file runs the state machines of package peer: a Deputy for the member, and a Holder in the loop of each session.

const (
	minPeerTimeout = 100 * time.Millisecond
	findGap        = 500 * time.Millisecond // between two reads of the peers' records, also in a flood
	resignations   = 5                      // packets, half a peer timeout apart
)

// peers has the socket of a member, and its role as the deputy of others.
type peers struct {
	m        *Member
	endpoint *peer.Endpoint
	clock    clock.Clock
	inbox    *inbox.Inbox[peer.Event]
	holder   atomic.Pointer[inbox.Inbox[peer.Event]] // of the session that runs
	find     chan struct{}
}

func (o Options) checkPeers() error {
	switch {
	case o.PeerListen == "" && (o.PeerAdvertise != "" || o.PeerTimeout != 0):
		return invalid("a peer timeout or an advertised peer address, but no peer address to listen on; give one")
	case o.PeerListen == "":
		return nil
	case o.PeerTimeout < minPeerTimeout || o.PeerTimeout >= o.TTL:
		return invalid("peer timeout of %v; it must be at least %v, and less than the TTL of %v; change it or lengthen the TTL", o.PeerTimeout, minPeerTimeout, o.TTL)
	}
	if err := peer.CheckAddresses(o.PeerListen, o.PeerAdvertise); err != nil {
		return invalid("%w", err)
	}
	return nil
}

// openPeers sets m.peers, if the member can have peers. They end with m.ctx.
func (m *Member) openPeers(ctx context.Context) error {
	switch c := m.st.Capabilities(); {
	case m.opts.PeerListen == "":
		return nil
	case !c.ForeignRevoke:
		m.noDeputy(fmt.Errorf("peers are off: in a %s store no member can end the lease of another", c.Name))
		return nil
	case c.Forgetful:
		m.noDeputy(forgetful(c))
		return nil
	}
	p := &peers{m: m, clock: clock.New(), inbox: inbox.New[peer.Event](), find: make(chan struct{}, 1)}
	var err error
	if p.endpoint, err = peer.Open(ctx, m.opts.ID, m.opts.PeerListen, m.opts.PeerAdvertise, p.deliver, p.findSoon); err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if dns, ok := errors.AsType[*net.DNSError](err); ok && dns.Temporary() {
			return fmt.Errorf("%w: %w", store.ErrUnavailable, err) // callers wait for that
		}
		return invalid("%s", err.Error()) // a wrapped net.Error would pass for an outage of the store
	}
	m.peers = p
	m.live.Go(p.serve)
	m.live.Go(p.findAll)
	return nil
}

func forgetful(c store.Capabilities) error {
	return fmt.Errorf("peers are off: this %s store can lose commits unnoticed; see the store's warning", c.Name)
}

func (m *Member) noDeputy(err error) {
	m.note(func() {
		m.opts.Logger.Warn("no deputy: a failed host is replaced only after the TTL", "member", m.opts.ID, "error", err)
	})
	m.trouble("", requestcode.FindDeputy, err)
}

func (p *peers) deliver(ev peer.Received) {
	if ev.Message.Kind.ForDeputy() {
		p.inbox.Put(ev)
	} else {
		p.toHolder(ev)
	}
}

func (p *peers) toHolder(ev peer.Event) {
	if holder := p.holder.Load(); holder != nil {
		holder.Put(ev)
	}
}

func (p *peers) findSoon() {
	select {
	case p.find <- struct{}{}:
	default:
	}
}

// findAll reads the records of all peers on demand.
func (p *peers) findAll() {
	for m := p.m; ; retry.Sleep(m.ctx, findGap) {
		select {
		case <-p.find:
		case <-m.ctx.Done():
			return
		}
		ctx, cancel := context.WithTimeout(m.ctx, m.opts.requestTimeout())
		l, err := m.st.List(ctx, store.Prefix(protocol.PeersPrefix))
		cancel()
		if err == nil {
			all := p.endpoint.Learn(l)
			rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
			p.toHolder(peer.Found{Peers: all})
		} else if m.ctx.Err() == nil {
			m.trouble("", "read the peers", err)
		}
	}
}

// serve is the deputy of other members until Close, which waits for its last duties.
func (p *peers) serve() {
	m := p.m
	var requests sync.WaitGroup
	defer requests.Wait()
	defer p.endpoint.Close()
	ctx, cancel := context.WithCancel(context.WithoutCancel(m.ctx))
	defer cancel()
	d := peer.NewDeputy(p.clock.Now(), peer.DeputyConfig{Member: m.opts.ID, Heartbeat: m.opts.round(m.opts.TTL), Drift: m.opts.Drift})
	timer := time.NewTimer(0)
	defer timer.Stop()
	for closing := m.serving.Done(); !d.Stopped(); timer.Reset(d.Next(p.clock.Now())) {
		select {
		case <-p.inbox.Ready():
		case <-timer.C:
			p.inbox.Put(peer.Tick{})
		case <-closing:
			p.inbox.Put(peer.Stop{})
			closing = nil
		case <-m.parting.Done():
			p.inbox.Put(peer.Quit{})
		}
		for _, ev := range p.inbox.TakeAll() {
			for _, action := range d.Step(p.clock.Now(), ev) {
				switch a := action.(type) {
				case peer.Send:
					p.endpoint.Send(a)
				case peer.Request:
					requests.Go(func() { p.inbox.Put(p.request(ctx, a)) })
				}
			}
		}
	}
	<-m.ctx.Done() // the session needs the answers of its own deputy
}

func (p *peers) request(owner context.Context, r peer.Request) peer.Done {
	ctx, cancel := context.WithTimeout(owner, r.Timeout)
	defer cancel()
	m, done := p.m, peer.Done{Op: r.Op}
	if c := m.st.Capabilities(); c.Forgetful && r.Op.Move == peer.Mark { // it has become so since Join, and may have lost a dismissal
		m.noDeputy(forgetful(c))
		return done // as if refused: the deputy drops the appointment
	}
	switch r.Op.Move {
	case peer.Look:
		l, err := m.st.List(ctx, store.Keys(r.Op.Key()))
		done.OK, done.Err = len(l.Entries) > 0, err
	case peer.Identify:
		l, err := m.st.List(ctx, store.Keys(r.Op.Record()))
		done.Owner, done.Err = peer.Owner(l, r.Op.Lease), err
	case peer.Revoke:
		done.Err = m.st.Revoke(ctx, r.Op.Lease)
		if done.OK = done.Err == nil; done.OK {
			m.note(func() {
				m.opts.Logger.Info("ended the session of a silent member", "member", m.opts.ID, "session", protocol.SessionID(r.Op.Lease))
			})
		}
	default:
		res, err := m.st.Commit(failover.Vouch(ctx, r.Vouch), r.Tx)
		done.OK, done.Revision, done.Err = res.Committed, res.Revision, err
	}
	if done.Err != nil && owner.Err() == nil && failover.DelayOf(done.Err) == nil { // an appointment that waits delays no work
		m.trouble("", string(r.Op.Move), done.Err)
	}
	return done
}

// startHolder gives a new session its short deadline.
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

// wantDeputy asks for a deputy while the store's settings let one act. A session without a seat needs one, too: a dead member would
// keep its places in line and its ID.
func (s *session) wantDeputy() {
	if s.m.st.Capabilities().Forgetful {
		s.tellHolder(peer.Forgo{})
	} else {
		s.tellHolder(peer.Want{})
	}
}

// stepHolder carries out one step of the holder. It returns the cause if the session must end.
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
		case peer.Vouched:
			s.inbox.Put(protocol.FailedOver{Timer: a.Timer})
		case peer.Find:
			m.peers.findSoon()
		case peer.Unreached:
			m.noDeputy(fmt.Errorf("no peer answers, for example %q at %v; check that the address is that peer's alone, and that UDP passes between it and %v",
				a.Peer.Member, a.Peer.Address, m.peers.endpoint.Self.Address))
		case peer.Short:
			s.short.Set(a.Until)
			info, changed := PeerInfo{Deputy: a.Deputy, Until: t.Add(s.short.Left(now))}, a.Deputy != s.deputy
			s.deputy = a.Deputy
			s.hasDeputy.Store(a.Deputy != "")
			m.note(func() {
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

// withHolder steps the holder with its own events. It returns the protocol's events, or only the end of the session. The holder
// takes a heartbeat's read before the protocol can, because round queues it here first.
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

// renewedAt tells both roles of a renewal, and adds the session's appointments to the read that follows.
func (s *session) renewedAt(sent protocol.Instant, q store.Query) store.Query {
	if p := s.m.peers; p != nil {
		t := time.Now()
		s.peerInbox.Put(peer.Renewed{Sent: sent})
		s.wantDeputy()
		p.inbox.Put(peer.Renewed{Sent: p.clock.Instant(t).Add(time.Duration(sent.Mono - s.clock.Instant(t).Mono))})
		q.Prefixes = append(slices.Clip(q.Prefixes), protocol.DeputiesOf(protocol.SessionID(s.lease.ID)))
	}
	return q
}

// alive reports whether the session's deadlines are ahead.
func (s *session) alive(now protocol.Instant) bool {
	return s.trust.Ahead(now) && (s.holder == nil || s.short.Ahead(now))
}

// shorten limits a time that is left by the lease to the short deadline.
func (s *session) shorten(now protocol.Instant, left time.Duration) time.Duration {
	if s.holder == nil {
		return left
	}
	return min(left, s.short.Left(now))
}

// keepLease dismisses the deputy of a session that has stopped, but whose work still runs.
func (s *session) keepLease() {
	if s.holder != nil {
		s.m.peers.request(context.Background(), s.holder.Dismissal())
	}
}

// resign asks the last deputy to end the lease of a lost session whose work has stopped. Member.mu is held.
func (s *session) resign() {
	if s.holder == nil || s.resigned {
		return
	}
	s.resigned = true
	m, send := s.m, s.holder.Resignation()
	m.live.Go(func() {
		m.peers.endpoint.Send(send)
		for i := 1; i < resignations && retry.Sleep(m.ctx, m.opts.PeerTimeout/2); i++ {
			m.peers.endpoint.Send(send)
		}
	})
}

// revokeLate revokes the lease of a lost session whose work may not report its end. With peers, that work has had to stop by the
// short deadline, and without a deputy nobody else would end the lease before its TTL.
func (m *Member) revokeLate(s *session) {
	if s.holder == nil {
		return
	}
	m.live.Go(func() {
		if retry.Sleep(m.ctx, m.opts.PeerTimeout) {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.former = append(m.former, s)
			m.clearUp()
		}
	})
}
