package tenure

import (
	"errors"
	"time"

	"github.com/tenure-go/tenure/internal/failover"
	"github.com/tenure-go/tenure/internal/peer"
	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/internal/warn"
	"github.com/tenure-go/tenure/store"
)

// sawWait tells the protocol that a listing has shown a wait after a failover. With peers, the event
// goes to the holder first, which passes it on (invariant F9).
func (s *session) sawWait(w failover.Wait) {
	switch {
	case w.Timer == store.NoLease:
	case s.holder != nil:
		s.tellHolder(peer.FailedOver{Timer: w.Timer})
	default:
		s.inbox.Put(protocol.FailedOver{Timer: w.Timer})
	}
}

// waitTrace returns the trace that logs a loss of commits, and the start and the end of the member's wait.
func (m *Member) waitTrace() *Trace {
	var waits failover.Tracker
	lossLogged := false // the callbacks do not run concurrently
	failed := func(election, _ string, err error) {
		switch d := waits.Refused(election, err); {
		case errors.Is(err, ErrWentBack) && !lossLogged:
			lossLogged = true
			m.opts.Logger.Error("the store has lost commits: restored from a backup, or emptied?", "member", m.opts.ID, "error", failover.WithEnd(err))
		case d != nil:
			warn.Waits(m.opts.Logger, m.opts.ID, election, d)
		}
	}
	ended := func(lasted time.Duration, over bool) {
		if over { // a warning, so that a log with the start also has the end
			m.opts.Logger.Warn("the wait is over", "member", m.opts.ID, "after", lasted)
		}
	}
	return &Trace{
		Trouble: failed,
		Elected: func(t TermInfo) { ended(waits.Elected(t.Election)) },
		Round: func(r RoundInfo) {
			if r.Err != nil {
				failed("", "", r.Err)
				return
			}
			ended(waits.Answered())
			lossLogged = lossLogged && len(waits.Waiting()) > 0
		},
	}
}

// failoverWait returns how long a newly opened store needs to observe the whole wait after a failover,
// for an election with this member's TTL.
func (m *Member) failoverWait() time.Duration {
	ttl := max(m.opts.TTL, DefaultTTL)
	return ttl + ttl/10
}
