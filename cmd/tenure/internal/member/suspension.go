//go:build unix

package member

import (
	"context"
	"syscall"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
)

// suspensionPoll is how often a suspended command is checked. Polling is necessary because no event signals that the terminal has closed,
// or that a shell has moved this process to the foreground.
const suspensionPoll = time.Second

// suspensionTopic is the Readiness topic of a suspended command. Its member still leads, so nothing else shows that no work is done.
const suspensionTopic = "suspension"

// suspension is the state of a suspended CMD, or the zero value while CMD is running. CMD can be suspended by the kernel, if it accesses
// the terminal from the background, or by a user with kill(1). The member reacts as follows:
//
//	CMD needs the terminal         continue it once it is in the foreground ("fg")
//	CMD's terminal was closed      send HUP and CONT, as the kernel does when a shell exits
//	--max-stopped has elapsed      stop CMD, and hand over
//	anything else                  wait, because whoever suspended CMD may continue it
type suspension struct {
	reason                     string // for Readiness
	wantsTerminal, hadTerminal bool
	poll                       <-chan time.Time
	limit                      <-chan time.Time // nil without --max-stopped
}

// watchSuspensions reacts whenever CMD is suspended or continued, until CMD exits.
func (f *Foreground) watchSuspensions(ctx context.Context, t tenure.Term, g child.Guard) {
	defer f.process.Readiness.Set(suspensionTopic, "")
	var s suspension
	for {
		select {
		case sig := <-g.Stops():
			s = f.suspendedBy(sig)
		case <-s.poll:
			f.process.Readiness.Set(suspensionTopic, s.reason) // not at once: cpulimit suspends a working command many times a second
			f.resume(g, &s)
		case <-s.limit:
			if ctx.Err() == nil { // otherwise CMD is already ending
				f.OnMaxStopped(t)
			}
		case <-g.Done():
			return
		}
	}
}

// suspendedBy logs that sig has suspended CMD, and returns the new state. A sig of 0 means that CMD was continued.
func (f *Foreground) suspendedBy(sig syscall.Signal) suspension {
	if sig == 0 {
		f.process.Readiness.Set(suspensionTopic, "")
		f.process.Log.Info("continued", "the command continues")
		return suspension{}
	}
	s := suspension{wantsTerminal: sig == syscall.SIGTTIN || sig == syscall.SIGTTOU, poll: time.Tick(suspensionPoll)}
	s.hadTerminal = s.wantsTerminal || guard.HasTerminal()
	s.reason = "the command is suspended by a signal (" + sig.String() + "), but this member still leads; continue it with kill -CONT"
	if s.wantsTerminal {
		s.reason = "the command is suspended, because it asked for the terminal in the background, but this member still leads; type fg, or start it with </dev/null"
	}
	text := s.reason
	if limit := f.MaxStopped; limit != 0 {
		s.limit = time.After(limit)
		text += "; it is ended in " + limit.String()
	}
	f.process.Log.Info("stopped", "%s", text)
	return s
}

// resume continues CMD if the terminal that it needs has become available. It also continues CMD if the terminal was closed, because then
// nobody else can.
func (f *Foreground) resume(g child.Guard, s *suspension) {
	switch {
	case s.hadTerminal && !guard.HasTerminal():
		s.hadTerminal = false // send the signals only once
		f.process.Log.Info("stopped", "the terminal was closed; sending HUP to the suspended command")
		_ = g.Signal(syscall.SIGHUP) // if that fails, CMD has ended
		_ = g.Signal(syscall.SIGCONT)
	case s.wantsTerminal:
		g.Foreground()
	}
}
