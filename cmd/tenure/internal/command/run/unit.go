//go:build unix

package run

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/cmd/tenure/internal/unit"
	"github.com/tenure-go/tenure/internal/history"
)

// This file has the steps of a run with --unit. CMD and the stop command are then those of package unit.

// runUnits is run between the installation of the gate and its removal.
func (r *runner) runUnits(ctx context.Context) (int, error) {
	var err error
	r.units, err = unit.Open(ctx, r.Log, r.flags.units, func(reason string) { r.SetUnstopped(r.election, reason) })
	if err != nil {
		return r.Failed(ctx, err)
	}
	r.argv = r.units.Client()
	code, err := r.run(ctx)
	return code, errors.Join(err, r.units.Close(context.WithoutCancel(ctx)))
}

// awaitUnits returns when no unit runs, and keeps them stopped until a term begins.
func (r *runner) awaitUnits(ctx context.Context) error {
	if err := r.units.Clear(ctx); err != nil {
		return err
	}
	r.units.Standby(ctx)
	return nil
}

// leadUnits leaves the units to CMD until ended is called. If the service manager stops this member meanwhile, it waits for their stop.
func (r *runner) leadUnits(ctx context.Context, t tenure.Term) (ended func(guard.Exit)) {
	r.units.Lead()
	working, done := context.WithCancel(r.working)
	var extending sync.WaitGroup
	extending.Go(func() { r.ExtendStop(working) })
	return func(exit guard.Exit) {
		done()
		extending.Wait()
		if cause := r.units.Cause(); cause != "" && exit.ShellCode() == 0 {
			history.NoteIn(t.Context()).End(history.Other, cause)
		}
		r.units.Standby(context.WithoutCancel(ctx)) // until the next term, or Close
	}
}

// failureOf returns the failure of a CMD that has ended with this exit code.
func (r *runner) failureOf(code int) error {
	if r.units != nil && r.units.Cause() != "" {
		return fmt.Errorf("%w: %s", history.Exited(code), r.units.Cause())
	}
	return history.Exited(code)
}

// describeUnits makes the log of w speak of the units, instead of a stop command.
func (r *runner) describeUnits(w *member.Work) {
	names := strings.Join(r.flags.units, ", ")
	w.OnStopped = func(exit guard.Exit) {
		switch {
		case exit.Killed != guard.NotKilled || exit.Signal != 0:
			w.Warn("stop-cmd", "killed %s, without an orderly stop", names)
		case r.token.Load() != 0: // otherwise the member begins, and may stop them in order later
			w.Info("stop-cmd", "stopped %s", names)
		}
	}
}

// afterCommand begins a line of the log with the end of CMD. The end of units has a line of its own.
func (r *runner) afterCommand(end string) string {
	if r.units != nil {
		return ""
	}
	return "command " + end + "; "
}
