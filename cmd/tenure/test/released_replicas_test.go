//go:build unix

package test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/job/jobstop"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// The jobs of a data set whose replicas matter.
const (
	dataDiverged   = "diverged"   // its two replicas have different schedules
	dataUnattended = "unattended" // its only replica is gone
	dataStopping   = "stopping"   // its replica only waits for an overlapping run, which has an order to stop
	dataSick       = "sick"       // has failed on one host, and another has offered to take it over
)

// replicaOf starts a scheduler with one task, early on the second day. stop does not wait for its end, but wait does.
func (w *world) replicaOf(st store.Store, host string, task once.Task) (stop, wait func()) {
	w.t.Helper()
	opts := hostAt(host, dataDay(2).Add(time.Hour))
	s, err := once.NewScheduler(st, once.SchedulerOptions{Member: opts.Member, Host: host, Clock: opts.Clock, Warn: func(string, error) {}})
	testenv.Check(w.t, err)
	testenv.Check(w.t, s.Set([]once.Task{task}))
	ctx, stop := context.WithCancel(w.t.Context())
	var running sync.WaitGroup
	w.t.Cleanup(running.Wait)
	running.Go(func() {
		if err := s.Run(ctx); err != nil {
			w.t.Errorf("the scheduler on %s returns %v", host, err)
		}
	})
	w.awaitJob(task.Name, "the replica "+host, func(j once.Job) bool { return j.Schedule != "" && slices.Contains(j.Replicas, host) })
	return stop, running.Wait
}

// fillWithReplicas creates the jobs. The replicas of dataDiverged and dataStopping go on until the test ends.
func (w *world) fillWithReplicas() {
	w.t.Helper()
	st := w.openStore(w.store)
	stop, wait := w.replicaOf(st, "gone", once.Task{Name: dataUnattended, Schedule: w.schedule("@daily"), Work: succeeds})
	w.replicaOf(st, "tokyo", once.Task{Name: dataDiverged, Schedule: w.schedule(reportSchedule), Work: succeeds})
	w.replicaOf(st, "utc", once.Task{Name: dataDiverged, Schedule: w.schedule("0 9 * * *"), Work: succeeds})
	w.fillWithStopping(st)

	if _, err := runDaily(w.t.Context(), st, dataSick, 1, "ill", nil, func(context.Context) error { return errTry }); !errors.Is(err, errTry) {
		w.t.Fatalf("%s: the run returns %v, want %v", dataSick, err, errTry)
	}
	_, err := runDaily(w.t.Context(), st, dataSick, 1, "spare", nil, func(context.Context) error { return nil })
	testenv.Check(w.t, err)

	w.awaitRest(st) // a replica writes its time in the background
	stop()
	wait()
}

func (w *world) fillWithStopping(st store.Store) {
	w.t.Helper()
	daily, ctx := w.schedule("@daily"), w.t.Context()
	_, err := once.Do(ctx, st, dataStopping, daily, succeeds, hostAt("early", dataDay(1).Add(time.Minute)))
	testenv.Check(w.t, err)
	stubborn := jobapi.Work(func(context.Context, once.Run) jobapi.End {
		return jobapi.End{Kind: jobapi.GoesOn, Detached: &jobapi.Detached{Stop: func(error) {}, Wait: func(context.Context) jobapi.End {
			<-ctx.Done()
			return jobapi.End{Kind: jobapi.Ended}
		}}}
	})
	stop, _ := w.replicaOf(st, "leaving", once.Task{Name: dataStopping, Schedule: daily, Work: stubborn, CatchUp: true})
	w.awaitJob(dataStopping, "a run without the seat", func(j once.Job) bool { return j.Last.Note != "" })
	order := keyspace.Order{By: "operations", Why: "a wrong price"}
	testenv.Check(w.t, jobstop.StopDetached(ctx, st, dataStopping, w.oldJob(st, dataStopping).Last.Token, order))
	stop()
	w.awaitJob(dataStopping, "a stopping replica", func(j once.Job) bool { return len(j.Stopping) > 0 })
}

// expectOldReplicas checks the data of fillWithReplicas.
func (w *world) expectOldReplicas(st store.Store) {
	w.t.Helper()
	if j := w.oldJob(st, dataDiverged); !j.Diverged || !strings.Contains(j.Difference, "schedules") {
		w.t.Errorf("got %+v; want schedules that have diverged", j)
	}
	if j := w.oldJob(st, dataUnattended); !j.Unattended {
		w.t.Errorf("got %+v; want it to be unattended", j)
	}
	j := w.oldJob(st, dataStopping)
	if !slices.Equal(j.Stopping, []string{"leaving"}) || len(j.Replicas) > 0 || j.Unattended {
		w.t.Errorf("got %+v; want only a stopping replica", j)
	}
	if token, err := jobstop.StoppedUpTo(w.t.Context(), st, dataStopping); token != j.Last.Token || err != nil {
		w.t.Errorf("%s is stopped up to token %d, error %v; want %d", dataStopping, token, err, j.Last.Token)
	}
	w.expectSpare(st, true)
}

// expectSpare reads the key of standby hosts, because no function returns them.
func (w *world) expectSpare(st store.Store, listed bool) {
	w.t.Helper()
	key := keyspace.DataPrefix + keyspace.JobStandbyKey(dataSick)
	l, err := st.List(w.t.Context(), store.Keys(key))
	testenv.Check(w.t, err)
	if e := l.Entry(key); e == nil || strings.Contains(string(e.Value), "spare") != listed {
		w.t.Errorf("under %q there is %v; want the spare host to be listed: %v", key, e, listed)
	}
}

// joinsOldReplicas adds a replica for a moment. It must agree with the old one that has the same schedule.
func (w *world) joinsOldReplicas(st store.Store) {
	w.t.Helper()
	stop, wait := w.replicaOf(st, "osaka", once.Task{Name: dataDiverged, Schedule: w.schedule(reportSchedule), Work: succeeds})
	if d := w.oldJob(st, dataDiverged).Difference; !strings.Contains(d, "osaka, tokyo;") {
		w.t.Errorf("%s: %q; want osaka and tokyo to agree", dataDiverged, d)
	}
	stop()
	wait()
}

// continuesOldReplicas comes after the old replicas have died. The sick host waits for the spare one in vain, and then removes it.
func (w *world) continuesOldReplicas(st store.Store) {
	w.t.Helper()
	if j := w.oldJob(st, dataStopping); len(j.Stopping) > 0 || !j.Unattended {
		w.t.Errorf("got %+v; want it to be unattended", j)
	}
	_, err := runDaily(w.t.Context(), st, dataSick, 2, "ill", nil, func(context.Context) error { return nil })
	testenv.Check(w.t, err)
	w.expectSpare(st, false)
}
