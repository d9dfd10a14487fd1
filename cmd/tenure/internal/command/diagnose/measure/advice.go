package measure

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
)

// SafetyFactor is how many of the slowest rounds must fit into the Patience. The margin is there
// because a store is sometimes slower than during the measurement.
const SafetyFactor = 10

// leastHeartbeat is the shortest heartbeat to recommend. It costs less than the default options.
const leastHeartbeat = 3 * time.Second

// LeastOutage is the shortest outage that any store should be expected to have. A disk that
// flushes its write cache, or a network that reroutes, takes about as long.
const LeastOutage = time.Second

// Outage returns how long a store should be expected to be down: as long as its own fail-over
// takes, for which its shortest TTL is the estimate, but at least LeastOutage.
func Outage(shortest time.Duration) time.Duration { return max(shortest, LeastOutage) }

// Need is one condition on a TTL: the named field of its Options.Bounds, or the TTL itself, must
// be at least Least.
type Need struct {
	What  string // "TTL", "Patience", "Outage"
	Least time.Duration
	Sum   string // how Least is computed, with the numbers filled in
	Why   string
}

// met reports whether a TTL meets the need.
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
	TTL   time.Duration // the shortest, in whole seconds, that meets all needs
	Needs []Need
	// WithHeartbeat recommends a heartbeat and a shorter TTL. It is nil if no heartbeat allows a shorter TTL.
	WithHeartbeat *tenure.Options
}

// Advise returns the TTL for a store that grants no TTL below shortest, whose slowest round took
// slowest, and that may be down for outage.
func Advise(shortest, slowest, outage time.Duration) (Advice, error) {
	slowest = upwards(slowest)
	a := Advice{Needs: []Need{
		{"TTL", shortest, "", "the store gives no shorter one"},
		{
			"Patience", SafetyFactor * slowest, fmt.Sprintf("%d x %v", SafetyFactor, slowest),
			"a round may take so long, every time, without a loss",
		},
		{
			"Outage", outage + 2*slowest, fmt.Sprintf("%v + 2 x %v", outage, slowest),
			"the store may be away for so long, less two rounds of requests",
		},
	}}
	a.TTL = shortestTTL(a.Needs, 0)
	if a.TTL == 0 {
		return a, errors.New("the store is too slow, or too often away, for any TTL")
	}
	heartbeat := max(leastHeartbeat, (SafetyFactor*slowest + time.Second - 1).Truncate(time.Second)) // it also limits each request
	if ttl := shortestTTL(a.Needs, heartbeat); ttl != 0 && ttl < a.TTL {
		a.WithHeartbeat = &tenure.Options{TTL: ttl, Heartbeat: heartbeat}
	}
	return a, nil
}

// shortestTTL returns the shortest TTL of whole seconds that meets the needs with a heartbeat, or 0.
func shortestTTL(needs []Need, heartbeat time.Duration) time.Duration {
	for ttl := time.Second; ttl <= tenure.MaxTTL; ttl += time.Second {
		if meets(needs, ttl, heartbeat) {
			return ttl
		}
	}
	return 0
}

func meets(needs []Need, ttl, heartbeat time.Duration) bool {
	b, err := tenure.Options{ID: "advice", TTL: ttl, Heartbeat: heartbeat}.Bounds()
	return err == nil && !slices.ContainsFunc(needs, func(n Need) bool { return !n.met(ttl, b) })
}

// Suits reports whether options suit a store that grants no TTL below shortest, and whose slowest round took slowest.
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

// upwards rounds a duration up to two significant digits, so that the sums are easy to read.
func upwards(d time.Duration) time.Duration {
	unit := int64(1)
	for int64(d) >= 100*unit {
		unit *= 10
	}
	return time.Duration((int64(d) + unit - 1) / unit * unit)
}

// Away returns how long the store may be down, at any moment, if its rounds take up to slowest.
func Away(b tenure.Bounds, slowest time.Duration) time.Duration { return max(b.Outage-2*slowest, 0) }
