//go:build unix

package redisstore

import (
	"context"
	"net"
	"sync/atomic"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestASlowLoginOpensASpareConnection(t *testing.T) {
	t.Parallel()
	var dials atomic.Int64
	second := make(chan struct{})
	conf := redis.Options{Addr: server(t).Addr(), DialTimeout: testenv.Patience}
	conf.Dialer = func(ctx context.Context, network, address string) (net.Conn, error) {
		if dials.Add(1) == 2 {
			close(second)
		}
		select {
		case <-second:
		case <-ctx.Done():
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	m, err := dial(allowingSpare(t.Context()), conf, new(network))
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, m)
	m.spare.Wait()
	if idle := m.PoolStats().IdleConns; idle != 2 {
		t.Errorf("the client has %d connections, want 2", idle)
	}
}
