package redisstore

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/lookup"
)

// maxRefusalPause is the longest pause after a refused login.
const maxRefusalPause = time.Second

// loginLimiter limits the logins at a server that refuses them. go-redis dials for every request that finds no open connection, and Redis
// handles TLS handshakes on the thread that serves all clients. Without a limit, a few members with an old password can stall the others.
//
// A store has one limiter for each server. These rules hold:
//
//   - After a request has failed because of its login, dials pause, and fail at once with the same error. Open connections are not affected.
//   - The pause is a quarter of the time for which requests have failed that way, so a brief refusal hardly delays anything.
//   - Only the server's own refusal starts a pause, so a repeated error is never older than maxRefusalPause.
//   - A request with any other result ends the pause. So does the heartbeat of a leader whose term is about to end.
type loginLimiter struct {
	mu    sync.Mutex
	err   error // the last request's refusal, or nil
	since time.Time
	until time.Time
}

// repeatedError wraps a refusal that did not come from the server this time.
type repeatedError struct{ error }

func (e repeatedError) Unwrap() error { return e.error }

// limit wraps a dialer that complete has installed.
func (l *loginLimiter) limit(dial lookup.DialFunc) lookup.DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		l.mu.Lock()
		err, until := l.err, l.until
		l.mu.Unlock()
		if err != nil && time.Now().Before(until) {
			return failedConn{fmt.Errorf("%w", repeatedError{err})}, nil // see complete
		}
		return dial(ctx, network, address)
	}
}

// record notes the result of a request.
func (l *loginLimiter) record(err error) {
	if _, repeated := errors.AsType[repeatedError](err); repeated {
		return
	}
	refused := err != nil && refusesLogin(err)
	l.mu.Lock()
	defer l.mu.Unlock()
	if !refused {
		l.err = nil
		return
	}
	now := time.Now()
	if l.err == nil {
		l.since = now
	}
	l.err, l.until = err, now.Add(min(now.Sub(l.since)/4, maxRefusalPause))
}

// resume ends the current pause.
func (l *loginLimiter) resume() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.until = time.Time{}
}

// refusesLogin reports whether err is the refusal of a password or a certificate. NOAUTH and NOPERM are not: they come from a connection that
// stays open, and a new one might work.
func refusesLogin(err error) bool {
	_, kind := kindOf(err)
	return errors.Is(kind, store.ErrDenied) && !answered(err, noLogin) && !answered(err, noPermission)
}
