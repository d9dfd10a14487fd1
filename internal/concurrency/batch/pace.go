package batch

import (
	"context"
	"time"
)

// A batch waits for the previous one only for a limited time, because that one may be stuck on a dead connection. With a fixed limit, a
// slow store would get small batches faster than it answers them, and all other calls, such as the renewals of leases, would queue behind
// them. So the limit follows the store's latency.
const (
	// MaxWait is the limit for a batch that is full or urgent, and for any batch if the store is fast.
	MaxWait = 20 * time.Millisecond
	// longestWait is the limit however slow the store is.
	longestWait = time.Second
	// longestGather limits how long a batch waits for the callers that have just been answered.
	longestGather = 10 * time.Millisecond
)

// pace measures the store's latency, and derives from it how long a batch waits.
type pace struct {
	latencies   [2]time.Duration // the last two samples, newest first
	sampled     time.Time        // when the newest sample was taken
	gatherUntil time.Time
}

// latency returns the store's usual latency. It takes the lower of two samples, to ignore a single stall.
func (p *pace) latency() time.Duration { return min(p.latencies[0], p.latencies[1]) }

// patience returns how long a batch that is not full waits for the previous one.
func (p *pace) patience() time.Duration { return min(max(2*p.latency(), MaxWait), longestWait) }

// isUrgent reports whether a request might miss its deadline if it waited for the previous batch, and then for its own answer.
func (p *pace) isUrgent(ctx context.Context) bool {
	deadline, bounded := ctx.Deadline()
	return bounded && time.Until(deadline) < p.patience()+p.latency()
}

// gather returns how much longer the next batch waits for more callers. The result is not positive if it does not wait.
//
// Callers that send again as soon as they have their answer would otherwise split into two groups: the fastest caller goes alone, the
// others wait for its answer, and from then on each group waits for the other. Each request would take two round trips.
func (p *pace) gather() time.Duration { return time.Until(p.gatherUntil) }

// answered records the answer to a batch that was sent at the given time. crowded says whether the queue has several callers.
func (p *pace) answered(sent time.Time, crowded bool) {
	now := time.Now()
	if took := now.Sub(sent); sent.Before(p.sampled) { // batches that were in flight together may have met the same stall
		p.latencies[0] = min(p.latencies[0], took)
	} else {
		p.latencies, p.sampled = [2]time.Duration{took, p.latencies[0]}, now
	}
	if crowded && p.latency() > MaxWait {
		p.gatherUntil = now.Add(min(p.latency()/16, longestGather))
	}
}
