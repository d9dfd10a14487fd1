// Package silence notices connections that have fallen silent: their packets are dropped, while new connections work. That
// happens when a firewall or a load balancer loses its state. The kernel takes minutes to notice it.
//
// A driver does not know the TTL, but the deadline of a call tells it how much time there is. A slow server looks like a silent
// connection, so the driver ends no call early. It sends the later calls over new connections.
//
//	event                                   old connections          watches
//	a call begins while another is overdue  are retired              go on
//	a call ends without an answer           are retired              begin again
//	an overdue call is answered             stay as they are         go on
//
// One call retires connections at most once, and never those that were opened after it began. While a slow server answers, a call that ends
// in less than its usual time says nothing about the connections.
//
// If that call is answered after all, the retirement was needless. After two of those within a minute the detector backs off: a call
// is overdue only after twice their time. Silence alone causes no backoff, because the next new connection may be the one that works.
package silence

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// A call is overdue after a quarter of its time, within these limits. So a heartbeat is overdue before the next one begins.
const (
	shortest = 100 * time.Millisecond
	longest  = 3 * time.Second
)

// Detector follows the calls of one client. It has no goroutine.
type Detector struct {
	retire func()

	mu       sync.Mutex
	calls    map[*call]struct{} // in flight, and begun since the last retirement
	took     [3]time.Duration   // of the latest answers
	heard    time.Time          // of the last one
	needless [2]sample          // the latest calls that have retired connections, and were then answered
	retiring chan struct{}      // closed when retire has returned; nil while it does not run
	losses   int
	lostAt   time.Time
	lost     context.Context // ends at the next loss
	lose     context.CancelFunc
}

type call struct {
	began, due time.Time
	retired    bool // it has caused a retirement
}

// sample is the duration of a call, and its end.
type sample struct {
	took time.Duration
	at   time.Time
}

// recent returns the duration, or 0 after a minute.
func (s sample) recent() time.Duration {
	if time.Since(s.at) >= time.Minute {
		return 0
	}
	return s.took
}

// New returns a detector. retire must make later calls use new connections, and leave the calls in flight alone.
func New(retire func()) *Detector {
	d := &Detector{retire: retire, calls: map[*call]struct{}{}}
	d.lost, d.lose = context.WithCancel(context.Background())
	return d
}

// Begin is called before a call that the server answers at once. The caller calls end when the call has returned, and before
// it cancels ctx.
func (d *Detector) Begin(ctx context.Context) (end func()) {
	attempt := d.BeginAttempt(ctx)
	return func() { attempt(true) }
}

// BeginAttempt is Begin for a call that can give up before ctx ends, as a login with a timeout of its own does. Its time must not
// count as that of a slow answer: later calls would be overdue too late.
func (d *Detector) BeginAttempt(ctx context.Context) (end func(answered bool)) {
	d.prepare(ctx)
	now, wait := time.Now(), longest
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, deadline.Sub(now)/4)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	usual := slices.Min(d.took[:]) // a new connection would make a slow network slower; one late answer says nothing
	usual = max(usual, min(d.needless[0].recent(), d.needless[1].recent()))
	c := &call{began: now, due: now.Add(max(wait, shortest, 2*usual))}
	d.calls[c] = struct{}{}
	return func(answered bool) { d.end(ctx, c, answered) }
}

// BeginWait is Begin for a call that waits for a change. It is overdue only at its deadline.
func (d *Detector) BeginWait(ctx context.Context) (end func()) {
	d.prepare(ctx)
	began := time.Now()
	return func() {
		if errors.Is(ctx.Err(), context.DeadlineExceeded) && time.Since(began) >= longest {
			d.Lost(began)
		}
	}
}

// prepare retires the connections if a call is overdue, or waits for another goroutine that does so.
func (d *Detector) prepare(ctx context.Context) {
	d.mu.Lock()
	now, overdue := time.Now(), false
	for c := range d.calls {
		if !overdue && d.retiring == nil && !now.Before(c.due) {
			overdue, c.retired = true, true
		}
	}
	retiring := d.retiring
	if overdue {
		d.retiring = make(chan struct{})
		clear(d.calls)
	}
	d.mu.Unlock()
	switch {
	case retiring != nil:
		select {
		case <-retiring:
		case <-ctx.Done():
		}
	case overdue:
		d.retire()
		d.mu.Lock()
		defer d.mu.Unlock()
		close(d.retiring)
		d.retiring = nil
	}
}

func (d *Detector) end(ctx context.Context, c *call, answered bool) {
	now := time.Now()
	took := now.Sub(c.began)
	deadline, bounded := ctx.Deadline()
	expired := bounded && !now.Before(deadline) // a socket may notice the deadline before ctx does
	d.mu.Lock()
	defer d.mu.Unlock()
	_, current := d.calls[c]
	delete(d.calls, c)
	switch {
	case answered && !expired && ctx.Err() == nil:
		d.took = [...]time.Duration{took, d.took[0], d.took[1]}
		d.heard = now
		if c.retired {
			d.needless = [...]sample{{took, now}, d.needless[0]}
		}
	case max(took, now.Sub(d.heard)) < slices.Min(d.took[:]): // the server is slow, and the call had too little time
	case expired && took >= shortest, !now.Before(c.due):
		d.loss(c.began, current)
	}
}

// Lost reports that a connection has not answered a request that was sent at a time.
func (d *Detector) Lost(sent time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.loss(sent, !sent.Before(d.lostAt))
}

// loss ends the watches, unless they have begun again since the request was sent.
func (d *Detector) loss(sent time.Time, retire bool) {
	if retire {
		d.calls[&call{}] = struct{}{} // overdue, so the next call retires the connections
	}
	if retire || !sent.Before(d.lostAt) {
		d.losses++
		d.lostAt = time.Now()
		d.lose()
		d.lost, d.lose = context.WithCancel(context.Background())
	}
}

// Losses counts how often the watches had to begin again.
func (d *Detector) Losses() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.losses
}

// UntilLoss returns a context that also ends when a call ends without an answer.
func (d *Detector) UntilLoss(ctx context.Context) (context.Context, context.CancelFunc) {
	d.mu.Lock()
	defer d.mu.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(d.lost, cancel)
	return ctx, func() { stop(); cancel() }
}

// Watch calls f, which only reads. When another call ends without an answer, Watch cancels f and calls it again.
func (d *Detector) Watch(ctx context.Context, f func(context.Context) error) error {
	for {
		attempt, cancel := d.UntilLoss(ctx)
		err := f(attempt)
		interrupted := attempt.Err() != nil
		cancel()
		if err == nil || !interrupted || ctx.Err() != nil {
			return err
		}
	}
}
