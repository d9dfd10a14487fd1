//go:build unix

package test

import (
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// The drained host of a data set, and the election of its members.
const (
	dataHost   = "web-1.example"
	dataHosted = "n" // awaitState reads it

	drainedByOrder = "before-drain" // the operator's command has written its drain
	drainedAtStart = "after-drain"  // has drained itself, on its own lease
)

// continuesOldHosts comes after the old members have died. The drain must hold the host's jobs and its known member until its end.
func (w *world) continuesOldHosts(st store.Store) {
	w.t.Helper()
	member := w.follow(dataHosted, drainedByOrder)
	w.awaitState(drainedByOrder, "draining")
	w.do("leader", dataHosted).expect(cli.ExitNobody)
	job := func(wait time.Duration) (once.Record, error) {
		opts := hostAt(dataHost, dataDay(1))
		opts.WaitTimeout = wait
		return once.Do(w.t.Context(), st, dataHosted+"-job", once.Every(24*time.Hour), succeeds, opts)
	}
	if r, err := job(100 * time.Millisecond); err == nil {
		w.t.Errorf("a job on the drained host has the record %+v, error %v; want it to wait", r, err)
	}

	w.do("undrain", "--host", dataHost).expect(0).matches("is no longer drained")
	member.token()
	if r, err := job(patience); err != nil || r.State != once.Done {
		w.t.Errorf("after the drain, a job has the record %+v, error %v", r, err)
	}
}
