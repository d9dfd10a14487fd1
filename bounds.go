package tenure

import (
	"cmp"
	"time"

	"github.com/tenure-go/tenure/internal/election/late"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/store"
)

// Bounds holds the time limits that follow from a set of Options, such as how long a takeover can take; see [Options.Bounds]. In the
// formulas, TTL, Drift and Margin are the fields of Options. The times are measured on the clock of the member concerned, and assume that
// all members of an election have the same Options.
//
// Crash, Death and Clean cover only the time that the protocol waits. Add the store's own delays, which this library cannot know:
//
//   - After a crash: the time that the last renewal took to reach the store, the store's delay in expiring the lease, one watch event, one
//     read and one commit. If the store fails over and restarts its leases, add another whole TTL.
//   - After a clean end: one commit and one watch event. Sometimes the leader must first read the list of candidates. It does that while
//     its function stops, so the read often costs no time.
//
// If the watch event is lost, the successor learns of the change from its next heartbeat. That takes one renewal and one read instead of
// the event.
type Bounds struct {
	// Round is the heartbeat interval. Each heartbeat renews the session, and then reads the member's seats (leader records) to prove that
	// it still holds them:
	//
	//	Options.Heartbeat, by default TTL / 5, but at least 2 s, and at most TTL / 3 or the PeerTimeout
	//
	// A term survives one unanswered heartbeat if the next one is answered within Trust - 2 x Round, which is at least TTL/12.
	//
	// Other requests, such as those that take a seat or hand it over, time out after one Round. If Round is shorter than 3.3 s, they get
	// 3.3 s, but at most TTL / 3. While the store is slow, the member allows up to three times as long. If the store needs even longer, no
	// member is elected.
	Round time.Duration
	// Outage is the longest store outage that a term survives, no matter when the outage begins. The value assumes that the store otherwise
	// answers instantly. For a slow store, subtract twice its response time (RoundInfo.Took).
	//
	//	Trust - 2 x Round, at least Round
	Outage time.Duration
	// Trust is how long a member considers its session alive after a successful renewal, measured from just before it sent that renewal:
	//
	//	TTL - TTL x Drift - Margin
	//
	// So if a leader cannot reach the store, its term ends at most this long after its last successful renewal. The term also ends this
	// long after the last read that confirmed the member's leadership.
	Trust time.Duration
	// Stop is how long a function has to return after a lost term, before the process exits; see Options.NeverExit:
	//
	//	Margin - 250 ms, at least Margin / 2
	//
	// With PeerListen, at most a tenth of the PeerTimeout counts as the Margin.
	Stop time.Duration
	// Patience is the longest time that every heartbeat can take, on a consistently slow store, without ending a term:
	//
	//	Trust - Round                         if that is at most 4 x Round
	//	max((Trust - Round) / 2, 3 x Round)   otherwise
	//
	// If RoundInfo.Took comes close to Patience, terms are at risk. If a fast store suddenly stops answering, terms end after Trust - Round
	// at the earliest, and after Trust at the latest.
	Patience time.Duration
	// Crash is the longest time to the next term after the leader's host or network has failed, or after the leader's process has died
	// unnoticed. If the leader was cut off from the store, the time counts from its last renewal. The value assumes that the next candidate
	// is alive. Add one Grace for each dead candidate at the front of the queue.
	//
	//	TTL + TTL x Drift + Round
	//
	// The TTL is measured on the store's clock. The successor usually sees the free seat immediately, through a watch. Otherwise it finds
	// out with its next heartbeat, so the formula adds a Round.
	Crash time.Duration
	// Death is the longest time to the next term after the leader's process has died, if its host stays up and something there notices the
	// death. The guard process of "tenure run" notices it, and so does a store with sqlitestore.Options.EndWithProcess.
	//
	//	Round
	//
	// The successor usually takes over immediately. It takes a Round only if its watch misses that the seat is free.
	Death time.Duration
	// Clean is the longest time to the next term after a term has ended cleanly and the leader's function has returned:
	//
	//	Round
	//
	// The successor usually takes over immediately. It takes a Round only if its watch misses the hand-over.
	//
	// The leader may hand the seat to a candidate that has just crashed. The election then has no working leader until that candidate's
	// lease expires. The field Crash bounds that wait, counted from the candidate's crash.
	Clean time.Duration
	// Grace staggers the candidates. After the leader crashes, each candidate waits this much longer than the one ahead of it, so that they
	// do not all try to take over simultaneously:
	//
	//	TTL / 50, at least 10 ms, at most 200 ms
	Grace time.Duration
	// Drift is the fraction by which the store's clock may run faster than the leader's before two members can hold a term at the same
	// time:
	//
	//	TTL / Trust - 1
	//
	// It is larger than Options.Drift, because the Margin absorbs drift, too. With drift of up to Options.Drift, a leader that was cut off
	// still has the whole Margin to stop its work. At this limit it has no time left.
	Drift float64
}

// Bounds returns the times that follow from these options, with the defaults for fields that are not set.
//
// A store may grant a longer TTL than the member has requested; see SessionInfo.TTL. To get the times of
// such a member, set TTL to the granted value. Set Margin explicitly, too: the member derives its default
// Margin from the requested TTL, but Bounds would derive it from the granted one.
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
		Stop:     late.StopTime(o.stopMargin()),
		Outage:   max(round, trust-2*round),
		Patience: protocol.Patience(trust, round),
		Crash:    o.TTL + time.Duration(float64(o.TTL)*o.Drift) + round,
		Death:    round,
		Clean:    round,
		Grace:    graceOf(o.TTL),
		Drift:    float64(o.TTL)/float64(trust) - 1,
	}, nil
}

// round returns the heartbeat interval for a session that was granted the given TTL. The defaults must already be applied to o.
func (o Options) round(ttl time.Duration) time.Duration {
	usual := min(max(2*time.Second, ttl/5), cmp.Or(o.PeerTimeout, ttl))
	return min(cmp.Or(o.Heartbeat, usual), ttl/3)
}

// requestTimeout returns the timeout for one request while the store responds at normal speed.
func (o Options) requestTimeout() time.Duration {
	return protocol.RequestTimeout(o.TTL, o.round(o.TTL))
}

// joinTimeout returns the timeout for each step of opening a session, and for the final hand-over in Close. It is three heartbeats or
// shortTTL, whichever is longer, but at most the TTL.
func (o Options) joinTimeout() time.Duration {
	return min(o.TTL, max(3*o.round(o.TTL), shortTTL))
}

// graceOf returns how much longer each candidate waits than the one ahead of it (Bounds.Grace). This is usually longer than a commit takes,
// but short compared with the TTL.
func graceOf(ttl time.Duration) time.Duration {
	return min(max(ttl/50, 10*time.Millisecond), 200*time.Millisecond)
}
