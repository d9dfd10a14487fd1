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

// suspensionPoll is the interval at which a suspended command is checked. No event reports that its
// terminal is gone, or that a shell has moved this process to the foreground.
const suspensionPoll = time.Second

// suspension is the state of a suspended CMD. It is zero while CMD runs. The kernel suspends a command
// that asks for the terminal in the background, and people suspend one with kill(1). The reactions
// are:
//
//	CMD asked for the terminal         continue it when it is in the foreground ("fg")
//	CMD had a terminal that is gone    send HUP and CONT, as the kernel does for the jobs of a
//	                                   shell that has ended
//	--max-stopped has passed           end CMD, and hand over
//	anything else                      wait: somebody has suspended CMD, and may continue it
type suspension struct {
	wantsTerminal, hadTerminal bool
	poll                       <-chan time.Time
	limit                      <-chan time.Time // nil without --max-stopped
}

// watchSuspensions handles the suspensions of CMD until CMD has ended.
func (f *Foreground) watchSuspensions(ctx context.Context, t tenure.Term, g child.Guard) {
	var s suspension
	for {
		select {
		case sig := <-g.Stops():
			s = f.suspendedBy(sig)
		case <-s.poll:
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

// suspendedBy logs a signal that has suspended CMD. With 0, CMD has been continued.
func (f *Foreground) suspendedBy(sig syscall.Signal) suspension {
	if sig == 0 {
		f.process.Log.Info("continued", "the command continues")
		return suspension{}
	}
	s := suspension{wantsTerminal: sig == syscall.SIGTTIN || sig == syscall.SIGTTOU, poll: time.Tick(suspensionPoll)}
	s.hadTerminal = s.wantsTerminal || guard.HasTerminal()
	text := "the command is suspended by a signal (" + sig.String() + "), but this member still leads; continue it with kill -CONT"
	if s.wantsTerminal {
		text = "the command is suspended, because it asked for the terminal in the background, but this member still leads; type fg, or start it with </dev/null"
	}
	if limit := f.MaxStopped; limit != 0 {
		s.limit = time.After(limit)
		text += "; it is ended in " + limit.String()
	}
	f.process.Log.Info("stopped", "%s", text)
	return s
}

// resume continues CMD if its terminal is gone and nobody else can continue it, or if the terminal is
// now free for it.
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
