//go:build unix

package agent

import (
	"cmp"
	"os"
	"syscall"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/election/late"
)

// A client ends its own process if its work is late, because that also works after the agent has died. The agent only tells it the limits.
//
// The exception is a Python job that holds the GIL. A job may block for as long as the agent holds its lease, so no timer can be set for
// it, and no code in its process can read the "stop". Such a client sends its "pid", and the agent kills it.

// limits holds the times for work whose term has ended.
type limits struct {
	stop   time.Duration // after a loss, the client's process exits if its work runs this much longer
	margin time.Duration // after a loss, the agent keeps the leadership this much longer
	hung   time.Duration // like stop, but after a clean end; zero for shards and jobs, which then overlap with nothing
}

// limitsOf returns the limits for a shard or job of a member with these options.
func limitsOf(opts tenure.Options) limits {
	b, _ := opts.Bounds() // firstAskWithin reports the error
	return limits{stop: b.Stop, margin: max(min(2*b.Stop, b.Stop+exitTime), late.ShortMargin(opts.TTL))}
}

// exitTime is the most that Bounds.Stop leaves of the margin.
const exitTime = 250 * time.Millisecond

// killIfLate kills the client's process unless the lost run t ends in time. It leaves most of the margin to the client's own exit, which
// has a better message. The caller holds c.mu.
func (c *client) killIfLate(t *term, from time.Time) {
	pid, job, signal := c.first.PID, c.first.Job, cmp.Or(syscall.Signal(c.first.Signal), syscall.SIGKILL)
	if pid <= 0 || !c.isChild {
		return
	}
	t.kill = time.AfterFunc(time.Until(from)+t.limits.stop+min(t.limits.stop, exitTime)*4/5, func() {
		// A process ID from another namespace, or of a process that has died, could name a stranger. The agent's parent cannot.
		if pid != os.Getppid() || !c.is(func(c *client) bool { return c.terms[t.termID] == t }) {
			return
		}
		c.log.Error("late", "kills process %d, because its function for the job %s is still running after its term %d has ended: "+
			"do not hold the GIL for long; if the work is fenced, pass never_exit=True", pid, cli.Plain(job), t.token)
		_ = syscall.Kill(pid, signal) // fails only if the process has gone, or belongs to another user by now
	})
}
