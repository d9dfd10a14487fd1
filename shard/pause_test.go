package shard_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/shard"
)

func (c *crew) setPause(on bool) {
	c.Helper()
	if v := tenure.NewView(c.st, crewGroup); on {
		c.is(v.Pause(c.Context(), tenure.Reason{}), nil)
	} else {
		c.is(v.Unpause(c.Context()), nil)
	}
	c.pass(100 * time.Millisecond)
}

func (c *crew) said(h *hand, want string) {
	c.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if got := fmt.Sprint(h.warnings); !strings.Contains(got, want) {
		c.Fatalf("the warnings are %s, want %q", got, want)
	}
}

func TestFewerSlotsWaitForTheEndOfAPause(t *testing.T) {
	onEachStore(t, 0, func(c *crew) {
		c.opts.Slots = 2
		c.add("a")
		c.add("b")
		c.setPause(true)
		fewer := c.add("fewer", withOptions(shard.Options{Slots: 1}))
		c.pass(time.Minute)
		if c.counts(1, 1, 0); c.warned(fewer, tenure.ErrPaused) != 1 {
			c.Fatalf("the warnings are %v", fewer.warnings)
		}
		c.setPause(false)
		c.pass(5 * time.Second)
		c.counts(1, 0, 0)
	})
}

func TestANewHolderGetsASlotBelowTheCount(t *testing.T) {
	onEachStore(t, 0, func(c *crew) {
		c.opts.Slots = 2
		a, b := c.add("a"), c.add("b")
		c.is(a.Close(), nil)
		next := c.add("next", withOptions(shard.Options{Slots: 1}))
		c.names("1")
		c.is(b.Close(), nil)
		c.pass(5 * time.Second)
		if c.counts(0, 0, 1); c.held(next)[0].Index() != 0 {
			c.Fatalf("%+v", c.status())
		}
	})
}

func TestMessagesNameTheShardAndTheRemedy(t *testing.T) {
	inMemory(t, 2, func(c *crew) {
		c.add("a")
		c.said(c.add("b", withOptions(shard.Options{Names: []string{"x"}})), "stop all members and delete")
		for _, err := range []error{shard.Transfer(c.Context(), c.st, crewGroup, "7", "a"), shard.Depose(c.Context(), c.st, crewGroup, "7")} {
			if !strings.Contains(fmt.Sprint(err), `"orders/7"`) {
				c.Errorf("the error is %v", err)
			}
		}
	})
}

func TestOneFailureMovesAShardWithALongBackOff(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		var calls atomic.Int32
		c.add("bad", breaks(&calls, always))
		c.pass(5 * time.Minute)
		var second atomic.Int32
		c.add("bad too", breaks(&second, always))
		c.add("good")
		c.pass(3 * time.Minute)
		if c.counts(0, 0, 1); second.Load() != 1 {
			c.Fatalf("%d failures on the second member, want 1", second.Load())
		}
	})
}
