package redisstore

import (
	"context"
	"net"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"
)

// withDedicatedClient calls the function use with a separate client for the same server, for blocking commands such as XREAD. That client
// has no read timeout, so only a command's context limits the wait. Its commands fail as soon as ctx ends.
func (m *master) withDedicatedClient(ctx context.Context, use func(*master) error) error {
	ctx, end := context.WithCancel(ctx)
	defer end()
	conf := m.conf
	conf.ReadTimeout, conf.MinIdleConns = -1, 0
	// Maintenance notifications cost a round trip, and don't work with blocking commands.
	conf.MaintNotificationsConfig = &maintnotifications.Config{Mode: maintnotifications.ModeDisabled}
	dialing, cancel := context.WithTimeout(ctx, quiet+2*m.dialTime+requestTime)
	defer cancel()
	own, err := dialIf(dialing, conf, m.nw, func(_ context.Context, own *master) error {
		own.AddHook(hangUp{ctx})
		return nil
	})
	if err != nil {
		return err
	}
	defer func() { _ = own.Close() }() // its socket may be closed already
	return use(own)
}

// hangUp is a hook that closes a client's sockets when ctx ends, because go-redis doesn't abort a request when its context is canceled.
// Closing the client would also abort it, but go-redis then logs a line if the reply has just arrived.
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
