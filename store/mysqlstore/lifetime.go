package mysqlstore

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/tenure-go/tenure/store/internal/handle"
)

// The pool applies the lifetimes of a program's DB itself. Package sql would close a connection before there is a new one, and a full
// server may refuse that one.

// replaceIfOld replaces the connections if c has reached its lifetime.
func (p *pool) replaceIfOld(ctx context.Context, c *conn) {
	if total, _ := handle.Lifetimes(p.program); total > 0 && time.Since(c.began) >= total {
		p.replace(ctx, c, max(reloginPause, min(total, backoffTime)))
	}
}

// replace starts the login of a new generation, at most once in a pause. c and the other connections serve until it succeeds.
func (p *pool) replace(ctx context.Context, c *conn, pause time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	underWay := slices.ContainsFunc(p.conns, func(other *conn) bool { return other.state == loggingIn })
	if !underWay && slices.Contains(p.conns, c) && time.Since(p.replaced) >= pause {
		p.current, p.replaced = p.current+1, time.Now()
		p.startLogin(ctx)
	}
}

// idleTime returns how long a connection may stay unused, or 0. Members and watchers poll, so their connections never reach it.
func (p *pool) idleTime() time.Duration {
	total, idle := handle.Lifetimes(p.program)
	if shorter := min(cmp.Or(total, idle), cmp.Or(idle, total)); shorter > 0 {
		return max(shorter, requestTime)
	}
	return 0
}

// closeIfUnused closes c if it is not used within a limit. 0 means never. It is called under mu.
func (p *pool) closeIfUnused(c *conn, limit time.Duration) {
	if c.unused != nil {
		c.unused.Stop()
		c.unused = nil
	}
	if limit == 0 {
		return
	}
	var timer *time.Timer
	timer = time.AfterFunc(limit, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if c.unused == timer && c.state == idle && slices.Contains(p.conns, c) {
			c.state = pending
			p.running.Go(func() { p.put(c, false) })
		}
	})
	c.unused = timer
}
