package etcdstore

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/store"
)

func TestAProgramsClientLogsLittleAndReturnsSoonAfterAnOutage(t *testing.T) {
	t.Parallel()
	opts := etcdtest.Options{Members: 1}
	proxy, err := testenv.NewProxy(configOf(t, etcdtest.New(t, opts), opts).Endpoints[0])
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, proxy)
	var sent atomic.Int64 // the client logs each of these requests that fails
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{proxy.Addr}, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{
		grpc.WithConnectParams(grpc.ConnectParams{ // as after a long outage
			Backoff: backoff.Config{BaseDelay: time.Hour, MaxDelay: time.Hour}, MinConnectTimeout: testenv.Patience,
		}),
		grpc.WithChainUnaryInterceptor(func(ctx context.Context, method string, req, res any, c *grpc.ClientConn, send grpc.UnaryInvoker, o ...grpc.CallOption) error {
			if strings.HasSuffix(method, "/Txn") {
				sent.Add(1)
			}
			return send(ctx, method, req, res, c, o...)
		}),
	}})
	testenv.Check(t, err)
	defer client.Close()
	s, err := New(t.Context(), client, "")
	testenv.Check(t, err)
	defer s.Close()
	list := func(limit time.Duration) error {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		_, err := etcd{s}.List(ctx, store.Keys("k"))
		return err
	}

	accept := proxy.Refuse()
	explained := func() bool {
		err := list(20 * time.Millisecond)
		return errors.Is(err, context.DeadlineExceeded) && strings.Contains(err.Error(), "etcd: list: ")
	}
	testenv.Eventually(t, "an error with the reason", explained)
	before := sent.Load()
	for range 10 {
		testenv.Eventually(t, "a later error with the reason", explained) // on a busy machine, a context can end before its call begins
	}
	if n := sent.Load() - before; n > 1 {
		t.Errorf("the client got %d of 10 requests without a connection", n)
	}
	accept()
	testenv.Check(t, list(testenv.Patience))
}
