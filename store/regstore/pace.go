package regstore

import (
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

const (
	// A request hangs if it takes hangFactor times as long as a usual write, and at least shortestHang.
	hangFactor   = 4
	shortestHang = 250 * time.Millisecond

	// After each lost race a handle may back off for the time of one more write, up to these limits.
	mostBackoffWrites = 8
	longestBackoff    = 2 * time.Second

	// A handle is busy for busyFor after it had busyCalls changes at once. The hand-over of an election has fewer.
	busyCalls = 3
	busyFor   = time.Second
	// A busy handle rests after a swap: for the time of a write, or by the size of the book if that is longer.
	restPerByte = time.Microsecond
	longestRest = 250 * time.Millisecond
)

// pace scales the waits of a handle to the time of a write, which is 1 ms on some servers and 300 ms on others.
type pace struct {
	mu        sync.Mutex
	writes    [3]time.Duration // the times of the last swaps
	busyUntil time.Time
	restUntil time.Time
}

// measured notes the time of a swap that was answered.
func (p *pace) measured(took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.writes = [3]time.Duration{p.writes[1], p.writes[2], took}
}

// usualWrite returns the median, so that one stall changes nothing.
func (p *pace) usualWrite() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	writes := p.writes
	slices.Sort(writes[:])
	return writes[1]
}

// patience returns how long a request may keep later calls waiting.
func (p *pace) patience() time.Duration { return max(shortestHang, hangFactor*p.usualWrite()) }

// backoff returns a random pause for a batch that has lost races in a row.
func (p *pace) backoff(losses int) time.Duration {
	write := max(time.Millisecond, p.usualWrite())
	return rand.N(min(time.Duration(min(losses, mostBackoffWrites))*write, longestBackoff))
}

// wrote notes a swap of the book. calls counts the changes that it carried, and those that wait.
func (p *pace) wrote(bytes, calls int) {
	rest := min(max(p.usualWrite(), time.Duration(bytes)*restPerByte), longestRest)
	now := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	if calls >= busyCalls {
		p.busyUntil = now.Add(busyFor)
	}
	if now.Before(p.busyUntil) {
		p.restUntil = now.Add(rest)
	}
}

// rest returns the pause before the next swap. More changes gather in it. And other handles get their chance: they must read
// before they write, so they would lose every race against a handle that never rests.
func (p *pace) rest() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Until(p.restUntil)
}
