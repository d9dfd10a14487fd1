package once_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/regstore"
)

const rolloutTimes = 20

// rollout has three replicas whose tasks change. The tasks "flaky" and "steady" stay, but each version gives them other
// names, and has one more task of its own.
type rollout struct {
	t      *testing.T
	server regstore.Registers
	live   sync.WaitGroup

	mu        sync.Mutex
	successes map[string]int // by ID and time
	hooks     map[string]int
}

type rolloutHost struct {
	*once.Scheduler
	st   *faultstore.Store
	stop context.CancelFunc
}

// TestRolloutsWithRetriesAndHooks restarts and reloads replicas with other tasks while jobs run, loses replies, and empties
// the store between two times. Each time of a line that stays must have one success and one hook, and no alert may remain.
func TestRolloutsWithRetriesAndHooks(t *testing.T) {
	round.Also(t, "simulations")
	t.Parallel()
	testenv.Slow(t)
	seeds.Each(t, seeds.Count(round.Size(2, 10)), func(t *testing.T, seed uint64) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) {
			r := &rollout{t: t, server: regstore.NewMemory(), successes: map[string]int{}, hooks: map[string]int{}}
			r.run(rand.New(rand.NewPCG(seed, 1)))
		})
	})
}

func (r *rollout) run(random *rand.Rand) {
	first := time.Now().Add(time.Minute)
	pass(time.Second)
	hosts := []*rolloutHost{r.start(0), r.start(1), r.start(2)}
	for i := range rolloutTimes {
		at := first.Add(time.Duration(i) * time.Minute)
		pass(time.Until(at.Add(time.Duration(random.IntN(6000)-500) * time.Millisecond)))
		switch n := random.IntN(len(hosts)); random.IntN(3) {
		case 0:
			hosts[n].stop()
			hosts[n] = r.start(3 + i)
		case 1:
			noError(r.t, hosts[n].Set(r.tasks(3+i)))
		case 2:
			time.AfterFunc(5*time.Second, hosts[n].st.Inject(faultstore.Fault{Kind: faultstore.LoseReply, Ops: faultstore.OpCommit, Count: 3}))
		}
		if i%7 == 3 {
			pass(time.Until(at.Add(35 * time.Second)))
			small{r.server}.forget(r.t)
			pass(20 * time.Second)
			r.expectLive(0)
		}
	}
	pass(time.Until(first.Add(rolloutTimes*time.Minute - 20*time.Second)))
	for _, h := range hosts {
		noError(r.t, h.Set(r.tasks(100)))
	}
	pass(10 * time.Second)
	r.expectLive(3)
	for _, h := range hosts {
		h.stop()
	}
	r.live.Wait()
	for i := range rolloutTimes {
		for _, id := range []string{"flaky", "steady"} {
			if key := fmt.Sprint(id, first.Add(time.Duration(i)*time.Minute).UTC()); r.successes[key] != 1 || r.hooks[key] != 1 {
				r.t.Errorf("%s: %d successes and %d hooks", key, r.successes[key], r.hooks[key])
			}
		}
	}
}

// expectLive checks that each line has one job that is not retired, with its schedule and source. total is the number
// of such jobs; 0: any.
func (r *rollout) expectLive(total int) {
	st := regstore.New(r.server, regstore.Options{Name: "small"})
	defer st.Close()
	jobs, err := once.Jobs(r.t.Context(), st)
	noError(r.t, err)
	live := map[string]int{}
	for _, j := range jobs {
		if j.Retired {
			continue
		}
		if live[j.Source.ID]++; live[j.Source.ID] > 1 || j.Schedule == "" || len(j.Replicas) == 0 || j.Late || j.Failed() {
			r.t.Errorf("%v: %+v", time.Now(), j)
		}
	}
	if live["flaky"] != 1 || live["steady"] != 1 || total != 0 && len(live) != total {
		r.t.Errorf("%v: live jobs %v", time.Now(), live)
	}
}

func (r *rollout) start(version int) *rolloutHost {
	h := &rolloutHost{st: faultstore.New(regstore.New(r.server, regstore.Options{Name: "small"}))}
	var err error
	h.Scheduler, err = once.NewScheduler(h.st, once.SchedulerOptions{Scope: "shop", Member: tenure.Options{TTL: 6 * time.Second}})
	noError(r.t, errors.Join(err, h.Set(r.tasks(version))))
	var ctx context.Context
	ctx, h.stop = context.WithCancel(r.t.Context())
	r.live.Go(func() {
		defer h.st.Close()
		if err := h.Run(ctx); err != nil {
			r.t.Error(err)
		}
	})
	return h
}

func (r *rollout) tasks(version int) (tasks []once.Task) {
	count := func(m map[string]int, id string, at time.Time) {
		r.mu.Lock()
		defer r.mu.Unlock()
		m[fmt.Sprint(id, at)]++
	}
	for _, id := range []string{fmt.Sprint("only-", version), "flaky", "steady"} {
		tasks = append(tasks, once.Task{
			Name: fmt.Sprint(id, "-", version), Source: once.Source{ID: id}, Schedule: once.Every(time.Minute), Retries: 2, RetryDelay: time.Second,
			Finished: func(_ context.Context, record once.Record) { count(r.hooks, id, record.At) },
			Work: func(ctx context.Context, run once.Run) error {
				select {
				case <-time.After(1500 * time.Millisecond):
				case <-ctx.Done():
					return ctx.Err()
				}
				if id == "flaky" && run.Try < 3 {
					return errors.New("not yet")
				}
				count(r.successes, id, run.At)
				return nil
			},
		})
	}
	return tasks
}
