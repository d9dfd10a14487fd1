//go:build unix

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/logline"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/memberlog"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/systemd"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/unstopped"
	"github.com/tenure-go/tenure/store"
)

// Config holds the settings of a Process that differ between commands.
type Config struct {
	Name       string // name of the election or job; prefixes each log line
	InGroup    bool   // Name is a shard group or a crontab, not a single election
	ForClients bool   // the work runs in the agent's clients, so the library reports it if it does not stop
	Unattended bool   // see memberlog.Log
	Systemd    bool   // notify the service manager, and check its watchdog
	Release    string // release of the user's program
	Checks     bool   // the member health-checks its service in each term

	Forward    bool             // pass signals on to children
	Service    bool             // HUP is meant to reload the children, so without a terminal it never stops the process
	StopSignal syscall.Signal   // optional extra signal treated like TERM; requires Forward, and must match each CMD's StopSignal
	Reload     chan<- os.Signal // if not nil, receives HUP and USR2, which then don't stop the process
	OnStop     func()           // if not nil, called after the first stop signal has canceled the context
}

// Process holds the process-wide state of a member: its log, guards, signal handling and status reporting.
type Process struct {
	Log       memberlog.Log
	Guards    child.Guards
	Signals   *Signals
	Status    *Status
	Readiness Readiness

	flags   *Flags
	inGroup bool
	port    *port           // nil without --listen
	ctx     context.Context // canceled by the first stop signal
	unwatch func() bool

	unstopped       unstopped.Reporter
	leaseMayRemain  atomic.Bool           // true if the session was lost, or a revoke failed, since the last heartbeat
	heartbeatErr    atomic.Pointer[error] // the result of the last heartbeat
	warnedOfHidden  atomic.Bool
	warnedOfForeign sync.Map                     // keyed by job name
	attention       atomic.Pointer[tenure.Trace] // nil until the store is open
}

// Start installs the signal handlers, and returns a context that is canceled when a signal stops the process. If Start succeeds, the caller
// must call Close.
func Start(ctx context.Context, f *Flags, c Config) (context.Context, *Process, error) {
	p := &Process{Log: f.Log(c.Name, c.Unattended), flags: f, inGroup: c.InGroup}
	var notifier *systemd.Notifier
	if c.Systemd {
		if err := f.checkWatchdog(); err != nil {
			return nil, nil, err
		}
		notifier = systemd.Start(func(err error) { p.Log.Info("trouble", "%v", err) })
	}
	if watchdog, _ := systemd.Watchdog(); f.SetsWatchdog && watchdog != 0 { // if the value is invalid, leave the watchdog alone
		notifier.SetWatchdog(max(watchdog, LeastWatchdog(f.TTL)))
	}
	logline.SetProcess(logline.Process{Name: cli.Plain(c.Name), JSON: f.JSON})
	if f.cmd != nil { // from here on, print the command's error as a log line
		f.cmd.Root().SetErr(p.Log.Errors(f.cmd.Root().ErrOrStderr()))
		for _, warning := range cli.Ignored(f.cmd.Flags()) {
			p.Log.Warn("warning", "%s", warning)
		}
	}
	ctx = memberapi.ForCommand(ctx, keyspace.About{Version: cli.Version().Version, Release: c.Release, Checks: c.Checks}, !c.ForClients)
	p.Guards = cmp.Or(f.System.Guards, child.GuardCommand()) // after SetProcess, so guards use the same log format
	p.ctx, p.Signals = catchSignals(ctx, c, f.System.Signals)
	p.Status = &Status{notifier: notifier, ttl: f.TTL}
	p.Status.Set("joins the members of %s", c.Name)
	p.unwatch = context.AfterFunc(p.ctx, notifier.Stopping)
	return p.ctx, p, nil
}

// Close stops the HTTP server and status reporting, notifies the service manager, and removes the signal handlers.
func (p *Process) Close() {
	p.port.close()
	p.unstopped.Close()
	p.Readiness.key.Close()
	p.unwatch()
	p.Status.notifier.Close()
	p.Signals.close()
}

// extendInterval is how often ExtendStop asks for more time.
const extendInterval = 5 * time.Second

// ExtendStop keeps extending the service manager's stop timeout once a signal has stopped the process, so that a slow shutdown isn't
// killed. It returns when ctx is done, which leaves the process at least a minute to exit.
func (p *Process) ExtendStop(ctx context.Context) {
	select {
	case <-ctx.Done():
		return
	case <-p.ctx.Done():
	}
	for ok := true; ok; ok = retry.Sleep(ctx, extendInterval) {
		p.Status.notifier.Extend(extendInterval + time.Minute)
	}
}

// Open opens the store, retrying for as long as it is unreachable. Failed attempts are reported to the log, the service manager and trace,
// which may be nil.
func (p *Process) Open(ctx context.Context, open memberlog.Open, trace *tenure.Trace) (store.Store, string, error) {
	st, url, err := p.Log.Reach(ctx, open, tenure.MultiTrace(p.Status.trace(), trace))
	if err == nil {
		p.unstopped.SetStore(st)
		p.Readiness.key.SetStore(st)
		p.attention.Store(p.Log.Attention(st))
	}
	return st, url, err
}

// Options is like Flags.Options, but the member also reports its state to the service manager, and publishes its readiness and any work
// that it failed to stop in the store. If id is empty, a new ID is generated.
func (p *Process) Options(id string, traces ...*tenure.Trace) tenure.Options {
	id = cmp.Or(id, tenure.NewID())
	return p.flags.Options(id, p.reportAs(id), p.filter(p.Status.trace()), p.attention.Load(), tenure.MultiTrace(traces...))
}

// reportAs sets the member ID for the reports about readiness and about work that failed to stop. It returns a trace that attaches those
// reports to the lease of each new session.
func (p *Process) reportAs(id string) *tenure.Trace {
	use := func(lease store.LeaseID) {
		p.unstopped.SetSession(id, lease)
		p.Readiness.key.SetSession(id, lease)
	}
	use(store.NoLease)
	return &tenure.Trace{
		SessionStarted: func(s tenure.SessionInfo) { use(s.Lease) },
		SessionLost: func(tenure.SessionInfo, error) {
			use(store.NoLease)
			p.leaseMayRemain.Store(true)
		},
		Round: func(r tenure.RoundInfo) {
			p.leaseMayRemain.Store(false)
			p.heartbeatErr.Store(&r.Err)
		},
		Trouble: func(_, request string, _ error) {
			if request == warn.RequestRevoke {
				p.leaseMayRemain.Store(true)
			}
		},
	}
}

// LastError returns the end of a message about a lease that was not renewed: the error of the last heartbeat, or "" if that succeeded.
func (p *Process) LastError() string {
	if err := p.heartbeatErr.Load(); err != nil && *err != nil {
		return fmt.Sprintf("; last error: %v", *err)
	}
	return ""
}

// filter removes the Elected and Ended callbacks from trace if this process is in a group. The group's internal elections are unrelated to
// whether CMD is running.
func (p *Process) filter(trace *tenure.Trace) *tenure.Trace {
	if p.inGroup {
		trace.Elected, trace.Ended = nil, nil
	}
	return trace
}

// Result returns the error to report for a command that ended with err. Stopping on the first signal is not an error.
func (p *Process) Result(err error) error {
	if sig := p.Signals.forcedBy(); sig != 0 {
		return cli.ExitWith(exitCode(sig), nil)
	}
	return cmp.Or(p.Refused(err), IgnoreStop(p.ctx, err))
}

// Refused returns the error to show if err means that the member gave up because the store kept refusing its requests. Otherwise it returns
// nil.
func (p *Process) Refused(err error) error {
	if why, ok := errors.AsType[*warn.RefusedError](err); ok {
		return fmt.Errorf("%s: %w", cli.Plain(p.Log.Election), why)
	}
	return nil
}

// NotElected returns the error to report when --wait-timeout expires.
func (p *Process) NotElected(limit time.Duration) error {
	text := fmt.Sprintf("%s: not elected within %v; gave up waiting", cli.Plain(p.Log.Election), limit)
	if trouble := p.Status.storeTrouble(); trouble != "" {
		text += "; " + trouble
	}
	return errors.New(text)
}

// Failed returns the exit code and the error to report when err prevented CMD from running to completion.
func (p *Process) Failed(ctx context.Context, err error) (int, error) {
	switch {
	case errors.Is(err, guard.ErrNotFound):
		return guard.CodeNotFound, err
	case errors.Is(err, guard.ErrNotExecutable):
		return guard.CodeNotExecutable, err
	case p.Signals.Stopping():
		return exitCode(p.Signals.stoppedBy()), IgnoreStop(ctx, err)
	}
	return cli.ExitRunFailed, IgnoreStop(ctx, err)
}

// LogStop logs the final message after a signal has stopped the member. The parameter led is true if the member was the leader.
func (p *Process) LogStop(led bool) {
	switch {
	case led && p.leaseMayRemain.Load():
		p.Log.Info("ended", "stopped by a signal; the store has not confirmed the end of its lease, so the next leader may have to wait for the TTL")
	case led:
		p.Log.Info("ended", "stopped by a signal; gave up the leadership")
	default:
		p.Log.Info("ended", "stopped by a signal; no longer waits to lead")
	}
}

// IgnoreStop returns nil if err merely reports that ctx is done, and err otherwise.
func IgnoreStop(ctx context.Context, err error) error {
	if ctx.Err() != nil && (errors.Is(err, ctx.Err()) || errors.Is(err, context.Cause(ctx))) {
		return nil
	}
	return err
}

// EndedByOthers reports whether cause means that a term was lost or yielded. The member campaigns again after such a term.
func EndedByOthers(cause error) bool {
	return errors.Is(cause, tenure.ErrLost) || errors.Is(cause, tenure.ErrYielded)
}
