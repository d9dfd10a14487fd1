//go:build unix

package test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// The daily jobs of a data set that have failed on the first day. Each may be retried once.
const (
	dataRetrying = "retrying" // its retry is pending; it is paused, or readers would hide a retry that is long overdue
	dataGivenUp  = "given-up" // its retry has failed too, and its hook was called
)

var errTry = errors.New("the mirror is ½ ready")

// failsDaily calls a job that always fails, some time after the start of the first day. It returns the
// numbers of its own tries, and whether it has called the hook.
func failsDaily(ctx context.Context, st store.Store, job, host string, after, delay time.Duration) (tries []int, hooked bool, err error) {
	opts := hostAt(host, dataDay(1).Add(after))
	opts.Retries, opts.RetryDelay = 1, delay
	opts.Finished = func(context.Context, once.Record) { hooked = true }
	_, err = once.Do(ctx, st, job, once.Every(24*time.Hour), func(_ context.Context, run once.Run) error {
		tries = append(tries, run.Try)
		run.Note("100% of nothing")
		return errTry
	}, opts)
	return tries, hooked, err
}

// fillWithRetries creates the jobs. The host with the pending retry waits until the test ends.
func (w *world) fillWithRetries() {
	w.t.Helper()
	st, ctx := w.openStore(w.store), w.t.Context()
	if tries, hooked, err := failsDaily(ctx, st, dataGivenUp, "u1", time.Minute, time.Millisecond); len(tries) != 2 || !hooked {
		w.t.Fatalf("%s: tries %v, hook %v, error %v", dataGivenUp, tries, hooked, err)
	}
	var running sync.WaitGroup
	w.t.Cleanup(running.Wait)
	running.Go(func() { _, _, _ = failsDaily(ctx, st, dataRetrying, "u2", time.Minute, time.Hour) })
	testenv.Eventually(w.t, "the end of the first try", func() bool {
		job, err := once.ReadJob(ctx, st, dataRetrying)
		return err == nil && job.LastEnded != nil
	})
	testenv.Check(w.t, tenure.NewView(st, dataRetrying).Pause(ctx, tenure.Reason{By: "operations", Why: "a broken mirror"}))
}

// continuesOldRetries comes when the pending retry is due. The tries of the old hosts count, and no
// hook is called twice.
func (w *world) continuesOldRetries(st store.Store) {
	w.t.Helper()
	testenv.Check(w.t, tenure.NewView(st, dataRetrying).Unpause(w.t.Context()))
	ctx, cancel := context.WithTimeout(w.t.Context(), patience)
	defer cancel()
	for _, want := range []struct {
		job    string
		tries  []int
		hooked bool
		err    error
	}{
		{dataRetrying, []int{2}, true, errTry},
		{dataGivenUp, nil, false, nil},
	} {
		tries, hooked, err := failsDaily(ctx, st, want.job, "late", 2*time.Hour, time.Hour)
		if !slices.Equal(tries, want.tries) || hooked != want.hooked || !errors.Is(err, want.err) {
			w.t.Errorf("%s: tries %v, hook %v, error %v; want %v, %v, %v", want.job, tries, hooked, err, want.tries, want.hooked, want.err)
		}
	}
}
