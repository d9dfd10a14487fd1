//go:build unix

package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/childenv"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guarded"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job/jobopt"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/once"
)

// Runner runs a command during a term, and returns when its whole process group has exited. An error means that the command never started.
// There are two implementations: *member.Foreground shares this process's signals and terminal with one command, and *guarded.Runner runs
// many commands concurrently.
type Runner interface {
	Run(ctx context.Context, t tenure.Term, c guard.Command, s guard.Streams, grace time.Duration) (guard.Exit, error)
}

// Executor runs the jobs of one member. It is safe for concurrent use if its Runner is.
type Executor struct {
	Process    *member.Process
	Runner     Runner
	Hooks      *guarded.Runner
	Background *Background // needed only for jobs with --background or --overlap
	Mailed     bool        // see member.Work
	Member     string      // the ID of the member
	Info, Warn func(event, job, format string, args ...any)
	// Throttle, if not nil, applies backpressure to a running command's output; see child.NewOutput.
	Throttle func(ended <-chan struct{})

	daemons daemons
}

// Job is the command of a job, with its options and streams.
type Job struct {
	Name      string
	Label     string // see once.Source
	LocalName string // see member.Work
	jobopt.Options
	Command guard.Command // the executor adds the run's environment variables
	Shell   string        // for the hooks and the stop command

	Stdin *os.File // if nil, the command reads Input
	Input string
	// Stdout and Stderr are passed directly to the command if they are an *os.File, and through a pipe otherwise.
	Stdout, Stderr io.Writer
	// Flush, if not nil, is called after the last write. Only background processes write after Run has returned.
	Flush func()

	oneStream bool // the command writes both streams to Stderr
}

// inCrontab reports whether the job belongs to "tenure cron", and not to "tenure once".
func (j Job) inCrontab() bool { return j.LocalName != "" }

// Work returns the member.Work for the job, which describes how to stop it and where to log.
func (j Job) Work(info, warn func(event, job, format string, args ...any)) member.Work {
	return member.Work{
		Election: j.Name, LocalName: j.LocalName, Stop: j.Stop, Shell: j.Shell,
		Info: func(event, format string, args ...any) { info(event, j.Name, format, args...) },
		Warn: func(event, format string, args ...any) { warn(event, j.Name, format, args...) },
	}
}

// term returns the term that the command must not outlive, or nil if the job has --overlap.
func (j Job) term(r once.Run) tenure.Term {
	if j.Overlap {
		return nil
	}
	return r.Term
}

// Run runs one try of a job. It returns the command's exit status, or nil if it never started, and the outcome to report to package once.
func (e *Executor) Run(ctx context.Context, j Job, r once.Run) (*guard.Exit, jobapi.End) {
	at, try := r.At.Format(time.RFC3339), ""
	if r.Try > 1 {
		try = fmt.Sprintf(", try %d", r.Try)
	}
	if before := jobapi.RunInfoIn(ctx).Before; before != "" {
		try += "; " + cli.Plain(cli.Message(before))
	}
	e.Info("running", j.Name, "runs the command for %s, token %d%s", at, r.Term.Token(), try)
	j.Command.Env = e.env(j, r.At, r.Previous, r.Term.Token())
	var output *tail
	if j.KeepOutput {
		output = &tail{}
		output.tap(&j)
	}
	work := j.Work(e.Info, e.Warn)
	work.Completed = func(exit guard.Exit) bool { return exit.ShellCode() == 0 && ctx.Err() == nil }
	work.Mailed = e.Mailed
	ended := e.Process.Attend(&j.Command, work)
	exit, background, err := e.execute(ctx, j, r)
	ended(exit)
	if warning := child.GraceWarning(exit, j.Grace); warning != "" {
		e.Warn("warning", j.Name, "%s", warning)
		memberapi.NoteIn(r.Term.Context()).SetKilled()
	}
	if lost := output.failure(); lost != nil {
		e.Warn("warning", j.Name, "%v", lost)
	}
	if exit.Daemon != 0 && j.Stop.Line == "" && !exit.Leftovers { // a run has only one note, and the one about leftovers takes precedence
		r.Note("it has left a daemon")
	}
	if last := e.Process.LastError(); last != "" && exit.Killed == guard.ByDeadline && exit.Stop != guard.NoStop { // the session has not expired yet
		e.Info("lost", j.Name, "command killed, because the lease was not renewed in time%s", last)
	}
	end := jobapi.End{Detached: background}
	switch {
	case err != nil:
		end.Err = fmt.Errorf("%w: %w", once.ErrUnable, err)
		return nil, end
	case !j.Overlap && endedByItself(ctx, exit):
		end.Kind = jobapi.Ended
	case errors.Is(r.Term.Cause(), protocol.ErrStopped): // no retry follows; keep the output in the record
		end.Err = result(exit, nil, output)
		return &exit, end
	case !j.Overlap && member.EndedByOthers(r.Term.Cause()): // the term ended, so the exit code is meaningless
		end.Err = r.Term.Cause()
		return &exit, end
	}
	cause := context.Cause(ctx)
	end.Err = result(exit, cause, output)
	if end.Err != nil && j.Retries > 0 && j.Retry == jobopt.RetryFailed {
		why := cmp.Or(cause, end.Err)
		end.LogNext = func(text string) { e.Info("try", j.Name, "try %d for %s ended: %v; %s", r.Try, at, why, text) }
	}
	return &exit, end
}

// endedByItself reports whether the term was lost, but only after the command had already exited. The exit status shows this, because a
// lost term kills a running command immediately, without sending TERM first.
func endedByItself(ctx context.Context, exit guard.Exit) bool {
	return errors.Is(context.Cause(ctx), tenure.ErrLost) && exit.Killed == guard.NotKilled && exit.Signal == 0
}

// env returns the environment of a job's command and of its hooks. If previous is zero, its variable is empty, so that an outer job's value
// cannot pass for it.
func (e *Executor) env(j Job, at, previous time.Time, token tenure.Token) []string {
	before := ""
	if !previous.IsZero() {
		before = previous.Format(time.RFC3339)
	}
	return childenv.Set(j.Command.Env, childenv.Election+j.Name, childenv.Member+e.Member,
		childenv.Token+strconv.FormatInt(int64(token), 10), childenv.Scheduled+at.Format(time.RFC3339), childenv.Previous+before)
}

// execute runs the command, and returns when it has exited and its output has been copied. An error means that it never started.
func (e *Executor) execute(ctx context.Context, j Job, r once.Run) (exit guard.Exit, background *jobapi.Detached, err error) {
	s, err := e.open(j)
	if err != nil {
		return exit, nil, err
	}
	if j.Background {
		return e.runWithBackground(ctx, j, r, s)
	}
	exit, err = e.Runner.Run(ctx, j.term(r), j.Command, s.Streams, j.Grace)
	s.close()
	if exit.Leftovers {
		r.Note("its background processes were killed")
		remedy := `run it as "bash -o pipefail -c '(CMD) 42>&1 | cat'"` // don't suggest "wait": it loses the exit code, hangs with a logger, and misses grandchildren
		if e.Background != nil {
			remedy += ", or give the job --background"
		}
		e.Warn("background", j.Name, "killed the background processes left by the command for %s; to let them finish, %s", r.At.Format(time.RFC3339), remedy)
	}
	return exit, nil, err
}
