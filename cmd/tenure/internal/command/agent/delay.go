//go:build unix

package agent

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/retry"
)

// longestDelay covers a restart of the store, or a quick promotion and the wait after it.
const longestDelay = time.Minute

// storeDelay keeps a program that stops from leaving a run that only the store holds back. A deployment ends every call for that
// time, and the new processes make none.
type storeDelay struct {
	until      time.Time   // zero unless the call is patient
	due        atomic.Bool // see memberapi.Call.Due; true before the first read
	toldNotDue atomic.Bool // by the last line "due"
}

func newStoreDelay(r Request) *storeDelay {
	d := &storeDelay{}
	if r.Patient {
		d.until = time.Now().Add(longestDelay)
	}
	d.due.Store(true)
	return d
}

// noteDue takes the result of a read, and tells a patient client of each change. The client warns if it gives up a due run.
func (d *storeDelay) noteDue(c *client, due bool) {
	d.due.Store(due)
	changed := d.toldNotDue.Swap(!due) == due
	if changed && !d.until.IsZero() {
		c.send(Event{Ev: "due", Due: &due})
	}
}

func (d *storeDelay) lasts() bool { return d.due.Load() && time.Now().Before(d.until) }

// announce sends a line several times within each stopGrace, while the delay lasts.
func (d *storeDelay) announce(ctx context.Context, c *client) {
	for retry.Sleep(ctx, stopGrace/3) && time.Now().Before(d.until) {
		if d.lasts() {
			c.send(Event{Ev: "delayed"})
		}
	}
}
