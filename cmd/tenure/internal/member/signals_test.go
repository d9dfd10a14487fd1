//go:build unix

package member

import (
	"context"
	"errors"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

// TestASignalThatIsSentTwiceIsOne checks that a repetition does not count as a second signal,
// because timeout(1) sends its signal twice.
func TestASignalThatIsSentTwiceIsOne(t *testing.T) {
	t.Parallel()
	forced := 0
	p := &Process{Signals: &Signals{quit: make(chan struct{}), onForce: func() { forced++ }}}
	s := p.Signals
	p.ctx, s.cancel = context.WithCancelCause(t.Context())
	close(s.quit) // the command has nothing left to do
	s.handle(syscall.SIGTERM)
	s.handle(syscall.SIGTERM)
	s.handle(syscall.SIGHUP) // as with SendSIGHUP= of systemd
	if err := p.Result(p.ctx.Err()); err != nil || forced != 0 {
		t.Errorf("it has ended with %v, forced %d times", err, forced)
	}
	s.firstAt = s.firstAt.Add(-SameSignal)
	s.handle(syscall.SIGINT)
	if exit, ok := errors.AsType[*cli.ExitError](p.Result(nil)); !ok || exit.Code != 128+2 || forced != 1 {
		t.Errorf("after a second signal it has ended with %v, forced %d times", exit, forced)
	}
}

// TestSignalWhileTheCommandStarts checks HUP while CMD starts. HUP ends a run that waits, and is
// forwarded to a CMD that runs. In between, it is kept until CMD runs or has failed to start.
func TestSignalWhileTheCommandStarts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		begins bool
		stops  bool
	}{
		{"that then runs", true, false},
		{"that then does not", false, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := &Signals{forwards: true, cancel: func(error) {}}
			s.hold()
			s.handle(syscall.SIGHUP)
			if s.Stopping() {
				t.Fatal("it has stopped the process")
			}
			var g child.Guard
			if c.begins {
				g = &guard.Guard{} // it has no command, and drops signals
			}
			s.forwardTo(g)
			if got := s.Stopping(); got != c.stops {
				t.Errorf("it stops: %v, want %v", got, c.stops)
			}
		})
	}
}
