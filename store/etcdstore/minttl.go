package etcdstore

import (
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

// etcd does not report its minimum TTL, so Open requests a lease of 1 s, which etcd rounds up. The lease is left to expire. To save a round
// trip, an "early grant" is sent while Open still asks for the versions. It goes to the first server that accepts the connection, which may
// be a learner or be cut off from its cluster. So it can only make Open succeed sooner, and never makes it fail:
//
//	once the versions are checked, the early grant   Open
//	has succeeded                                    uses its reply
//	has failed                                       sends an ordinary grant, and returns that one's error
//	has no reply after earlyGrantWait                does the same, but stops waiting if the early grant succeeds first

// earlyGrantWait is enough for a healthy cluster to commit a grant, so that Open usually causes only one write.
const earlyGrantWait = 100 * time.Millisecond

type earlyGrant struct {
	cancel context.CancelFunc
	ended  context.Context // done when the request has returned
	reply  *pb.LeaseGrantResponse
}

// startEarlyGrant sends the request in the background. The caller must call stop.
func startEarlyGrant(ctx context.Context, client *clientv3.Client) *earlyGrant {
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	ended, end := context.WithCancel(context.Background())
	g := &earlyGrant{cancel: cancel, ended: ended}
	go func() {
		defer end()
		// The error doesn't matter, because an ordinary grant follows.
		g.reply, _ = pb.NewLeaseClient(client.ActiveConnection()).LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 1}, grpc.WaitForReady(true), noRetry(cancel))
	}()
	return g
}

func (g *earlyGrant) stop() {
	g.cancel()
	<-g.ended.Done()
}

func (g *earlyGrant) succeeded() bool { return g != nil && g.ended.Err() != nil && g.reply != nil }

// learnMinTTL sets s.minTTL. early may be nil.
func (s *Store) learnMinTTL(ctx context.Context, early *earlyGrant) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if early != nil {
		retry.Sleep(early.ended, earlyGrantWait)
		defer context.AfterFunc(early.ended, func() {
			if early.succeeded() {
				cancel()
			}
		})()
	}
	if !early.succeeded() {
		if shortest, err := (etcd{s}).Grant(ctx, time.Second); !early.succeeded() {
			s.minTTL = shortest.TTL
			return err
		}
	}
	s.minTTL = duration(early.reply.GetTTL())
	request, _ := s.term.begin()
	s.term.answered(request, early.reply.GetHeader()) // without the Raft term, the first lease would need a witness
	return nil
}
