//go:build unix

package agent

import (
	"time"

	"github.com/tenure-go/tenure/internal/election/warn"
)

// silenceCheckEvery is how often a run is rechecked while its client is silent.
const silenceCheckEvery = time.Second

// keepAlive keeps the run of a "patient" request going after the time promised to the client has expired. The job may be blocking the
// client, or may still be working after a store outage (invariant A12 in doc.go). Only the run's goroutine uses a keepAlive.
type keepAlive struct {
	show      func(note string) // publishes a note in the job's record
	limit     time.Time         // the run's time limit; zero if the run is unlimited
	note      string            // the currently published note; "" while the client is responsive
	abandoned bool              // the client was still silent at the time limit
}

// extend is called when t's timer fires. If the term should continue, extend resets the timer and returns true.
func (k *keepAlive) extend(c *client, t *term) bool {
	if k == nil {
		return false
	}
	c.mu.Lock()
	c.stop(t, t.Cause())
	runs := c.terms[t.termID] == t && t.promised && !c.over()
	live := runs && !t.lost && time.Until(t.Until()) > 0
	left, asked := time.Until(t.until), t.asked
	c.mu.Unlock()
	if runs && warn.Expired(t.Cause()) && !k.isOverLimit() { // the work cannot be stopped, and its result may still be accepted
		t.timer.Reset(silenceCheckEvery)
		return true
	}
	if !live {
		return false
	}
	var note string
	if left <= 0 {
		note, left = "its program is blocked or frozen: silent since "+stamp(asked.Truncate(time.Second)), silenceCheckEvery
		if k.isOverLimit() {
			k.note, k.abandoned = note, true
			return false
		}
	}
	t.timer.Reset(left)
	if note != k.note {
		k.note = note
		k.show(note)
	}
	return true
}

func (k *keepAlive) isOverLimit() bool { return !k.limit.IsZero() && !time.Now().Before(k.limit) }
