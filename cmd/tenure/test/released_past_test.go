//go:build unix

package test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/format/history"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// The jobs of a data set whose past matters.
const (
	dataPaged      = "paged/ü 1%" // has only runs by hand; its first one has failed, and is left only as a copy
	dataRepeated   = "repeated"   // its run was lost, has failed, and has then succeeded
	dataExcused    = "excused"    // has missed the second and third of its four days in a pause, which is over
	dataCalledOff  = "called-off" // an operator has stopped its run
	dataOverlapped = "overlapped" // its run has given up the seat, and goes on

	pagedRuns = 21 // fill two pages of the history
)

// runPaged makes the nth run of dataPaged.
func (w *world) runPaged(st store.Store, host string, n int, result error) {
	w.t.Helper()
	work := func(context.Context, once.Run) error { return result }
	if _, err := once.Now(w.t.Context(), st, dataPaged, work, hostAt(host, dataDay(1).Add(time.Duration(n)*time.Hour))); !errors.Is(err, result) {
		w.t.Fatalf("%s, run %d returns %v, want %v", dataPaged, n, err, result)
	}
}

// fillWithPast creates the jobs. The run of dataOverlapped goes on until the test ends.
func (w *world) fillWithPast() {
	w.t.Helper()
	st, ctx := w.openStore(w.store), w.t.Context()
	exit := &once.ExitError{Code: 37, Output: "no room for ½\n"}
	w.runPaged(st, "p1", 1, exit)
	for n := 2; n <= pagedRuns; n++ {
		w.runPaged(st, "p1", n, nil)
	}
	w.awaitPages(st, 2)

	always := func(once.Record) bool { return true }
	for i, result := range []error{once.ErrLost, exit, nil} {
		_, err := runDaily(ctx, st, dataRepeated, 1, fmt.Sprint("e", i+1), always, func(context.Context) error { return result })
		if !errors.Is(err, result) {
			w.t.Fatalf("%s, start %d returns %v, want %v", dataRepeated, i+1, err, result)
		}
	}
	w.fillWithExcused(st)
	w.fillWithCalledOff(st)
	w.fillWithOverlapped(st)
}

func (w *world) fillWithExcused(st store.Store) {
	w.t.Helper()
	ctx, view := w.t.Context(), tenure.NewView(st, dataExcused)
	run := func(day int) {
		_, err := once.Do(ctx, st, dataExcused, w.schedule("0 0 0 1-4 3 * 2026"), succeeds, hostAt("x1", dataDay(day).Add(time.Minute)))
		testenv.Check(w.t, err)
	}
	run(1)
	testenv.Check(w.t, view.Pause(ctx, tenure.Reason{By: "operations", Why: "a long weekend"}))
	_, err := once.ClaimMissed(ctx, st, dataExcused)
	testenv.Check(w.t, errors.Join(err, view.Unpause(ctx)))
	run(4)
}

func (w *world) fillWithCalledOff(st store.Store) {
	w.t.Helper()
	var running sync.WaitGroup
	w.t.Cleanup(running.Wait)
	running.Go(func() {
		_, _ = runDaily(w.t.Context(), st, dataCalledOff, 1, "c1", nil, func(ctx context.Context) error { // the record has the result
			<-ctx.Done()
			return ctx.Err()
		})
	})
	w.awaitJob(dataCalledOff, "its run", func(j once.Job) bool { return j.Last != nil })
	w.do("jobs", dataCalledOff, "--stop", "--yes", "--reason", "a wrong price").expect(0)
	running.Wait()
}

func (w *world) fillWithOverlapped(st store.Store) {
	w.t.Helper()
	daily, ended := w.schedule("@daily"), w.t.Context().Done()
	_, err := once.Do(w.t.Context(), st, dataOverlapped, daily, succeeds, hostAt("o1", dataDay(1).Add(time.Minute)))
	testenv.Check(w.t, err)
	makesWay := jobapi.Work(func(context.Context, once.Run) jobapi.End { // as "tenure cron --overlap" does
		return jobapi.End{Kind: jobapi.GoesOn, Detached: &jobapi.Detached{Wait: func(context.Context) jobapi.End {
			<-ended
			return jobapi.End{Kind: jobapi.Ended}
		}}}
	})
	w.schedules(st, "o2", "", dataDay(2).Add(time.Hour), nil, once.Task{Name: dataOverlapped, Schedule: daily, Work: makesWay, CatchUp: true})
	w.awaitJob(dataOverlapped, "a run without the seat", func(j once.Job) bool { return j.Last.Note != "" })
}

// awaitPages waits until the history of dataPaged has this number of pages. A small store has none.
func (w *world) awaitPages(st store.Store, want int) {
	w.t.Helper()
	if !history.HasPages(st.Capabilities()) {
		want = 0
	}
	testenv.Eventually(w.t, fmt.Sprint(want, " pages of the history"), func() bool {
		l, err := st.List(w.t.Context(), store.Prefix("history-pages/"))
		return err == nil && len(l.Entries) == want
	})
}

func (w *world) oldJob(st store.Store, name string) once.Job {
	w.t.Helper()
	job, err := once.ReadJob(w.t.Context(), st, name)
	testenv.Check(w.t, err)
	return job
}

// expectOldPast checks the data of fillWithPast. printsTheSame has the details, but would also pass if a release had stored none.
func (w *world) expectOldPast(st store.Store) {
	w.t.Helper()
	if terms := w.prints([]string{"history", dataPaged}); len(terms) != pagedRuns {
		w.t.Errorf("%s has %d terms, want %d", dataPaged, len(terms), pagedRuns)
	}
	w.expectCopiedFailure(st)
	var starts []string
	for _, r := range w.oldJob(st, dataRepeated).Last.Earlier() {
		starts = append(starts, fmt.Sprintf("%s %s %d %q", r.Host, r.State, r.ExitCode, r.Output))
	}
	if want := []string{`e1 lost 0 ""`, `e2 failed 37 "no room for ½\n"`}; !slices.Equal(starts, want) {
		w.t.Errorf("%s has the earlier starts %q, want %q", dataRepeated, starts, want)
	}
	if why := w.oldJob(st, dataExcused).WhyMissed(dataDay(2)); !strings.Contains(why, "a long weekend") {
		w.t.Errorf("%s has missed a day because %q; want the pause", dataExcused, why)
	}
	for job, want := range map[string]bool{dataExcused: true, dataMissed: false} { // the alert for a missed time depends on it
		if got := snapshot.MissedInPause(w.oldJob(st, job)); got != want {
			w.t.Errorf("%s has missed its last time in a pause: %v, want %v", job, got, want)
		}
	}
	w.expectOverlapped(st, once.Running)
}

func (w *world) expectCopiedFailure(st store.Store) {
	w.t.Helper()
	if runs := w.oldJob(st, dataPaged).Runs; len(runs) == 0 || runs[0].ExitCode != 37 {
		w.t.Errorf("%s has the runs %+v; want the failure first", dataPaged, runs)
	}
}

func (w *world) expectOverlapped(st store.Store, want once.State) {
	w.t.Helper()
	if r := w.oldJob(st, dataOverlapped).Last; r.State != want {
		w.t.Errorf("%s has the run %+v; want it to be %s", dataOverlapped, r, want)
	}
}

// continuesOldPast comes after the old hosts have died. A further page must keep the old ones, and the stopped run stays stopped.
func (w *world) continuesOldPast(st store.Store) {
	w.t.Helper()
	const runs = pagedRuns + 9
	for n := pagedRuns + 1; n <= runs; n++ {
		w.runPaged(st, "late", n, nil)
	}
	w.awaitPages(st, 3)
	least := runs
	if st.Capabilities().MaxTotal > 0 { // a history has only a share of a small store, so new terms push out the oldest
		least = pagedRuns + 1
	}
	testenv.Eventually(w.t, "the old terms and the new ones", func() bool {
		terms := len(w.prints([]string{"history", dataPaged}))
		return least <= terms && terms <= runs
	})
	w.expectCopiedFailure(st)
	w.expectOverlapped(st, once.Lost)

	opts := hostAt("late", dataDay(1).Add(time.Hour))
	opts.Retries, opts.RetryDelay = 3, time.Millisecond
	r, err := once.Do(w.t.Context(), st, dataCalledOff, once.Every(24*time.Hour), succeeds, opts)
	if err != nil || r.Host != "c1" || !strings.Contains(r.Error, "a wrong price") {
		w.t.Errorf("%s has the record %+v, error %v; want the stopped run", dataCalledOff, r, err)
	}
}
