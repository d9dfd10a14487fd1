package etcdstore

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

func TestOpenTriesAgainWithLongerLimits(t *testing.T) {
	t.Parallel()
	conf := named(t, plain.config(t))
	conf.DialTimeout = 0 // the default
	quick := conf.lookup
	conf.lookup = func(ctx context.Context, host string) ([]string, error) {
		if deadline, _ := ctx.Deadline(); time.Until(deadline) <= attemptTimeout {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		return quick(ctx, host)
	}
	opened(t, conf)
}

func TestAConnectionOutlastsAStallWhileNewOnesFail(t *testing.T) {
	t.Parallel()
	gateway, conf := door(t, plain.config(t))
	s := opened(t, conf)
	read := func(ctx context.Context) error { return second(s.List(ctx, store.Keys("k"))) }
	testenv.Check(t, operatetest.OutlastsStall(t.Context(), gateway, read, 300*time.Millisecond, 300*time.Millisecond, 300*time.Millisecond))
}

// On a slow link, a new connection or a probe costs round trips that a leader's heartbeat doesn't have.
func TestLateAnswerRestoresRetiredConnection(t *testing.T) {
	t.Parallel()
	gateway, conf := door(t, plain.config(t))
	s := opened(t, conf)
	old := s.conns.peek()
	gateway.Retarget("")
	gateway.Cut()
	answered := make(chan error)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	go func() { answered <- second(s.txn(ctx, "read", &pb.TxnRequest{})) }()
	testenv.Eventually(t, "the read is in flight", func() bool {
		s.conns.mu.Lock()
		defer s.conns.mu.Unlock()
		return s.conns.users[old] > 1
	})
	time.Sleep(redialAfter) // only a slow answer counts
	s.conns.retire(s.ctx)
	gateway.Heal()
	testenv.Check(t, <-answered)
	if s.conns.peek() != old {
		t.Error("later requests wait for a new connection, although the old one has answered")
	}
}

func TestADeadlineDuringTheSecondAttemptKeepsTheFirstError(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), defaultDialTimeout+slowDialTimeout-time.Second)
	defer cancel()
	if _, err := Open(ctx, Config{Endpoints: []string{deaf(t)}}); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("got %v", err)
	}
}

func TestOpenConnectsWhileItAsksForTheVersions(t *testing.T) {
	t.Parallel()
	conf := named(t, Config{Endpoints: []string{"http://" + (&fake{version: "3.7.3"}).serve(t)}, DialTimeout: patience})
	var waiting atomic.Int32
	both, meet := context.WithCancel(t.Context())
	defer meet()
	quick := conf.lookup
	conf.lookup = func(ctx context.Context, host string) ([]string, error) { // it answers only after two dials have run together
		defer waiting.Add(-1)
		if waiting.Add(1) == 2 {
			meet()
		}
		select {
		case <-both.Done():
			return quick(ctx, host)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	s, err := Open(t.Context(), conf)
	testenv.Check(t, err)
	testenv.Check(t, s.Close())
}
