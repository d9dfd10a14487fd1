package tenure

import (
	"cmp"
	"time"

	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/store"
)

// Bounds has the times that follow from given Options. They are measured on the clock of the
// member concerned, and assume that all members of an election have the same Options.
//
// Crash, Death and Clean are how long the protocol waits. The store's own delays, which this library
// does not know, come on top:
//
//   - After a crash: the time that the last renewal took to reach the store; the store's delay
//     in ending the lease; one watch event, one read and one commit. If the store restarts its
//     leases after a fail-over of its own, the whole TTL comes on top again.
//   - After a clean end: one commit and one watch event. A read comes before them if no
//     candidate was known to wait, if the term was shorter than a Round or 100 ms, or if the
//     member leads more than 8 elections (it watches the candidates of 8). This read runs while
//     the function drains, so it often costs no time.
//
// If a heartbeat makes up for a lost watch event, replace the event by one renewal and one
// read.
type Bounds struct {
	// Round is the time between two heartbeats of a session. Each renews the session and proves
	// its terms with one read:
	//
	//	Options.Heartbeat, by default TTL / 5, but at least 2 s, and at most TTL / 3
	//
	// One unanswered heartbeat costs nothing if the next one is answered within Trust - 2 x
	// Round, which is at least TTL/12.
	//
	// Any other request (to enrol, to take a seat, to hand it over) gets a Round, or the shorter of
	// 3.3 s and TTL/3 if that is more. While the store is slow, it gets up to three times as long.
	// With a still slower store no member is elected.
	Round time.Duration
	// Outage is how long the store may be out of reach, at any moment, without the loss of a term.
	// Subtract the time that two heartbeats take.
	//
	//	Trust - 2 x Round, at least Round
	Outage time.Duration
	// Trust is how long an answered renewal is relied on, counted from before it was sent:
	//
	//	TTL - TTL x Drift - Margin
	//
	// So a leader that cannot reach the store stops this long after its last answered renewal,
	// at the latest. A read that proves a term is relied on for the same time.
	Trust time.Duration
	// Patience is how long every heartbeat may take without the loss of a term:
	//
	//	Trust - Round; if that exceeds 4 Rounds, half of it, but at least 3 Rounds
	//
	// A RoundInfo.Took close to it is a warning. If the store falls silent after quick answers,
	// terms end after Trust - Round at the earliest, and after Trust at the latest.
	Patience time.Duration
	// Crash is the longest time to the next term after the leader's host or network has failed,
	// or after the leader's process has died unnoticed. If the leader was cut off from the store,
	// it counts from its last renewal.
	//
	//	TTL + TTL x Drift + Round
	//
	// The TTL passes on the store's clock. The Round is needed only if the successor's watch
	// misses the vacancy, or if the first three candidates in line, which watch the seat, have
	// all died, too. Each dead candidate before the successor adds a Grace.
	Crash time.Duration
	// Death is the longest time to the next term after the leader's process has died, if its host
	// lives on and the death is noticed there. The guard of "tenure run" notices it, and so does a
	// store with sqlitestore.Options.EndWithProcess.
	//
	//	Round
	//
	// As with Clean, it is needed only if the successor's watch misses the vacancy.
	Death time.Duration
	// Clean is the longest time from the return of the function, after a clean end, to the next
	// term:
	//
	//	Round
	//
	// It is needed only if the successor's watch misses the offer. If the seat is handed to a
	// candidate that has just crashed, it is free again at most Crash after that crash.
	Clean time.Duration
	// Grace is the time between two places in line. After a crash each candidate waits this
	// much longer than the one before it, so that they do not all try at once:
	//
	//	TTL / 50, at least 10 ms, at most 200 ms
	Grace time.Duration
	// Drift is the fraction by which the store's clock may run faster than the leader's before
	// guarantee 1 (One leader) ends:
	//
	//	TTL / Trust - 1
	//
	// It is more than Options.Drift, because the Margin absorbs drift, too. Up to
	// Options.Drift, a leader that was cut off has the whole Margin left to stop its work; at
	// this limit it has none.
	Drift float64
}

// Bounds returns the times that follow from these options, with the defaults for fields that
// are not set. It does not know the store. If that grants a longer TTL than requested
// (SessionInfo.TTL), call Bounds with the granted TTL and with the Margin that the member has.
//
// Errors: [ErrInvalid] for all options that Join would refuse with any store.
func (o Options) Bounds() (Bounds, error) {
	o, err := o.withDefaults(store.Capabilities{})
	if err != nil {
		return Bounds{}, err
	}
	trust, round := protocol.Trust(o.TTL, o.Drift, o.Margin), o.round(o.TTL)
	return Bounds{
		Round:    round,
		Trust:    trust,
		Outage:   max(round, trust-2*round),
		Patience: protocol.Patience(trust, round),
		Crash:    o.TTL + time.Duration(float64(o.TTL)*o.Drift) + round,
		Death:    round,
		Clean:    round,
		Grace:    graceOf(o.TTL),
		Drift:    float64(o.TTL)/float64(trust) - 1,
	}, nil
}

// round returns the time between two heartbeats of a session with the granted TTL. The options
// have their defaults.
func (o Options) round(ttl time.Duration) time.Duration {
	usual := min(max(2*time.Second, ttl/5), cmp.Or(o.PeerTimeout, ttl))
	return min(cmp.Or(o.Heartbeat, usual), ttl/3)
}

// requestTimeout returns the time limit of a request while the store is quick.
func (o Options) requestTimeout() time.Duration {
	return protocol.RequestTimeout(o.TTL, o.round(o.TTL))
}

// joinTimeout returns the time limit for each step of opening a session, and for handing over at the end:
// three heartbeats, but no less than with the default options.
func (o Options) joinTimeout() time.Duration {
	return min(o.TTL, max(3*o.round(o.TTL), DefaultTTL))
}

// graceOf returns the time between two places in line. It is mostly longer than a commit takes,
// and short compared with the TTL.
func graceOf(ttl time.Duration) time.Duration {
	return min(max(ttl/50, 10*time.Millisecond), 200*time.Millisecond)
}
