package once_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

var partition = faultstore.Fault{Kind: faultstore.Partition}

// lineVersions are the forms of one crontab line, as a rollout names, renames and edits it.
var lineVersions = []struct {
	name   string
	source once.Source
	second int // when this release runs the second task, whose name stays
}{
	{"sh-1", once.Source{ID: "1", Digest: "1"}, 0},
	{"tick", once.Source{Digest: "1"}, 10},
	{"tock", once.Source{Digest: "1"}, 0},
	{"sh-2", once.Source{ID: "2", Digest: "2"}, 20},
}

// deployment has three replicas with two tasks that run each minute. The task "line" changes its name, and "moved" changes its schedule. The
// judge counts the work that is really done, and then compares the records with that.
type deployment struct {
	t      *testing.T
	random *rand.Rand
	st     *memstore.Store
	hosts  [3]*deployedHost
	live   sync.WaitGroup

	mu          sync.Mutex
	work        map[taskMinute][]*startedWork
	working     map[string]int
	pausedSince time.Time
	excused     map[time.Time]bool // minutes in which "line" may have no run
	long        map[time.Time]bool // minutes whose run of "line" lasts into the next one
}

type taskMinute struct {
	task   string
	minute time.Time
}

type startedWork struct {
	job      string
	at       time.Time
	finished bool
}

type deployedHost struct {
	*once.Scheduler
	st          *faultstore.Store
	stop, kill  context.CancelFunc
	alive       context.Context
	lostReplies []func() // each removes a fault
}

func (h *deployedHost) loseReplies() {
	h.lostReplies = append(h.lostReplies, h.st.Inject(faultstore.Fault{Kind: faultstore.LoseReply, Ops: faultstore.OpCommit, Count: 2}))
}

// crash ends the host like a power failure: it writes nothing more.
func (h *deployedHost) crash() {
	for _, heal := range h.lostReplies { // such a fault would let a commit pass the partition
		heal()
	}
	h.st.Inject(partition)
	h.kill()
	h.stop()
}

// TestRandomRolloutsRunEachTimeOnce rolls releases out and back, kills and cuts off replicas, and pauses the job under any of its names.
func TestRandomRolloutsRunEachTimeOnce(t *testing.T) {
	round.Also(t, "simulations")
	t.Parallel()
	seeds.Each(t, seeds.Count(round.Size(8, 200)), deploy)
}

// These situations need three versions of a line at a time, which few random schedules have.
func TestOverlappingRollouts(t *testing.T) {
	t.Parallel()
	for name, seed := range map[string]uint64{
		"a pause is copied while it is lifted under a third name": 240702432,
		"two versions replace the same one":                       240702533,
		"a call waits for a paused version that is dropped":       240702409,
	} {
		t.Run(name, func(t *testing.T) { deploy(t, seed) })
	}
}

func deploy(t *testing.T, seed uint64) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := &deployment{
			t: t, random: rand.New(rand.NewPCG(seed, 1)), st: memstore.New(), work: map[taskMinute][]*startedWork{}, working: map[string]int{},
			excused: map[time.Time]bool{}, long: map[time.Time]bool{},
		}
		d.run(25)
	})
}

func (d *deployment) run(minutes int) {
	first := time.Now().Add(time.Minute)
	for i := range minutes {
		if at := first.Add(time.Duration(i) * time.Minute); d.random.IntN(6) == 0 {
			d.long[at.UTC()] = true
		}
	}
	pass(30 * time.Second)
	for i := range d.hosts {
		d.start(i, 0)
	}
	for i := range minutes {
		minute := first.Add(time.Duration(i) * time.Minute).UTC()
		pass(time.Until(minute.Add([]time.Duration{0, time.Millisecond, time.Second, 6 * time.Second, 15 * time.Second, 40 * time.Second}[d.random.IntN(6)])))
		d.disturb(minute)
	}
	pass(time.Until(first.Add(time.Duration(minutes+1)*time.Minute + 40*time.Second)))
	d.judge(first, minutes)
	for _, h := range d.hosts {
		h.stop()
	}
	d.live.Wait()
}

func (d *deployment) disturb(minute time.Time) {
	i, release := d.random.IntN(len(d.hosts)), d.random.IntN(len(lineVersions))
	h := d.hosts[i]
	event := d.random.IntN(8)
	d.t.Logf("%v: event %d on host %d, with release %d", time.Now(), event, i, release)
	switch event {
	case 0, 1:
		h.stop()
		d.start(i, release)
	case 2, 3:
		noError(d.t, h.Set(d.tasks(h, release)))
	case 4:
		h.crash()
		d.excuse(minute, 1) // it may have recorded a run that it never started
		d.start(i, release)
	case 5: // its lease ends, so its job may retire, and it returns while the next time is still due
		time.AfterFunc(70*time.Second, h.st.Inject(partition))
		d.excuse(minute, 3)
	case 6:
		h.loseReplies()
	case 7:
		d.pause(minute)
	}
}

func (d *deployment) excuse(from time.Time, minutes int) {
	for i := range minutes {
		d.excused[from.Add(time.Duration(i)*time.Minute)] = true
	}
}

// pause pauses the line under the name of one live replica, and unpauses it under that of another, after the next time has come.
func (d *deployment) pause(minute time.Time) {
	view := func() *tenure.View {
		jobs, err := once.Jobs(d.t.Context(), d.st)
		noError(d.t, err)
		jobs = slices.DeleteFunc(jobs, func(j once.Job) bool { return j.Name == "shop/moved" || len(j.Replicas) == 0 })
		return tenure.NewView(d.st, jobs[d.random.IntN(len(jobs))].Name)
	}
	setPaused := func(since time.Time) {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.pausedSince = since
	}
	d.excuse(minute, 1)
	noError(d.t, view().Pause(d.t.Context(), tenure.Reason{}))
	setPaused(time.Now())
	pass(5 * time.Second)
	h := d.hosts[d.random.IntN(len(d.hosts))]
	noError(d.t, h.Set(d.tasks(h, d.random.IntN(len(lineVersions)))))
	pass(time.Until(minute.Add(time.Minute + 15*time.Second)))
	setPaused(time.Time{})
	noError(d.t, view().Unpause(d.t.Context()))
}

func (d *deployment) start(i, release int) {
	h := &deployedHost{st: faultstore.New(d.st.Open())}
	h.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: time.Duration(1+i) * time.Millisecond}) // so that decisions overlap
	h.alive, h.kill = context.WithCancel(d.t.Context())
	var err error
	h.Scheduler, err = once.NewScheduler(h.st, once.SchedulerOptions{
		Scope: "shop", Host: fmt.Sprint("host-", i), Grace: 2 * time.Minute, Member: tenure.Options{TTL: 9 * time.Second},
		Warn: func(string, error) {}, Ended: func(string, once.Record, error) {},
	})
	noError(d.t, err)
	noError(d.t, h.Set(d.tasks(h, release)))
	var ctx context.Context
	ctx, h.stop = context.WithCancel(d.t.Context())
	d.hosts[i] = h
	d.live.Go(func() {
		defer h.st.Close()
		_ = h.Run(ctx) // a replica that is cut off cannot leave
	})
}

func (d *deployment) tasks(h *deployedHost, release int) []once.Task {
	v := lineVersions[release]
	moved, err := once.Parse(fmt.Sprintf("%d * * * * * *", v.second), time.UTC)
	noError(d.t, err)
	return []once.Task{
		{Name: v.name, Source: v.source, Schedule: once.Every(time.Minute), Work: d.worker(h, "line")},
		{Name: "moved", Source: once.Source{Digest: "moved"}, Schedule: moved, Work: d.worker(h, "moved")},
	}
}

// worker returns a job's function that behaves like a command: it never says that it was interrupted.
func (d *deployment) worker(h *deployedHost, task string) func(context.Context, once.Run) error {
	return func(ctx context.Context, r once.Run) error {
		if h.alive.Err() != nil {
			return nil
		}
		w, key, takes := &startedWork{job: r.Job, at: r.At}, taskMinute{task, r.At.Truncate(time.Minute)}, 3*time.Second
		d.mu.Lock()
		d.work[key] = append(d.work[key], w)
		if d.working[task]++; d.working[task] > 1 {
			d.t.Errorf("%v: %s overlaps another run", time.Now(), r.Job)
		}
		if task == "line" && !d.pausedSince.IsZero() && time.Since(d.pausedSince) > time.Second {
			d.t.Errorf("%v: %s runs in a pause", time.Now(), r.Job)
		}
		d.mu.Unlock()
		if task == "line" && d.long[r.At] {
			takes = time.Until(r.At.Add(75 * time.Second))
		}
		select {
		case <-time.After(takes):
		case <-ctx.Done():
		case <-h.alive.Done():
		}
		d.mu.Lock()
		defer d.mu.Unlock()
		d.working[task]--
		w.finished = ctx.Err() == nil && h.alive.Err() == nil
		return nil
	}
}

func (d *deployment) judge(first time.Time, minutes int) {
	jobs, err := once.Jobs(d.t.Context(), d.st)
	noError(d.t, err)
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range minutes + 2 {
		minute := first.Add(time.Duration(i) * time.Minute).UTC()
		for _, task := range []string{"line", "moved"} {
			if runs := d.work[taskMinute{task, minute}]; len(runs) > 1 {
				d.t.Errorf("%v: %s has run as %s for %v, and as %s for %v", minute, task, runs[0].job, runs[0].at, runs[1].job, runs[1].at)
			} else if len(runs) == 0 && task == "line" && !d.excused[minute] {
				d.t.Errorf("%v: %s has not run", minute, task)
			}
		}
	}
	for _, j := range jobs {
		task := "line"
		if j.Name == "shop/moved" {
			task = "moved"
		}
		for _, r := range j.Runs {
			done := func(w *startedWork) bool { return w.job == j.Name && w.at.Equal(r.At) && w.finished }
			if r.State == once.Done && !slices.ContainsFunc(d.work[taskMinute{task, r.At.Truncate(time.Minute)}], done) {
				d.t.Errorf("%s shows a success that it has not had: %+v", j.Name, r)
			}
		}
		if j.Late || j.Failed() && j.LastEnded.State != once.Lost || j.Paused && !j.Retired {
			d.t.Errorf("an alarm remains: %+v", j)
		}
	}
}
