//go:build unix

package test

import (
	"context"
	"errors"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// dataRestarted is a daily job in a data set. An orderly stop has cut off each of its runs for the first day.
const (
	dataRestarted = "restarted"
	dataStops     = 3 // its runs before the last one
)

// stopsDuringRun begins a run of dataRestarted, and stops its host.
func (w *world) stopsDuringRun(st store.Store, retry func(once.Record) bool) {
	w.t.Helper()
	ctx, stop := context.WithCancel(w.t.Context())
	defer stop()
	_, err := runDaily(ctx, st, dataRestarted, 1, "restless", retry, func(ctx context.Context) error {
		stop()
		<-ctx.Done()
		return ctx.Err()
	})
	if !errors.Is(err, context.Canceled) {
		w.t.Fatalf("%s: the run returns %v, want %v", dataRestarted, err, context.Canceled)
	}
}

func (w *world) fillWithStops() {
	w.t.Helper()
	st := w.openStore(w.store)
	for range dataStops + 1 {
		w.stopsDuringRun(st, nil)
	}
	w.expectStops(st, dataStops)
}

// expectStops reads the record itself, because no function returns the count.
func (w *world) expectStops(st store.Store, earlier int) {
	w.t.Helper()
	stamp := jobrecord.Stamp(dataDay(1))
	key := keyspace.DataPrefix + keyspace.RunsOf(dataRestarted) + stamp
	l, err := st.List(w.t.Context(), store.Keys(key))
	testenv.Check(w.t, err)
	e := l.Entry(key)
	if e == nil {
		w.t.Fatalf("the key %q is missing", key)
	}
	_, r, err := jobrecord.Decode(stamp, e.Value)
	testenv.Check(w.t, err)
	if r.Stops != earlier || !r.Stopped || r.Losses > 0 || r.Tries > 1 {
		w.t.Errorf("%s has the record %+v; want a stopped first try, %d earlier stops and no loss", dataRestarted, r, earlier)
	}
}

// continuesOldStops stops one more run. The count goes on, so an upgrade does not prolong a loop of restarts.
// It asks for the repeat, because the records of 0.11.0 do not say that the function has returned its cancellation.
func (w *world) continuesOldStops(st store.Store) {
	w.t.Helper()
	w.stopsDuringRun(st, isLost)
	w.expectStops(st, dataStops+1)
}
