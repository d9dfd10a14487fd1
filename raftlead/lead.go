package raftlead

import (
	"context"
	"errors"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/panics"
	"github.com/tenure-go/tenure/internal/election/warn"
)

// Lead calls work whenever this server becomes the leader and has applied a barrier; see Campaign. work's context is canceled when the term
// ends, and its Term is a *Leadership.
//
// If work returns on its own, or because ctx ended or Resign was called, Lead transfers the leadership, as Resign does, and returns work's
// error. A panic in work is returned as a *tenure.PanicError. If the term was lost or ended by TransferTo, Lead waits for work to return
// and then campaigns again. Calls to work never overlap.
//
// Raft may elect any voter, and no work gets done if it elects one that is not campaigning. So call Lead on every voter for as long as its
// raft runs, and call it again after work fails.
//
// The caller does not need its own backoff. If work returns or resigns less than Options.Lease after it started, the next call to Lead
// first waits out the rest of that time. Otherwise work that fails on every server would cause hundreds of elections per second.
//
// Errors: those of work and of Campaign, and [ErrNotTransferred] joined with work's error.
func (e *Elector) Lead(ctx context.Context, work func(context.Context, tenure.Term) error) error {
	if work == nil {
		return fail("lead", invalid("nil function; pass the function to call while this server leads"))
	}
	if err := e.enter(); err != nil {
		return fail("lead", err)
	}
	defer e.leave()
	e.awaitCooldown(ctx)
	for {
		l, err := e.await(ctx, true, func() {})
		if err != nil {
			return fail("lead", errors.Join(err, e.decline(ctx)))
		}
		began := time.Now()
		again, err := l.lead(ctx, work)
		if again {
			continue
		}
		if ctx.Err() == nil {
			e.cooldownUntil = began.Add(e.lease())
		}
		return err
	}
}

// awaitCooldown delays the next campaign after a very short term. The delay does not grow exponentially, because raft may elect this server
// during the wait. No server works in that case, not even one on which the work would succeed.
func (e *Elector) awaitCooldown(ctx context.Context) {
	select {
	case <-time.After(time.Until(e.cooldownUntil)):
	case <-ctx.Done():
	case <-e.closed:
	}
}

// decline transfers the raft leadership if ctx has ended while this server is the raft leader without a term.
func (e *Elector) decline(ctx context.Context) error {
	at := e.watch.now.Load()
	if ctx.Err() == nil || !at.Leading {
		return nil
	}
	return e.handOver(context.WithoutCancel(ctx), at, nil)
}

// lead runs the work function for one term. It returns true if Lead should campaign again, and otherwise the error for Lead to return.
func (l *Leadership) lead(ctx context.Context, work func(context.Context, tenure.Term) error) (again bool, err error) {
	stop := context.AfterFunc(ctx, func() { l.giveUp(context.Cause(ctx), nil) })
	defer stop()
	if l.Held() {
		result := make(chan error, 1)
		go call(l, work, result)
		err = l.outcome(result)
	}
	if l.Held() {
		l.giveUp(tenure.ErrResigned, nil)
	}
	<-l.settled // the term has ended, so this returns promptly
	cause := l.Cause()
	if l.lost && errors.Is(cause, ErrClosed) {
		return false, err
	}
	if l.lost || l.to != nil {
		if l.to != nil {
			_ = l.passOn(ctx) // if the transfer fails, Lead begins another term on this server
		}
		if err != nil && !errors.Is(err, context.Canceled) && !errors.Is(err, cause) {
			l.e.opts.Logger.Warn("the function failed", "server", l.e.id, "token", l.token, "error", err)
		}
		if ctx.Err() == nil {
			return true, nil
		}
		return false, errors.Join(err, l.e.decline(ctx))
	}
	if late := l.passOn(ctx); late != nil {
		err = errors.Join(err, fail("resign", late))
	}
	return false, err
}

// passOn transfers the leadership to another server, even if ctx has ended. It is bounded by TransferTimeout.
func (l *Leadership) passOn(ctx context.Context) error {
	err := l.handOver(context.WithoutCancel(ctx))
	if err != nil {
		l.e.opts.Logger.Warn("could not transfer the leadership", "server", l.e.id, "raft_term", l.at.Term, "error", err)
	}
	return err
}

// outcome waits for work's result, however long that takes. It logs a warning if work runs past DrainTimeout.
func (l *Leadership) outcome(result <-chan error) error {
	select {
	case err := <-result:
		return err
	case <-l.ctx.Done():
	}
	defer warn.IfLate(l.Cause(), l.e.opts.Logger.Warn, "server", l.e.id, "token", l.token)()
	overrun := time.NewTimer(l.e.opts.DrainTimeout)
	defer overrun.Stop()
	select {
	case err := <-result:
		return err
	case <-overrun.C:
	}
	l.e.opts.Logger.Warn("the function still runs after its drain time", "server", l.e.id, "raft_term", l.at.Term, "token", l.token)
	return <-result
}

// call runs work and sends its error on result, even if work panics or calls runtime.Goexit.
func call(l *Leadership, work func(context.Context, tenure.Term) error, result chan<- error) {
	log := func(err error, stack []byte) {
		warn.Panic(l.e.opts.Logger, err, stack, "server", l.e.id, "token", l.token)
	}
	panics.Report[tenure.PanicError](func() error { return work(l.ctx, l) }, log, func(err error) { result <- err })
}
