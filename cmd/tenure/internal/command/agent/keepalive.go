//go:build unix

package agent

import (
	"errors"
	"time"

	"github.com/tenure-go/tenure"
)

// silenceCheckEvery is the time between two checks of a run whose client is silent.
const silenceCheckEvery = time.Second

// keepAlive keeps the run of a patient call while its client is silent, or works on after a store outage (A12).
// It belongs to the goroutine of the run.
type keepAlive struct {
	show      func(note string) // puts it into the record
	limit     time.Time         // of the run; zero: none
	note      string            // in the record; "" while the client asks
	abandoned bool              // the client was still silent at the limit
}

// extend is called when the timer of a term has fired. If the term goes on, it sets the timer again and returns true.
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
	if runs && hasExpired(t) && !k.isOverLimit() { // nothing can stop the work, and its result may still count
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

// hasExpired reports whether a term has ended because the store has not answered.
func hasExpired(t *term) bool {
	return errors.Is(t.Cause(), tenure.ErrSessionExpired) || errors.Is(t.Cause(), tenure.ErrUnproven)
}
