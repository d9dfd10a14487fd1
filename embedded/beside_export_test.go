package embedded

import (
	"context"
	"time"
)

// These functions show internal state to the tests of co-location.

// Outranks reports whether the server would claim its priority now.
func (s *Server) Outranks() bool { return s.beside.outranks() }

// Pull moves etcd's leadership to the server, as if the election had no leader.
func (s *Server) Pull() bool { return s.beside.pull("a test") }

// Fit reports whether the server's member could lead.
func (s *Server) Fit() bool { return s.beside.fit() }

// Policies returns the number of policies that the server would notify.
func (s *Server) Policies() int {
	s.beside.mu.Lock()
	defer s.beside.mu.Unlock()
	n := 0
	for _, p := range s.beside.policies {
		if !gone(p) {
			n++
		}
	}
	return n
}

// Patience is the part of a policy that limits how long an election may have no leader. It
// needs no clock and no server.
type Patience struct{ p policy }

func NewPatience(own string, base time.Duration) *Patience {
	return &Patience{policy{s: &Server{conf: Config{Name: own}}, base: base, patience: base}}
}

// Asked asks the policy while the server named etcd is etcd's leader. It reports whether the
// policy's patience is over. led means that a member elsewhere leads, which the policy learns
// only after that.
func (p *Patience) Asked(now time.Time, etcd string, led bool) bool {
	over := p.p.leaderlessTooLong(etcd, now)
	p.p.led = led
	return over
}

// CanRead reports whether the server answers linearizable reads.
func (s *Server) CanRead(ctx context.Context) error { return s.raft().LinearizableReadNotify(ctx) }
