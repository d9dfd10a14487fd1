package tenure

import (
	"log/slog"
	"maps"
	"time"

	"github.com/tenure-go/tenure/internal/election/warn"
)

// lostTermMemory is how long after a lost term a new one is still logged as a recovery ("leads again").
const lostTermMemory = time.Hour

// troubleEnds logs when a problem that the member warned about is resolved. It logs at warning level too, so that any log that shows the
// problem also shows the recovery. Only the member's notifier goroutine uses it.
type troubleEnds struct {
	m *Member

	sessionLost time.Time            // when the session was lost, or zero unless the member is rejoining
	idTaken     time.Time            // when the member began waiting for its ID to become free, or zero
	lost        map[string]time.Time // by election: when the last term ended, if that was logged as a warning
	endangered  map[string]bool      // elections with an unresolved "the term may end soon" warning
	noDeputy    bool
}

func (m *Member) endsTrace() *Trace {
	e := &troubleEnds{m: m, lost: map[string]time.Time{}, endangered: map[string]bool{}}
	return &Trace{
		SessionLost: func(SessionInfo, error) { e.sessionLost = time.Now() },
		DuplicateWait: func(string, string, time.Duration) {
			if e.idTaken.IsZero() {
				e.idTaken = time.Now()
			}
		},
		SessionStarted: e.sessionStarted,
		Warning:        func(t TermInfo, _ time.Duration) { e.endangered[t.Election] = true },
		Round:          e.round,
		Ended:          e.ended,
		Elected:        e.elected,
		Trouble:        func(_, request string, _ error) { e.noDeputy = e.noDeputy || request == warn.RequestFindDeputy },
		Peer:           e.peer,
	}
}

func (e *troubleEnds) log(message string, args ...any) {
	e.m.opts.Logger.Warn(message, append([]any{"member", e.m.opts.ID}, args...)...)
}

func (e *troubleEnds) sessionStarted(SessionInfo) {
	switch {
	case !e.sessionLost.IsZero():
		e.log("joined again", "without_session", warn.Rounded(time.Since(e.sessionLost)))
	case !e.idTaken.IsZero():
		e.log("the member id is free; joined", "after", warn.Rounded(time.Since(e.idTaken)))
	}
	e.sessionLost, e.idTaken = time.Time{}, time.Time{}
}

func (e *troubleEnds) round(r RoundInfo) {
	if r.Err != nil {
		return
	}
	for election := range e.endangered {
		e.log(warn.TermRenewed, "election", election)
	}
	clear(e.endangered)
}

func (e *troubleEnds) ended(t TermInfo, cause error) {
	delete(e.endangered, t.Election)
	if warn.LevelOfEnd(cause) >= slog.LevelWarn {
		maps.DeleteFunc(e.lost, func(_ string, at time.Time) bool { return time.Since(at) > lostTermMemory })
		e.lost[t.Election] = time.Now()
	}
}

func (e *troubleEnds) elected(t TermInfo) {
	if at, lost := e.lost[t.Election]; lost && time.Since(at) <= lostTermMemory {
		e.log(warn.LeadsAgain, "election", t.Election, "token", t.Token, "without_term", warn.Rounded(time.Since(at)))
	}
	delete(e.lost, t.Election)
}

func (e *troubleEnds) peer(p PeerInfo) {
	if e.noDeputy && p.Deputy != "" && !e.m.st.Capabilities().Forgetful { // if the store can lose commits, this deputy won't last
		e.noDeputy = false
		e.log("has a deputy again", "deputy", p.Deputy)
	}
}
