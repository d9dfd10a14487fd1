package tenure

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/inbox"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/peer"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/host/clock"
	"github.com/tenure-go/tenure/store"
)

// With Options.PeerListen, each member plays two roles. As a deputy, it monitors other members over UDP and ends their sessions if they
// fall silent. As a holder, it appoints a deputy for its own session. This file owns the UDP socket and runs the deputy (peer.Deputy). The
// holder is in session_peers.go.

const (
	findInterval = 500 * time.Millisecond // minimum time between two reads of the peer list
	resignations = 5                      // how many times to ask our deputy to revoke a lost session
)

// peers holds a member's UDP socket and the state for acting as other members' deputy.
type peers struct {
	m        *Member
	endpoint *peer.Endpoint
	clock    clock.Clock
	inbox    *inbox.Inbox[peer.Event]
	holder   atomic.Pointer[inbox.Inbox[peer.Event]] // inbox of the current session's peer.Holder, or nil between sessions
	find     chan struct{}
}

// openPeers sets m.peers and starts its goroutines, if peers are configured and the store supports them. They run until m.ctx ends.
func (m *Member) openPeers(ctx context.Context) error {
	switch c := m.st.Capabilities(); {
	case m.opts.PeerListen == "":
		return nil
	case !c.ForeignRevoke:
		m.noDeputy(fmt.Errorf("peers are off: in a %s store one member cannot end another member's lease", c.Name))
		return nil
	case c.Forgetful:
		m.noDeputy(forgetful(c))
		return nil
	}
	p := &peers{m: m, clock: clock.New(), inbox: inbox.New[peer.Event](), find: make(chan struct{}, 1)}
	var err error
	p.endpoint, err = peer.Open(ctx, m.opts.ID, m.opts.PeerListen, m.opts.PeerAdvertise, p.deliver, p.findSoon)
	if err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if dns, ok := errors.AsType[*net.DNSError](err); ok && dns.Temporary() {
			return fmt.Errorf("%w: %w", store.ErrUnavailable, err) // ErrUnavailable tells callers to retry
		}
		return invalid("%s", err.Error()) // not wrapped, because a net.Error would be mistaken for a store outage
	}
	m.peers = p
	m.wg.Go(p.serve)
	m.wg.Go(p.findAll)
	return nil
}

func forgetful(c store.Capabilities) error {
	return fmt.Errorf("peers are off: this %s store can lose commits unnoticed; see the store's warning", c.Name)
}

func (m *Member) noDeputy(err error) {
	m.notify(func() {
		m.opts.Logger.Warn("no deputy: a failed host is replaced only after the TTL", "member", m.opts.ID, "error", err)
	})
	m.trouble("", warn.RequestFindDeputy, err)
}

// deliver routes a received packet to this member's peer.Deputy or to its session's peer.Holder.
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

// findAll reads the list of peers from the store whenever findSoon asks for it. It passes the peers, in random order, to the session's
// peer.Holder, which picks a deputy from them.
func (p *peers) findAll() {
	var limit retry.Limit
	for m := p.m; ; retry.Sleep(m.ctx, findInterval) {
		select {
		case <-p.find:
		case <-m.ctx.Done():
			return
		}
		ctx, end := limit.Begin(m.ctx, m.opts.requestTimeout())
		l, err := m.st.List(ctx, store.Prefix(keyspace.PeersPrefix))
		end()
		if err == nil {
			all := p.endpoint.Learn(l)
			rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
			p.toHolder(peer.Found{Peers: all})
		} else if m.ctx.Err() == nil {
			m.trouble("", "read the peers", err)
		}
	}
}

// serve runs the deputy until Close. Close waits for the deputy's last requests.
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
	for closing := m.deputyCtx.Done(); !d.Stopped(); timer.Reset(d.Next(p.clock.Now())) {
		select {
		case <-p.inbox.Ready():
		case <-timer.C:
			p.inbox.Put(peer.Tick{})
		case <-closing:
			p.inbox.Put(peer.Stop{})
			closing = nil
		case <-m.cleanupCtx.Done():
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
	<-m.ctx.Done() // keep the socket open, because our session still needs replies from its own deputy
}

// request sends one request to the store on behalf of a peer.Deputy or peer.Holder.
func (p *peers) request(owner context.Context, r peer.Request) peer.Done {
	ctx, cancel := context.WithTimeout(owner, r.Timeout)
	defer cancel()
	m, done := p.m, peer.Done{Op: r.Op}
	// The store has started to report that it can lose commits (Forgetful). It may have lost the commit that dismissed us as this session's
	// deputy, so ending the session would be unsafe.
	if c := m.st.Capabilities(); c.Forgetful && r.Op.Move == peer.Mark {
		m.noDeputy(forgetful(c))
		return done // looks like a failed condition, so the deputy drops the appointment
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
		done.OK = done.Err == nil
		if done.OK {
			m.notify(func() {
				m.opts.Logger.Info("ended the session of a silent member", "member", m.opts.ID, "session", keyspace.SessionID(r.Op.Lease))
			})
		}
	default:
		res, err := m.st.Commit(failover.Unaffected(ctx, r.UnaffectedBy), r.Tx)
		done.OK, done.Revision, done.Err = res.Committed, res.Revision, err
	}
	failed := done.Err != nil && owner.Err() == nil
	if failed && failover.DelayOf(done.Err) == nil { // don't report waits after a failover: a delay in appointing a deputy blocks no work
		m.trouble("", string(r.Op.Move), done.Err)
	}
	return done
}
