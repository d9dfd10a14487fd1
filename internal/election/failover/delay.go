package failover

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// The values of Delay.Cause.
const (
	CauseFailover = "failover"
	CauseLoss     = "loss"
	CauseEmpty    = "empty" // a new store on a server that can come back empty
	CauseLease    = "lease" // etcd has ended a lease early
)

// events completes the phrase "the store" for each cause.
var events = map[string]string{
	CauseFailover: "has failed over, restarted or been restored,",
	CauseLoss:     "has lost data",
	CauseEmpty:    "is new or was emptied,",
	CauseLease:    "has ended a lease early",
}

// Delay describes a wait after a failover or data loss, for logs, status output and JSON.
type Delay struct {
	Cause string    `json:"cause"`
	Until time.Time `json:"until"` // estimated end of the wait
}

// DelayOf returns the delay if err means that a request was refused during a wait. Otherwise it returns nil.
func DelayOf(err error) *Delay {
	e, _ := errors.AsType[*Error](err)
	return e.delay()
}

func (e *Error) delay() *Delay {
	if e == nil {
		return nil
	}
	d := &Delay{Cause: cmp.Or(e.Cause, CauseFailover), Until: time.Now().Add(e.Left).UTC().Round(time.Second)}
	if e.Loss {
		d.Cause = CauseLoss
	}
	return d
}

// Left returns the estimated time until the wait ends.
func (d *Delay) Left() time.Duration { return max(time.Until(d.Until), 0) }

// Text returns a sentence that explains the delay. It begins with subject, such as "the job waits".
func (d *Delay) Text(subject string) string {
	return fmt.Sprintf("%s until about %s, because the store %s and may have forgotten a leader", subject, d.End(), events[d.Cause])
}

// End formats the estimated end of the wait, such as "12:00:30 UTC (in 25s)".
func (d *Delay) End() string {
	return fmt.Sprintf("%s UTC (in %v)", d.Until.Format(time.TimeOnly), d.Left().Round(time.Second))
}

// WithEnd appends the wait's estimated end to err if err is an [Error], and returns other errors unchanged. Error's own text omits the end,
// because logs deduplicate errors by their text.
func WithEnd(err error) error {
	if d := DelayOf(err); d != nil {
		return fmt.Errorf("%w; the wait ends at about %s", err, d.End())
	}
	return err
}
