package once_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/faultstore"
)

// app is a replica whose hourly tasks are given as "NAME ID DIGEST".
type app struct {
	*once.Scheduler
	f        *fleet
	host     string
	st       *faultstore.Store
	stop     context.CancelFunc
	warnings journal
}

func (f *fleet) app(host, scope string, lines ...string) *app {
	st := faultstore.New(f.st.Open())
	a := &app{f: f, host: host, st: st}
	st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: time.Millisecond}) // so that decisions overlap
	var err error
	a.Scheduler, err = once.NewScheduler(st, once.SchedulerOptions{
		Host: host, Scope: scope, Member: tenure.Options{TTL: time.Minute},
		Warn: func(job string, err error) {
			a.warnings.add(job)
			f.mu.Lock()
			defer f.mu.Unlock()
			f.warnings = append(f.warnings, err.Error())
		},
	})
	noError(f.t, err)
	a.set(lines...)
	var ctx context.Context
	ctx, a.stop = context.WithCancel(f.t.Context())
	f.live.Go(func() {
		defer st.Close()
		if err := a.Run(ctx); err != nil {
			f.t.Error(err)
		}
	})
	return a
}

func (a *app) set(lines ...string) {
	var tasks []once.Task
	for i, line := range lines {
		w := strings.Split(line, " ")
		tasks = append(tasks, once.Task{Name: w[0], Schedule: once.Every(time.Hour), Source: once.Source{Line: i + 1, ID: w[1], Digest: w[2]}, Work: func(_ context.Context, r once.Run) error {
			a.f.mu.Lock()
			a.f.runs = append(a.f.runs, fleetRun{job: r.Job, host: a.host, at: r.At})
			a.f.mu.Unlock()
			pass(a.f.takes)
			return nil
		}})
	}
	noError(a.f.t, a.Set(tasks))
}

// expectJobs checks all jobs, as "NAME[REPLICAS]", with "-" for retired ones and "!" for late ones.
func (f *fleet) expectJobs(want string) {
	f.t.Helper()
	pass(5 * time.Second)
	jobs, err := once.Jobs(f.t.Context(), f.st)
	noError(f.t, err)
	var got []string
	for _, j := range jobs {
		got = append(got, fmt.Sprint(j.Name, j.Replicas)+map[bool]string{true: "-"}[j.Retired]+map[bool]string{true: "!"}[j.Late || len(j.Missed) > 0])
	}
	if strings.Join(got, " ") != want {
		f.t.Errorf("jobs %q, want %q", got, want)
	}
}

func TestALineKeepsItsJobWhenItsNameChanges(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.app("a", "", "php x 1")
		f.expectJobs("php[a]")
		f.app("b", "", "php-1 x 2", "php-2 x 1", "php y 3")
		f.expectJobs("php[a b] php-1[b] php-2[b]")
		a.warnings.expect(t, "") // another line on its job would have another digest
		until(t, "1h1m")
		f.expect("php-1@1 php-2@1 php@1")
	})
}

func TestReplicasThatDecideAtOnceChooseOneName(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		for _, host := range []string{"a", "b", "c"} {
			f.app(host, "", "php-"+host+" x 1")
		}
		until(t, "1h1m")
		if runs := f.taken(); len(runs) != 1 || len(readJob(t, f, runs[0].job).Replicas) != 3 {
			t.Errorf("%+v", runs)
		}
	})
}

func TestAScopeAdoptsAJobAndSharesNone(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		old := f.app("old", "", "php x 1", "backup  1")
		f.expectJobs("backup[old] php[old]")
		shop := f.app("shop", "shop", "php x 1", "backup  1")
		f.expectJobs("backup[old shop] php[old shop]")
		blog := f.app("blog", "blog", "php x 1")
		old.stop()
		shop.set("php x 2", "backup  2")
		f.expectJobs("backup[shop] blog/php[blog] php[shop]")
		until(t, "1h1m")
		f.expect("backup@1 blog/php@1 php@1")
		blog.warnings.expect(t, "")
	})
}

func TestReplicasWarnOnceOfDifferentWork(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a, b := f.app("a", "", "php x 1", "same y 1"), f.app("b", "", "php x 2", "same y 1")
		until(t, "3h1m")
		a.warnings.expect(t, "php")
		b.warnings.expect(t, "php")
	})
}

func TestAJobRetiresWhenNoReplicaHasIt(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a, b := f.app("a", "", "job x 1"), f.app("b", "", "job x 1")
		f.expectJobs("job[a b]")
		a.set()
		f.expectJobs("job[b]")
		b.stop()
		until(t, "3h30m")
		f.expectJobs("job[]-")
		a.set("job x 1")
		f.expectJobs("job[a]")
		a.stop()
		until(t, "4h30m")
		f.expectJobs("job[]!")
	})
}

func TestAScopeRetiresItsJobsAtARestartAndDeletesThemLater(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.app("a", "shop", "old x 1")
		f.expectJobs("shop/old[a]")
		a.stop()
		b := f.app("b", "shop")
		f.expectJobs("shop/old[]-")
		b.stop()
		pass(8 * 24 * time.Hour)
		f.app("c", "shop")
		f.expectJobs("")
	})
}

func TestARequestRunsOnceOnOneReplica(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.takes = time.Minute
		refused := func(job string, want error) {
			t.Helper()
			if _, err := once.Request(t.Context(), f.st, job, false); !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
		a, b := f.app("a", "", "job x 1"), f.app("b", "", "job x 1")
		f.expectJobs("job[a b]")
		refused("other", once.ErrNoJob)
		if r, err := once.Request(t.Context(), f.st, "job", false); err != nil || r.State != once.Running || !r.ByHand {
			t.Errorf("%+v, %v", r, err)
		}
		limited, stop := context.WithTimeout(t.Context(), 20*time.Second)
		defer stop()
		if r, err := once.Request(limited, f.st, "job", false); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%+v, %v", r, err)
		}
		noError(t, tenure.Drain(t.Context(), f.st, "a", tenure.Reason{}))
		if r, err := once.Request(t.Context(), f.st, "job", true); err != nil || r.State != once.Done || r.Host != "b" {
			t.Errorf("%+v, %v", r, err)
		}
		pass(5 * time.Minute)
		f.expect("job@0 job@0")
		noError(t, tenure.NewView(f.st, "job").Pause(t.Context(), tenure.Reason{}))
		refused("job", tenure.ErrPaused)
		a.stop()
		b.stop()
		f.live.Wait()
		refused("job", once.ErrNoReplica)
		if left := keysUnder(t, f.st, "data/once-replicas"); len(left) > 0 {
			t.Errorf("left: %q", slices.Compact(left))
		}
	})
}
