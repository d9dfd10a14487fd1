package cluster

import (
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/inbox"
	"github.com/tenure-go/tenure/internal/concurrency/panics"
	"github.com/tenure-go/tenure/internal/election/late"
	"github.com/tenure-go/tenure/internal/election/warn"
)

// notes runs the Trace callbacks and writes the log lines, in order, on its own goroutine, so that a slow callback or log handler can't
// delay the node.
type notes struct {
	opts  Options
	queue *inbox.Inbox[func()]
	ended chan struct{}
	wg    sync.WaitGroup
}

func newNotes(opts Options) *notes {
	n := &notes{opts: opts, queue: inbox.New[func()](), ended: make(chan struct{})}
	n.wg.Go(func() { n.queue.Each(n.ended, n.call) })
	return n
}

func (n *notes) call(f func()) {
	if err := n.guarded(f); err != nil {
		n.panicked(err)
	}
}

// guarded calls a callback or the log handler. If that panics, it logs the stack, and returns the panic as an error.
func (n *notes) guarded(f func()) error {
	log := func(err error, stack []byte) { warn.Panic(n.opts.Logger, err, stack) }
	return panics.CatchAndLog[tenure.PanicError](func() error { f(); return nil }, log)
}

// panicLog returns a log that queues the stack of a routine's panic.
func (n *notes) panicLog(role Role) panics.Log {
	return func(err error, stack []byte) {
		n.queue.Put(func() { warn.Panic(n.opts.Logger, err, stack, "role", role) })
	}
}

// close runs the remaining callbacks, and returns when they are done.
func (n *notes) close() {
	close(n.ended)
	n.wg.Wait()
}

// panicked reports a panic in a callback or in the log handler. It tries both the log and Trace.Trouble, because either one may be what
// panicked.
func (n *notes) panicked(err error) {
	_ = n.guarded(func() { n.opts.Logger.Error("a callback panicked", "error", err) })
	if f := n.opts.Trace.Trouble; f != nil {
		_ = n.guarded(func() { f("callback", err) })
	}
}

func (n *notes) started() {
	n.queue.Put(func() { n.opts.Logger.Info("node started") })
}

func (n *notes) stopped(why error) {
	n.queue.Put(func() { n.opts.Logger.Info("node stopped", "cause", why) })
}

func (n *notes) role(role Role) {
	n.queue.Put(func() {
		n.opts.Logger.Info("role changed", "role", role)
		if f := n.opts.Trace.Role; f != nil {
			f(role)
		}
	})
}

func (n *notes) routine(info RoutineInfo) {
	n.queue.Put(func() {
		switch {
		case info.Err != nil:
			n.opts.Logger.Warn("the routine failed", "role", info.Role, "took", info.Took, "error", info.Err)
		case info.Over > 0:
			n.opts.Logger.Debug("the routine took longer than its tick", "role", info.Role, "took", info.Took)
		}
		if f := n.opts.Trace.Routine; f != nil {
			f(info)
		}
	})
}

func (n *notes) overrun(role Role, after time.Duration) {
	n.queue.Put(func() {
		n.opts.Logger.Warn("the routine is still running after its drain timeout", "role", role, "drain_timeout", after)
		if f := n.opts.Trace.Overrun; f != nil {
			f(role, after)
		}
	})
}

func (n *notes) returned(role Role) {
	n.queue.Put(func() { n.opts.Logger.Warn(late.Returned, "role", role) })
}

func (n *notes) lost(cause error) {
	n.queue.Put(func() {
		n.opts.Logger.Warn("the node may no longer be visible to other nodes", "cause", cause)
		if f := n.opts.Trace.Lost; f != nil {
			f(cause)
		}
	})
}

func (n *notes) rejoined(keys int) {
	n.queue.Put(func() {
		n.opts.Logger.Warn("the node is visible again", "keys", keys)
		if f := n.opts.Trace.Rejoined; f != nil {
			f(keys)
		}
	})
}

func (n *notes) tickDiffers(other Info) {
	n.queue.Put(func() {
		n.opts.Logger.Warn("another node has a different tick interval", "node", other.ID, "tick", other.Tick)
		if f := n.opts.Trace.TickDiffers; f != nil {
			f(other)
		}
	})
}

func (n *notes) trouble(request string, err error) {
	n.queue.Put(func() {
		n.opts.Logger.Debug("request failed", "request", request, "error", err)
		if f := n.opts.Trace.Trouble; f != nil {
			f(request, err)
		}
	})
}
