package interop

import (
	"context"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-co-op/gocron/v2"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

var recipesByStore = map[storeenv.Kind][]string{
	storeenv.Kube:     {"client-go both", "controller-runtime"},
	storeenv.Etcd:     {"concurrency", "concurrency both", "pd", "pd both"},
	storeenv.Postgres: {"advisory", "advisory both", "gocron elector both"},
	storeenv.RedisFull: {
		"client-go", "client-go with a hand-over", "controller-runtime that lives on", "consul", "doozer", "horaemeta", "gigo-lib",
		"redsync", "redsync both", "try", "gocron", "gocron locker", "gocron locker both",
	},
}

func TestRecipesKeepOneWorkerThroughALossAndACrash(t *testing.T) {
	t.Parallel()
	for kind, recipes := range recipesByStore {
		for _, recipe := range recipes {
			t.Run(recipe, func(t *testing.T) {
				t.Parallel()
				f := newFleet(t, kind, time.Hour)
				leader := f.start(recipe)
				f.await(1, leader)
				after := func(what string, fault func()) {
					next := f.start(recipe)
					f.await(10, leader)
					began := time.Now()
					fault()
					f.await(1, next)
					t.Logf("%s: %.1f s", what, time.Since(began).Seconds())
					f.await(10, next)
					leader.Kill()
					leader = next
				}
				after("cut", leader.link.Cut)
				after("crash", leader.Kill)
				after("cut during a shutdown", func() {
					testenv.Check(t, leader.Signal(syscall.SIGTERM))
					leader.link.Cut()
				})
			})
		}
	}
}

func TestRecipesHandOverAtAStopAndOutliveAnError(t *testing.T) {
	t.Parallel()
	// Only an exit stops the work of these recipes. The successor then waits for a second.
	exits := []string{"client-go", "client-go both", "doozer"}
	cannotFail := []string{"client-go", "client-go both", "horaemeta"}
	for kind, recipes := range recipesByStore {
		for _, recipe := range recipes {
			t.Run(recipe, func(t *testing.T) {
				t.Parallel()
				f := newFleet(t, kind, time.Second)
				stop := func(r *replica, signals int) {
					for range signals {
						_ = r.Signal(syscall.SIGTERM)     // it may have ended
						time.Sleep(10 * time.Millisecond) // two signals at the same moment merge
					}
					testenv.Eventually(t, "the end of a replica", r.HasEnded)
					if err := r.Wait(); err != nil && !slices.Contains(exits, recipe) {
						t.Errorf("after %d signals: %v", signals, err)
					}
				}
				// succeed starts a replica after the end of the last one. It must not have to wait for a lease.
				succeed := func(event string) (*replica, error) {
					r := f.start(recipe)
					began := time.Now()
					f.awaitFirstStep(r)
					if took := time.Since(began); took > 5*time.Second {
						return r, testenv.Latef("after %s, the successor has waited for %v", event, took)
					}
					return r, nil
				}
				leader := f.start(recipe)
				f.awaitFirstStep(leader)
				for i, event := range []string{"one signal", "two signals"} {
					testenv.Check(t, testenv.Retry(t, func(testenv.Scale) (err error) {
						stop(leader, i+1)
						leader, err = succeed(event)
						return err
					}))
				}
				if slices.Contains(cannotFail, recipe) {
					return
				}
				stop(leader, 1)
				testenv.Check(t, os.WriteFile(f.ledger+failSuffix, nil, 0o600))
				failed := f.start(recipe)
				failed.out.Await(t, failed.Process, "the work fails", 1)
				f.awaitFirstStep(failed, f.start(recipe))
			})
		}
	}
}

// Two replicas go through both deployments and back. Each new replica starts before an old one stops.
func TestOldAndNewReplicasNeverWorkTogether(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		tool, last string
		kind       storeenv.Kind
	}{
		{"advisory", "advisory", storeenv.Postgres},
		{"redsync", "redsync", storeenv.RedisFull},
		{"gocron locker", "gocron", storeenv.RedisFull},
		{"gocron elector", "gocron", storeenv.Postgres},
	} {
		t.Run(c.tool, func(t *testing.T) {
			t.Parallel()
			f := newFleet(t, c.kind, 300*time.Millisecond)
			old, both := c.tool+" old", c.tool+" both"
			live := []*replica{f.start(old), f.start(old)}
			for _, recipe := range []string{both, both, c.last, c.last, both, both, old, old} {
				live = append(live, f.start(recipe))
				f.await(12, live...)
				testenv.Check(t, live[0].Signal(syscall.SIGTERM))
				testenv.Eventually(t, "the end of a replica", live[0].HasEnded)
				live = live[1:]
				f.await(12, live...)
			}
		})
	}
}

func TestALoneReplicaOfGocronRunsTheJobThatIsDueAtItsStart(t *testing.T) {
	t.Parallel()
	slowElector := func() (gocron.Elector, func()) {
		var e oldElector
		won := time.AfterFunc(time.Second, func() { e.leads.Store(true) })
		return &e, func() { won.Stop() }
	}
	for name, recipe := range map[string]func(context.Context, *tenure.Member, func(gocron.Scheduler) error) error{
		"alone": fromGocron,
		"with the old elector": func(ctx context.Context, m *tenure.Member, addJobs func(gocron.Scheduler) error) error {
			return holdingAnElector(ctx, m, slowElector, addJobs)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				st := memstore.New()
				defer st.Close()
				m, err := tenure.Join(t.Context(), st, tenure.Options{})
				testenv.Check(t, err)
				defer m.Close()
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				var runs atomic.Int32
				job := func() { time.Sleep(80 * time.Second); runs.Add(1) } // the shutdown must wait for it, and must not exit
				err = recipe(ctx, m, func(s gocron.Scheduler) error {
					_, err := s.NewJob(gocron.DurationJob(time.Hour), gocron.NewTask(job), gocron.WithStartAt(gocron.WithStartImmediately()))
					return err
				})
				if err != nil || runs.Load() != 1 {
					t.Errorf("%d runs, error %v", runs.Load(), err)
				}
			})
		})
	}
}

// The store is away at a due time, and the replicas reach it again one after the other.
func TestGocronsLockerRunsAShortJobAtMostOnceAfterAnOutage(t *testing.T) {
	t.Parallel()
	for _, back := range []time.Duration{0, 2 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			mem := memstore.New()
			defer mem.Close()
			var runs atomic.Int32
			var replicas sync.WaitGroup
			for i := range 3 {
				st := faultstore.New(mem.Open())
				defer st.Close()
				m, err := tenure.Join(t.Context(), st, tenure.Options{})
				testenv.Check(t, err)
				defer m.Close()
				time.AfterFunc(back+time.Duration(i)*300*time.Millisecond, st.Inject(faultstore.Fault{Kind: faultstore.Partition}))
				replicas.Go(func() {
					if lock, err := (tenureLocker{m}).Lock(t.Context(), "job"); err == nil {
						runs.Add(1)
						testenv.Check(t, lock.Unlock(t.Context()))
					}
				})
			}
			replicas.Wait()
			time.Sleep(time.Minute) // virtual; until the outage is over
			if n := runs.Load(); n > 1 || n == 0 && back == 0 {
				t.Errorf("%d runs after an outage of %v", n, back)
			}
		})
	}
}
