package redisstore

import (
	"context"
	"net"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"
)

// apart calls use with another client of the same server, for commands that block. Only their contexts limit them. They fail
// as soon as ctx ends.
func (m *master) apart(ctx context.Context, use func(*master) error) error {
	ctx, end := context.WithCancel(ctx)
	defer end()
	conf := m.conf
	conf.ReadTimeout, conf.MinIdleConns = -1, 0
	// Notifications of maintenance cost a round trip, and do not work with commands that block.
	conf.MaintNotificationsConfig = &maintnotifications.Config{Mode: maintnotifications.ModeDisabled}
	dialing, cancel := context.WithTimeout(ctx, quiet+2*m.dialTime+requestTime)
	defer cancel()
	own, err := dialIf(dialing, conf, m.names, func(_ context.Context, own *master) error {
		own.AddHook(hangUp{ctx})
		return nil
	})
	if err != nil {
		return err
	}
	defer func() { _ = own.Close() }() // its socket may be closed already
	return use(own)
}

// hangUp closes the sockets of a client when a context ends, because a request does not watch its context. Closing the client
// would also end a request, but go-redis logs a line if the answer has just arrived.
type hangUp struct{ ctx context.Context }

// DialHook implements redis.Hook.
func (h hangUp) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := next(ctx, network, address)
		if err == nil {
			context.AfterFunc(h.ctx, func() { _ = conn.Close() })
		}
		return conn, err
	}
}

// ProcessHook implements redis.Hook.
func (hangUp) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

// ProcessPipelineHook implements redis.Hook.
func (hangUp) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}
