package once

import (
	"fmt"

	"github.com/tenure-go/tenure/internal/election/jobapi"
)

// followDetached waits for work that continues after its run has given up leadership, and records how that work ended. The function callEnd
// blocks until the call has ended, and returns its progress. If the write keeps failing, it is abandoned once the work has ended, the
// replica has stopped, and a further recordTimeout has passed.
func (r *replica) followDetached(c *call, at place, run Record, work *jobapi.Detached, callEnd func() *progress) {
	run.State = Done // a detached command is stored as Done while it still runs
	for work != nil {
		end, now := c.awaitDetached(r.stop, run.Token, work), c.now()
		hasResult := run.awaitsCommand()
		run = run.afterDetached(end, now)
		if hasResult {
			r.reportEnd(c.job, run, end.Err)
		}
		p := callEnd()
		ctx, cancel := linger(r.stop)
		err := c.amend(ctx, at, run, func(stored Record) Record { return stored.afterDetached(end, now) })
		cancel()
		if err != nil {
			c.warn(fmt.Errorf("the end of the work for %s was not recorded: %w", stamp(at.at), err))
		}
		if hasResult && p.hasClosed() {
			c.callFinished(r.stop, at, run)
		}
		work = end.Detached
	}
}
