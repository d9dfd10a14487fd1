//go:build unix

package cron

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/childenv"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job/crontab"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/once"
)

// localName returns the job's name, prefixed with --name if that is set. It does not consult the store, which may still know the job by its
// unprefixed name.
func (d *daemon) localName(j *crontab.Job) string { return d.name + "/" + j.Name }

// stopLeftovers runs the jobs' stop commands in the background. They clean up work that a killed replica left on this host, before any
// replica retries that work. The caller must call the returned function.
func (d *daemon) stopLeftovers(ctx context.Context, p *member.Process, t *crontab.Table) (end func()) {
	var jobs []job.Job
	d.cleared = map[string]chan struct{}{}
	for i := range t.Jobs {
		// Skip a job that is running on this host under its unprefixed name. That may be a manual run by "tenure once".
		if j := &t.Jobs[i]; j.Stop.Given() && !guard.Works(p.WorkName(j.Name)) {
			jobs = append(jobs, d.job(d.localName(j), j))
			d.cleared[d.localName(j)] = make(chan struct{})
		}
	}
	all := func(yield func(member.Work, guard.Command) bool) {
		for _, j := range jobs {
			j.Command.Env = childenv.Set(j.Command.Env, childenv.Election+j.Name, childenv.Member+d.member)
			work := j.Work(d.log.Info, d.log.Warn)
			work.OnCleared = func() { close(d.cleared[j.Name]) }
			if !yield(work, j.Command) {
				return
			}
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		if err := member.IgnoreStop(ctx, p.StopLeftovers(ctx, all)); err != nil {
			d.log.Warn("warning", self, "the stop commands could not run at startup, so their jobs cannot run here; restart tenure cron: %v", err)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// awaitLeftover waits until j's stop command, which stopLeftovers ran at startup, has succeeded. If the time limit for one stop attempt
// passes first, it returns once.ErrUnable, so that another replica can run the job.
func (d *daemon) awaitLeftover(ctx context.Context, j *crontab.Job) error {
	cleared := d.cleared[d.localName(j)]
	if cleared == nil {
		return nil
	}
	select {
	case <-cleared:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(j.Stop.Time(d.Lease())):
		return fmt.Errorf("%w: the stop command has not succeeded since the start of tenure cron; fix the command, then restart", once.ErrUnable)
	}
}
