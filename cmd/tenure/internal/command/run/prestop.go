//go:build unix

package run

import (
	"context"
	"os"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/shellcmd"
)

// stopReserve is the part of the grace that is kept for CMD if the pre-stop command uses all of its
// time. With a short grace, half of it is kept.
const stopReserve = 2 * time.Second

// preStop runs the pre-stop command. The command and CMD must both have ended at end. The context of the term has already ended, but
// its deadline still shows whether the leadership is lost.
func (r *runner) preStop(ctx context.Context, t tenure.Term, end time.Time, renewals *child.Renewals) {
	ctx, cancel := context.WithDeadline(ctx, end.Add(-min(stopReserve, r.flags.grace/2)))
	defer cancel()
	cmd := shellcmd.Command{Guard: r.Guards, Line: r.flags.preStop, Env: r.termEnvironment(t), Out: os.Stderr}
	if err := cmd.Run(ctx, t.Until, renewals); err != nil {
		r.Log.Info("pre-stop", "pre-stop command: %v", err)
	}
}
