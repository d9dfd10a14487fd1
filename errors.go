package tenure

import (
	"errors"
	"fmt"

	"github.com/tenure-go/tenure/internal/concurrency/panics"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/keyspace"
)

// These errors are the reasons why a term ends, as returned by Term.Cause. ErrResigned and ErrClosed mean that your own program ended the
// term. The four errors after ErrLost also match ErrLost with errors.Is, and the five after ErrYielded match ErrYielded. If the end was
// requested (Depose, Transfer, Drain), the message says by whom and why.
var (
	// ErrResigned means that Resign was called, or that the function given to Lead returned.
	ErrResigned = errors.New("tenure: resigned")
	// ErrClosed means that the Member was closed. Calls on a closed Member return it too.
	ErrClosed = errors.New("tenure: member closed")

	// ErrLost means that the member lost its term involuntarily. Another member may already be leading.
	ErrLost = protocol.ErrLost
	// ErrSessionExpired means that the session's lease has expired, or may have.
	ErrSessionExpired = protocol.ErrSessionExpired
	// ErrUnproven means that the member went too long (Bounds.Trust) without confirmation from the store that it is still the leader.
	// Another member may be leading.
	ErrUnproven = protocol.ErrUnproven
	// ErrDispossessed means that another client of the store deleted or overwrote the seat, the record that names the leader.
	ErrDispossessed = protocol.ErrDispossessed
	// ErrDeposed means that the leader was removed to force an election; see View.Depose.
	ErrDeposed = protocol.ErrDeposed

	// ErrYielded means that the leader had to step down cleanly, for one of the reasons below. When its function has returned, leadership
	// is handed over, and Lead campaigns again.
	ErrYielded = protocol.ErrYielded
	// ErrTransferred means that leadership is being transferred to a specific member.
	ErrTransferred = protocol.ErrTransferred
	// ErrPreempted means that a candidate with a higher priority is waiting, and the term has lasted for at least PreemptAfter.
	ErrPreempted = protocol.ErrPreempted
	// ErrDrained means that an operator has taken the member out of service, so it stops leading; see Drain.
	ErrDrained = protocol.ErrDrained
	// ErrIneligible means that the Policy does not allow the member to lead.
	ErrIneligible = protocol.ErrIneligible
	// ErrUnhealthy means that a Health check has been failing for longer than Options.HealthGrace.
	ErrUnhealthy = protocol.ErrUnhealthy
)

// Other errors that callers test for.
var (
	// ErrAlreadyCandidate means that this member is already campaigning in the election, or leads it. If the store does not answer, the
	// member can remain a candidate for a while after Campaign or Lead has returned. In that case, try again later.
	ErrAlreadyCandidate = errors.New("tenure: already a candidate")
	// ErrTaken means that Member.TryLead did not call its function, because leadership was not available. The message names the leader, or
	// gives another reason.
	ErrTaken = errors.New("tenure: the election is taken")
	// ErrDuplicateMember means that another live process has the same member ID.
	ErrDuplicateMember = errors.New("tenure: duplicate member id")
	// ErrRefused means that the store keeps rejecting this member, for example because of a wrong password, and the member has given up;
	// see Options.RefusalLimit. The error also wraps the store's own error. It never matches store.ErrUnavailable, so a loop that retries
	// during outages will stop.
	ErrRefused = warn.ErrRefused
	// ErrInvalid means that an argument or option is invalid. The message names it, gives its limit, and says what to do.
	ErrInvalid = errors.New("tenure: invalid")
	// ErrDrainTimeout means that the function given to Lead did not return within LeadOptions.DrainTimeout after its term ended.
	ErrDrainTimeout = errors.New("tenure: drain timeout")
	// ErrNoLeader means that the election has no leader.
	ErrNoLeader = errors.New("tenure: the election has no leader")
	// ErrChanged means that the given token is out of date: another member leads now, or the same member in a later term.
	ErrChanged = errors.New("tenure: the leader has changed")
	// ErrConditionFailed means that this member was elected, but one of its campaign's conditions did not hold, so it stepped down
	// immediately; see CampaignOptions.If.
	ErrConditionFailed = errors.New("tenure: a condition of the campaign does not hold")
	// ErrNotCandidate means that the member is not waiting to lead, or is not allowed to.
	ErrNotCandidate = errors.New("tenure: not a candidate")
	// ErrPaused means that the election is paused, so no member can be elected; see View.Pause.
	ErrPaused = protocol.ErrPaused
	// ErrWentElsewhere means that a transfer ended with leadership going to a member other than the requested one.
	ErrWentElsewhere = errors.New("tenure: the seat went to another")
	// ErrCorrupt means that a record in the store cannot be decoded.
	ErrCorrupt = keyspace.ErrCorrupt
	// ErrWentBack means that the store returned an older state than it had already shown. Either the store was restored to that state, or
	// it is not linearizable.
	ErrWentBack = protocol.ErrWentBack
)

// Error names the operation and the election in which an error occurred.
type Error struct {
	Op       string // "campaign", "commit", "join", ...
	Election string // empty if the operation concerns no election
	Err      error
}

func (e *Error) Error() string {
	if e.Election == "" {
		return fmt.Sprintf("%s: %v", e.Op, e.Err)
	}
	return fmt.Sprintf("%s %q: %v", e.Op, e.Election, e.Err)
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// PanicError reports that a user-supplied function, such as the one given to Lead, panicked or called runtime.Goexit. Value is nil after a
// Goexit. Tenure logs the stack when it recovers the panic, so the text of the error leaves it out.
type PanicError struct {
	Value any
	Stack []byte
}

func (e *PanicError) Error() string {
	if e.Value == nil {
		return "tenure: the function exited its goroutine without returning"
	}
	return fmt.Sprintf("tenure: panic: %v", e.Value)
}

// Unwrap returns the panic's value if that is an error.
func (e *PanicError) Unwrap() error {
	err, _ := e.Value.(error)
	return err
}

// catchPanic is catchAndLog without a log.
func catchPanic(f func()) error { return catchAndLog(nil, f) }

// catchAndLog calls a user's function. If that panics, it passes the panic to log, and returns it as an error.
func catchAndLog(log panics.Log, f func()) error {
	return panics.CatchAndLog[PanicError](func() error { f(); return nil }, log)
}

func invalid(format string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrInvalid, fmt.Errorf(format, args...))
}
