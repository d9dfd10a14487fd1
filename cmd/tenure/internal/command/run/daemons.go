//go:build unix

package run

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/format/history"
)

// A CMD such as nginx exits with 0 as soon as it has started the service, so its exit code says nothing about how the service ended. The
// daemons may have crashed. Or an operator may have restarted them, and the new ones run outside the term. This file reports both.

// After the daemons have ended, --check-cmd is repeated every restartPoll for restartWindow. One check would be too early, because
// "pg_ctl restart" starts the new daemon only after the old one has exited.
const restartPoll, restartWindow = time.Second, 15 * time.Second

// serviceEnded reports whether CMD started a service whose daemons have all ended, although nobody asked them to. Only --check-cmd or a
// crash shows that they were a service. Otherwise CMD may be a successful script that kills its helpers, and ssh-agent then exits with 2.
func (r *runner) serviceEnded(ctx context.Context, exit guard.Exit, t tenure.Term) bool {
	asked := exit.Killed != guard.NotKilled || ctx.Err() != nil || t.Cause() != nil || r.Signals.Stopping()
	crashed := slices.Contains([]syscall.Signal{syscall.SIGSEGV, syscall.SIGBUS, syscall.SIGILL, syscall.SIGFPE, syscall.SIGABRT}, syscall.Signal(exit.DaemonCode-128))
	return (exit.HadDaemons || r.flags.daemons) && (r.flags.checkCmd != "" || crashed) && exit.ShellCode() == 0 && !asked
}

// daemonsEnded is like ended, for a term in which serviceEnded is true. The last daemon's exit code replaces CMD's.
func (r *runner) daemonsEnded(ctx context.Context, exit guard.Exit, t tenure.Term) error {
	exit.Code = exit.DaemonCode
	if exit.Code == 0 && !r.term.checked.passed { // for example, the daemon crashed before CMD exited
		const why = "the daemons ended before --check-cmd passed"
		r.giveUp(t, why, func() {
			r.term.checked.failed = true
			r.failed(t, fmt.Errorf("%w: %s", history.ErrCommandFailed, why))
		})
	}
	if exit.HadDaemons && r.term.checked.passed && r.flags.restart.again(exit.Code) {
		env := r.termEnvironment(t)
		r.restartWatch.end = inBackground(context.WithoutCancel(ctx), func(ctx context.Context) { r.warnOfRestart(ctx, env) })
	}
	return r.ended(exit, t)
}

// warnOfRestart warns if --check-cmd passes within restartWindow.
func (r *runner) warnOfRestart(ctx context.Context, env []string) {
	ctx, cancel := context.WithTimeout(ctx, restartWindow)
	defer cancel()
	limit := memberapi.MemberOf(r.member.Member).HealthLimit
	for r.checker.Run(ctx, r.flags.checkCmd, env, limit) != nil {
		if !retry.Sleep(ctx, restartPoll) {
			return
		}
	}
	r.Log.Warn("warning", "--check-cmd still passes, although the term's daemons have ended; if the service was restarted from outside, "+
		"it can run concurrently with the next leader: look for it on this host, and stop it unless another member has started it")
}

// restartWatch owns the goroutine that runs warnOfRestart between two terms. It must be stopped before CMD starts again, or it would
// mistake the new term's service for one that was started from outside.
type restartWatch struct{ end func() }

// stop ends the goroutine, if there is one, and waits for it.
func (w *restartWatch) stop() {
	if w.end != nil {
		w.end()
		w.end = nil
	}
}
