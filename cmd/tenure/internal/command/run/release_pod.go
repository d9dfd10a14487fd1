//go:build unix

package run

import (
	"context"
	"fmt"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/history"
	"github.com/tenure-go/tenure/internal/retry"
)

// A release is the whole pod. A leader gets requests although its pod is not ready, so a broken proxy beside CMD would take the Service
// down. With the rights of --pod-label, the other containers therefore count in the trial. They only need to run: their probes may
// depend on CMD.

// stoppedContainer names a container of this pod that does not run, or returns "".
func (r *runner) stoppedContainer(ctx context.Context) string {
	if r.flags.pod == nil {
		return ""
	}
	name, _ := r.flags.pod.Stopped(ctx) // --pod-label reports the trouble
	return name
}

// watchContainers ends a trial if a container stops. It does so only if this member has taken the work from another release.
func (r *runner) watchContainers(ctx context.Context, t tenure.Term) {
	for r.flags.pod != nil && r.trial.isAsked() && retry.Sleep(ctx, releasePause) {
		if name := r.stoppedContainer(ctx); name != "" && !r.isPaused(ctx) {
			why := "the container " + name + " does not run"
			r.giveUp(t, why, func() { r.failed(t, fmt.Errorf("%w: %s", history.ErrCommandFailed, why)) })
			return
		}
	}
}
