package embedded

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/types"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/secrets/credentials"
)

// A joining server is first unknown to its cluster, then a learner, and finally a voter. It can fail or be killed at any stage, and since
// etcd allows only one learner, a failed join could block all later ones. Invariants:
//
//   - A server changes the cluster's membership only after it has checked its own addresses and reached a majority of the voters.
//   - An unresponsive learner does not block other joins: they remove it. It has no vote, so no write is lost.

const (
	// reachTries is how many times a joining server tries to reach the voters before it gives up.
	reachTries = 5
	// learnerPatience is how long a learner may be unresponsive before it is removed. It allows for the retries in launchJoined.
	learnerPatience = 10 * time.Second
)

// checkOwnAddresses returns an error if this server cannot listen, or if its peers would reject its certificate.
func (c Config) checkOwnAddresses() error {
	for _, address := range []string{c.ListenClient, c.ListenPeer} {
		l, err := net.Listen("tcp", address)
		if errors.Is(err, syscall.EADDRINUSE) {
			return addressInUse(err)
		}
		if err != nil {
			return fmt.Errorf("%w; give an address of this host", err)
		}
		_ = l.Close() // the listener was only a probe
	}
	if !c.PeerTLS.enabled() {
		return nil
	}
	pair, err := credentials.Pair(c.PeerTLS.Cert, c.PeerTLS.Key)
	if err == nil {
		err = pair.Leaf.VerifyHostname(c.peerURL().Hostname())
	}
	if err != nil {
		return invalid("peer certificate %s: %w; it must name the host of the peer address", c.PeerTLS.Cert, err)
	}
	return nil
}

// checkReach returns an error unless a majority of the voters answers at the peer addresses that the cluster has stored. Each try reads
// those addresses again, because a lone server stores a new one only after it has begun to answer clients; see storeAddress.
func (c Config) checkReach(ctx context.Context, client *clientv3.Client) error {
	for tries := 1; ; tries++ {
		cluster, err := listMembers(ctx, client)
		if err != nil {
			return err
		}
		voters := map[string]string{}
		for _, m := range cluster.Members {
			if !m.IsLearner {
				voters[first(m.PeerURLs)] = first(m.PeerURLs) // keyed by URL, because a voter that has never started has no name
			}
		}
		var away []string
		for _, a := range c.askPeers(ctx, voters) {
			if a.err == nil && a.cluster != types.ID(cluster.Header.ClusterId).String() {
				a.err = errors.New("another cluster answers there")
			}
			if a.err != nil {
				away = append(away, fmt.Sprintf("%s (%v)", a.url, a.err))
			}
		}
		if 2*len(away) < len(voters) {
			return nil
		}
		if tries == reachTries || !retry.Sleep(ctx, versionRetry) {
			remedy := "check the firewall and the peer certificates"
			if len(voters) == 1 {
				remedy = "restart that server with a --peer that this host can reach, and " + remedy
			}
			return errors.Join(fmt.Errorf("cannot reach the cluster's peer at %s; %s", strings.Join(away, ", "), remedy), ctx.Err())
		}
	}
}

// removeSilentLearner removes the learner that a failed join has left behind. It returns early if the learner answers, is promoted, or
// disappears.
func (s *Server) removeSilentLearner(ctx context.Context, client *clientv3.Client) error {
	var silent *pb.Member
	for began := time.Now(); ; {
		now, err := client.MemberList(ctx)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(now.Members, func(m *pb.Member) bool { return m.IsLearner && (silent == nil || m.ID == silent.ID) })
		if i < 0 {
			return nil
		}
		if silent != nil && time.Since(began) > learnerPatience {
			break
		}
		silent = now.Members[i]
		if s.conf.answers(ctx, silent) || !retry.Sleep(ctx, versionRetry) {
			return nil
		}
	}
	_, err := client.MemberRemove(ctx, silent.ID)
	if errors.Is(err, rpctypes.ErrMemberNotFound) { // another joining server removed it first
		return nil
	}
	if err == nil {
		s.conf.Logger.Info("removed a server that failed to join", "address", first(silent.PeerURLs))
	}
	return err
}

// answers reports whether a server is running at m's peer address.
func (c Config) answers(ctx context.Context, m *pb.Member) bool {
	return c.askPeers(ctx, map[string]string{m.Name: first(m.PeerURLs)})[0].err == nil
}
