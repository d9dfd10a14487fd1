//go:build unix

package cron

import (
	"context"
	"sync"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/childenv"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job/crontab"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
)

// localName names a job without the store, which may know it by an older name.
func (d *daemon) localName(j *crontab.Job) string {
	if d.name == "" {
		return j.Name
	}
	return d.name + "/" + j.Name
}

// stopLeftovers begins to stop the jobs that a killed replica has left on this host, before any replica tries them again. The caller
// must call end.
func (d *daemon) stopLeftovers(ctx context.Context, p *member.Process, t *crontab.Table) (end func()) {
	var jobs []job.Job
	for i := range t.Jobs {
		// With the older name, "tenure once" may run the job by hand.
		if j := &t.Jobs[i]; j.Stop.Given() && !guard.Works(p.WorkName(j.Name)) {
			jobs = append(jobs, d.job(d.localName(j), j))
		}
	}
	all := func(yield func(member.Work, guard.Command) bool) {
		for _, j := range jobs {
			j.Command.Env = childenv.Set(j.Command.Env, "TENURE_ELECTION="+j.Name, "TENURE_MEMBER="+d.member)
			if !yield(j.Work(d.log.Info, d.log.Warn), j.Command) {
				return
			}
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		if err := member.IgnoreStop(ctx, p.StopLeftovers(ctx, all)); err != nil {
			d.log.Warn("warning", self, "the stop commands have not run at the start: %v", err)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}
