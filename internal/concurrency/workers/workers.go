// Package workers limits how many goroutines process a queue. They are started on demand, so an idle pool has none.
package workers

import "sync"

// Pool processes items in arrival order. It is safe for concurrent use.
type Pool[T any] struct {
	Limit int       // the maximum number of goroutines
	Batch int       // the maximum number of items in one call of Work
	Work  func([]T) // processes one batch

	mu      sync.Mutex
	waiting []T
	running int
}

// Put queues x. If the pool is below its limit, Put also launches another worker by calling start.
func (p *Pool[T]) Put(x T, start func(func())) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = append(p.waiting, x)
	if p.running < p.Limit {
		p.running++
		start(p.run)
	}
}

func (p *Pool[T]) run() {
	for {
		p.mu.Lock()
		n := min(len(p.waiting), p.Batch)
		if n == 0 {
			p.running--
			p.mu.Unlock()
			return
		}
		next := p.waiting[:n] // safe to use without the lock, because Put only appends after it
		p.waiting = p.waiting[n:]
		p.mu.Unlock()
		p.Work(next)
	}
}

// Drop discards the waiting items. Call it only when no more will be put.
func (p *Pool[T]) Drop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = nil
}
