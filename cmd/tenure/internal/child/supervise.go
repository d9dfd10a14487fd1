package child

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/internal/election/memberapi"
)

// Rules say how long a child may run, and how it is stopped.
type Rules struct {
	Term     tenure.Term      // the child is stopped when this term ends; nil if the child needs no term
	Until    func() time.Time // returns the current deadline, at which the guard kills the child
	Renewals *Renewals        // says when to call Until again; nil if the deadline is fixed
	StopTime time.Duration    // how long before the deadline the guard acts; see guard.Command.StopTime
	Stop     func()           // asks the child to end, and must not block; only Supervise calls it
}

// lastCheck is how close to a deadline Supervise stops checking whether it has moved. A later extension would not reach the guard in time.
const lastCheck = 2 * time.Millisecond

// Supervise applies the rules to p, and returns when its whole process group is gone. If ctx ends, it calls r.Stop.
func Supervise(ctx context.Context, p Process, r Rules) guard.Exit {
	var renewed, ended <-chan struct{}
	// Renewals reports only the end of a heartbeat, but the deadline also moves with each of its two steps, and with each commit. So read
	// it again whenever half of the remaining time has passed. Otherwise the guard could kill a child whose term is valid.
	var halfway <-chan time.Time
	extend := func() {
		renewed, halfway = r.Renewals.next(), nil // before Until is read, so that no renewal is missed
		until := r.Until()
		_ = p.Extend(guard.DeadlineAt(until)) // on error, the old deadline still applies
		if left := time.Until(until) - r.StopTime; left > lastCheck {
			halfway = time.After(left / 2)
		}
	}
	if r.Renewals != nil {
		extend() // the session may have been renewed during the start
	}
	if r.Term != nil {
		ended = r.Term.Context().Done()
	}
	if r.Term != nil && r.StopTime > 0 {
		memberapi.NoteIn(r.Term.Context()).SetStopTime(r.StopTime)
	}
	canceled, stop := ctx.Done(), sync.OnceFunc(r.Stop)
	for {
		select {
		case <-renewed:
			extend()
			continue
		case <-halfway:
			extend()
			continue
		case <-p.Done():
			exit := p.Wait()
			if exit.Killed == guard.ByDeadline && r.Term != nil && !r.Term.Held() {
				<-r.Term.Context().Done() // the guard may see a deadline pass before the member does
			}
			return exit
		case <-canceled:
			canceled = nil
		case <-ended:
			ended = nil
		}
		if r.Term != nil && errors.Is(r.Term.Cause(), tenure.ErrLost) {
			p.Kill()
		} else {
			stop()
		}
	}
}

// Renewals tells all supervised children of a member that their deadlines may have moved. The zero value works, and it is safe for
// concurrent use.
type Renewals struct {
	mu      sync.Mutex
	renewed chan struct{} // nil while no child waits
}

// Trace returns the trace that calls Notify whenever a member's deadlines may have moved: after a heartbeat to the store or to a peer.
func (r *Renewals) Trace() *tenure.Trace {
	return &tenure.Trace{Round: func(tenure.RoundInfo) { r.Notify() }, Peer: func(tenure.PeerInfo) { r.Notify() }}
}

// Notify reports a heartbeat. It does not block.
func (r *Renewals) Notify() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.renewed != nil {
		close(r.renewed)
		r.renewed = nil
	}
}

// next returns a channel that the next Notify closes.
func (r *Renewals) next() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.renewed == nil {
		r.renewed = make(chan struct{})
	}
	return r.renewed
}

// Describe says how a child has ended, for the log.
func Describe(exit guard.Exit) string {
	switch exit.Killed {
	case guard.ByDeadline, guard.ByGrace, guard.ByKill, guard.ByLoss:
		return "killed"
	default: // the child ended by itself, though its leftover processes may have been killed
		return fmt.Sprintf("ended with exit code %d", exit.ShellCode())
	}
}

// GraceWarning returns a warning if the child was killed because its grace period ran out, and "" otherwise. There is no warning for a
// grace of 0, because the user asked for an immediate kill.
func GraceWarning(exit guard.Exit, grace time.Duration) string {
	if exit.Killed != guard.ByGrace || grace <= 0 {
		return ""
	}
	return fmt.Sprintf("killed the command, because it did not end within the --grace of %v; raise --grace if it needs more time", grace)
}
