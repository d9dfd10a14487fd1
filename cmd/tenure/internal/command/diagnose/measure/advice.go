package measure

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/times"
)

// SafetyFactor is the required ratio of the delay that members tolerate (Bounds.Patience) to the slowest measured heartbeat. The margin
// allows for times when the store is slower than it was during the measurement.
const SafetyFactor = 10

// leastHeartbeat is the shortest heartbeat interval to recommend. It puts less load on the store than the default options do.
const leastHeartbeat = 3 * time.Second

// LeastOutage is the shortest outage to plan for with any store. A disk cache flush or a network reroute takes about this long.
const LeastOutage = time.Second

// Outage estimates how long a store is down during a failover. It uses the store's minimum TTL as the estimate, but returns at least
// LeastOutage.
func Outage(shortest time.Duration) time.Duration { return max(shortest, LeastOutage) }

// Need is one requirement on a TTL: the What field names a quantity, and the Least field gives its minimum. The quantity is either the TTL
// itself or a field of the resulting tenure.Bounds.
type Need struct {
	What  string // "TTL", "Patience" or "Outage"
	Least time.Duration
	Sum   string // the formula for the minimum, with the numbers filled in
	Why   string
}

// met reports whether a TTL satisfies the requirement.
func (n Need) met(ttl time.Duration, b tenure.Bounds) bool {
	switch n.What {
	case "Patience":
		return b.Patience >= n.Least
	case "Outage":
		return b.Outage >= n.Least
	}
	return ttl >= n.Least
}

// Advice is a recommended TTL and the reasons for it.
type Advice struct {
	TTL   time.Duration // the shortest TTL, in whole seconds, that meets all requirements
	Needs []Need
	// WithHeartbeat is an alternative with an explicit heartbeat and a shorter TTL. It is nil if a heartbeat would not shorten the TTL.
	WithHeartbeat *tenure.Options
}

// Advise recommends a TTL. Its arguments are the store's minimum TTL, the duration of the slowest measured heartbeat, and the length of a
// store outage that a leader must survive.
func Advise(shortest, slowest, outage time.Duration) (Advice, error) {
	slowest = upwards(slowest)
	a := Advice{Needs: []Need{
		{"TTL", shortest, "", "the store grants no shorter TTL"},
		{
			"Patience", SafetyFactor * slowest, fmt.Sprintf("%d x %v", SafetyFactor, slowest),
			"every round may take this long without losing the term",
		},
		{
			"Outage", outage + 2*slowest, fmt.Sprintf("%v + 2 x %v", outage, slowest),
			"the store may be down this long, minus two rounds of requests",
		},
	}}
	a.TTL = shortestTTL(a.Needs, 0)
	if a.TTL == 0 {
		return a, errors.New("the store is too slow, or its outages too long, for any TTL")
	}
	heartbeat := max(leastHeartbeat, (SafetyFactor*slowest + time.Second - 1).Truncate(time.Second)) // also the request timeout
	if ttl := shortestTTL(a.Needs, heartbeat); ttl != 0 && ttl < a.TTL {
		a.WithHeartbeat = &tenure.Options{TTL: ttl, Heartbeat: heartbeat}
	}
	return a, nil
}

// shortestTTL returns the shortest TTL, in whole seconds, that meets all requirements with the given heartbeat. It returns 0 if no TTL
// does.
func shortestTTL(needs []Need, heartbeat time.Duration) time.Duration {
	for ttl := time.Second; ttl <= tenure.MaxTTL; ttl += time.Second {
		if meets(needs, ttl, heartbeat) {
			return ttl
		}
	}
	return 0
}

func meets(needs []Need, ttl, heartbeat time.Duration) bool {
	b, err := times.Of(tenure.Options{ID: "advice", TTL: ttl, Heartbeat: heartbeat}).Bounds()
	return err == nil && !slices.ContainsFunc(needs, func(n Need) bool { return !n.met(ttl, b) })
}

// Suits reports whether o is adequate for a store, given the store's minimum TTL (shortest) and its slowest measured heartbeat (slowest).
func Suits(o tenure.Options, shortest, slowest time.Duration) bool {
	a, err := Advise(shortest, slowest, LeastOutage)
	return err == nil && meets(a.Needs, o.TTL, o.Heartbeat) && (o.Heartbeat == 0 || o.Heartbeat >= SafetyFactor*slowest)
}

// Options returns the recommended options with the shortest TTL.
func (a Advice) Options() tenure.Options {
	if a.WithHeartbeat != nil {
		return *a.WithHeartbeat
	}
	return tenure.Options{TTL: a.TTL}
}

// upwards rounds d up to two significant digits, so that the printed calculations are easy to read.
func upwards(d time.Duration) time.Duration {
	unit := int64(1)
	for int64(d) >= 100*unit {
		unit *= 10
	}
	return time.Duration((int64(d) + unit - 1) / unit * unit)
}

// Away returns the longest store outage that a leader is sure to survive, no matter when the outage starts. The parameter slowest is the
// longest time that a heartbeat takes.
func Away(b tenure.Bounds, slowest time.Duration) time.Duration { return max(b.Outage-2*slowest, 0) }
