package etcdstore

import (
	"errors"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
)

// The client uses its endpoints in turn. So without special care half of the requests would go to
// the learner, which refuses them.
func TestALearnerAmongTheEndpointsRefusesNothing(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	for name, server := range map[string]string{"newest": "", "oldest": etcdtest.Oldest} {
		t.Run(name, func(t *testing.T) {
			testenv.Representative(t, server == "")
			t.Parallel()
			opts := etcdtest.Options{Server: server}
			c := etcdtest.New(t, opts)
			learner, err := c.AddLearner(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			learner.Kill()
			s := opened(t, configOf(t, c, opts)) // before it can know the learner
			lease, err := s.Grant(t.Context(), time.Hour)
			if err != nil {
				t.Fatal(err)
			}
			all := func(when string) {
				t.Helper()
				for range 10 {
					rev := put(t, s, "a", when, lease.ID)
					if l, err := s.List(t.Context(), store.Keys("a")); err != nil || l.Entry("a").Modified != rev {
						t.Errorf("%s: List: %+v, %v", when, l, err)
					}
					if _, err := s.Renew(t.Context(), lease.ID); err != nil {
						t.Errorf("%s: Renew: %v", when, err)
					}
					watch(t, s, "", rev-1).event(t)
				}
			}
			all("alone")
			if err := learner.Start(); err != nil {
				t.Fatal(err)
			}
			if err := c.Await(t.Context(), learner); err != nil {
				t.Fatal(err)
			}
			// gRPC connects to the learner at a time of its own choice. From then on the learner gets
			// requests.
			testenv.Eventually(t, "a learner refuses a request", func() bool { return errors.Is(rpctypes.Error(renewOnce(t, s, lease.ID)), errLearner) })
			all("beside a learner")
			if err := c.Promote(t.Context(), learner); err != nil {
				t.Fatal(err)
			}
			all("it was promoted")
		})
	}
}

// renewOnce renews a lease at the endpoint whose turn it is.
func renewOnce(t *testing.T, s *Store, id store.LeaseID) error {
	stream, err := s.conns.keepAlive(t.Context())
	if err != nil {
		return err
	}
	_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: int64(id)}) // if it fails, Recv returns the reason
	_, err = stream.Recv()
	_ = stream.CloseSend()
	return err
}
