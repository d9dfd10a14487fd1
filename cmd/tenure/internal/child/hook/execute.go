package hook

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
)

const (
	// Grace is the time between TERM and KILL when a hook is stopped.
	Grace = 2 * time.Second
	// slack is the extra time that this process gets to stop a hook. After that, the guard kills the hook on its own.
	slack = time.Second
)

// LongestEnd returns the longest time that ending a term can take if no process is delayed. In the worst case, a running Elected or Error
// hook is stopped first, and then the Lost hook runs until its timeout.
func LongestEnd(timeout time.Duration) time.Duration { return timeout + 2*Grace + 2*slack }

// errNotBegun means that the term ended before its Elected hook began.
var errNotBegun = errors.New("the term ended before its hook began")

// ErrTimedOut means that a hook was stopped at its timeout.
var ErrTimedOut = errors.New("stopped, because it has not ended")

// execute runs the hook of a job. When it returns, the hook's whole process group has ended.
func (r *Runner) execute(j *job) error {
	text := r.conf.Commands[j.kind]
	switch {
	case j.over():
		return errNotBegun
	case text == "":
		return nil
	}
	r.mu.Lock()
	f := r.factsOf(j)
	r.mu.Unlock()
	rules := r.rules(j)
	g, err := r.launcher.Start(r.abort, guard.Command{Args: []string{"/bin/sh", "-c", text}, Env: r.env(j.kind, f), OwnGroupOnly: true}, streams(), rules)
	switch {
	case err != nil && j.over():
		return errNotBegun
	case err != nil && r.abort.Err() != nil:
		return errKilled
	case err != nil:
		return err
	}
	defer g.Close()
	defer context.AfterFunc(r.abort, g.Kill)()
	ctx, cancel := context.WithTimeout(j.current, r.conf.Timeout)
	defer cancel()
	rules.Stop = func() { g.Stop(Grace) }
	exit := child.Supervise(ctx, g, rules)
	return r.verdict(j, exit, errors.Is(ctx.Err(), context.DeadlineExceeded))
}

// rules returns the supervision rules for a hook that starts now. The guard enforces their deadline even if this process is frozen or dead.
func (r *Runner) rules(j *job) child.Rules {
	last := time.Now().Add(r.conf.Timeout + Grace + slack)
	if j.kind != Elected {
		return child.Rules{Until: func() time.Time { return last }}
	}
	return child.Rules{Term: j.term, Renewals: &r.renewals, Until: func() time.Time {
		if until := j.term.Until(); until.Before(last) {
			return until
		}
		return last
	}}
}

// streams returns the streams of a hook. Its input is empty.
func streams() guard.Streams { return guard.Streams{Out: os.Stdout, Err: os.Stderr} }

// prepare starts a standby guard, so that the next hook can start immediately.
func (r *Runner) prepare() {
	_ = r.launcher.Prepare(r.abort, streams()) // on error, the next hook retries and reports it
}

// verdict returns an error if the hook has failed. A superseded hook does not count as failed, nor does an Elected hook whose term has
// ended.
func (r *Runner) verdict(j *job, exit guard.Exit, timedOut bool) error {
	switch {
	case r.abort.Err() != nil:
		return errKilled
	case j.over():
		return nil
	case timedOut:
		return fmt.Errorf("%w within %v", ErrTimedOut, r.conf.Timeout)
	case j.superseded():
		return nil
	case exit.Killed == guard.ByLoss:
		return fmt.Errorf("%s: %s", exit.Killed, exit.Detail)
	case exit.Killed != guard.NotKilled:
		return fmt.Errorf("killed: %s", exit.Killed)
	case exit.Signal != 0:
		return fmt.Errorf("ended by signal: %v", exit.Signal)
	case exit.Code != 0:
		return fmt.Errorf("exit code %d", exit.Code)
	}
	return nil
}
