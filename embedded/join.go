package embedded

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	etcderrors "go.etcd.io/etcd/server/v3/etcdserver/errors"
	"go.uber.org/zap"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

const (
	// joinTimeout is the timeout for joining a cluster, and for other membership changes. It is generous because etcd rejects such changes
	// for 5 s after a server was unreachable.
	joinTimeout = 30 * time.Second
	joinRetry   = 100 * time.Millisecond
	// changeTimeout is the timeout for one attempt to add a member.
	changeTimeout = 5 * time.Second
	// versionRetry is the delay before etcd is relaunched, and between other retries. It is long because each launch opens the database.
	versionRetry = 500 * time.Millisecond
)

// join adds this server to the running cluster as a learner, which cannot vote until it has caught up (see promote). It resumes a join that
// was interrupted. It returns the cluster's members in the format of etcd's --initial-cluster.
func (s *Server) join(ctx context.Context) (initial string, err error) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	endpoints, err := s.findCluster(ctx)
	if err != nil {
		return "", err
	}
	var members []*pb.Member
	client, err := s.conf.dial(endpoints)
	if err == nil {
		members, err = s.addToCluster(ctx, client)
		err = errors.Join(err, client.Close())
	}
	if err != nil {
		return "", fmt.Errorf("join %s: %w", cmp.Or(strings.Join(s.conf.Join, ","), "the peers"), err)
	}
	own := s.conf.peerURL().String()
	var all []string
	for _, m := range members {
		name := m.Name
		if slices.Contains(m.PeerURLs, own) {
			name = s.conf.Name
		}
		for _, u := range m.PeerURLs {
			all = append(all, name+"="+u)
		}
	}
	return strings.Join(all, ","), nil
}

// dial returns a client for other servers, without waiting for a connection.
func (c Config) dial(endpoints []string) (*clientv3.Client, error) {
	tlsConf, err := c.ClientTLS.client()
	if err != nil {
		return nil, err
	}
	return clientv3.New(clientv3.Config{Endpoints: endpoints, TLS: tlsConf, Logger: zap.NewNop(), DialOptions: direct})
}

// findCluster returns the client URLs of the cluster to join. If Config.Join is empty, it asks the peers for them.
func (s *Server) findCluster(ctx context.Context) (endpoints []string, err error) {
	for _, address := range s.conf.Join {
		endpoints = append(endpoints, s.conf.ClientTLS.url(address).String())
	}
	for len(endpoints) == 0 {
		var away []string
		for _, a := range s.conf.askPeers(ctx, s.conf.otherPeers()) {
			away = append(away, fmt.Sprintf("%s (%v)", a.name, cmp.Or(a.err, errors.New("it does not serve"))))
			for _, m := range a.members {
				if m.Name == a.name {
					endpoints = append(endpoints, m.ClientURLs...)
				}
			}
		}
		if len(endpoints) == 0 && !retry.Sleep(ctx, versionRetry) {
			return nil, fmt.Errorf("no running cluster to join: %s: %w; start the other servers, and check --peers and the peer certificates", strings.Join(away, ", "), ctx.Err())
		}
	}
	return endpoints, nil
}

// listMembers is client.MemberList, with a remedy in its error.
func listMembers(ctx context.Context, client *clientv3.Client) (*clientv3.MemberListResponse, error) {
	list, err := client.MemberList(ctx)
	if err != nil {
		return nil, fmt.Errorf("%w; a majority of the servers must answer: start them, and check their client addresses and the client certificates", err)
	}
	return list, nil
}

func (s *Server) addToCluster(ctx context.Context, client *clientv3.Client) ([]*pb.Member, error) {
	now, err := listMembers(ctx, client)
	if err != nil {
		return nil, err
	}
	own := s.conf.peerURL().String()
	for _, m := range now.Members {
		switch mine := slices.Contains(m.PeerURLs, own); {
		case mine && m.Name == "": // added by an earlier start that was interrupted
			return now.Members, nil
		case m.Name != "" && m.Name == s.conf.Replaces:
			if (mine || m.Name == s.conf.Name) && s.conf.answers(ctx, m) {
				return nil, fmt.Errorf("%w: server %q is still running at %s; choose another name and address, or stop that server if the others have a majority", ErrInUse, m.Name, first(m.PeerURLs))
			}
		case mine:
			return nil, fmt.Errorf("%w: server %q already has the peer address %s; choose another address, start that server with its data, or, if the data is lost, add --replaces %[2]s", ErrInUse, m.Name, s.conf.Peer)
		case m.Name == s.conf.Name:
			return nil, fmt.Errorf("%w: server %q already exists, at %s; choose another name, or, if that server is gone, add --replaces %[2]s", ErrInUse, m.Name, strings.Join(m.PeerURLs, ","))
		}
	}
	if err := s.conf.checkOwnAddresses(); err != nil {
		return nil, err
	}
	if err := s.conf.checkReach(ctx, client); err != nil {
		return nil, err
	}
	if s.conf.Replaces != "" {
		if err := s.removeReplaced(ctx, client, now.Members); err != nil {
			return nil, err
		}
	}
	var members []*pb.Member
	err = s.retryChange(ctx, func() (err error) {
		members, err = addLearner(ctx, client, own)
		if errors.Is(err, rpctypes.ErrTooManyLearners) {
			return errors.Join(err, s.removeSilentLearner(ctx, client))
		}
		return err
	})
	return members, err
}

// addLearner makes one attempt to add url as a learner, and returns the resulting members. It needs a timeout, because Raft silently drops
// a membership change while another one is pending.
func addLearner(ctx context.Context, client *clientv3.Client, url string) ([]*pb.Member, error) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	now, err := client.MemberList(ctx)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(now.Members, func(m *pb.Member) bool { return m.Name == "" && slices.Contains(m.PeerURLs, url) }) {
		return now.Members, nil // the reply to an earlier attempt was lost
	}
	added, err := client.MemberAddAsLearner(ctx, []string{url})
	if err != nil {
		return nil, err
	}
	return added.Members, nil
}

// removeReplaced removes the server whose place this one takes.
func (s *Server) removeReplaced(ctx context.Context, client *clientv3.Client, members []*pb.Member) error {
	name := s.conf.Replaces
	i := slices.IndexFunc(members, func(m *pb.Member) bool { return m.Name == name })
	switch {
	case i < 0 && name == s.conf.Name: // already removed by an operator or by an earlier start
		return nil
	case i < 0:
		return fmt.Errorf("%w: cannot replace %q; the servers are %s; if it was already removed, omit --replaces", ErrNoServer, name, names(members))
	}
	if err := Remove(ctx, client, name); err != nil {
		return err
	}
	s.conf.Logger.Info("removed from the cluster", "server", name)
	return nil
}

// transientJoinErrors are the errors from adding a member that are worth retrying.
var transientJoinErrors = []error{
	rpctypes.ErrUnhealthy,
	context.DeadlineExceeded, rpctypes.ErrTimeout, rpctypes.ErrTimeoutDueToLeaderFail, rpctypes.ErrTimeoutDueToConnectionLost,
	rpctypes.ErrLeaderChanged, rpctypes.ErrNoLeader, rpctypes.ErrStopped, // for example, after etcd's leader was removed
	rpctypes.ErrTooManyLearners, // another server is joining
	rpctypes.ErrMemberNotFound,  // the new ID, derived from the address and the current second, was just removed
}

// retryChange retries a membership change until it succeeds, fails permanently, or ctx ends.
func (s *Server) retryChange(ctx context.Context, ask func() error) error {
	retry := time.NewTicker(joinRetry)
	defer retry.Stop()
	for told := false; ; told = true {
		err := ask()
		if !slices.ContainsFunc(transientJoinErrors, func(e error) bool { return errors.Is(err, e) }) {
			return err
		}
		if !told {
			s.conf.Logger.Info("waiting to join", "server", s.conf.Name, "error", err)
		}
		select {
		case <-retry.C:
		case <-ctx.Done():
			return fmt.Errorf("%w: %w; start the servers that do not answer, or wait for another server to finish joining, and try again", ctx.Err(), err)
		}
	}
}

// launchJoined launches etcd, and retries while a peer rejects it for a transient reason. A new cluster rejects all joining servers until
// it has agreed on its cluster version, which can take 4 s. A peer may also not have applied the latest membership change yet.
func (s *Server) launchJoined(ctx context.Context, conf *embed.Config) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	for told := false; ; told = true {
		err := s.launchWhenFree(ctx, conf)
		says := func(text string) bool { return err != nil && strings.Contains(err.Error(), text) } // etcd has no sentinels for these
		if !says("incompatible with current running cluster") && !says("error validating peerURLs") {
			return err
		}
		if !told {
			s.conf.Logger.Info("waiting to join", "server", s.conf.Name, "error", err)
		}
		if !retry.Sleep(ctx, versionRetry) {
			return fmt.Errorf("%w: %w; check that the other servers are running, and that their etcd version is not newer than this server's", ctx.Err(), err)
		}
	}
}

func names(members []*pb.Member) string {
	var all []string
	for _, m := range members {
		all = append(all, m.Name)
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

// promote makes this server a full member as soon as it has caught up. It does nothing if the server is not a learner.
func (s *Server) promote(ctx context.Context) error {
	retry := time.NewTicker(s.conf.ElectionTimeout / 10)
	defer retry.Stop()
	for s.raft().IsLearner() {
		_, err := s.raft().PromoteMember(ctx, uint64(s.raft().MemberID()))
		switch {
		case err == nil, errors.Is(err, etcderrors.ErrLearnerNotReady), errors.Is(err, rpctypes.ErrMemberLearnerNotReady):
		case ctx.Err() != nil:
			return fmt.Errorf("server %q has not caught up with the cluster yet: %w", s.conf.Name, ctx.Err())
		default:
			s.conf.Logger.Info("not a full member yet", "server", s.conf.Name, "error", err)
		}
		select {
		case <-retry.C:
		case <-ctx.Done():
			return fmt.Errorf("server %q has not caught up with the cluster yet: %w", s.conf.Name, ctx.Err())
		case <-s.ctx.Done():
			return context.Cause(s.ctx)
		}
	}
	return nil
}
