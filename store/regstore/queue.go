package regstore

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

// Concurrent calls on a handle are batched so that they share requests. A handle has one queue for reads of the book, and one for changes.
// This differs from internal/concurrency/batch in two ways: a batch whose swap is refused picks up new calls and retries, and the timeout
// for a hung request scales with the write latency.
//
//	state       event                             next state
//	----------  --------------------------------  ----------------------------------------------
//	waiting     the active batch takes the call   in that batch
//	waiting     the caller gives up               gone, with no effect
//	in a batch  the batch gets its result         finished
//	in a batch  a hung swap is finally refused    waiting
//	in a batch  the caller gives up               gone; a request in flight may still take effect
//
// Invariants:
//
//   - A queue with waiting calls has an active batch, unless the store is closed.
//   - A request serves only calls that began before it was sent.
//   - A request is canceled only when all of its callers have given up, so one caller's timeout never fails another caller.
//   - A batch whose request hangs stops being the active batch, so that it doesn't block later calls.
//   - A heartbeat never waits for a batch of other calls, because that batch may be waiting for Retry-After.

// call is one caller's queued read or change of the book, the register that holds all of the store's keys.
type call struct {
	ctx     context.Context
	done    chan error // receives the result once
	request *request   // the request in flight for this call, or nil; guarded by Store.mu

	read cached // the result of a read

	edit    edit
	outcome error // result of the latest run of edit
	fresh   bool  // whether the batch has read the store's state since this call began
}

// request is an operation that several calls are waiting on: either a request to the server or a backoff delay.
type request struct {
	callers int // number of callers still waiting
	abort   func()
}

// queue collects calls while a batch is in progress. It is guarded by Store.mu.
type queue struct {
	store   *Store
	serve   func(*batch) // processes a batch, completing every call that it takes
	waiting []*call
	active  *batch
}

// batch is a group of calls that one goroutine processes together.
type batch struct {
	queue *queue
	calls []*call
	alone bool // the batch has a single call, which must not be merged with others
	// yields is set if the batch has taken its calls, and none is a heartbeat. It is guarded by Store.mu.
	yields bool
}

// do adds a call to the queue, and waits for its result.
func (q *queue) do(c *call) error {
	s := q.store
	if err := s.checkOpen(c.ctx); err != nil {
		return err
	}
	if retry.IsFinal(c.ctx) {
		s.finalCalls.Add(1)
		defer s.finalCalls.Add(-1)
	}
	c.done = make(chan error, 1)
	s.mu.Lock()
	q.waiting = append(q.waiting, c)
	if q.active != nil && q.active.yields && c.isHeartbeat() {
		q.active = nil
	}
	q.start()
	s.mu.Unlock()
	select {
	case err := <-c.done:
		return ownError(c.ctx, err)
	case <-c.ctx.Done():
	case <-s.ctx.Done():
	}
	if abort := q.leave(c); abort != nil {
		abort()
		return ownError(c.ctx, <-c.done) // the driver's error is more informative than ctx.Err()
	}
	return s.checkOpen(c.ctx)
}

// ownError adapts the error of a shared request for one caller. If the caller's ctx is done, the returned error matches ctx.Err().
func ownError(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	if expired(ctx) {
		<-ctx.Done() // the request's timer may have fired just before the caller's
	}
	if ended := ctx.Err(); ended != nil && !errors.Is(err, ended) {
		return ended
	}
	return err
}

func expired(ctx context.Context) bool {
	deadline, ok := ctx.Deadline()
	return ok && !time.Now().Before(deadline)
}

// leave removes a call whose caller has given up. If no other caller is waiting for the same request, leave returns the function that
// aborts that request.
func (q *queue) leave(c *call) (abort func()) {
	q.store.mu.Lock()
	defer q.store.mu.Unlock()
	q.waiting = slices.DeleteFunc(q.waiting, func(other *call) bool { return other == c })
	if c.request == nil {
		return nil
	}
	c.request.callers--
	if c.request.callers > 0 {
		return nil
	}
	return c.request.abort
}

// start starts a new batch if calls are waiting and no batch is active. The caller must hold Store.mu.
func (q *queue) start() {
	if q.active != nil || len(q.waiting) == 0 || q.store.ctx.Err() != nil {
		return
	}
	b := &batch{queue: q}
	q.active = b
	q.store.running.Go(func() {
		defer b.stepAside()
		q.serve(b)
	})
}

// length returns the number of waiting calls.
func (q *queue) length() int {
	q.store.mu.Lock()
	defer q.store.mu.Unlock()
	return len(q.waiting)
}

// stepAside gives up b's role as the active batch, so that a new batch can serve the waiting calls.
func (b *batch) stepAside() {
	q := b.queue
	q.store.mu.Lock()
	defer q.store.mu.Unlock()
	if q.active == b {
		q.active = nil
		q.start()
	}
}

// rejoin returns b's calls to the queue if b is no longer the active batch. Otherwise two batches of the same Store would keep racing each
// other.
func (b *batch) rejoin() {
	q := b.queue
	q.store.mu.Lock()
	defer q.store.mu.Unlock()
	if q.active == b || b.alone {
		return
	}
	b.dropAbandoned()
	for _, c := range b.calls {
		c.fresh = false
	}
	q.waiting, b.calls = append(b.calls, q.waiting...), nil
	q.start()
}

// refill takes the waiting calls, if the batch is the active one. It reports whether the batch has calls.
func (b *batch) refill() bool {
	q := b.queue
	q.store.mu.Lock()
	defer q.store.mu.Unlock()
	if q.active == b {
		b.calls, q.waiting = append(b.calls, q.waiting...), nil
	}
	b.dropAbandoned()
	b.yields = !slices.ContainsFunc(b.calls, (*call).isHeartbeat)
	return len(b.calls) > 0
}

func (b *batch) dropAbandoned() {
	b.calls = slices.DeleteFunc(b.calls, func(c *call) bool {
		err := b.queue.store.checkOpen(c.ctx)
		if err != nil {
			c.done <- err
		}
		return err != nil
	})
}

// finish completes all calls in b with err. If err is nil, each call gets its own outcome.
func (b *batch) finish(err error) {
	for _, c := range b.calls {
		if err != nil {
			c.outcome = err
		}
		c.done <- c.outcome
	}
	b.calls = nil
}

// send runs a request to the server. If the request hangs, a new batch takes over the queue.
func (b *batch) send(request func(context.Context) error) error {
	hangs := time.AfterFunc(b.queue.store.pace.hangTimeout(), b.stepAside)
	defer hangs.Stop()
	return b.share(request)
}

// share calls f with a context that ends when all callers have given up.
func (b *batch) share(f func(context.Context) error) error {
	s := b.queue.store
	s.mu.Lock()
	b.dropAbandoned()
	if len(b.calls) == 0 {
		s.mu.Unlock()
		return context.Canceled
	}
	ctx, cancel := longestContext(b.calls)
	defer cancel()
	b.attach(&request{callers: len(b.calls), abort: func() {
		if !expired(ctx) { // let an expired ctx time out: drivers reconnect after a timeout, but not after a cancellation
			cancel()
		}
	}})
	s.mu.Unlock()

	err := f(ctx)

	s.mu.Lock()
	defer s.mu.Unlock()
	b.attach(nil)
	return err
}

func (b *batch) attach(r *request) {
	for _, c := range b.calls {
		c.request = r
	}
}

// longestContext returns a context with the latest deadline of the calls.
func longestContext(calls []*call) (context.Context, context.CancelFunc) {
	if len(calls) == 1 {
		return context.WithCancel(calls[0].ctx)
	}
	values := context.WithoutCancel(calls[0].ctx)
	var latest time.Time
	for _, c := range calls {
		deadline, ok := c.ctx.Deadline()
		if !ok {
			return context.WithCancel(values)
		}
		if deadline.After(latest) {
			latest = deadline
		}
	}
	return context.WithDeadline(values, latest)
}
