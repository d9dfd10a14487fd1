//go:build unix

package run

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/format/history"
	"github.com/tenure-go/tenure/shard"
)

// termState describes the current term or, between terms, the previous one. Goroutines that outlive a term access its atomic fields, so the
// runner resets the struct in place and never replaces it.
type termState struct {
	token        atomic.Int64    // the term's fencing token; 0 between terms
	working      context.Context // canceled when the stop command starts
	hasAddresses atomic.Bool     // the work has started, so any floating addresses are in use
	givesUp      atomic.Bool     // giveUp has been called in this term

	// The term's outcome, which decides whether to campaign again or exit.
	exit         *guard.Exit // how CMD exited; nil if the term was taken away first; reset per campaign
	failure      error       // why CMD failed, or nil
	checked      checkResult // result of --check-cmd
	limitReached atomic.Bool // CMD was stopped because of --max-hold or --max-stopped
	gaveUp       bool        // the member resigned because of a signal
}

// begin records the start of a term, and clears the previous term's failures and flags.
func (s *termState) begin(token tenure.Token) {
	s.limitReached.Store(false)
	s.givesUp.Store(false)
	s.failure, s.checked = nil, checkResult{}
	s.token.Store(int64(token))
}

// end records that the term has ended. The outcome fields are kept.
func (s *termState) end() { s.token.Store(0) }

// ownStreams returns this process's standard streams, which CMD inherits.
func ownStreams() guard.Streams { return guard.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr} }

// newForeground returns the Foreground that runs CMD, configured from --max-stopped and --pre-stop.
func (r *runner) newForeground() *member.Foreground {
	f := r.NewForeground()
	f.OnStart, f.MaxStopped = r.started, r.flags.maxStopped
	f.OnMaxStopped = func(t tenure.Term) {
		r.Log.Info("stopped", "the command has been suspended for %v, the --max-stopped limit; handing over", r.flags.maxStopped)
		r.handOver(t)
	}
	if r.flags.preStop != "" {
		f.PreStop = r.preStop
	}
	return f
}

// runTerm runs CMD for one term. It returns after all processes of CMD's group and the pre-stop
// command have ended.
func (r *runner) runTerm(ctx context.Context, t tenure.Term) error {
	if !r.wait.elected() {
		return nil // elected too late: --wait-timeout has already expired
	}
	r.restartWatch.stop()
	r.term.begin(t.Token())
	defer r.term.end()
	r.label.enter(labelPhase{ctx: ctx, term: t})
	exit, err := r.execute(ctx, t)
	r.trial.ended(r.cutShort(t))
	switch {
	case err == nil && r.serviceEnded(ctx, exit, t):
		return r.daemonsEnded(ctx, exit, t)
	case err == nil:
		return r.ended(exit, t)
	case member.EndedByOthers(t.Cause()):
		return r.again(t, "not started")
	case r.Signals.Stopping() && !child.Unstartable(err):
		return nil // the exit code reports the signal
	}
	r.failed(t, fmt.Errorf("%w: not started", history.ErrCommandFailed))
	return err
}

// command returns CMD for a term.
func (r *runner) command(t tenure.Term) guard.Command {
	return guard.Command{
		Args: r.argv, Env: r.termEnvironment(t), StopSignal: r.flags.stopSignal.number,
		// A stop command is responsible for the daemons, and "--stop-cmd none" says that they may stay.
		Daemons: r.flags.daemons || r.flags.stop.Line == "" && r.units == nil, WaitForAll: r.flags.daemons,
	}
}

// execute runs CMD, and then its stop command.
func (r *runner) execute(ctx context.Context, t tenure.Term) (guard.Exit, error) {
	if err := r.awaitLinks(ctx); err != nil {
		return guard.Exit{}, err
	}
	r.term.hasAddresses.Store(true)
	defer r.term.hasAddresses.Store(false)
	work := r.workFor(r.election)
	if slot, ok := t.(*shard.Term); ok {
		work = r.workFor(slot.Election())
	}
	work.QuietTask = r.flags.Quiet && r.flags.restart != restartAlways
	working, stopping := context.WithCancel(context.WithoutCancel(ctx))
	defer stopping()
	r.term.working, work.OnStopping = working, stopping //nolint:fatcontext // derived from ctx, not from the last term
	cmd := r.command(t)
	if r.units != nil {
		unitsEnded, err := r.leadUnits(ctx, t)
		if err != nil {
			return guard.Exit{}, err
		}
		defer unitsEnded()
	}
	ended := r.Attend(&cmd, work)
	exit, err := r.foreground.Run(ctx, t, cmd, ownStreams(), r.flags.grace)
	ended(exit)
	r.reportGrace(t, exit)
	return exit, err
}

// reportGrace warns if CMD had to be killed because --grace ran out. In an election, the kill is also noted in the history. The history
// does not track the terms of shards and slots, so for those it is only logged.
func (r *runner) reportGrace(t tenure.Term, exit guard.Exit) {
	warning := child.GraceWarning(exit, r.flags.grace)
	switch s, inGroup := t.(*shard.Term); {
	case warning == "":
	case !inGroup:
		r.Log.Warn("warning", "%s", warning)
		memberapi.NoteIn(t.Context()).SetKilled()
	case r.flags.group.sharded():
		r.Log.Warn("warning", "shard %s: %s", cli.Plain(s.Name()), warning)
	default:
		r.Log.Warn("warning", "slot %s: %s", cli.Plain(s.Name()), warning)
	}
}

// failed records a failure of CMD as the reason why the term ended.
func (r *runner) failed(t tenure.Term, failure error) {
	r.term.failure = failure
	memberapi.NoteIn(t.Context()).End(history.CommandFailed, failure.Error())
}

// giveUp resigns a term whose service has stopped working, so that CMD is stopped gracefully. It calls record to note the cause. Only the
// first call in a term has any effect.
func (r *runner) giveUp(t tenure.Term, why string, record func()) {
	if r.term.givesUp.Swap(true) || t.Cause() != nil {
		return
	}
	r.Log.Warn("resigned", "%s; handing over", cli.Plain(why))
	record()
	_ = t.Resign(t.Context()) // does not block when called from within Lead
}

// isPaused reports whether an operator has paused the election. No other member could take over during a pause, so a leader with a broken
// service keeps its term, and the operator can repair the service in place.
func (r *runner) isPaused(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, r.flags.TTL/3)
	defer cancel()
	s, err := r.view.Status(ctx) // errors are ignored; the member already logs store problems
	return err == nil && s.Paused != nil && !r.flags.group.given()
}

// started is called when CMD has started. Until the returned function is called, it reports the member as leading on --listen, enforces
// --max-hold, and runs --check-cmd.
func (r *runner) started(ctx context.Context, t tenure.Term) (ended func()) {
	hide := sync.OnceFunc(r.member.Works(t))
	context.AfterFunc(r.term.working, hide)
	ctx, cancel := context.WithCancel(ctx)
	context.AfterFunc(r.term.working, cancel)
	var watchers sync.WaitGroup
	if r.flags.maxHold != 0 {
		watchers.Go(func() {
			if retry.Sleep(ctx, r.flags.maxHold) && r.term.working.Err() == nil {
				r.Log.Info("held", "this member has led for %v, the --max-hold limit; handing over", r.flags.maxHold)
				r.handOver(t)
			}
		})
	}
	r.trial.began(t.Token(), r.flags.checkCmd != "")
	context.AfterFunc(ctx, func() { r.trial.stopping(t.Token()) })
	watchers.Go(func() { r.watchContainers(ctx, t) })
	if r.flags.checkCmd != "" {
		watchers.Go(func() { r.checkService(ctx, t) })
	} else {
		r.serves(ctx, t)
	}
	return func() {
		cancel()
		watchers.Wait()
		hide()
	}
}

// handOver resigns a term that has reached --max-hold or --max-stopped.
func (r *runner) handOver(t tenure.Term) {
	r.term.limitReached.Store(true)
	_ = t.Resign(t.Context()) // does not block when called from within Lead
}

// ended handles CMD's exit. If the term had already been lost or taken away, and no signal is stopping the process, it prepares to campaign
// again. Otherwise it records CMD's exit as the outcome of the term.
func (r *runner) ended(exit guard.Exit, t tenure.Term) error {
	switch code := exit.ShellCode(); {
	case code == 0 || t.Cause() != nil:
	case exit.Killed == guard.ByDeadline && r.flags.stop.Given():
		memberapi.NoteIn(t.Context()).End(history.Lost, tenure.ErrSessionExpired.Error())
	case code == 128+int(syscall.SIGINT) && guard.HasTerminal(): // Ctrl-C is delivered to CMD only, not to tenure
		memberapi.NoteIn(t.Context()).End(history.Other, member.StoppedBy(os.Interrupt).Error())
	default:
		r.failed(t, history.Exited(code))
	}
	// Resign now, which does not block within Lead. Otherwise the term could end for another reason after CMD has exited, and Lead would
	// campaign again to rerun a command that has already finished.
	_ = t.Resign(t.Context())
	if member.EndedByOthers(t.Cause()) && !r.Signals.Stopping() {
		return r.again(t, child.Describe(exit))
	}
	r.term.exit = &exit
	r.term.gaveUp = r.Signals.Stopping() && !errors.Is(t.Cause(), tenure.ErrLost)
	switch {
	case exit.Killed == guard.ByDeadline && !r.term.limitReached.Load() && !r.Signals.Stopping():
		if r.flags.stop.Given() {
			r.Log.Info("lost", "%v; waiting to lead again%s", errStopTime, r.LastError()) // log here, because Lead may block on the store
			return errStopTime
		}
		return errLate
	case exit.Killed == guard.ByLoss:
		return fmt.Errorf("command killed: %s: %s", exit.Killed, exit.Detail)
	default:
		return nil
	}
}

// again logs how CMD ended and prepares to campaign again, after term t was lost or taken away.
func (r *runner) again(t tenure.Term, command string) error {
	r.Log.Info("waiting", "%swaiting to lead again", r.afterCommand(command))
	return r.prepareAgain(t)
}

// prepareAgain restarts --wait-timeout and prepares the guard for the next term. t is the term that has just ended.
func (r *runner) prepareAgain(t tenure.Term) error {
	r.wait.again()
	r.Status.Set("waits to lead %s", r.election)
	return r.foreground.Prepare(context.WithoutCancel(t.Context()), ownStreams())
}
