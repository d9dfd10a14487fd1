package etcdstore

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"github.com/tenure-go/tenure/internal/testenv"
)

// grantFirst is a server that reports its version only after it has been asked for a lease.
type grantFirst struct {
	fake
	answer func(ctx context.Context, g *grantFirst, n int32) error // decides the result of the nth grant
	grants atomic.Int32
	asked  [2]chan struct{} // closed when the first and the second grant arrive
}

func (g *grantFirst) Status(ctx context.Context, _ *pb.StatusRequest) (*pb.StatusResponse, error) {
	return &pb.StatusResponse{Version: "3.7.3"}, closedOrDone(ctx, g.asked[0])
}

func (g *grantFirst) LeaseGrant(ctx context.Context, _ *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	n := g.grants.Add(1)
	close(g.asked[n-1])
	return &pb.LeaseGrantResponse{ID: 7, TTL: 5, Header: &pb.ResponseHeader{RaftTerm: 9}}, g.answer(ctx, g, n)
}

func closedOrDone(ctx context.Context, c <-chan struct{}) error {
	select {
	case <-c:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func TestOpenAsksForVersionAndMinTTLConcurrently(t *testing.T) {
	t.Parallel()
	for name, answer := range map[string]func(context.Context, *grantFirst, int32) error{
		"the first grant succeeds": func(context.Context, *grantFirst, int32) error { return nil },
		"the first grant fails": func(_ context.Context, _ *grantFirst, n int32) error {
			return map[int32]error{1: rpctypes.ErrGRPCNoLeader}[n]
		},
		"the first grant hangs": func(ctx context.Context, _ *grantFirst, n int32) error {
			if n == 1 {
				return closedOrDone(ctx, nil)
			}
			return nil
		},
		"the first grant is slow, and the second hangs": func(ctx context.Context, g *grantFirst, n int32) error {
			if n == 1 {
				return closedOrDone(ctx, g.asked[1])
			}
			return closedOrDone(ctx, nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := &grantFirst{answer: answer, asked: [2]chan struct{}{make(chan struct{}), make(chan struct{})}}
			l, err := net.Listen("tcp", "127.0.0.1:0")
			testenv.Check(t, err)
			server := grpc.NewServer()
			pb.RegisterLeaseServer(server, g)
			pb.RegisterMaintenanceServer(server, g)
			var serving sync.WaitGroup
			serving.Go(func() { _ = server.Serve(l) }) // Open reports a failure
			t.Cleanup(func() { server.Stop(); serving.Wait() })
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			s, err := Open(ctx, Config{Endpoints: []string{l.Addr().String()}, DialTimeout: time.Hour})
			testenv.Check(t, err)
			testenv.CloseAtEnd(t, s)
			testenv.Check(t, ctx.Err()) // Open has not waited for a grant that hangs
			if _, term := s.term.begin(); s.Capabilities().MinTTL != 5*time.Second || term != 9 {
				t.Errorf("MinTTL is %v and the Raft term is %d, want 5s and 9", s.Capabilities().MinTTL, term)
			}
		})
	}
}
