//go:build unix

package run

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guarded"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/shellcmd"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/cmd/tenure/internal/unit"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/memberapi"
)

// KillGrace is how long the operating system is given to terminate processes after they are killed.
const KillGrace = 5 * time.Second

// The backoff between runs of CMD starts at restartMin and doubles up to restartMax. It is reset after a run that lasted longer than
// restartMax.
const (
	restartMin = time.Second
	restartMax = time.Minute
)

// runner holds the state of one "tenure run" process: a member that runs CMD whenever it leads.
type runner struct {
	*member.Process
	flags     runFlags
	election  string
	argv      []string
	url       string
	view      *tenure.View
	wait      *waitLimit
	health    healthCheck
	checker   *shellcmd.Checker // runs --health-cmd and --check-cmd
	trial     trial
	label     podLabel
	leftovers leftovers
	units     *unit.Keeper // nil without --unit

	member *member.Member

	commands *guarded.Runner // with shards, runs all commands; the fields below are then unused

	foreground   *member.Foreground
	term         termState
	restartWatch restartWatch
}

// run returns the exit code of "tenure run", and an error to report.
func run(ctx context.Context, f runFlags, election string, argv []string) (int, error) {
	ctx, p, err := member.Start(ctx, &f.Flags, member.Config{
		Name: election, InGroup: f.group.given(), Systemd: true, Forward: true, Release: f.release, Checks: f.checkCmd != "",
		StopSignal: f.stopSignal.number, Service: f.restart == restartAlways,
	})
	if err != nil {
		return cli.ExitRunFailed, err
	}
	defer p.Close()
	ctx, wait := newWaitLimit(ctx, f.waitTimeout)
	defer wait.elected()
	r := &runner{Process: p, flags: f, election: election, argv: argv, wait: wait}
	perform := r.run
	if len(f.units) > 0 {
		perform = r.runUnits
	}
	code, err := perform(ctx)
	switch why := p.Refused(err); {
	case why != nil && r.term.exit == nil:
		return cli.ExitRunFailed, why
	case notElected(ctx):
		return cli.ExitRunTimeout, errors.Join(p.NotElected(f.waitTimeout), err)
	case p.Signals.Stopping() && err == nil:
		r.logStop()
		if f.release != "" && r.term.exit == nil { // otherwise Kubernetes shows every stopped standby as failed
			code = 0
		}
	case err == nil && r.term.exit != nil && r.term.failure != nil && !r.term.checked.failed && r.units == nil:
		r.logFailure(*r.term.exit)
	}
	return code, err
}

// logFailure logs the final message when CMD has failed on its own. With -q, only the exit code reports the failure.
func (r *runner) logFailure(exit guard.Exit) {
	if exit.Signal != 0 {
		r.Log.Info("failed", "command killed by %s, exit code %d; the term is over", child.SignalName(exit.Signal), exit.ShellCode())
	} else {
		r.Log.Info("failed", "command ended with exit code %d; the term is over", exit.ShellCode())
	}
}

// logStop logs the final message when a signal has stopped the process.
func (r *runner) logStop() {
	switch {
	case r.flags.group.given():
		r.Log.Info("ended", "stopped by a signal; left the group")
	case r.term.exit == nil || r.term.exit.Killed == guard.NotKilled:
		r.LogStop(r.term.gaveUp)
	case r.term.exit.Killed == guard.ByDeadline:
		r.Log.Info("ended", "stopped by a signal; the lease was not renewed in time, so the command was killed before its grace period ended")
	default:
		r.Log.Info("ended", "stopped by a signal; the command was killed, and the term is over")
	}
}

// run opens the store, joins it as a member, and then campaigns and leads until it is time to exit.
func (r *runner) run(ctx context.Context) (int, error) {
	if err := r.Listen(); err != nil {
		return r.Failed(ctx, err)
	}
	if warning := r.flags.stop.Warning(r.argv...); warning != "" {
		r.Log.Warn("warning", "%s", warning)
	}
	if r.flags.group.sharded() && r.flags.stop.IgnoresShard() {
		r.Log.Warn("warning", "--stop-cmd runs for each shard, but does not refer to the shard; use $TENURE_SHARD, inside single quotation marks")
	}
	if r.flags.release != "" {
		r.Readiness.Set(releaseTopic, "release "+r.flags.release+" is not proved yet")
	}
	defer r.startLabel(ctx)()
	defer r.awaitProgram(ctx)()
	defer r.stopLeftovers(ctx)()
	st, url, err := r.Open(ctx, r.flags.OpenWithRetry, nil)
	if err != nil {
		return r.Failed(ctx, err)
	}
	defer func() { _ = st.Close() }() // runs after the member's Close, which already reports store errors
	if r.units != nil {
		if err := r.units.Begin(ctx); err != nil {
			return r.Failed(ctx, err)
		}
	}
	r.wait.opened(st)
	r.url, r.view, r.foreground = url, tenure.NewView(st, r.election), r.newForeground()
	lead, trace := r.lead, r.foreground.Trace(url)
	if r.flags.group.sharded() {
		r.commands = guarded.NewConnected(r.Guards)
		defer r.commands.Close()
		lead, trace = r.runShards, r.commands.Trace(url)
	}
	opts := r.Options(r.flags.ID, trace)
	opts.HealthGrace = r.flags.healthGrace
	r.useLockFile(&opts)
	r.member, err = r.Join(ctx, st, url, opts)
	if err != nil {
		return r.Failed(ctx, err)
	}
	r.checker = shellcmd.NewChecker(r.Guards)
	defer r.checker.Close()
	checking, endChecks := context.WithCancel(context.WithoutCancel(ctx)) // health checks continue while CMD stops
	defer r.startHealth(checking)()
	defer endChecks()
	endAddresses, err := r.startAddresses(ctx)
	if err != nil {
		return r.Failed(ctx, errors.Join(err, r.member.Close()))
	}
	defer endAddresses()
	if err := r.awaitLeftovers(ctx, st); err != nil {
		return r.Failed(ctx, errors.Join(err, r.member.Close()))
	}
	endRelease := r.startRelease(ctx, st)
	code, err := lead(ctx, r.member.Member)
	endRelease()
	r.foreground.Close()
	endChecks()
	return code, errors.Join(err, r.member.Close())
}

// lead campaigns and runs CMD in a loop, until CMD exits and is not to be restarted, or a signal arrives.
func (r *runner) lead(ctx context.Context, m *tenure.Member) (int, error) {
	if r.flags.failback != 0 {
		defer inBackground(ctx, r.failBack)()
	}
	defer r.restartWatch.stop()
	pauses := retry.Backoff{Min: restartMin, Max: restartMax, Jitter: retry.Below}
	for ; ; r.wait.again() {
		if err := r.foreground.Prepare(ctx, ownStreams()); err != nil {
			return r.Failed(ctx, err)
		}
		r.Status.Set("waits to lead %s", r.election)
		r.term.exit = nil
		var began time.Time
		var token tenure.Token
		err := r.campaign(ctx, m, func(ctx context.Context, t tenure.Term) error {
			began, token = time.Now(), t.Token()
			return r.runTerm(ctx, t)
		})
		switch {
		case errors.Is(err, errStopTime) && ctx.Err() == nil:
			continue
		case errors.Is(err, errLate) && ctx.Err() == nil:
			r.Log.Info("lost", "%v; waiting to lead again", err)
			continue
		case errors.Is(err, guard.ErrUntrusted) && ctx.Err() == nil:
			if err := r.stopAll(ctx, r.workOf(r.flags.group.spec())); err != nil { // logs who holds the stop lock, and waits for it
				return r.Failed(ctx, err)
			}
			continue
		case r.term.exit == nil:
			return r.Failed(ctx, err)
		case r.term.limitReached.Load() && ctx.Err() == nil && r.flags.restart == restartNo:
			return cli.ExitRunTimeout, err
		case r.term.limitReached.Load() && ctx.Err() == nil && err == nil:
			pauses.Reset()
			continue // no backoff needed: the member is now last in the queue
		case ctx.Err() != nil || !r.flags.restart.again(r.exitCode()):
			return r.exitCode(), err
		}
		if r.term.failure != nil {
			memberapi.MemberOf(m).Failed(r.election, token, r.term.failure)
		}
		if r.workedFor(began) > restartMax {
			pauses.Reset()
		}
		wait := pauses.Next()
		end := r.describeEnd(fmt.Sprintf("ended with exit code %d", r.term.exit.ShellCode()))
		r.Log.Info("restart", "%scampaigning again in %v", r.afterCommand(end), wait.Round(time.Millisecond))
		if !retry.Sleep(ctx, wait) {
			return r.exitCode(), nil
		}
	}
}

// campaign calls the work function when this member leads the election, or holds a slot.
func (r *runner) campaign(ctx context.Context, m *tenure.Member, work func(context.Context, tenure.Term) error) error {
	if r.flags.group.given() {
		r.member.LogWait(ctx, "for a slot"+r.slotHolders(ctx))
		return r.leadSlot(ctx, m, work)
	}
	waiting, endWait := context.WithCancel(ctx)
	defer endWait()
	r.member.LogWait(waiting, "to lead")
	return m.Lead(memberapi.RecordOnRequest(ctx), r.election, func(ctx context.Context, t tenure.Term) error {
		memberapi.NoteIn(t.Context()).Keep()
		err := work(ctx, t)
		if !member.EndedByOthers(t.Cause()) {
			endWait() // don't wait for the defer: a successor may be elected before Lead returns
		}
		return err
	}, tenure.LeadOptions{Priority: r.priority(), DrainTimeout: r.drainTimeout()})
}

// drainTimeout returns the maximum time that a graceful stop of a term's work may take.
func (r *runner) drainTimeout() time.Duration {
	if r.flags.stop.Given() {
		return r.flags.grace + KillGrace + r.flags.stop.Time(r.flags.Lease())
	}
	return r.flags.grace + KillGrace
}

// again reports whether to campaign again after CMD has exited with the given code.
func (p restartPolicy) again(code int) bool {
	return p == restartAlways || (p == restartOnFailure && code != 0)
}

// errLate means that the guard killed CMD at an outdated deadline: the lease had been renewed, but the guard was notified too late.
var errLate = errors.New("command killed: its guard learned too late that the leadership was renewed")

// errStopTime means that CMD was killed while the term was still valid, because the lease had only enough time left to run the stop
// command.
var errStopTime = errors.New("command killed: the lease was not renewed, and only the --stop-timeout was left before it would expire")
