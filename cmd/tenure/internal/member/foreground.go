//go:build unix

package member

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
)

// Foreground runs the user's command (CMD) for "tenure run" and "tenure once". It runs one command at a time, forwards this process's
// signals to it, and can give it the terminal. The exported fields are optional, and must be set before the first Run.
type Foreground struct {
	// OnStart is called once CMD has started. The function that it returns is called when CMD has ended.
	OnStart func(context.Context, tenure.Term) (ended func())
	// PreStop runs before CMD is asked to stop. PreStop and CMD share one deadline, passed in the parameter end. The context is canceled if
	// CMD is killed.
	PreStop func(ctx context.Context, t tenure.Term, end time.Time, renewals *child.Renewals)
	// OnMaxStopped is called when CMD has been suspended for MaxStopped.
	OnMaxStopped func(tenure.Term)
	MaxStopped   time.Duration

	process  *Process
	launcher child.Launcher
	renewals child.Renewals
	closing  sync.WaitGroup // guards being closed after their command ended
}

// NewForeground returns a Foreground. The process must have been started with Config.Forward.
func (p *Process) NewForeground() *Foreground {
	return &Foreground{process: p, launcher: child.Launcher{Guard: p.Guards}}
}

// ConnectLate makes the guard connect to the store only after this process has died. Call it before the member joins.
func (f *Foreground) ConnectLate() { f.launcher.Session.Lazy(f.process.flags.TTL) }

// Trace returns a trace that must be included in the member's options. It extends CMD's deadline whenever the lease is renewed. It also
// tells the guard about the session: if this process dies, the guard kills CMD and then ends the session in the store at url.
func (f *Foreground) Trace(url string) *tenure.Trace {
	trace := f.renewals.Trace()
	trace.SessionStarted = func(s tenure.SessionInfo) { f.launcher.Session.Started(url, s.Lease) }
	return trace
}

// Prepare starts the guard for the next Run ahead of time. That Run must use the same streams.
func (f *Foreground) Prepare(ctx context.Context, s guard.Streams) error {
	return f.launcher.Prepare(ctx, s)
}

// Run runs c during the term t, and returns when c's process group and PreStop have ended. When ctx is done or t ends, c gets the grace
// period to exit. If t is lost, c is killed immediately. An error means that c never started.
func (f *Foreground) Run(ctx context.Context, t tenure.Term, c guard.Command, s guard.Streams, grace time.Duration) (guard.Exit, error) {
	signals := f.process.Signals
	signals.hold()
	defer signals.forwardTo(nil)
	rules := child.Rules{Term: t, Until: t.Until, Renewals: &f.renewals, StopTime: c.StopTime()}
	g, err := f.launcher.Start(ctx, c, s, rules)
	if err != nil {
		if !child.Unstartable(err) { // Unstartable errors already name the command
			err = fmt.Errorf("%s: %w", c.Args[0], err)
		}
		return guard.Exit{}, err
	}
	defer f.closing.Go(g.Close) // close in the background, to not delay the hand-over
	signals.forwardTo(g)
	if f.OnStart != nil {
		defer f.OnStart(ctx, t)()
	}
	alive, killed := context.WithCancel(context.WithoutCancel(ctx))
	defer killed()
	var helpers sync.WaitGroup
	defer helpers.Wait()
	helpers.Go(func() { f.watchSuspensions(ctx, t, g) })
	rules.Stop = func() {
		if f.PreStop == nil {
			signals.stopCommand(g, grace)
			return
		}
		end := time.Now().Add(grace)
		helpers.Go(func() {
			f.launcher.Session.Keep(true) // if we die, keep the lease: PreStop runs under another guard until the deadline
			f.PreStop(alive, t, end, &f.renewals)
			f.launcher.Session.Keep(false)
			signals.stopCommand(g, time.Until(end))
		})
	}
	exit := child.Supervise(ctx, g, rules)
	if exit.Killed == guard.ByKill && signals.overdue.Load() { // after INT, the grace period is enforced by stopCommand, not by the guard
		exit.Killed = guard.ByGrace
	}
	if exit.Killed != guard.NotKilled {
		killed()
	}
	return exit, nil
}

// Close waits until all guards have exited. It does not end the session.
func (f *Foreground) Close() {
	f.launcher.Discard()
	f.closing.Wait()
}
