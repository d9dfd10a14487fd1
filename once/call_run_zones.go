package once

import (
	"fmt"
	"time"

	"github.com/tenure-go/tenure/once/internal/schedule"
)

// checkZoneData returns a warning if another host has the same schedule and zone name, but computes different times because its zone data
// differs. Both hosts then run the job, each at its own time. The later host detects that by finding a run shortly before its own, at a
// time that is not in its schedule. This works even for Do and for older releases, which don't publish their zone data.
//
// A single host can repeat a run too, if it restarts with new zone data and catches up. The time that it catches up on can be earlier than
// the time of the run that it repeats.
func (t *turn) checkZoneData(js jobState) error {
	name, zone := schedule.NamedZone(t.schedule)
	if t.byHand || zone == nil || js.spec.hasTimeList() {
		return nil
	}
	r := lastBegun(t.job, js.newest)
	underSpec := r.At.After(js.spec.Since) && r.Began.After(js.spec.Since) // older runs may have used a different schedule
	if !underSpec || r.ByHand || r.At.Equal(t.at) {
		return nil
	}
	// Our run duplicates r only if t.at is the scheduled time closest to r.At. Otherwise r was for another scheduled time, such as
	// yesterday's run after all hosts have updated their zone data.
	if !isClosest(t.schedule, t.at, r.At) || !js.spec.agrees(t.schedule, t.now()) {
		return nil
	}
	if r.Host == t.opts.Host {
		return fmt.Errorf("the job is running twice: this host ran it for %s, and is running it for %s, because its time zone data for %s has changed; "+
			"next time, update the zone files and restart before the new rules take effect", stamp(r.At), stamp(t.at), name)
	}
	return fmt.Errorf("the job is running twice: host %q ran it for %s, and this host is running it for %s, because their time zone data for %s differ; "+
		"update the zone files on all hosts, and restart", r.hostName(), stamp(r.At), stamp(t.at), name)
}

// isClosest reports whether at, which is one of the times of s, is closer to other than the rest of them.
func isClosest(s Schedule, at, other time.Time) bool {
	mirrored := other.Add(other.Sub(at)) // as far from other as at is, on the opposite side
	if other.Before(at) {
		return s.Next(mirrored).Equal(at)
	}
	next := s.Next(at)
	return next.IsZero() || next.After(mirrored)
}
