package shard_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
)

// A restore raises the revisions of all keys, but not the token inside a failure record.
func TestFailuresSurviveARestore(t *testing.T) {
	withCrew(t, crewStores["registers"], 1, func(c *crew) {
		c.is(shard.Set(c.Context(), c.st, crewGroup, shard.Spec{Count: 2}), nil)
		c.opts.Count = 2
		failing := breaks(new(atomic.Int32), func(name string) bool { return name == "0" })
		a := c.add("a", failing)
		c.pass(20 * time.Second)
		c.is(a.Close(), nil)
		before := c.troubles(1)[0]
		c.is(store.Raise(c.Context(), c.st, 1<<40), nil)
		c.pass(time.Minute)
		c.add("b", failing)
		c.pass(time.Minute)
		if got := c.troubles(1)[0]; got.Failures <= before.Failures || !got.Since.Equal(before.Since) {
			c.Fatalf("the trouble is %+v, and was %+v", got, before)
		}
	})
}

// A holder may write a failure record before it has seen the new count.
func TestALateFailureOfTheOldCountIsIgnored(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		a := c.add("a", breaks(new(atomic.Int32), always))
		c.pass(20 * time.Second)
		c.is(a.Close(), nil)
		record := c.keys(crewKeys + "f/")[0]
		c.is(shard.Set(c.Context(), c.st, crewGroup, shard.Spec{Count: 2}), nil)
		c.write(store.Put(record.Key, record.Value, store.NoLease))
		c.troubles(0)
	})
}
