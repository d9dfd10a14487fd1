//go:build unix

package guarded

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
)

var errClosed = errors.New("cannot start a command, because tenure is stopping")

// Runner runs the commands of one member. All methods are safe for concurrent use.
type Runner struct {
	guards    child.Guards
	connected bool // the guard connects to the store in advance
	session   guard.Session
	renewals  child.Renewals
	life      context.Context // canceled by Close
	end       context.CancelFunc
	starts    sync.WaitGroup // goroutines that start a guard in advance

	turn chan struct{} // semaphore that protects pool
	pool child.Pool

	mu        sync.Mutex
	receivers map[*receiver]struct{}
}

// New returns a Runner.
func New(guards child.Guards) *Runner {
	r := &Runner{guards: guards, turn: make(chan struct{}, 1), receivers: map[*receiver]struct{}{}}
	r.life, r.end = context.WithCancel(context.Background())
	return r
}

// NewConnected is like New, but its guard connects to the store in advance. That costs a connection, but lets other members take over
// within milliseconds when this process dies.
func NewConnected(guards child.Guards) *Runner {
	r := New(guards)
	r.connected = true
	return r
}

// Trace returns a trace that must be installed on the member, or no deadline is ever extended. If this process dies, the guard kills all
// commands, and then ends the member's session in the store at url. So the member should set Options.OutlivesProcess.
func (r *Runner) Trace(url string) *tenure.Trace {
	trace := r.renewals.Trace()
	trace.SessionStarted = func(s tenure.SessionInfo) {
		if !r.connected {
			r.session.Lazy(s.TTL)
		}
		r.session.Started(url, s.Lease)
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.life.Err() == nil {
			// Start the guard now. If this process died without a guard to end its session, the dead member could be elected until its
			// lease expires.
			r.starts.Go(func() { r.Prepare(r.life) })
		}
	}
	return trace
}

// Run runs c during the term t, and returns when all processes of its group are gone. When ctx or t ends, the group gets SIGTERM, and
// SIGKILL after grace. When t is lost, the group gets SIGKILL immediately. A nil stream means the null device.
//
// An error means that c has not started. Exit.Killed says whether a command that did start was killed, for example because its guard died.
func (r *Runner) Run(ctx context.Context, t tenure.Term, c guard.Command, s guard.Streams, grace time.Duration) (guard.Exit, error) {
	c.Background = false
	exit, _, err := r.RunMain(ctx, t, c, s, grace)
	return exit, err
}

// The constant never serves as "no deadline" for processes that need no term.
const never = 100 * 365 * 24 * time.Hour

// RunMain is like Run, but supports Command.Background. If the main process leaves background processes, they no longer depend on t, and
// the caller must call waitBackground, which waits for them, and stops them when its context ends. If t is nil, only ctx stops the
// command.
func (r *Runner) RunMain(ctx context.Context, t tenure.Term, c guard.Command, s guard.Streams, grace time.Duration) (exit guard.Exit, waitBackground func(context.Context) guard.Exit, err error) {
	starting, cancel := context.WithCancelCause(ctx) // c may have to wait for other commands to start
	defer cancel(nil)
	rules, until := child.Rules{}, func() time.Time { return time.Now().Add(never) }
	if t != nil {
		defer context.AfterFunc(t.Context(), func() { cancel(t.Cause()) })()
		rules, until = child.Rules{Term: t, Until: t.Until, Renewals: &r.renewals, StopTime: c.StopTime()}, t.Until
	}
	p, forget, err := r.start(starting, t, until, c, s)
	defer forget()
	if err != nil {
		return exit, nil, err
	}
	rules.Stop = func() { p.Stop(grace) }
	if !c.Background {
		return child.Supervise(ctx, p, rules), nil, nil
	}
	exit = child.Supervise(ctx, p.Main(), rules)
	if !exit.Leftovers {
		return exit, nil, nil
	}
	_ = p.Extend(guard.DeadlineAt(time.Now().Add(never))) // an error means that they have ended, which waitBackground reports
	return exit, func(ctx context.Context) guard.Exit { return child.Supervise(ctx, p, child.Rules{Stop: rules.Stop}) }, nil
}

// slack is the extra time allowed for starting a command on a busy host.
const slack = 10 * time.Second

// RunFor is like Run for a command that needs no term, and stops it after limit. If this process is frozen, the guard kills the command a
// little later. late reports whether the command reached the limit.
func (r *Runner) RunFor(ctx context.Context, limit time.Duration, c guard.Command, s guard.Streams, grace time.Duration) (exit guard.Exit, late bool, err error) {
	p, forget, err := r.start(ctx, nil, func() time.Time { return time.Now().Add(limit + grace + slack) }, c, s)
	defer forget()
	if err != nil {
		return exit, false, err
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	exit = child.Supervise(ctx, p, child.Rules{Stop: func() { late = true; p.Stop(grace) }})
	return exit, late || exit.Killed == guard.ByDeadline, nil
}

// RunLimited is like Run for a command that needs no term and has a Command.Limit. If ctx ends, the command is killed immediately. If the
// guard is frozen, this process kills the command a little after its limit.
func (r *Runner) RunLimited(ctx context.Context, c guard.Command, s guard.Streams) (guard.Exit, error) {
	p, forget, err := r.start(ctx, nil, func() time.Time { return time.Now().Add(c.Limit + slack) }, c, s)
	defer forget()
	if err != nil {
		return guard.Exit{}, err
	}
	return child.Supervise(ctx, p, child.Rules{Stop: p.Kill}), nil
}

// receiver is a command that Runner.Signal forwards signals to. It is protected by Runner.mu.
type receiver struct {
	process child.Pooled // nil while the command starts
	pending []os.Signal  // signals that arrived while the command was starting
}

// start starts c, and forwards the signals passed to Signal until forget is called. A command is already running before the guard reports
// its start, so signals that arrive during the start are queued and sent afterward.
func (r *Runner) start(ctx context.Context, t tenure.Term, until func() time.Time, c guard.Command, s guard.Streams) (_ child.Pooled, forget func(), _ error) {
	to := &receiver{}
	r.mu.Lock()
	r.receivers[to] = struct{}{}
	r.mu.Unlock()
	var pool child.Pool
	p, err := child.Start(ctx, t, c, func() (err error) {
		pool, err = r.guard(ctx)
		return err
	}, func() (child.Pooled, error) { return pool.Run(ctx, c, s, guard.DeadlineAt(until())) })
	if err == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		to.process = p
		for _, sig := range to.pending {
			_ = p.Signal(sig) // an error means that the command has ended
		}
	}
	return p, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.receivers, to)
	}, err
}

// Signal sends sig to the process groups of all running or starting commands. It does not block.
func (r *Runner) Signal(sig os.Signal) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for to := range r.receivers {
		if to.process == nil {
			to.pending = append(to.pending, sig)
		} else {
			_ = to.process.Signal(sig) // an error means that the command has ended
		}
	}
}

// Prepare starts the guard if it is not already running.
func (r *Runner) Prepare(ctx context.Context) {
	_, _ = r.guard(ctx) // the next command tries again, and reports the error
}

// guard returns the live guard, and starts one if necessary.
func (r *Runner) guard(ctx context.Context) (child.Pool, error) {
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if r.pool != nil && r.pool.Lost() {
		select {
		case <-r.pool.Done():
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
		r.pool = nil
		guard.ReapOrphans() // reap the daemons that the lost guard had adopted
	}
	if r.life.Err() != nil {
		return nil, errClosed
	}
	if r.pool == nil {
		pool, err := r.guards.StartPool(ctx, &r.session)
		if err != nil {
			return nil, err
		}
		r.pool = pool
	}
	return r.pool, nil
}

// Close kills the commands that still run, and waits until they and the guard are gone. It does not
// end the session.
func (r *Runner) Close() {
	r.mu.Lock()
	r.end()
	r.mu.Unlock()
	r.starts.Wait()
	r.turn <- struct{}{}
	defer func() { <-r.turn }()
	if r.pool != nil {
		r.pool.Close()
	}
}
