package once

import (
	"reflect"
	"sync"

	"github.com/tenure-go/tenure/store"
)

// Campaigns that begin together compete for the connections of their handle. Over a slow store, each of their requests would time out
// in the queue, and no job would ever run. So a campaign needs a slot, which it frees when its run begins. Slots only spread the load:
// the election decides who runs.

// standaloneStarts is the number of slots for the standalone calls of one handle. Each has a member and a poller of its own, so
// they get fewer than the calls of a scheduler.
const standaloneStarts = 8

// handleSlots are the slots of one handle. They exist while it has calls.
type handleSlots struct {
	slots chan struct{}
	calls int
}

var slotsOfHandles = struct {
	sync.Mutex
	of map[store.Store]*handleSlots
}{of: map[store.Store]*handleSlots{}}

// shareSlots returns the slots of a standalone call, which it uses until leave.
func (c *call) shareSlots() (slots chan struct{}, leave func()) {
	small := c.st.Capabilities().MaxTotal != 0 // concurrent commits share one write
	hurried := c.limit != 0 && c.limit < requestTimeout
	if small || hurried || !reflect.ValueOf(c.st).Comparable() {
		return nil, func() {}
	}
	slotsOfHandles.Lock()
	defer slotsOfHandles.Unlock()
	h := slotsOfHandles.of[c.st]
	if h == nil {
		h = &handleSlots{slots: make(chan struct{}, standaloneStarts)}
		slotsOfHandles.of[c.st] = h
	}
	h.calls++
	return h.slots, func() {
		slotsOfHandles.Lock()
		defer slotsOfHandles.Unlock()
		h.calls--
		if h.calls == 0 {
			delete(slotsOfHandles.of, c.st)
		}
	}
}
