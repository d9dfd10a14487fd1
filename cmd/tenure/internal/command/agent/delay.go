//go:build unix

package agent

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

// longestDelay is how long a stopping program waits for the store. That is enough for a store restart, or for a quick failover and the
// waiting period that follows it.
const longestDelay = time.Minute

// storeDelay tracks whether a job is due and is waiting only for the store. A program that is shutting down should keep waiting for such a
// run. Otherwise a deployment could lose the run: all old processes would give up, and the new ones would not request a time that has
// passed.
//
// When many jobs are due, they start one after another. So longestDelay counts from the request or from this agent's most recent job start,
// whichever is later.
type storeDelay struct {
	patient    bool // the request set "patient"; other requests don't wait this way
	called     time.Time
	lastStart  *atomic.Pointer[time.Time] // points to agent.lastStart
	due        atomic.Bool                // see jobapi.Call.Due; true before the first read
	toldNotDue atomic.Bool                // the last "due" event sent was false
}

func newStoreDelay(r Request, lastStart *atomic.Pointer[time.Time]) *storeDelay {
	d := &storeDelay{patient: r.Patient, called: time.Now(), lastStart: lastStart}
	d.due.Store(true)
	return d
}

// noteDue records whether the latest poll found the run due. If that has changed and the request set "patient", it sends a "due" event, so
// that the client can warn when it abandons a due run.
func (d *storeDelay) noteDue(c *client, due bool) {
	d.due.Store(due)
	changed := d.toldNotDue.Swap(!due) == due
	if changed && d.patient {
		c.send(Event{Ev: "due", Due: &due})
	}
}

func (d *storeDelay) lasts() bool {
	last := d.lastStart.Load()
	queueMoves := last != nil && time.Since(*last) < longestDelay
	return d.patient && d.due.Load() && (time.Since(d.called) < longestDelay || queueMoves)
}

// announce sends "delayed" events for as long as the run is waiting for the store. It sends several in each stopGrace period, so that the
// client keeps waiting.
func (d *storeDelay) announce(ctx context.Context, c *client) {
	for d.patient && retry.Sleep(ctx, stopGrace/3) {
		if d.lasts() {
			c.send(Event{Ev: "delayed"})
		}
	}
}
