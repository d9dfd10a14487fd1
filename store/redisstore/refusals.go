package redisstore

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/store"
)

// maxRefusalPause is the longest pause after a refused login.
const maxRefusalPause = time.Second

// refusalHook limits the logins at a server that refuses them. go-redis dials for every request that finds no open connection, and Redis
// handles TLS handshakes on the thread that serves all clients. Without a limit, a few members with an old password can stall the others.
//
// A store has one hook for each server. These rules hold:
//
//   - After a refused login, dials pause, and fail at once with the same error. Open connections are not affected.
//   - The pause is a quarter of the time for which logins have been refused, so a brief refusal hardly delays a heartbeat.
//   - Only the server's own refusal starts a pause, so a repeated error is never older than maxRefusalPause.
//   - A login with any other result ends the pause.
type refusalHook struct {
	mu    sync.Mutex
	err   error // the last login's refusal, or nil
	since time.Time
	until time.Time
}

// repeatedError wraps a refusal that did not come from the server this time.
type repeatedError struct{ error }

func (e repeatedError) Unwrap() error { return e.error }

// DialHook implements redis.Hook.
func (h *refusalHook) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		h.mu.Lock()
		err, until := h.err, h.until
		h.mu.Unlock()
		if err != nil && time.Now().Before(until) {
			return failedConn{fmt.Errorf("%w", repeatedError{err})}, nil // see complete
		}
		return next(ctx, network, address)
	}
}

// ProcessHook implements redis.Hook. go-redis logs in with HELLO. If the server rejects that, it tries AUTH, whose result then counts.
func (h *refusalHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		err := next(ctx, cmd)
		_, repeated := errors.AsType[repeatedError](err)
		if !repeated && (cmd.Name() == "auth" || cmd.Name() == "hello" && answerIn(err) == "") {
			h.noteLogin(err)
		}
		return err
	}
}

// ProcessPipelineHook implements redis.Hook.
func (*refusalHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (h *refusalHook) noteLogin(err error) {
	_, kind := kindOf(err)
	h.mu.Lock()
	defer h.mu.Unlock()
	if !errors.Is(kind, store.ErrDenied) {
		h.err = nil
		return
	}
	now := time.Now()
	if h.err == nil {
		h.since = now
	}
	h.err, h.until = err, now.Add(min(now.Sub(h.since)/4, maxRefusalPause))
}
