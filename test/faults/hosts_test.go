//go:build unix

package faults

import (
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/testenv/nettest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// peerStores are the stores on which members with peers are tested.
var peerStores = []storeenv.Kind{storeenv.Etcd, storeenv.Postgres, storeenv.RedisFull, storeenv.Kube}

// site is a cell whose store and three members each have a host in a network. The members have peers.
type site struct {
	*cell
	network *nettest.Network
	server  *nettest.Host
	live    []*member // the last process of each host
	calm    time.Duration
}

// newSite starts the members. The first one leads, and only that one is deaf if the spec says so.
func newSite(c *cell, s spec, calm time.Duration) *site {
	g := &site{cell: c, network: nettest.New(c.t), calm: calm}
	add := func(name string) *nettest.Host {
		h, err := g.network.Add(name)
		c.check(err)
		return h
	}
	g.server = add("store")
	s.URL, s.FlapLimit = c.store.URLThrough(g.server), -1
	for _, s.ID = range []string{"a", "b", "c"} {
		s.host = add(s.ID)
		s.PeerListen = s.host.Address + ":7946"
		g.live, s.Deaf = append(g.live, c.start(s)), false
		c.leader()
	}
	return g
}

// roster says which member has which part.
type roster struct {
	leader, deputy, third *member
	work                  note // of the leader
}

// settled waits until all members have a session, the leader has a deputy, and that has not changed for a time.
func (g *site) settled() (r roster) {
	type state struct {
		joined bool
		deputy string
	}
	states, changed := map[*member]state{}, time.Now()
	g.await("all members have a session, and the leader has a deputy", func(n note) bool {
		s := states[n.by]
		switch n.Kind {
		case joined, lostSession:
			s.joined = n.Kind == joined
		case hasDeputy:
			s.deputy = n.Text
		}
		if (s != states[n.by] || n.Kind == ended) && n.At.After(changed) {
			changed = n.At
		}
		states[n.by] = s
		if n.Kind != worked || n.At.Sub(changed) < g.calm {
			return false
		}
		r = roster{leader: n.by, work: n}
		for _, m := range g.live {
			if m.ID == s.deputy {
				r.deputy = m
			} else if m != n.by {
				r.third = m
			}
		}
		return r.deputy != nil && !slices.ContainsFunc(g.live, func(m *member) bool { return !states[m].joined })
	})
	return r
}

// mend ends all faults of the hosts, and starts each member again that was killed.
func (g *site) mend() {
	g.check(g.server.Heal())
	for i, m := range g.live {
		g.check(m.host.Heal())
		if m.process.HasEnded() {
			g.live[i] = g.start(m.spec)
		} else {
			g.check(m.process.Thaw())
		}
	}
}

// cutOff drops the packets between a member and some hosts, or all of them.
func (m *member) cutOff(d nettest.Direction, from ...*nettest.Host) {
	m.c.check(m.host.Cut(d, from...))
}

// fail is the failure of a whole host: no connection is closed, so the store cannot notice the death.
func (m *member) fail() {
	m.cutOff(nettest.Both)
	m.kill()
}
