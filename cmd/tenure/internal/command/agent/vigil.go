//go:build unix

package agent

import (
	"time"

	"github.com/tenure-go/tenure/internal/runctl"
)

// vigilEvery is the time between two looks at a run whose client is silent.
const vigilEvery = time.Second

// vigil keeps the run of a patient call while its client is silent (A12). It belongs to the goroutine of the run.
type vigil struct {
	control *runctl.Control
	limit   time.Time // of the run; zero: none
	note    string    // in the record; "" while the client asks
}

// keeps is called when the timer of a term has fired. If the term goes on, it sets the timer again and returns true.
func (v *vigil) keeps(c *client, t *term) bool {
	if v == nil {
		return false
	}
	c.mu.Lock()
	c.stop(t, t.Cause())
	live := c.terms[t.termID] == t && t.promised && !t.lost && !c.over() && time.Until(t.Until()) > 0
	left, asked := time.Until(t.until), t.asked
	c.mu.Unlock()
	if !live {
		return false
	}
	var note string
	if left <= 0 {
		note, left = "its program is blocked or frozen: silent since "+stamp(asked.Truncate(time.Second)), vigilEvery
		if !v.limit.IsZero() && !time.Now().Before(v.limit) {
			v.note, v.control.Abandoned = note, true
			return false
		}
	}
	t.timer.Reset(left)
	if note != v.note {
		v.note = note
		v.control.Show(note)
	}
	return true
}
