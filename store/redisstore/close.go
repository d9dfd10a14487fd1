package redisstore

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// closePatience is how long Close waits for in-flight requests.
const closePatience = 50 * time.Millisecond

// Close closes the client. It first waits briefly for abandoned requests to finish, because go-redis logs a line if a reply arrives while
// it is closing.
func (m *master) Close() error {
	m.requests.closed.Store(true)
	for end := time.Now().Add(closePatience); m.requests.open.Load() > 0 && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
	err := m.Client.Close()
	m.batches.Close()
	m.spare.Wait()
	if m.lingering != nil {
		m.lingering <- <-m.lingering // wait for the lingering request, if any; see linger.go
	}
	return err
}

// requests is a hook that counts the requests in flight, and rejects new ones once Close has started.
type requests struct {
	open   atomic.Int64
	closed atomic.Bool
}

func (r *requests) send(send func() error, cmds ...redis.Cmder) error {
	r.open.Add(1)
	defer r.open.Add(-1)
	if !r.closed.Load() {
		return send()
	}
	for _, cmd := range cmds {
		cmd.SetErr(redis.ErrClosed)
	}
	return redis.ErrClosed
}

// DialHook implements redis.Hook.
func (*requests) DialHook(next redis.DialHook) redis.DialHook { return next }

// ProcessHook implements redis.Hook.
func (r *requests) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		return r.send(func() error { return next(ctx, cmd) }, cmd)
	}
}

// ProcessPipelineHook implements redis.Hook.
func (r *requests) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		return r.send(func() error { return next(ctx, cmds) }, cmds...)
	}
}
