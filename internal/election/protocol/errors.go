package protocol

import (
	"errors"

	"github.com/tenure-go/tenure/store"
)

// ErrLost means that a term ended without its holder choosing to end it. The causes below unwrap to it.
var ErrLost = errors.New("tenure: leadership lost")

// Causes of a lost term.
var (
	// ErrSessionExpired means that the session's lease has expired, or may have.
	ErrSessionExpired error = &loss{"tenure: session expired"}
	// ErrUnproven means that for a whole TTL, no reply has shown that we are still the leader. Another member may be leading.
	ErrUnproven error = &loss{"tenure: leadership unproven for too long"}
	// ErrDispossessed means that another client deleted or overwrote the seat, the key that names the leader.
	ErrDispossessed error = &loss{"tenure: seat taken away"}
	// ErrDeposed means that an operator or a member forced a new election.
	ErrDeposed error = &loss{"tenure: deposed"}
)

// ErrYielded means that the leader gave up its term cleanly, for a reason other than its function returning. The causes below unwrap to it.
var ErrYielded = errors.New("tenure: seat given up")

// Causes of a term that was given up.
var (
	// ErrTransferred means that leadership was transferred to a named member.
	ErrTransferred error = &yield{"tenure: transferred"}
	// ErrStopped means that an operator stopped a job's run.
	ErrStopped error = &yield{"tenure: stopped"}
	// ErrPreempted means that a candidate with a higher priority was waiting.
	ErrPreempted error = &yield{"tenure: preempted"}
	// ErrDrained means that an operator drained the member, so it gives up its terms.
	ErrDrained error = &yield{"tenure: member drained"}
	// ErrIneligible means that the member's policy does not allow it to lead.
	ErrIneligible error = &yield{"tenure: not eligible"}
	// ErrUnhealthy means that the member's health check is failing.
	ErrUnhealthy error = &yield{"tenure: unhealthy"}
)

// ErrExcluded means that a campaign ended because one of the keys in Campaign.Unless exists.
var ErrExcluded = errors.New("tenure: a key excludes the campaign")

// ErrWentBack means that the store answered with an older state than it had shown before the request was sent. Either it was restored from
// a backup, or it is not linearizable.
var ErrWentBack = store.ErrWentBack

type yield struct{ text string }

func (y *yield) Error() string { return y.text }
func (y *yield) Unwrap() error { return ErrYielded }

type loss struct{ text string }

func (l *loss) Error() string { return l.text }
func (l *loss) Unwrap() error { return ErrLost }

// ErrOvertaken ends a step of a heartbeat that was still waiting for a busy store when the next heartbeat began.
var ErrOvertaken = errors.New("the store is busy")
