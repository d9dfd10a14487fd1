package tenure

import (
	"time"

	"github.com/tenure-go/tenure/store"
)

// Trace is a set of callbacks for metrics, tests and alerts. Any of them may be nil. They are called one at a time, in the order of the
// events, on a separate goroutine. So a slow callback delays only other callbacks, log lines and Close, never an election. Callbacks must
// return, and must not call Close. A panic in a callback is reported to Trouble and to the Logger, as a *PanicError.
type Trace struct {
	// SessionStarted is called when the member has a new session, both at Join and after losing one.
	SessionStarted func(SessionInfo)
	// SessionLost is called when a session is lost, after all its terms have ended.
	SessionLost func(SessionInfo, error)
	// Round is called after each heartbeat, whether it succeeded or failed. A heartbeat renews the session, and then reads the leader
	// records to confirm the member's terms. If a busy store asks for a short wait, the next heartbeat takes over the step that is left.
	// Such a heartbeat does not count as failed. The member calls Round for it only if it has renewed the session. A new session's first call
	// may describe the requests that opened it.
	Round func(RoundInfo)
	// Elected is called when a term begins.
	Elected func(TermInfo)
	// Ended is called with the cause when a term ends, once for each call of Elected.
	Ended func(TermInfo, error)
	// Warning is called when a term is about to end unless the current or the next renewal succeeds in time. The duration is the time left,
	// which is at most one heartbeat interval. Warning is called once each time a term comes this close to ending.
	Warning func(TermInfo, time.Duration)
	// Failed is called when something fails in a term and Lead campaigns again instead of returning the error. The error comes from the
	// function, from BeforeRelease, or from a condition (LeadOptions.If or Confirm). Lead campaigns again if LeadOptions.Retry is set, or
	// if the term ended with ErrLost or ErrYielded. In the latter case, a function that returns context.Canceled or Term.Cause does not
	// count as failed.
	Failed func(TermInfo, error)
	// StoodBack is called when the member backs off from an election for the given time, because too many of its terms were lost or failed
	// in the last 5 minutes. flaps is the number of those terms; see Options.FlapLimit.
	StoodBack func(election string, flaps int, during time.Duration)
	// Overrun is called when a function is still running LeadOptions.DrainTimeout after its term ended.
	Overrun func(TermInfo, time.Duration)
	// Trouble is called when a request has failed and will be retried. The argument request names it. For example, "end a dead lease" is
	// the attempt to end the lease of a dead process.
	//
	// Trouble also reports other problems, with these values of request: "callback" or "ask policy" after a panic in a callback or a
	// policy; "leave terms out of history" if terms could not be recorded; "keep an order" if the store may have lost a pause or a drain;
	// and "check the store's settings", once for each [store.Warning] that arises during or after Join.
	//
	// election is empty if the request concerns the whole session. Two routine errors are not reported: store.ErrLeaseNotFound and
	// store.ErrCompacted.
	Trouble func(election, request string, err error)
	// DuplicateWait is called when another session owns the member's ID, and Join will wait up to the given time for it to end.
	DuplicateWait func(id, endpoint string, atMost time.Duration)
	// Peer is called when PeerInfo.Until moves or the session's deputy changes. It is called only with Options.PeerListen, about five times
	// per Options.PeerTimeout.
	Peer func(PeerInfo)
}

// PeerInfo describes the deputy of a session, and the deadline that follows from Options.PeerTimeout; see
// Options.PeerListen.
type PeerInfo struct {
	// Deputy is the ID of the member that ends the session when this member falls silent. It is
	// empty while the session has no deputy.
	Deputy string
	// Until is the time at which the member's terms end if its process freezes now. It is at most one PeerTimeout ahead, and Term.Until is
	// never later. Each reply from the deputy extends it, and a member without a deputy extends it by itself. Neither needs the store while
	// the lease is valid, so a term can survive a store outage that is longer than the PeerTimeout.
	Until time.Time
}

// SessionInfo describes a session.
type SessionInfo struct {
	ID        string
	TTL       time.Duration // as granted by the store, which may be longer than requested
	Heartbeat time.Duration // the time between two renewals
	Lease     store.LeaseID // the same value as Session.Lease
}

// TermInfo describes a term.
type TermInfo struct {
	Election string
	Member   string
	Token    Token
}

// RoundInfo describes one heartbeat: a renewal of the session and a read.
type RoundInfo struct {
	// Took is the time from before the renewal was sent until the read was answered, or until
	// one of them failed.
	Took time.Duration
	// Late is how long after its due time the renewal was sent, by the monotonic clock or the wall clock,
	// whichever shows the longer delay. It is normally close to zero. Otherwise the process was stopped or got
	// no CPU, the host slept, or the wall clock was set forward.
	Late time.Duration
	// Until is the session's deadline after this heartbeat.
	Until time.Time
	Err   error
}

// MultiTrace returns a Trace whose callbacks call those of all given traces, in order. A trace
// may be nil. If a callback panics, the traces after it miss that call.
func MultiTrace(traces ...*Trace) *Trace {
	of := make([]Trace, 0, len(traces))
	for _, t := range traces {
		if t != nil {
			of = append(of, *t)
		}
	}
	return &Trace{
		SessionStarted: func(s SessionInfo) {
			for i := range of {
				if f := of[i].SessionStarted; f != nil {
					f(s)
				}
			}
		},
		SessionLost: func(s SessionInfo, err error) {
			for i := range of {
				if f := of[i].SessionLost; f != nil {
					f(s, err)
				}
			}
		},
		Round: func(r RoundInfo) {
			for i := range of {
				if f := of[i].Round; f != nil {
					f(r)
				}
			}
		},
		Elected: func(t TermInfo) {
			for i := range of {
				if f := of[i].Elected; f != nil {
					f(t)
				}
			}
		},
		Ended: func(t TermInfo, cause error) {
			for i := range of {
				if f := of[i].Ended; f != nil {
					f(t, cause)
				}
			}
		},
		Warning: func(t TermInfo, left time.Duration) {
			for i := range of {
				if f := of[i].Warning; f != nil {
					f(t, left)
				}
			}
		},
		Failed: func(t TermInfo, err error) {
			for i := range of {
				if f := of[i].Failed; f != nil {
					f(t, err)
				}
			}
		},
		StoodBack: func(election string, flaps int, during time.Duration) {
			for i := range of {
				if f := of[i].StoodBack; f != nil {
					f(election, flaps, during)
				}
			}
		},
		Overrun: func(t TermInfo, after time.Duration) {
			for i := range of {
				if f := of[i].Overrun; f != nil {
					f(t, after)
				}
			}
		},
		Trouble: func(election, request string, err error) {
			for i := range of {
				if f := of[i].Trouble; f != nil {
					f(election, request, err)
				}
			}
		},
		DuplicateWait: func(id, endpoint string, atMost time.Duration) {
			for i := range of {
				if f := of[i].DuplicateWait; f != nil {
					f(id, endpoint, atMost)
				}
			}
		},
		Peer: func(p PeerInfo) {
			for i := range of {
				if f := of[i].Peer; f != nil {
					f(p)
				}
			}
		},
	}
}
