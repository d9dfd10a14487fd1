//go:build unix

package test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// dataLasting is a job in a data set that runs each minute. One time was missed and made up, and a later one succeeded. So many runs
// have failed since then that the records of both are deleted.
const (
	dataLasting = "lasting"

	minuteMadeUp      = 1
	minuteLastSuccess = 3
	minuteLastFailure = minuteLastSuccess + 50 // a job keeps 50 records
)

func dataMinute(minute int) time.Time { return dataDay(1).Add(time.Duration(minute) * time.Minute) }

// lastingHost returns the options of a host in the given minute. It keeps no history, because awaitPages counts the pages of all jobs.
func lastingHost(minute int) once.Options {
	opts := hostAt("l1", dataMinute(minute).Add(time.Second))
	opts.Member.History = false
	return opts
}

// runLasting runs dataLasting in the given minute, with a schedule that ends at the minute last. A schedule that went on would have
// missed times by the reader's clock.
func (w *world) runLasting(st store.Store, minute, last int, result error) {
	w.t.Helper()
	schedule := w.schedule(fmt.Sprintf("0 0-%d 0 1 3 * 2026", last))
	work := func(context.Context, once.Run) error { return result }
	if _, err := once.Do(w.t.Context(), st, dataLasting, schedule, work, lastingHost(minute)); !errors.Is(err, result) {
		w.t.Fatalf("%s, minute %d returns %v, want %v", dataLasting, minute, err, result)
	}
}

func (w *world) fillWithLasting() {
	w.t.Helper()
	st, ctx := w.openStore(w.store), w.t.Context()
	w.runLasting(st, minuteMadeUp-1, minuteMadeUp+1, nil)
	w.runLasting(st, minuteMadeUp+1, minuteMadeUp+1, nil)
	if m, err := once.ClaimMissed(ctx, st, dataLasting); len(m.Times) != 1 || err != nil {
		w.t.Fatalf("%s: the report is %+v, error %v; want one time", dataLasting, m, err)
	}
	_, err := once.Again(ctx, st, dataLasting, dataMinute(minuteMadeUp), succeeds, lastingHost(minuteMadeUp+1))
	testenv.Check(w.t, err)

	w.runLasting(st, minuteLastSuccess, minuteLastFailure, nil)
	for minute := minuteLastSuccess + 1; minute <= minuteLastFailure; minute++ {
		w.runLasting(st, minute, minuteLastFailure, errTry)
	}
	w.expectOldLasting(st)
}

// expectOldLasting checks the data of fillWithLasting. printsTheSame does not compare missed times.
func (w *world) expectOldLasting(st store.Store) {
	w.t.Helper()
	records, err := once.Records(w.t.Context(), st, dataLasting)
	testenv.Check(w.t, err)
	if slices.ContainsFunc(records, func(r once.Record) bool { return r.State != once.Failed }) {
		w.t.Errorf("%s has the records %+v; want only failures", dataLasting, records)
	}
	j := w.oldJob(st, dataLasting)
	if want := dataMinute(minuteLastSuccess).Add(time.Second); !j.LastSuccess.Equal(want) {
		w.t.Errorf("%s has its last success at %v, want %v", dataLasting, j.LastSuccess, want)
	}
	if !j.LastMissed.IsZero() {
		w.t.Errorf("%s has missed %v; want that time to stay made up", dataLasting, j.LastMissed)
	}
}

// continuesOldLasting adds a failure with another schedule. That rewrites both the stored schedule and the copies of deleted records.
func (w *world) continuesOldLasting(st store.Store) {
	w.t.Helper()
	w.runLasting(st, minuteLastFailure+1, minuteLastFailure+1, errTry)
	w.expectOldLasting(st)
}
