package embedded

import (
	"context"
	"fmt"
	"slices"

	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
)

// The cluster stores each server's peer address. A server overwrites its stored address with the configured one only if it is the sole
// voter. With several voters, a typo or a cloned disk would cut a server off from the rest.

// storeAddress updates this server's stored peer address if it is the sole voter, so that other servers can join it.
func (s *Server) storeAddress(ctx context.Context) error {
	voters := slices.DeleteFunc(s.raft().Cluster().Members(), func(m *membership.Member) bool { return m.IsLearner })
	own := s.conf.peerURL().String()
	if s.conf.Peer == "" || len(voters) != 1 || voters[0].ID != s.raft().MemberID() || slices.Contains(voters[0].PeerURLs, own) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	moved := membership.Member{ID: voters[0].ID, PeerURLs: []string{own}}
	if _, err := s.raft().UpdateMember(ctx, moved); err != nil {
		return fmt.Errorf("store the peer address %s: %w", own, err)
	}
	s.conf.Logger.Info("has a new peer address", "server", s.conf.Name, "address", own)
	return nil
}

// warnOfAddress warns if the other voters know this server by a different peer address than the configured one.
func (c Config) warnOfAddress(known []*membership.Member) {
	i := slices.IndexFunc(known, func(m *membership.Member) bool { return m.Name == c.Name })
	others := slices.ContainsFunc(known, func(m *membership.Member) bool { return m.Name != c.Name && !m.IsLearner })
	if i >= 0 && others && !slices.Contains(known[i].PeerURLs, c.peerURL().String()) {
		c.Logger.Warn("the other servers know this one at another peer address; restart this server with that address, or change it as described in docs/stores/serve.md",
			"server", c.Name, "known", first(known[i].PeerURLs), "given", c.Peer)
	}
}
