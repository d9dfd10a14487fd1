//go:build unix

package cron

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"sync"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guarded"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job/crontab"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job/jobopt"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/footprint"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/memberlog"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/once"
)

// daemon holds the state of one "tenure cron" process.
type daemon struct {
	*flags
	file    string
	member  string
	log     *log
	site    *site
	status  *member.Status
	watch   watch
	cleared map[string]chan struct{} // keyed by localName; closed once the job's leftovers are stopped

	unrecorded unrecorded
	refused    bool // the last reload failed; used only by the follow goroutine

	// These are set when the store is open, before the first job begins.
	url       string
	executor  job.Executor
	scheduler *once.Scheduler
}

// serve runs the jobs until a signal stops it.
func serve(ctx context.Context, f *flags, file string, table *crontab.Table, read string) error {
	d := &daemon{flags: f, file: file, member: tenure.NewID(), log: newLog(f), watch: watch{read: read}}
	hangUp := make(chan os.Signal, 1)
	ctx, p, err := member.Start(ctx, &f.Flags, member.Config{Name: self, InGroup: true, Unattended: true, Systemd: true, Reload: hangUp, OnStop: func() {
		limit := fmt.Sprintf("have %v or their own --grace to finish", d.defaults.Finish)
		if d.defaults.Finish == jobopt.MaxGrace {
			limit = "may finish, limited only by their own --grace"
		}
		d.log.Info("stopping", self, "stopped by a signal; running jobs %s, and a second signal kills them", limit)
	}})
	if err == nil {
		d.status = p.Status
		defer p.Close() // runs after log.close, so that a second signal can interrupt a blocked flush
		err = p.Result(d.run(ctx, p, table, hangUp))
	}
	if err == nil {
		d.log.Info("ended", self, "has stopped; no jobs are running here any more")
	}
	d.log.close()
	return err
}

func (d *daemon) run(ctx context.Context, p *member.Process, table *crontab.Table, hangUp <-chan os.Signal) (err error) {
	d.announce(table)
	d.site, err = openSite(d.flags, d.member, d.log)
	if err != nil {
		return err
	}
	defer d.site.close()
	d.site.registry.MustRegister(p.UnstoppedMetric())
	d.url = p.StoreURL()
	defer d.stopLeftovers(ctx, p, table)()
	st, url, err := p.Open(ctx, d.OpenWithRetry, nil) // its logging may block, but there is no lease to renew yet
	if err != nil {
		return err
	}
	defer func() { _ = st.Close() }() // the member has already reported any store errors
	d.site.opened(st)
	runner := guarded.New(child.GuardCommand())
	defer runner.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	hurry, release := d.superviseStop(ctx, p)
	defer release()
	d.url, d.executor = url, job.Executor{
		Process: p, Runner: runner, Hooks: runner, Background: job.NewBackground(ctx, hurry, runner),
		Member: d.member, Info: d.log.Info, Warn: d.log.Warn, Throttle: d.log.awaitRoom,
	}
	reasons := &memberlog.Reasons{Log: d.log.own, Member: d.member}
	obey := func(jobs []string) { reasons.SetOrders(memberlog.JobOrders(d.member, d.ID, jobs...)) }
	opts := once.SchedulerOptions{
		Member: p.Options(d.member, runner.Trace(url), d.site.trace(), d.log.trace(d.member)),
		Host:   d.ID,
		Scope:  d.name,
		Grace:  d.defaults.Finish,
		Ended: func(name string, r once.Record, err error) {
			d.unrecorded.remove(name, r.At)
			d.log.ended(d.member, name, r, err)
		},
		Warn: func(name string, err error) { d.log.Warn("warning", cmp.Or(name, self), "%v", err) },
	}
	jobapi.SetScheduler(&opts, jobapi.Scheduler{
		Hurry: hurry, SaltedName: crontab.SaltedName,
		Restarts: func() bool { return d.isRestarting(context.WithoutCancel(ctx)) },
		JobNames: func(jobs []string) {
			obey(jobs)
			d.site.keep(jobs)
		},
	})
	d.scheduler, err = once.NewScheduler(st, opts)
	if err == nil {
		err = d.set(table)
	}
	if err != nil {
		return err
	}
	var helpers sync.WaitGroup
	helpers.Go(func() { d.follow(ctx, hangUp) })
	obey(nil)
	helpers.Go(func() {
		defer reasons.Follow(ctx, st, "")()
		<-ctx.Done()
	})
	helpers.Go(func() { footprint.Keep(ctx) })
	running, ended := context.WithCancel(context.WithoutCancel(ctx))
	helpers.Go(func() { d.explainStop(running, ctx) })
	err = d.scheduler.Run(ctx)
	ended()
	cancel()
	helpers.Wait()
	d.executor.Background.Wait()
	return err
}

func (d *daemon) set(t *crontab.Table) error { return d.scheduler.Set(d.tasks(t)) }

// announce logs the warnings and the summary of a crontab that has just been loaded.
func (d *daemon) announce(t *crontab.Table) {
	for _, text := range warnings(d.file, t) {
		d.log.Warn("warning", self, "%s", text)
	}
	d.log.Info("loaded", self, "%s", summary(d.file, t))
	d.status.Set("%s", summary(d.file, t))
}
