package shard_test

import (
	"context"
	"testing"
	"time"

	"github.com/tenure-go/tenure/store/faultstore"
)

// stopInOutage stops a member without its store, and reports whether Run has returned soon.
func (c *crew) stopInOutage(h *hand) (returned bool, heal func()) {
	heal = h.st.Inject(faultstore.Fault{Kind: faultstore.Fail})
	h.cancel()
	c.pass(2 * time.Second)
	select {
	case <-h.done:
		c.is(h.err, context.Canceled)
		return true, heal
	default:
		return false, heal
	}
}

func TestAMemberWithoutShardsLeavesAfterRunHasReturned(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		long := role{TTL: time.Minute, Heartbeat: time.Second}
		a, b := c.add("a", long), c.add("b", long)
		returned, heal := c.stopInOutage(b)
		heal()
		c.pass(5 * time.Second)
		if members := len(c.keys(crewKeys + "m/")); !returned || members != 1 {
			c.Fatalf("returned: %v; members: %d", returned, members)
		}

		c.run(b)
		c.pass(time.Second)
		_, heal = c.stopInOutage(b)
		c.run(b) // while the last call still leaves
		c.pass(time.Second)
		heal()
		if returned, heal = c.stopInOutage(a); returned {
			c.Error("a holder has left its shard to the TTL")
		}
		heal()
		c.pass(10 * time.Second)
		c.counts(0, 1)
	})
}
