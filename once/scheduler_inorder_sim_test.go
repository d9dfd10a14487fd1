package once_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/store/regstore"
)

// nightlyReleases are the forms of one nightly job. Berlin skips 02:30 in March, and repeats it in October.
var nightlyReleases = []struct{ name, schedule string }{
	{"invoice", "30 2 * * *"}, {"invoice", "0 4 * * *"}, {"bill", "30 2 * * *"}, {"bill", "0 22 * * *"},
}

// ledgerYear has three replicas of a nightly job with InOrder, and an operator who repeats or skips whatever blocks it. The judge looks only
// at the work that was really started, and at the operator's orders.
//
// Three idle replicas would need minutes for a year of heartbeats. So they are down on most days, and up around the others' runs.
type ledgerYear struct {
	t      *testing.T
	random *rand.Rand
	open   func() store.Store
	st     store.Store
	berlin *time.Location
	hosts  [3]*deployedHost
	live   sync.WaitGroup

	mu      sync.Mutex
	working int
	failing bool
	done    []period           // the work that has finished and the operator's skips, in order
	allowed map[time.Time]bool // the times that the operator has asked to run again
	started map[time.Time]bool
}

type period struct {
	from, to time.Time
	skipped  bool
}

// TestAYearInOrderRunsEachTimeOnce takes a job through outages, kills, partitions, lost replies, pauses, failures, renames, changes of its
// schedule and daylight saving time.
func TestAYearInOrderRunsEachTimeOnce(t *testing.T) {
	round.Also(t, "simulations")
	testenv.Slow(t)
	t.Parallel()
	seeds.Each(t, seeds.Count(round.Size(2, 20)), func(t *testing.T, seed uint64) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) {
			y := &ledgerYear{t: t, random: rand.New(rand.NewPCG(seed, 2)), allowed: map[time.Time]bool{}, started: map[time.Time]bool{}}
			y.st = memstore.New()
			if seed%2 == 0 {
				full := y.st.(*memstore.Store)
				y.open = func() store.Store { return full.Open() }
			} else {
				server := regstore.NewMemory()
				y.open = func() store.Store { return regstore.New(server, regstore.Options{Name: "small"}) }
				noError(t, y.st.Close())
				y.st = y.open()
			}
			defer y.st.Close()
			var err error
			y.berlin, err = time.LoadLocation("Europe/Berlin")
			noError(t, err)
			y.run(round.Size(36, 12))
		})
	})
}

// run plays a year whose outages last up to the given number of days.
func (y *ledgerYear) run(days int) {
	born, release := time.Now(), 0
	y.serve(release, 0)
	for time.Since(born) < 366*24*time.Hour {
		pass(time.Duration(y.random.IntN(days*24)) * time.Hour)
		if y.random.IntN(2) == 0 { // come back just before a time
			pass(time.Until(y.schedule(release).Next(time.Now().Add(time.Minute))) - 30*time.Second)
		}
		if y.random.IntN(3) == 0 {
			release = y.random.IntN(len(nightlyReleases))
		}
		y.serve(release, 5)
	}
	y.serve(release, 0)
	y.judge(born)
}

// serve runs the replicas through some disturbances. Without any, it runs them until nothing is outstanding.
func (y *ledgerYear) serve(release, disturbances int) {
	for i := range y.hosts {
		y.start(i, release)
	}
	for range disturbances {
		pass(time.Duration(y.random.IntN(20_000)) * time.Millisecond)
		y.disturb()
		y.operate()
	}
	for pass(20 * time.Second); disturbances == 0 && y.job().Owed > 0; pass(20 * time.Second) {
		y.setFailing(false)
		y.operate()
	}
	for _, h := range y.hosts {
		h.stop()
	}
	y.live.Wait()
}

func (y *ledgerYear) setFailing(failing bool) {
	y.mu.Lock()
	defer y.mu.Unlock()
	y.failing = failing
}

func (y *ledgerYear) disturb() {
	i, release, event := y.random.IntN(len(y.hosts)), y.random.IntN(len(nightlyReleases)), y.random.IntN(7)
	h := y.hosts[i]
	y.t.Logf("%v: event %d on host %d, with release %d", time.Now(), event, i, release)
	switch event {
	case 0:
		h.stop()
		y.start(i, release)
	case 1:
		noError(y.t, h.Set(y.tasks(h, release)))
	case 2:
		h.crash()
		y.start(i, release)
	case 3:
		time.AfterFunc(15*time.Second, h.st.Inject(partition))
	case 4:
		h.loseReplies()
	case 5:
		name := y.job().Name
		noError(y.t, tenure.NewView(y.st, name).Pause(y.t.Context(), tenure.Reason{}))
		pass(10 * time.Second)
		for _, r := range nightlyReleases {
			noError(y.t, tenure.NewView(y.st, "shop/"+r.name).Unpause(y.t.Context()))
		}
	case 6:
		y.setFailing(true)
	}
}

// job returns the version of the job that has the ledger.
func (y *ledgerYear) job() once.Job {
	jobs, err := once.Jobs(y.t.Context(), y.st)
	noError(y.t, err)
	if jobs = slices.DeleteFunc(jobs, func(j once.Job) bool { return j.InOrder == 0 }); len(jobs) != 1 {
		y.t.Fatalf("%v: %d jobs have a ledger", time.Now(), len(jobs))
	}
	return jobs[0]
}

// operate unblocks the job. Like a careful operator, it skips a lost run that has done its work.
func (y *ledgerYear) operate() {
	j := y.job()
	if j.Blocked == "" {
		return
	}
	head := j.Outstanding[0]
	y.mu.Lock()
	finished, working := len(y.done) > 0 && y.done[len(y.done)-1].to.Equal(head), y.working > 0
	y.mu.Unlock()
	y.t.Logf("%v: %s is blocked at %v: %s", time.Now(), j.Name, head, j.Blocked)
	switch {
	case working:
	case finished || y.random.IntN(3) == 0:
		y.mu.Lock()
		defer y.mu.Unlock()
		before := y.done
		if !finished { // the next run may begin before Skip returns
			y.done = append(slices.Clip(before), period{to: head, skipped: true})
		}
		y.mu.Unlock()
		_, err := once.Skip(y.t.Context(), y.st, j.Name, head, "")
		if y.mu.Lock(); err != nil && !finished {
			y.done = before
		}
	default:
		y.mu.Lock()
		y.allowed[head] = true
		y.mu.Unlock()
		ctx, cancel := context.WithTimeout(y.t.Context(), 20*time.Second)
		defer cancel()
		_, _ = once.RequestAgain(ctx, y.st, j.Name, head, true) // the job may have no replica
	}
}

func (y *ledgerYear) start(i, release int) {
	h := &deployedHost{st: faultstore.New(y.open())}
	h.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: time.Duration(1+i) * time.Millisecond}) // so that decisions overlap
	h.alive, h.kill = context.WithCancel(y.t.Context())
	var err error
	h.Scheduler, err = once.NewScheduler(h.st, once.SchedulerOptions{
		Scope: "shop", Host: fmt.Sprint("host-", i), Member: tenure.Options{TTL: 9 * time.Second, Logger: slog.New(slog.DiscardHandler)},
		Warn: func(string, error) {}, Ended: func(string, once.Record, error) {},
	})
	noError(y.t, errors.Join(err, h.Set(y.tasks(h, release))))
	var ctx context.Context
	ctx, h.stop = context.WithCancel(y.t.Context())
	y.hosts[i] = h
	y.live.Go(func() {
		defer h.st.Close()
		_ = h.Run(ctx) // a replica that is cut off cannot leave
	})
}

func (y *ledgerYear) schedule(release int) once.Schedule {
	s, err := once.Parse(nightlyReleases[release].schedule, y.berlin)
	noError(y.t, err)
	return s
}

func (y *ledgerYear) tasks(h *deployedHost, release int) []once.Task {
	return []once.Task{{
		Name: nightlyReleases[release].name, Source: once.Source{Digest: "1"}, Schedule: y.schedule(release), InOrder: once.DefaultBacklog,
		Work: func(ctx context.Context, r once.Run) error { return y.work(ctx, h, r) },
		Missed: func(_ context.Context, m once.Missed) {
			y.t.Logf("%v: %s: %s", time.Now(), m.Job, m.Reason)
		},
	}}
}

// work behaves like a command: it never says that it was interrupted.
func (y *ledgerYear) work(ctx context.Context, h *deployedHost, r once.Run) error {
	if h.alive.Err() != nil {
		return nil
	}
	y.mu.Lock()
	if y.working++; y.working > 1 || y.started[r.At] && !y.allowed[r.At] {
		y.t.Errorf("%v: the run of %s for %v overlaps or repeats another", time.Now(), r.Job, r.At)
	}
	y.started[r.At], y.allowed[r.At] = true, false
	y.mu.Unlock()
	select {
	case <-time.After(3 * time.Second):
	case <-ctx.Done():
	case <-h.alive.Done():
	}
	y.mu.Lock()
	defer y.mu.Unlock()
	if y.working--; y.failing {
		y.failing = false
		return errors.New("no data")
	}
	if ctx.Err() == nil && h.alive.Err() == nil {
		y.done = append(y.done, period{from: r.Previous, to: r.At})
	}
	return nil
}

// judge requires that the periods tile the year. Each must end at the next time of one of the schedules, or at a later one of another
// schedule that has replaced it before that.
func (y *ledgerYear) judge(born time.Time) {
	last, skips := born, 0
	for i, p := range y.done {
		known, latest := false, time.Time{}
		for release := range nightlyReleases {
			s := y.schedule(release)
			known = known || s.Next(p.to.Add(-time.Second)).Equal(p.to)
			if next := s.Next(last); i > 0 && s.Next(last.Add(-time.Second)).Equal(last) && s.Next(next).After(latest) {
				latest = s.Next(next) // the night after the next one
			}
		}
		if !known || !p.to.After(last) || i > 0 && (!p.to.Before(latest) || !p.skipped && !p.from.Equal(last)) {
			y.t.Errorf("after %v comes %+v", last, p)
		}
		if last = p.to; p.skipped {
			skips++
		}
	}
	j := y.job()
	if time.Since(last) > 48*time.Hour || len(y.done) < 340 || j.Late || j.Failed() || len(j.Missed) > 0 {
		y.t.Errorf("%d periods end at %v, and the job is %+v", len(y.done), last, j)
	}
	y.t.Logf("%d times in order, of which %d were skipped by an order", len(y.done), skips)
}
