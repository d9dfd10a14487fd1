//go:build unix

package cron

import (
	"context"
	"errors"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/job"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job/crontab"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/once"
)

// tasks converts the jobs of a crontab into tasks for the scheduler.
func (d *daemon) tasks(t *crontab.Table) []once.Task {
	tasks := make([]once.Task, len(t.Jobs))
	for i := range t.Jobs {
		j := &t.Jobs[i]
		tasks[i] = once.Task{
			Name: j.Name, Schedule: j.Schedule, WaitTimeout: j.WaitTimeout, Timeout: j.Timeout, CatchUp: j.CatchUp, InOrder: j.InOrder,
			Retry: j.Retry.Func(j.RetryGiven), Retries: j.Retries, RetryDelay: j.RetryDelay,
			Grace:  max(j.Finish, 1), // Grace 0 would select the default
			Source: once.Source{File: j.File, Line: j.Line, ID: j.ID, Digest: j.Digest, Label: j.Label},
			Work:   jobapi.Work(func(ctx context.Context, r once.Run) jobapi.End { return d.work(ctx, j, r) }),
		}
		if j.ReportsMissed() {
			tasks[i].Missed = func(ctx context.Context, m once.Missed) { d.executor.Missed(ctx, d.job(m.Job, j), m) }
		}
		if j.ShowCommand {
			tasks[i].Source.Command = j.Command
		}
		if j.OnFailure != "" || j.OnSuccess != "" {
			tasks[i].Finished = func(ctx context.Context, r once.Record) { d.executor.Finish(ctx, d.job(r.Job, j), r) }
		}
	}
	return tasks
}

// job returns the description of one execution of j, with its output directed to the log. name is the job's name in the store.
func (d *daemon) job(name string, j *crontab.Job) job.Job {
	stdout := &lineWriter{lines: func(text string) { d.log.output("stdout", name, text) }}
	stderr := &lineWriter{lines: func(text string) { d.log.output("stderr", name, text) }}
	return job.Job{
		Name: name, Label: j.Label, LocalName: d.localName(j), Options: j.Options.Options, Command: d.command(j), Shell: j.Shell(),
		Input: j.Input, Stdout: stdout, Stderr: stderr, Flush: func() { stdout.flush(); stderr.flush() },
	}
}

// work runs one attempt of a job. Without --overlap, it returns only after all of the job's output has been passed to the log.
func (d *daemon) work(ctx context.Context, j *crontab.Job, r once.Run) jobapi.End {
	if err := d.awaitLeftover(ctx, j); err != nil {
		return jobapi.End{Err: err}
	}
	defer d.site.works(r.Job, r.Term)()
	var next time.Time
	if j.Overlap {
		next = j.Schedule.Next(r.At)
	}
	exit, end := d.executor.RunUntil(ctx, d.job(r.Job, j), r, next)
	if cause := context.Cause(ctx); exit != nil && cause != nil && !errors.Is(cause, once.ErrTimeout) { // log.ended logs timeouts
		d.log.Warn("ended", r.Job, "stopped the command for %s: %v", r.At.Format(time.RFC3339), cause)
	} else {
		d.unrecorded.add(r)
	}
	return end
}
