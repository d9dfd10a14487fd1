//go:build unix

package job

import (
	"cmp"
	"context"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/childenv"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/hook"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/once"
)

// Finish runs the job's --on-success or --on-failure hook, if any, for a run's final record. If the hook fails, that is noted in the
// record. Canceling ctx does not stop the hook, because no other host would run it.
func (e *Executor) Finish(ctx context.Context, j Job, r once.Record) {
	flag, line := "--on-failure", j.OnFailure
	if r.State == once.Done {
		flag, line = "--on-success", j.OnSuccess
	}
	if line == "" {
		return
	}
	switch host := cmp.Or(r.Host, r.Member); {
	case r.State == once.Lost && jobapi.MarksOf(r).IsInDoubt(r.Error):
		r.Error = "the run was lost: " + r.Error
	case r.State == once.Lost:
		why := cmp.Or(r.Error, "a stop, a crash or a lost connection interrupted it")
		r.Error = "the run was lost on " + host + ": " + why + ", and it may have done part of its work"
		if !r.ByHand && j.InOrder == 0 {
			r.Error += "; " + jobrecord.LostAdvice(j.Name, r.At, j.inCrontab())
		}
	case r.Error != "":
	case r.State == once.Failed:
		r.Error = "the run has failed on " + host
	}
	if advice := j.BlockAdvice(r); advice != "" {
		r.Error += "; " + advice
	}
	r.Tries = max(r.Tries, 1)
	if trouble := e.hook(ctx, j, flag, line, r); trouble != "" {
		jobapi.RunInfoIn(ctx).Show(flag + " " + trouble)
	}
}

// BlockAdvice tells an operator how to unblock the job after the final record r. It returns "" if r does not block the job.
func (j Job) BlockAdvice(r once.Record) string {
	if j.InOrder == 0 || r.ByHand || r.State != once.Failed && r.State != once.Lost {
		return ""
	}
	return "later times are blocked; to repeat this one, run: " + jobrecord.AgainCommand(j.Name, r.At, j.inCrontab()) +
		"; to skip it, run: " + jobrecord.SkipCommand(j.Name, r.At)
}

// Missed runs the --on-missed hook for missed times or a block. Without that hook, a block goes to --on-failure, unless a failed or lost
// run caused it, which Finish reports. m.Times must not be empty. Canceling ctx does not stop the hook.
func (e *Executor) Missed(ctx context.Context, j Job, m once.Missed) {
	flag, line := "--on-missed", j.OnMissed
	r := once.Record{At: m.Times[len(m.Times)-1], State: "missed", Error: m.Reason}
	if m.Blocked {
		r.At, r.State = m.Times[0], "blocked"
		if byRun := strings.Contains(m.Reason, "because "+jobrecord.BlockedByRun); line == "" && !byRun {
			flag, line = "--on-failure", j.OnFailure
		}
	}
	if line == "" {
		return
	}
	times := make([]string, len(m.Times))
	for i, t := range m.Times {
		times[i] = t.Format(time.RFC3339)
	}
	j.Command.Env = childenv.Set(j.Command.Env, childenv.Missed+strings.Join(times, " "))
	e.hook(ctx, j, flag, line, r)
}

// hook runs the shell command in line, which the user gave with the named flag. Its environment variables describe the run r. hook returns
// a description of the failure, or "" on success.
func (e *Executor) hook(ctx context.Context, j Job, flag, line string, r once.Record) (trouble string) {
	if r.Error != "" && j.Label != "" { // generated names don't show which subcommand a crontab line runs
		r.Error += " (" + j.Label + ")"
	}
	code := ""
	if r.State == once.Done || r.ExitCode != 0 {
		code = strconv.Itoa(r.ExitCode)
	}
	j.Command.Args, j.Command.NoTerminal, j.Stdin, j.Input = []string{j.Shell, "-c", line}, true, nil, ""
	j.Command.Env = childenv.Set(e.env(j, r.At, time.Time{}, r.Token), childenv.State+string(r.State), childenv.ExitCode+code,
		childenv.Tries+strconv.Itoa(r.Tries), childenv.Reason+childenv.Value(r.Error), childenv.Output+childenv.Value(r.Output))
	if info, err := os.Stat(j.Command.Dir); j.Command.Dir != "" && (err != nil || !info.IsDir()) {
		j.Command.Dir = "/" // the hook may need to report that this very directory is missing
	}
	at := r.At.Format(time.RFC3339)
	e.Info("hook", j.Name, "running %s for %s", flag, at)
	trouble = e.runHook(context.WithoutCancel(ctx), j)
	if trouble != "" {
		e.Warn("hook", j.Name, "%s for %s %s", flag, at, cli.Plain(trouble))
	}
	return trouble
}

// runHook runs j.Command as a hook. It returns a description of the failure, or "" on success.
func (e *Executor) runHook(ctx context.Context, j Job) (trouble string) {
	s, err := e.open(j)
	if err != nil {
		return "cannot start: " + err.Error()
	}
	defer s.close()
	switch exit, late, err := e.Hooks.RunFor(ctx, j.HookTimeout, j.Command, s.Streams, hook.Grace); {
	case err != nil:
		return "cannot start: " + err.Error()
	case late:
		return "was stopped after " + j.HookTimeout.String() + ", the --hook-timeout"
	case exit.ShellCode() != 0:
		return "has failed: " + child.Describe(exit)
	case exit.Leftovers:
		return "left background processes, which were killed"
	}
	return ""
}
