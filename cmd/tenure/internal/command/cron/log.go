//go:build unix

package cron

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/logline"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/memberlog"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/once"
)

// self is used in place of a job name in log messages that concern the whole process.
const self = "cron"

// log writes log messages and job output through a queue, so that logging never blocks.
type log struct {
	own memberlog.Log
	raw bool
	*queue
}

func newLog(f *flags) *log {
	unqueued := f.Log(self, true)
	unqueued.Through = nil
	l := &log{unqueued, f.rawOutput, newQueue(func(dropped int) {
		unqueued.Warn("warning", "dropped %d bytes of output, because its reader was too slow", dropped)
	})}
	l.own.Through = l // queue our own messages too, to keep them in order with job output
	return l
}

// Take queues a line.
func (l *log) Take(_ memberlog.Log, text string) {
	l.add(len(text), func() { fmt.Fprint(os.Stderr, text) })
}

// Info logs a line, except with -q.
func (l *log) Info(event, job, format string, args ...any) {
	l.of(job).Info(event, format, args...)
}

// Warn logs a warning, even with -q.
func (l *log) Warn(event, job, format string, args ...any) {
	l.of(job).Warn(event, format, args...)
}

// Error logs a job's final failure.
func (l *log) Error(event, job, format string, args ...any) {
	l.of(job).Error(event, format, args...)
}

// of returns the log of one job.
func (l *log) of(job string) memberlog.Log {
	to := l.own
	to.Election = job
	return to
}

// withToken returns a copy of l that adds a run's fencing token to each line.
func (l *log) withToken(token tenure.Token) *log {
	with := *l
	with.own.Token = token
	return &with
}

// output queues lines that a job has written. stream is "stdout" or "stderr".
func (l *log) output(stream, job, lines string) {
	to := os.Stdout
	if stream == "stderr" {
		to = os.Stderr
	}
	entry := logline.New(logline.Info, stream, job, "")
	l.add(len(lines), func() { // ignore write errors: jobs keep running even if the reader has gone
		for line := range strings.SplitSeq(strings.TrimSuffix(lines, "\n"), "\n") {
			switch {
			case l.raw:
				_, _ = fmt.Fprintln(to, line)
			case l.own.JSON:
				entry.Message = line
				_, _ = fmt.Fprint(to, entry.JSON())
			default:
				_, _ = fmt.Fprintf(to, "%s | %s\n", cli.Plain(job), logline.Visible(line))
			}
		}
	})
}

// trace returns a Trace that logs session events and store errors. The results of runs are logged separately, by log.ended.
func (l *log) trace(member string) *tenure.Trace {
	own := l.own
	own.WarnOfSessions = true
	return tenure.MultiTrace(own.Troubles().Trace(), &tenure.Trace{SessionStarted: func(tenure.SessionInfo) {
		l.Info("waiting", self, "member %s waits for scheduled times", cli.Plain(member))
	}})
}

// ended logs the outcome of the job for one scheduled time. A run that finished on another replica is logged by that replica instead.
func (l *log) ended(member, job string, r once.Record, err error) {
	if named, ok := errors.AsType[*tenure.Error](err); ok {
		err = named.Err // each line already begins with the job's name
	}
	l = l.withToken(r.Token)
	at := r.At.Format(time.RFC3339)
	took, try := r.Ended.Sub(r.Began).Round(time.Millisecond), ""
	if r.Tries > 1 {
		try = fmt.Sprintf(" in try %d", r.Tries)
	}
	switch here := r.Member == member; {
	case errors.Is(err, once.ErrUnable):
		l.Warn("trouble", job, "%v", err)
	case errors.As(err, new(interface{ Ordered() })) && r.State == "": // skipped because of a pause or a drain
		l.Info("missed", job, "%v", err)
	case errors.Is(err, once.ErrMissed):
		l.Warn("missed", job, "%v", err)
	case jobapi.MarksOf(r).Detached == jobrecord.DetachedCommand && err == nil: // still running; its end is logged later
	case r.State == once.Covered && err == nil:
		l.Info("covered", job, "the command does not run for %s; %s", at, cli.Plain(r.Note))
	case here && r.State == once.Done && err == nil:
		l.Info("done", job, "the run for %s is done after %v%s", at, took, try)
	case here && r.State == once.Failed:
		l.Error("failed", job, "the run for %s has failed after %v%s: %s", at, took, try, cli.Plain(cli.Message(r.Error)))
	case here && r.State == once.Lost, errors.Is(err, once.ErrLost):
		if r.Error != "" {
			try += ": " + cli.Plain(r.Error)
		}
		if marks := jobapi.MarksOf(r); !r.ByHand && !marks.IsInDoubt(r.Error) && marks.RetryAt.IsZero() && (marks.NoRepeat || marks.Losses > 0) {
			try += "; " + cli.Plain(jobrecord.LostAdvice(job, r.At, true))
		}
		l.Warn("lost", job, "the run for %s was lost on %s%s", at, cli.Plain(cmp.Or(r.Host, r.Member, jobrecord.UnknownHost)), try)
	case err != nil:
		l.Warn("trouble", job, "%v", err)
	}
}
