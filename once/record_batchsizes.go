package once

import (
	"time"

	"github.com/tenure-go/tenure/store"
)

// batchSizes says how many calls of a scheduler take a step together.
type batchSizes struct {
	starts, registers int           // calls that campaign, or record their schedules, at a time
	polls, turns      int           // calls that share a read: while they wait, and in their turns
	gather            time.Duration // how long an idle poller waits for the other calls of a scheduled time
}

// roomPerStart is the bytes of a small store for each campaign at a time. The candidates of all replicas must fit beside the past.
const roomPerStart = 8 << 10

// batchSizesOf returns the sizes for a store. Without a size limit, the keys of a read must fit into one transaction of etcd. A small store
// transfers all its keys with each request, and concurrent commits share one write, so jobs cost least if they move in step.
func batchSizesOf(st store.Store) batchSizes {
	room := st.Capabilities().MaxTotal
	if room == 0 {
		return batchSizes{starts: 64, registers: 2, polls: 30, turns: 16}
	}
	starts := min(max(room/roomPerStart, 16), 64)
	return batchSizes{starts: starts, registers: starts, polls: 256, turns: 64, gather: 10 * time.Millisecond}
}
