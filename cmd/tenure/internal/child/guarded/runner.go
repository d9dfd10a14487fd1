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

var errClosed = errors.New("no command can start, because tenure is stopping")

// Runner runs the commands of one member. All methods are safe for concurrent use.
type Runner struct {
	guards    child.Guards
	connected bool // the guard connects to the store in advance
	session   guard.Session
	renewals  child.Renewals
	life      context.Context // ends with Close
	end       context.CancelFunc
	starts    sync.WaitGroup // guards that start ahead of their first command

	turn chan struct{} // full while pool is read or replaced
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

// NewConnected is New for a guard that connects to the store in advance. That costs a connection, and
// lets other members take over within milliseconds when this process dies.
func NewConnected(guards child.Guards) *Runner {
	r := New(guards)
	r.connected = true
	return r
}

// Trace returns the trace that the member must have: without it, no deadline is extended. If this
// process dies, the guard kills all commands, and then ends the member's session in the store at
// url. So the member should set Options.OutlivesProcess.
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
			// A dead member without a guard could be elected until its TTL ends.
			r.starts.Go(func() { r.Prepare(r.life) })
		}
	}
	return trace
}

// Run runs c for t, and returns when all processes of its group are gone. When ctx or t ends, the
// group gets SIGTERM, and SIGKILL after grace. When t is lost, the group gets SIGKILL at once. A
// stream that is nil is the null device.
//
// An error means that c has not started. Exit.Killed says whether a command that has started was
// killed, for example with its guard.
func (r *Runner) Run(ctx context.Context, t tenure.Term, c guard.Command, s guard.Streams, grace time.Duration) (guard.Exit, error) {
	c.Background = false
	exit, _, err := r.RunMain(ctx, t, c, s, grace)
	return exit, err
}

// never is the deadline of processes that need no term, as a time from now.
const never = 100 * 365 * 24 * time.Hour

// RunMain is Run for a command that may have Command.Background. If its main process leaves others, these no longer depend on t, and
// the caller must call waitBackground. It waits for them, and stops them when its context ends. With a nil t, only ctx stops
// the command.
func (r *Runner) RunMain(ctx context.Context, t tenure.Term, c guard.Command, s guard.Streams, grace time.Duration) (exit guard.Exit, waitBackground func(context.Context) guard.Exit, err error) {
	starting, cancel := context.WithCancelCause(ctx) // c may wait for its turn
	defer cancel(nil)
	rules, until := child.Rules{}, func() time.Time { return time.Now().Add(never) }
	if t != nil {
		defer context.AfterFunc(t.Context(), func() { cancel(t.Cause()) })()
		rules, until = child.Rules{Term: t, Until: t.Until, Renewals: &r.renewals}, t.Until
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
	_ = p.Extend(guard.DeadlineAt(time.Now().Add(never))) // after an error they have ended, and waitBackground says how
	return exit, func(ctx context.Context) guard.Exit { return child.Supervise(ctx, p, child.Rules{Stop: rules.Stop}) }, nil
}

// slack is the time for the start of a command on a busy host.
const slack = 10 * time.Second

// RunFor is Run for a command that needs no term. It is stopped after limit. If this process is frozen, the guard kills it a little
// later. late reports that it has reached the limit.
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

// RunLimited is Run for a command that needs no term, and has a Command.Limit. The end of ctx kills it at once. If the guard is frozen,
// this process kills the command a little after its limit.
func (r *Runner) RunLimited(ctx context.Context, c guard.Command, s guard.Streams) (guard.Exit, error) {
	p, forget, err := r.start(ctx, nil, func() time.Time { return time.Now().Add(c.Limit + slack) }, c, s)
	defer forget()
	if err != nil {
		return guard.Exit{}, err
	}
	return child.Supervise(ctx, p, child.Rules{Stop: p.Kill}), nil
}

// receiver is a command that gets the signals of Signal. Runner.mu guards it.
type receiver struct {
	process child.Pooled // nil while the command starts
	pending []os.Signal  // came during the start
}

// start starts c, and makes it a receiver of Signal until forget is called. A command runs before the guard reports that, so signals
// that come during the start are sent afterwards.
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
			_ = p.Signal(sig) // after an error, the command has ended
		}
	}
	return p, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.receivers, to)
	}, err
}

// Signal sends sig to the groups of all commands that run or start. It does not block.
func (r *Runner) Signal(sig os.Signal) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for to := range r.receivers {
		if to.process == nil {
			to.pending = append(to.pending, sig)
		} else {
			_ = to.process.Signal(sig) // after an error, the command has ended
		}
	}
}

// Prepare starts the guard, unless it runs.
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
		guard.ReapOrphans() // daemons that the lost guard had adopted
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
