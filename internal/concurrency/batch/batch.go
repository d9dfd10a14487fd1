// Package batch combines concurrent requests, so that many callers share one round trip to the store. Requests that arrive while another is
// in flight are collected in a batch, and sent together. A batch has these states:
//
//	state  event                                               next state
//	-----  --------------------------------------------------  ----------
//	open   a request joins                                     open
//	open   the previous batch is done, or is overdue           ready
//	ready  a request joins                                     ready
//	ready  a slot is free; see Queue.Slots                     sent
//	sent   Send returns                                        done
//
// Invariants:
//
//   - If nothing is in flight, a request is sent immediately, on its caller's goroutine. The exception is a short wait just after a slow
//     answer to several callers; see pace.
//   - A request never joins a batch that was already sent, so it cannot take effect before Do was called.
//   - Do returns when its caller's context ends, without canceling the other requests in the batch. The context passed to Send is canceled
//     only when all callers have stopped waiting.
//   - A queued request is dropped if its context ends before the batch is sent.
//   - A batch of queued requests holds a slot while it is in flight.
package batch

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

// Queue forms batches of requests. Set its fields before the first call. It is safe for concurrent use.
type Queue[Request, Reply any] struct {
	// Send sends a batch. It returns one reply per request, in order, or an error that applies to all of them.
	Send func(context.Context, []Request) ([]Reply, error)
	// Size returns the fraction of a batch that a request fills, where 1 is a full batch. A larger request is sent alone.
	Size func(Request) float64
	// Queued, if not nil, is called when a request has to wait in a batch. The end function is later called with the request's error.
	Queued func(context.Context) (end func(error))
	// Slots, if not nil, is a semaphore that limits the batches in flight. The owner of the queue may also use it for other requests.
	Slots chan struct{}

	mu      sync.Mutex
	last    *batch[Request, Reply] // the newest batch; nil once that batch is done
	closed  bool
	pace    pace
	senders sync.WaitGroup
}

type batch[Request, Reply any] struct {
	ctx     context.Context // canceled when all callers have stopped waiting
	cancel  context.CancelFunc
	patient context.Context // canceled when the batch should stop waiting for more requests
	hurry   context.CancelFunc
	done    chan struct{}
	err     error // valid when done is closed

	// The fields below are guarded by Queue.mu.
	calls   []*call[Request, Reply]
	size    float64
	waiting int
	open    bool
}

type call[Request, Reply any] struct {
	ctx     context.Context
	request Request
	reply   Reply // valid when the batch is done
}

// Do sends a request and returns its reply. If Do fails because ctx ended, the request may still take effect. Send may also still be
// reading it, so the caller must not modify it.
func (q *Queue[Request, Reply]) Do(ctx context.Context, request Request) (reply Reply, err error) {
	c, size := &call[Request, Reply]{ctx: ctx, request: request}, q.Size(request)
	q.mu.Lock()
	if q.last == nil && q.pace.gather() <= 0 || q.closed {
		b := &batch[Request, Reply]{done: make(chan struct{})}
		q.last = b
		q.mu.Unlock()
		defer q.finish(b)
		err = q.send(ctx, c)
		return c.reply, err
	}
	if q.last == nil || !q.last.open || q.last.size+size > 1 {
		q.open()
	}
	b := q.last
	b.calls, b.size, b.waiting = append(b.calls, c), b.size+size, b.waiting+1
	if b.size+size > 1 || q.pace.isUrgent(ctx) {
		b.hurry()
	}
	q.mu.Unlock()
	defer q.leave(b)
	if q.Queued != nil {
		end := q.Queued(ctx)
		defer func() { end(err) }()
	}
	select {
	case <-b.done:
	case <-ctx.Done():
	}
	if err := ctx.Err(); err != nil { // check first: the batch skips requests whose context has ended
		return reply, err
	}
	return c.reply, b.err
}

// open starts a new batch, which is sent when the previous one is done or overdue. q.mu must be held.
func (q *Queue[Request, Reply]) open() {
	before, b := q.last, &batch[Request, Reply]{done: make(chan struct{}), open: true}
	b.ctx, b.cancel = context.WithCancel(context.Background())
	b.patient, b.hurry = context.WithCancel(b.ctx)
	if before != nil && before.open {
		before.hurry()
	}
	q.last = b
	patience := q.pace.patience()
	q.senders.Go(func() {
		defer q.finish(b)
		if before != nil {
			b.await(before, patience)
		}
		q.mu.Lock()
		gather := q.pace.gather()
		q.mu.Unlock()
		if gather > 0 {
			retry.Sleep(b.patient, gather)
		}
		if q.Slots != nil {
			select {
			case q.Slots <- struct{}{}:
				defer func() { <-q.Slots }()
			case <-b.ctx.Done():
				return
			}
		}
		q.mu.Lock()
		b.open = false
		q.mu.Unlock()
		calls := slices.DeleteFunc(b.calls, func(c *call[Request, Reply]) bool { return c.ctx.Err() != nil })
		if len(calls) == 0 {
			return
		}
		ctx, cancel := withLatestDeadline(b.ctx, calls)
		defer cancel()
		b.err = q.send(ctx, calls...)
	})
}

// await returns when the previous batch is done or overdue. It waits longer than MaxWait only if b is not full, and its callers have time.
func (b *batch[Request, Reply]) await(before *batch[Request, Reply], patience time.Duration) {
	select {
	case <-before.done:
		return
	case <-time.After(MaxWait):
	}
	select {
	case <-before.done:
	case <-b.patient.Done():
	case <-time.After(patience - MaxWait):
	}
}

// withLatestDeadline returns a context with the latest deadline of the calls. If any call has no deadline, neither does the context.
func withLatestDeadline[Request, Reply any](ctx context.Context, calls []*call[Request, Reply]) (context.Context, context.CancelFunc) {
	var latest time.Time
	for _, c := range calls {
		if deadline, bounded := c.ctx.Deadline(); !bounded {
			return context.WithCancel(ctx)
		} else if deadline.After(latest) {
			latest = deadline
		}
	}
	return context.WithDeadline(ctx, latest)
}

func (q *Queue[Request, Reply]) send(ctx context.Context, calls ...*call[Request, Reply]) error {
	requests := make([]Request, len(calls))
	for i, c := range calls {
		requests[i] = c.request
	}
	sent := time.Now()
	replies, err := q.Send(ctx, requests)
	if err != nil {
		return err
	}
	q.mu.Lock()
	q.pace.answered(sent, len(calls) > 1 || q.last != nil && q.last.open)
	q.mu.Unlock()
	for i, c := range calls {
		c.reply = replies[i]
	}
	return nil
}

func (q *Queue[Request, Reply]) leave(b *batch[Request, Reply]) {
	q.mu.Lock()
	defer q.mu.Unlock()
	b.waiting--
	if b.waiting == 0 {
		b.open = false
		b.cancel()
	}
}

func (q *Queue[Request, Reply]) finish(b *batch[Request, Reply]) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.last == b {
		q.last = nil
	}
	close(b.done)
}

// Close waits for the pending batches. Later requests are sent immediately, without batching.
func (q *Queue[Request, Reply]) Close() {
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()
	q.senders.Wait()
}
