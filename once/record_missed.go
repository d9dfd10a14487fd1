package once

import (
	"slices"
	"time"
)

// gap records why the scheduled times between From and To, inclusive, were missed.
type gap struct {
	From     time.Time `json:"from"`
	To       time.Time `json:"to"`
	Why      string    `json:"why"`
	Inferred bool      `json:"inferred,omitempty"`
}

// gaps are sorted by To.
type gaps []gap

// at returns the gap that contains t, or the zero gap. It prefers a gap whose cause was observed to one whose cause was inferred.
func (gs gaps) at(t time.Time) (found gap) {
	for _, g := range gs {
		if covers := !t.Before(g.From) && !t.After(g.To); covers && (found.Why == "" || found.Inferred && !g.Inferred) {
			found = g
		}
	}
	return found
}

// with returns a copy of gs with g added, keeping only the last limit gaps. It merges g with adjacent gaps that have the same cause.
func (gs gaps) with(g gap, s Schedule, limit int) gaps {
	var all gaps
	for _, old := range gs {
		switch same := old.Why == g.Why && old.Inferred == g.Inferred; {
		case same && s.Next(old.To).Equal(g.From):
			g.From = old.From
		case same && s.Next(g.To).Equal(old.From):
			g.To = old.To
		default:
			all = append(all, old)
		}
	}
	all = append(all, g)
	slices.SortStableFunc(all, func(a, b gap) int { return a.To.Compare(b.To) })
	return last(all, limit)
}

func (g gap) equal(other gap) bool {
	return g.From.Equal(other.From) && g.To.Equal(other.To) && g.Why == other.Why && g.Inferred == other.Inferred
}

// missMarks is the part of a job's stored schedule that tracks missed times.
type missMarks struct {
	LastMissed time.Time `json:"last_missed,omitzero"` // the latest missed time, kept even after the records around it are deleted
	MadeUp     time.Time `json:"made_up,omitzero"`     // equals LastMissed once a manual run has made up for it; outlives that run's record
	Reported   time.Time `json:"reported,omitzero"`    // missed times up to this one have already been reported
	Reporter   string    `json:"reporter,omitempty"`   // ID of the report that last advanced Reported
	Blocked    time.Time `json:"blocked,omitzero"`     // the last time at which the job was reported as blocked
	Gaps       gaps      `json:"gaps,omitempty"`       // the causes of the most recent missed times
}

// Bounds on how long after its scheduled time a run may start before the job counts as late. By default, systemd timers fire up to a minute
// late, and taking over from a dead host takes up to a TTL.
const (
	minAllowance = 5 * time.Second
	maxAllowance = 2 * time.Minute
)
