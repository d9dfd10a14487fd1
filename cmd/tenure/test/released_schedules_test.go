//go:build unix

package test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// The jobs of a data set whose schedules matter.
const (
	dataReport = "report" // has a changed schedule, a missed time, kept output, a timeout and a run by hand
	dataListed = "listed" // has a schedule without a text
	dataTask   = "task"   // belongs to a scheduler that is alive, and has not run yet
	dataMissed = "missed" // has missed the second and third of its four days, and a host has reported that

	dataScope   = "shop"
	dataSourced = "export"  // is in the scope, and names its line in a crontab
	dataRetired = "removed" // was in the scope

	reportSchedule = "CRON_TZ=Asia/Tokyo 0 9 * * *" // at 00:00 UTC
)

// ownSchedule hides the text of a schedule, as a program's own type does.
type ownSchedule struct{ once.Schedule }

func (w *world) schedule(text string) once.Schedule {
	w.t.Helper()
	s, err := once.Parse(text, time.UTC)
	testenv.Check(w.t, err)
	return s
}

func succeeds(context.Context, once.Run) error { return nil }

// fillWithSchedules creates the jobs. The scheduler goes on until the test ends.
func (w *world) fillWithSchedules() {
	w.t.Helper()
	st, ctx := w.openStore(w.store), w.t.Context()
	exit := &once.ExitError{Code: 37, Output: "no room: ½ is \x1b[1mmissing\n"}
	for _, run := range []struct {
		job      string
		schedule once.Schedule
		day      int
		result   error
	}{
		{dataReport, w.schedule("0 0 1-9 * *"), 1, nil},
		{dataReport, w.schedule("0 0 1-9 * *"), 3, exit},
		{dataReport, w.schedule(reportSchedule), 4, once.ErrTimeout},
		{dataListed, ownSchedule{once.Every(24 * time.Hour)}, 1, nil},
	} {
		opts := hostAt("r1", dataDay(run.day).Add(time.Minute))
		work := func(context.Context, once.Run) error { return run.result }
		if errors.Is(run.result, once.ErrTimeout) {
			opts.Timeout = time.Millisecond
			work = func(ctx context.Context, _ once.Run) error { <-ctx.Done(); return nil }
		}
		if _, err := once.Do(ctx, st, run.job, run.schedule, work, opts); !errors.Is(err, run.result) {
			w.t.Fatalf("%s, day %d: the run returns %v, want %v", run.job, run.day, err, run.result)
		}
	}
	_, err := once.Now(ctx, st, dataReport, succeeds, hostAt("r2", dataDay(4).Add(time.Hour)))
	testenv.Check(w.t, err)

	w.schedules(st, "scheduler", "", dataDay(1).Add(time.Hour), nil, once.Task{Name: dataTask, Schedule: w.schedule("@daily"), Work: succeeds})
	testenv.Eventually(w.t, "the schedule of the task", func() bool {
		job, err := once.ReadJob(ctx, st, dataTask)
		return err == nil && job.Schedule != ""
	})
}

// fillWithScope starts a scheduler with a scope, and takes one of its two jobs away. The scheduler then refuses a reload.
func (w *world) fillWithScope() {
	w.t.Helper()
	st := w.openStore(w.store)
	var tasks []once.Task
	for i, name := range []string{dataSourced, dataRetired} {
		source := once.Source{
			File: "/etc/cron.d/shop", Line: i + 1, Command: name + " --to ü", ID: "id-" + name, Digest: "digest-" + name, Label: "manage.py " + name,
		}
		tasks = append(tasks, once.Task{Name: name, Schedule: w.schedule("@daily"), Work: succeeds, Source: source})
	}
	await := func(name string, retired bool) {
		testenv.Eventually(w.t, "the source and the schedule of "+name, func() bool {
			job, err := once.ReadJob(w.t.Context(), st, dataScope+"/"+name)
			return err == nil && job.Schedule != "" && job.Source.File != "" && job.Retired == retired
		})
	}
	s := w.schedules(st, "replica", dataScope, dataDay(1).Add(time.Hour), nil, tasks...)
	await(dataRetired, false)
	testenv.Check(w.t, s.Set(tasks[:1]))
	await(dataRetired, true)
	await(dataSourced, false)
	s.Refuse("/etc/cron.d/shop:3: ½ is no minute")
	testenv.Eventually(w.t, "the refused reload", func() bool {
		job, err := once.ReadJob(w.t.Context(), st, dataScope+"/"+dataSourced)
		return err == nil && len(job.Refused) == 1
	})
}

// fillWithMissed creates the job. Its schedule has ended, so the date adds no missed times.
func (w *world) fillWithMissed() {
	w.t.Helper()
	st, ctx := w.openStore(w.store), w.t.Context()
	for _, day := range []int{1, 4} {
		_, err := once.Do(ctx, st, dataMissed, w.schedule("0 0 0 1-4 3 * 2026"), succeeds, hostAt("r3", dataDay(day).Add(time.Minute)))
		testenv.Check(w.t, err)
	}
	if m, err := once.ClaimMissed(ctx, st, dataMissed); len(m.Times) != 2 || err != nil {
		w.t.Fatalf("%s: the report is %+v, error %v; want two times", dataMissed, m, err)
	}
}

// expectOldMissed checks that no missed time is reported twice.
func (w *world) expectOldMissed(st store.Store) {
	w.t.Helper()
	if m, err := once.ClaimMissed(w.t.Context(), st, dataMissed); len(m.Times) > 0 || err != nil {
		w.t.Errorf("%s: the report is %+v, error %v; want no time", dataMissed, m, err)
	}
}

// schedules runs a scheduler until the test ends, on a host whose clock stands at the given time.
func (w *world) schedules(st store.Store, host, scope string, now time.Time, warn func(string, error), tasks ...once.Task) *once.Scheduler {
	w.t.Helper()
	opts := hostAt(host, now)
	s, err := once.NewScheduler(st, once.SchedulerOptions{Member: opts.Member, Host: host, Scope: scope, Clock: opts.Clock, Warn: warn})
	testenv.Check(w.t, err)
	testenv.Check(w.t, s.Set(tasks))
	var running sync.WaitGroup
	w.t.Cleanup(running.Wait)
	running.Go(func() {
		if err := s.Run(w.t.Context()); err != nil {
			w.t.Errorf("the scheduler on %s returns %v", host, err)
		}
	})
	return s
}

// continuesOldSchedules starts a scheduler after the old hosts have died. It catches up only on jobs
// that the store has had with the same schedule, and it warns of any other schedule.
func (w *world) continuesOldSchedules(st store.Store) {
	w.t.Helper()
	report, err := once.ReadJob(w.t.Context(), st, dataReport)
	testenv.Check(w.t, err)
	tasks := []once.Task{
		{Name: dataReport, Schedule: w.schedule(reportSchedule), Work: succeeds, CatchUp: true},
		{Name: dataListed, Schedule: ownSchedule{once.Every(24 * time.Hour)}, Work: succeeds, CatchUp: true},
		{Name: dataTask, Schedule: w.schedule("@daily"), Work: succeeds, CatchUp: true},
	}
	const day = 6
	w.schedules(st, "later", "", dataDay(day).Add(time.Hour), func(job string, err error) {
		// The long TTL earns the first warning, and the test's clock the second.
		if !strings.Contains(err.Error(), "after a failover of the store") && !strings.Contains(err.Error(), "behind the store's") {
			w.t.Errorf("%s: %v", job, err)
		}
	}, tasks...)
	for _, task := range tasks {
		testenv.Eventually(w.t, "the late run of "+task.Name, func() bool {
			all, err := once.Records(w.t.Context(), st, task.Name)
			return err == nil && slices.ContainsFunc(all, func(r once.Record) bool {
				return r.At.Equal(dataDay(day)) && r.State == once.Done && r.Token > report.Last.Token
			})
		})
	}
}
