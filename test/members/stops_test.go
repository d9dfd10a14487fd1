package members_test

import (
	"time"

	"github.com/tenure-go/tenure/store/faultstore"
)

var noCommits = faultstore.Fault{Kind: faultstore.Fail, Ops: faultstore.OpCommit}

// exitTime is the time in which a standby ends without its store.
const exitTime = 2 * time.Second

// standbyStops stops the host without work during a fault of the store. The TTL is long, so that no end of a session helps.
func standbyStops(f faultstore.Fault, within time.Duration) func(*cell) string {
	return func(c *cell) string {
		c.memberTTL = 2 * time.Minute
		worker, standby := c.hosts[0], c.hosts[1]
		worker.start()
		c.pass(ttl / 2) // so that it also plans the shards
		standby.start()
		if c.pass(ttl/2 + offset); c.worker() == standby { // a job goes to either
			standby = worker
		}
		defer c.inject(f)()
		standby.stop()
		c.pass(within)
		if ended, _ := standby.result(); !ended {
			return "waits"
		}
		return "ends"
	}
}
