package pgstore

import (
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/internal/retry"
	"github.com/tenure-go/tenure/store"
)

// loginMemory is how long the store remembers a slow login.
const loginMemory = time.Minute

// logins has the state of the logins for calls. acquire.go has their rules.
type logins struct {
	running      []*login      // the oldest comes first
	failed       login         // the latest one whose error calls get
	began, ended time.Time     // the latest of each
	took         time.Duration // by the latest success, or by a longer one that was cancelled since
	fullUntil    time.Time
}

type login struct {
	began  time.Time
	cancel context.CancelFunc // never called after a success, because it would close the connection
	err    error
}

// cancel ends all logins.
func (ls *logins) cancel() {
	for _, l := range ls.running {
		l.cancel()
		ls.took, ls.ended = max(ls.took, time.Since(l.began)), time.Now()
	}
	ls.running = nil
}

// startLogin starts a login for a waiting call, if one is due. It returns an error if the call should give up.
func (p *pools) startLogin(ctx context.Context, arrived time.Time) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	g, ls, now := p.current, &p.logins, time.Now()
	if now.Sub(ls.ended) > loginMemory {
		ls.took = 0
	}
	patience := ls.took
	if deadline, bounded := ctx.Deadline(); bounded {
		patience = min(patience, deadline.Sub(arrived)/4)
	}
	switch {
	case p.ctx.Err() != nil:
		return store.ErrClosed
	case p.own.Stat().IdleConns() > 0:
		return nil
	case !ls.failed.began.Before(arrived):
		return ls.failed.err
	case g.urgent:
	case len(ls.running) > 0, g.busy > 0 && now.Before(ls.fullUntil):
		return nil
	case g.busy == 0, g.suspects > 0:
	case g.busy >= connections, now.Sub(arrived) < patience:
		return nil
	}
	if len(ls.running) > 1 {
		ls.running[1].cancel()
		ls.running = ls.running[:1]
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	l := &login{began: now, cancel: cancel}
	ls.running, ls.began, g.urgent = append(ls.running, l), now, false
	p.running.Go(func() { p.connect(ctx, l) })
	return nil
}

// connect runs a login. It passes the connection straight to the first call, because a hook of the pool may drop each released one.
func (p *pools) connect(ctx context.Context, l *login) {
	defer p.wake()
	pooled, err := withAccount(ctx, p.lender, func(ctx context.Context) (*pgxpool.Conn, error) {
		return p.own.Acquire(context.WithValue(context.WithoutCancel(ctx), loginContext{}, ctx)) // or the pool would keep a closed socket
	})
	lent, replaces := p.endLogin(ctx, l, pooled, err)
	if replaces {
		for _, old := range p.own.AcquireAllIdle(ctx) {
			p.lend(old).release() // closes it
		}
	}
	if lent.conn != nil {
		select {
		case p.fresh <- lent:
		default:
			lent.release()
		}
	} else if err == nil {
		hangUp(ctx, pooled.Conn()) // the pool drops it
		pooled.Release()
	}
}

// endLogin records the result of a login. It lends the connection, unless the login was cancelled.
func (p *pools) endLogin(ctx context.Context, l *login, pooled *pgxpool.Conn, err error) (lent loan, replaces bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	ls := &p.logins
	ls.running = slices.DeleteFunc(ls.running, func(other *login) bool { return other == l })
	switch {
	case err == nil && generationOf(pooled.Conn()) != nil: // an old connection has become idle first
		lent = p.lendLocked(pooled)
	case ctx.Err() != nil:
	case err == nil:
		ls.cancel()
		ls.took, ls.ended, p.current.urgent = time.Since(l.began), time.Now(), false
		replaces = p.current.suspects > 0
		if replaces {
			p.nextGeneration()
		}
		lent = p.lendLocked(pooled)
	case tooMany(err) && p.current.busy+int(p.own.Stat().IdleConns()) > 0:
		ls.fullUntil = time.Now().Add(retry.Around(fullPause))
	case p.limit.raisedSince(l.began): // the next one has more time
	default:
		ls.failed = login{began: l.began, err: err}
	}
	return lent, replaces
}
