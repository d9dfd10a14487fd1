//go:build unix

package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/shellcmd"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/format/history"
)

// A running CMD is not necessarily a working service. So the leader runs --check-cmd from the time CMD starts until it begins to stop:
//
//	starting -> serving   the check succeeds for the first time
//	starting -> failed    --check-start has elapsed
//	serving  -> failed    the check has been failing for --health-grace
//	failed   -> starting  the election is paused
//
// In "failed", unless the election is paused, the member resigns, which stops CMD gracefully. A term that has already ended keeps its
// original cause. A check that cannot be executed fails like any other. Otherwise a host without curl would keep a dead service forever.

// While the service is starting, the delay between checks doubles from minCheckBackoff to maxCheckBackoff. The delays are short because
// the service gets no traffic until a check succeeds.
const minCheckBackoff, maxCheckBackoff = 50 * time.Millisecond, time.Second

// checkResult is the outcome of --check-cmd in one term. While CMD runs, only checkService writes to it.
type checkResult struct {
	served time.Duration // time from the first successful check to the latest
	passed bool          // the check has succeeded at least once
	failed bool          // the term was ended because the check failed
}

// checkService runs --check-cmd repeatedly until ctx is done. If the service does not start or stops working, checkService ends the term
// and records that as a failure of CMD.
func (r *runner) checkService(ctx context.Context, t tenure.Term) {
	m, env := memberapi.MemberOf(r.member.Member), r.termEnvironment(t)
	passed, warned, logSuccess := false, false, r.Log.Info
	check := func(ctx context.Context) error {
		err := r.checker.Run(ctx, r.flags.checkCmd, env, m.HealthLimit)
		r.trial.checked(err)
		if err == nil && !passed {
			passed = true
			r.Readiness.SetPassed(t.Token())
		}
		if errors.Is(err, shellcmd.ErrCannotRun) && !warned { // unlike a slow start, this needs an operator
			warned, logSuccess = true, r.Log.Warn
			r.Log.Warn("check", "--check-cmd cannot run, which counts as a failure: %s; correct it, or install its program", cli.Plain(err.Error()))
		}
		return err
	}
	told := false
	notYet := func(err error) { // not a warning, because most services fail their first check
		if !told && !warned && ctx.Err() == nil {
			told = true
			r.Log.Info("check", "--check-cmd has not passed yet: %s; waiting up to %v", cli.Plain(err.Error()), r.flags.checkStart)
		}
	}
	for {
		err := r.awaitService(ctx, m, check, notYet)
		if err == nil {
			r.term.checked.passed = true
			logSuccess("check", "--check-cmd has succeeded")
			r.serves(ctx, t)
			err = r.watchService(ctx, m, check)
		}
		switch {
		case ctx.Err() != nil:
			return
		case r.isPaused(ctx):
			logSuccess = r.Log.Warn
			r.Log.Warn("check", "%s; this member keeps the term while the election is paused", cli.Plain(err.Error()))
		default:
			r.giveUp(t, err.Error(), func() {
				r.term.checked.failed = true
				r.failed(t, fmt.Errorf("%w: %w", history.ErrCommandFailed, err))
			})
			return
		}
	}
}

// awaitService retries the check until it succeeds or --check-start has elapsed. It calls notYet after each failure.
func (r *runner) awaitService(ctx context.Context, m memberapi.Member, check func(context.Context) error, notYet func(error)) error {
	r.checker.Prepare(ctx, r.flags.checkCmd) // start the guard first, so that its startup time does not count against --check-start
	end := time.Now().Add(r.flags.checkStart)
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	var last error
	pauses := retry.Backoff{Min: minCheckBackoff, Max: min(maxCheckBackoff, m.Heartbeat)}
	for {
		err := check(ctx)
		if err == nil {
			return nil
		}
		notYet(err)
		if last == nil || time.Now().Before(end) { // prefer the previous error to one caused by our own deadline
			last = err
		}
		if !retry.Sleep(ctx, pauses.Next()) {
			return fmt.Errorf("--check-cmd did not succeed within the --check-start of %v: %w", r.flags.checkStart, last)
		}
	}
}

// watchService repeats the check until it has been failing for --health-grace, or ctx is done.
func (r *runner) watchService(ctx context.Context, m memberapi.Member, check func(context.Context) error) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	first := time.Now()
	var last error
	m.WatchHealth(ctx, r.election, func(attempt context.Context) error {
		if ctx.Err() != nil { // a late tick must not overwrite the real error
			return ctx.Err()
		}
		failed := last != nil
		last = check(attempt)
		if last != nil {
			return fmt.Errorf("--check-cmd: %w", last)
		}
		if failed {
			r.Log.Info("recovered", "--check-cmd is passing again")
		}
		return nil
	}, func(err error) {
		if err == nil {
			r.term.checked.served = time.Since(first)
			return
		}
		stop()
	})
	return fmt.Errorf("--check-cmd kept failing for the --health-grace of %v: %w", cmp.Or(r.flags.healthGrace, m.TTL), last)
}

// exitCode returns the exit code for the last term. After a failed check it ignores CMD's own code, which only reflects how CMD was
// stopped.
func (r *runner) exitCode() int {
	if r.term.checked.failed {
		return cli.ExitRunTimeout
	}
	return r.term.exit.ShellCode()
}

// describeEnd describes how CMD ended in the last term, for the log. It returns exit unchanged unless --check-cmd failed.
func (r *runner) describeEnd(exit string) string {
	if r.term.checked.failed {
		return "failed its --check-cmd"
	}
	return exit
}

// workedFor returns how long CMD worked in the last term. With --check-cmd, the time spent starting and stopping is excluded.
func (r *runner) workedFor(began time.Time) time.Duration {
	if r.flags.checkCmd != "" {
		return r.term.checked.served
	}
	return time.Since(began)
}
