package once_test

import (
	"context"
	"encoding/json"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

// service starts a replica with hourly tasks, whose names begin with name. With lines, the tasks have IDs as under tenure cron.
// bytes counts its traffic.
func (f *fleet) service(name, scope string, jobs int, lines bool) (bytes *atomic.Int64, stop func()) {
	st := metered{f.st.Open(), new(atomic.Int64)}
	s, err := once.NewScheduler(st, once.SchedulerOptions{Host: name, Scope: scope, Member: tenure.Options{TTL: 10 * time.Minute}})
	noError(f.t, err)
	var tasks []once.Task
	for i := range jobs {
		task := once.Task{Name: fmt.Sprint(name, "-", i), Schedule: once.Every(time.Hour), Work: nothing, Missed: func(context.Context, once.Missed) {}}
		if lines {
			task.Source = once.Source{ID: task.Name, Digest: task.Name}
		}
		tasks = append(tasks, task)
	}
	noError(f.t, s.Set(tasks))
	ctx, cancel := context.WithCancel(f.t.Context())
	ended := make(chan struct{})
	f.live.Go(func() {
		defer close(ended)
		defer st.Close()
		if err := s.Run(ctx); err != nil {
			f.t.Error(err)
		}
	})
	pass(time.Second)
	return st.bytes, func() {
		cancel()
		<-ended
	}
}

func TestARestartReadsNoJobsOfOtherServices(t *testing.T) {
	t.Parallel()
	for _, kind := range []struct {
		name, firstScope, scope string
		lines                   bool
	}{
		{"lines with a scope", "own", "own", true},
		{"tasks with a scope", "own", "own", false},
		{"adopted lines", "", "own", true},
		{"lines without a scope", "", "", true},
		{"tasks without a scope", "", "", false},
	} {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			restart := func(neighbourJobs int) (own int64) {
				synctest.Test(t, func(t *testing.T) {
					f := &fleet{t: t, st: memstore.New()}
					t.Cleanup(f.live.Wait)
					pass(58 * time.Minute)
					_, stop := f.service("own", kind.firstScope, 10, kind.lines)
					stop()
					_, stop = f.service("own", kind.scope, 10, kind.lines)
					neighbour, _ := f.service("neighbour", "neighbour", neighbourJobs, true)
					unnamed, _ := f.service("unnamed", "", 1, false)
					until(t, "1h1m")
					neighbour.Store(0)
					unnamed.Store(0)
					stop()
					traffic, _ := f.service("own", kind.scope, 10, kind.lines)
					pass(30 * time.Second)
					for _, bystander := range []*atomic.Int64{neighbour, unnamed} {
						if n := bystander.Load(); n > 1000 {
							t.Errorf("a bystander has received %d bytes", n)
						}
					}
					own = traffic.Load()
					f.expectReplicas("own", 10)
				})
				return own
			}
			// The announcement of a replica has 12 bytes for each job.
			if few, many := restart(1), restart(41); many-few > 40*50 {
				t.Errorf("the replica has moved %d bytes beside 1 job, and %d beside 41", few, many)
			}
		})
	}
}

// expectReplicas checks the number of jobs that a host has.
func (f *fleet) expectReplicas(host string, want int) {
	f.t.Helper()
	jobs, err := once.Jobs(f.t.Context(), f.st)
	noError(f.t, err)
	got := 0
	for _, j := range jobs {
		if len(j.Replicas) == 1 && j.Replicas[0] == host {
			got++
		}
	}
	if got != want {
		f.t.Errorf("%s has %d jobs, want %d", host, got, want)
	}
}

func TestAReplicaReceivesNoRunsOfOtherServices(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		traffic, _ := f.service("own", "own", 0, true)
		f.service("neighbour", "neighbour", 5, true)
		traffic.Store(0)
		until(t, "1h1m")
		if n := traffic.Load(); n > 500 { // its heartbeats read its member's key
			t.Errorf("the replica has received %d bytes", n)
		}
	})
}

func TestARestartFindsAdoptedJobsWhoseLinesAreRenamedOrGone(t *testing.T) {
	t.Parallel()
	for _, dropped := range []bool{false, true} {
		t.Run(fmt.Sprint("without a census: ", dropped), func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				a := f.app("a", "", "php x 1", "gone y 2")
				f.expectJobs("gone[a] php[a]")
				a.stop()
				b := f.app("b", "shop", "php x 1", "gone y 2")
				f.expectJobs("gone[b] php[b]")
				b.stop()
				if dropped {
					f.dropCensus()
				}
				c := f.app("c", "shop", "php x 1")
				f.expectJobs("gone[]- php[c]")
				c.stop()
				f.app("d", "shop", "php-2 x 1")
				f.expectJobs("gone[]- php[d]")
			})
		})
	}
}

// dropCensus rewrites the header without its census.
func (f *fleet) dropCensus() {
	const key = "data/once-guard"
	l, err := f.st.List(f.t.Context(), store.Keys(key))
	noError(f.t, err)
	var header struct {
		Epoch string `json:"life"`
	}
	noError(f.t, json.Unmarshal(l.Entries[0].Value, &header))
	value, err := json.Marshal(header)
	noError(f.t, err)
	_, err = f.st.Commit(f.t.Context(), store.Tx{Then: []store.Op{store.Put(key, value, store.NoLease)}})
	noError(f.t, err)
}

func TestAScopeRetiresAJobWhenItsLastHolderOfAnotherScopeGoes(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		old := f.app("old", "", "php x 1")
		f.expectJobs("php[old]")
		first := f.app("first", "shop", "php x 1")
		f.expectJobs("php[first old]")
		first.set()
		f.expectJobs("php[old]")
		old.stop()
		f.expectJobs("php[]-")
	})
}

func TestABystanderDeletesTheRetiredJobsOfAServiceThatIsGone(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.app("a", "shop", "old x 1")
		f.expectJobs("shop/old[a]")
		a.set()
		f.expectJobs("shop/old[]-")
		a.stop()
		pass(8 * 24 * time.Hour)
		f.service("bystander", "bystander", 0, true)
		f.expectJobs("")
	})
}
