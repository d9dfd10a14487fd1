package shard

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/panics"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/late"
)

// Delays before the work function is called again in the same term.
const (
	afterReturn     = time.Second
	afterFailureMin = 100 * time.Millisecond
	afterFailureMax = time.Minute
)

// supervise calls the work function repeatedly until the term ends, and returns when the last call has returned. f is the shard's failure
// record at the start of the term. It returns true if it ended the term itself, so that another member can try a failing shard.
func (h *holder) supervise(t *Term, f failure) (gaveUp bool) {
	set := func(now failure) {
		f = now
		h.queueEvent(t, func() { h.queueReport(t, now) })
	}
	if f.Setbacks > 0 && h.inheritsBackOff(f) {
		retry.Sleep(t.ctx, f.pause())
	}
	for tries := 0; t.Held(); {
		began := time.Now()
		early, err := h.call(t, f, func(rest failure) { tries = 0; set(rest) })
		failed := err != nil && h.reportFailure(t, err, early)
		switch {
		case t.hung.Load(): // call has recorded the failure
			return true
		case !early && !t.resigned.Load(): // the call was stopped by the term's end, so it is neither a success nor a failure
		case failed:
			set(f.after(err, h.m.ID(), time.Since(began)))
			tries++
			if h.mayMove(t, f, tries) {
				t.end(fmt.Errorf("%w, because it keeps failing here", ErrRebalanced))
				return true
			}
			retry.Sleep(t.ctx, f.pause())
		default:
			tries = 0
			if f.Failures > 0 || f.Streak.Failures > 0 {
				set(f.returned(t.resigned.Load() && h.opts.Slots == 0))
			}
			// Clear the record only after the delay, so that a Resign just after the return keeps the backoff.
			if retry.Sleep(t.ctx, retry.Below(afterReturn)) && t.Held() && f.Setbacks > 0 {
				set(failure{})
			}
		}
	}
	<-t.ctx.Done() // doesn't block for long: Held is false, so the context is ending
	cause := t.Cause()
	// Don't log an expired session here, because the tenure.Member already does.
	if errors.Is(cause, tenure.ErrLost) && !errors.Is(cause, tenure.ErrSessionExpired) {
		h.Warn("shard lost", "group", h.group, "shard", t.name, "token", t.token, "cause", cause)
	}
	return false
}

// inheritsBackOff reports whether a new term must wait out the backoff in f. With slots, each member runs its own job, so it doesn't wait
// because of other members' failures.
func (h *holder) inheritsBackOff(f failure) bool {
	if h.opts.Slots == 0 {
		return true
	}
	id := h.m.ID()
	return f.Member == "" || f.Member == id || slices.Contains(f.GaveUp, id)
}

// call calls the work function once. The result early says whether it returned before the term ended. Whenever the function has run long
// enough to clear the backoff or the failure streak in f, or hangs, the new record is passed to update. The work function runs on
// its own goroutine, because it may call runtime.Goexit.
func (h *holder) call(t *Term, f failure, update func(failure)) (early bool, err error) {
	began := time.Now()
	var nested late.Nested
	ctx, cancel := context.WithCancel(nested.Context(t.ctx))
	defer cancel()
	done := make(chan struct{})
	var running atomic.Pointer[late.Call]
	work := func() error {
		running.Store(late.Calling(h.work))
		defer running.Store(nil)
		return h.work(ctx, t)
	}
	go panics.Report[tenure.PanicError](work, h.PanicLog("group", h.group, "shard", t.name), func(result error) {
		early, err = t.ctx.Err() == nil, result
		close(done)
	})
	var proven, streakOver <-chan time.Time
	if f.Setbacks > 0 {
		proven = time.After(f.probation())
	}
	for ended := false; !ended; {
		select {
		case <-done:
			return early, err
		case <-proven:
			var rest failure
			if left := f.Streak.probation() - f.probation(); left > 0 {
				rest, streakOver = f.watched(), time.After(left)
			}
			update(rest)
		case <-streakOver:
			update(failure{})
		case <-t.ctx.Done():
			ended = true
		}
	}
	if t.hung.Load() { // record it now, because the function may never return
		h.warn("the function of a shard hangs", t.Cause(), "shard", t.name, "token", t.token)
		h.Failed(h.group, t.token, t.Cause())
		update(f.after(t.Cause(), h.m.ID(), time.Since(began)))
	}
	h.awaitStop(t, done, running.Load, &nested)
	return early, err
}

// awaitStop waits for the function of an ended term, which closes done when it returns. The function ends the process only if another
// member is about to get the shard, or if it is known to hang. While this member keeps the shard, nothing overlaps, and its other shards go
// on working.
func (h *holder) awaitStop(t *Term, done <-chan struct{}, running func() *late.Call, nested *late.Nested) {
	w, since, unstuck := h.Late, time.Now(), func() {}
	w.Term, w.Done, w.Running, w.Nested, w.Drain = t, done, running, nested, h.opts.DrainTimeout
	w.Args = []any{"group", h.group, "shard", t.name, "token", t.token}
	w.Hangs, w.ExitIfHung = t.hangs.C(), w.Exit > 0
	w.Overran = func() {
		unstuck = h.stuck.Add(t.name, since)
		h.Overran(h.group, t.token, h.opts.DrainTimeout)
		h.warn("a shard's function is still running after its drain timeout",
			fmt.Errorf("shard %q: %w: the function is still running %v after its term ended, and keeps the shard until its holder is deposed; "+
				"make it return, or stop the process", t.name, tenure.ErrDrainTimeout, h.opts.DrainTimeout), "shard", t.name, "token", t.token)
	}
	w.Await()
	unstuck()
}

// reportFailure reports an error of the function. It returns false if the error only says that the term has ended.
func (r *runner) reportFailure(t *Term, err error, early bool) bool {
	if !early && (errors.Is(err, t.ctx.Err()) || errors.Is(err, t.Cause())) {
		return false
	}
	err = fmt.Errorf("shard %q: %w", t.name, err)
	r.Failed(r.group, t.token, err)
	r.warn("the function of a shard failed", err, "shard", t.name, "token", t.token)
	return true
}
