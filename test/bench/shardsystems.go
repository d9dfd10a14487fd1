package bench

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/shard"
)

// The defaults of franz-go.
const (
	kafkaHeartbeat = 3 * time.Second
	kafkaSession   = 45 * time.Second
)

// system is one way to spread shards.
type system struct {
	name, title string
	kind        storeenv.Kind // empty for Kafka
	ttl         time.Duration // of a session
	heartbeat   time.Duration // of Kafka, whose members learn of changes only by asking
}

// setting describes the group of one measurement.
type setting struct {
	shards  int
	settle  time.Duration // shard.Options.Settle
	alone   bool          // times count, so the group gets a server of its own
	counted bool          // requests and bytes count
}

// group returns a group without members.
func (b *bench) group(t *testing.T, sys system, set setting) *group {
	w := &watched{Store: &storeenv.Store{}}
	if sys.kind == "" {
		broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(int32(set.shards), topic))
		testenv.Check(t, err)
		t.Cleanup(broker.Close)
		w.addr = broker.ListenAddrs()[0]
	} else {
		if set.alone {
			w.Store = b.store(t, sys.kind)
		} else {
			w.Store = storeenv.Shared(t, sys.kind)
		}
		w.addr = addrOf(w.Store)
	}
	if set.counted {
		w.addr = metered(t, w.addr, &w.sent, &w.received)
	}
	g := newGroup(t, w, set.shards)
	g.prepare = func(addr string, s *sharer) func() error {
		if sys.kind == "" {
			return func() error { return g.consume(sys, addr, s) }
		}
		return g.prepareTenure(sys, set, addr, s)
	}
	return g
}

func (g *group) prepareTenure(sys system, set setting, addr string, s *sharer) (start func() error) {
	st := open(g.t, g.server.Store, addr)
	s.beat = make(chan struct{})
	trace := &tenure.Trace{Round: func(tenure.RoundInfo) {
		select {
		case s.beat <- struct{}{}:
		default:
		}
	}}
	work := func(ctx context.Context, t *shard.Term) error {
		g.got(s, t.Index())
		<-ctx.Done()
		g.lost(s, t.Index())
		return nil
	}
	return func() error {
		m, err := joinPatiently(g.t.Context(), st, tenure.Options{ID: s.id, TTL: sys.ttl, Trace: trace})
		if err != nil {
			return err
		}
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan error, 1)
		go func() { ended <- shard.Run(ctx, m, topic, shard.Options{Count: set.shards, Settle: set.settle}, work) }()
		s.leave = sync.OnceValue(func() error {
			cancel()
			err := <-ended
			if errors.Is(err, context.Canceled) {
				err = nil
			}
			return errors.Join(err, m.Close())
		})
		return nil
	}
}

// topic is the name of every group, and of Kafka's topic.
const topic = "orders"

// consume starts a member of a Kafka consumer group, with the default balancer: cooperative and sticky.
// It fetches no records, so only the group's own work counts.
func (g *group) consume(sys system, addr string, s *sharer) error {
	report := func(to func(*sharer, int)) func(context.Context, *kgo.Client, map[string][]int32) {
		return func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
			for _, p := range partitions[topic] {
				to(s, int(p))
			}
		}
	}
	opts := []kgo.Opt{
		kgo.SeedBrokers(addr), kgo.ConsumerGroup(topic), kgo.ConsumeTopics(topic),
		kgo.HeartbeatInterval(sys.heartbeat), kgo.SessionTimeout(sys.ttl),
		kgo.OnPartitionsAssigned(report(g.got)), kgo.OnPartitionsRevoked(report(g.lost)), kgo.OnPartitionsLost(report(g.lost)),
		kgo.Dialer(func(ctx context.Context, network, _ string) (net.Conn, error) { // the broker names its address, not the proxy's
			return new(net.Dialer).DialContext(ctx, network, addr)
		}),
	}
	client, err := kgo.NewClient(opts...)
	if err != nil {
		return err
	}
	client.PauseFetchTopics(topic)
	s.leave = sync.OnceValue(func() error { client.Close(); return nil })
	return nil
}
