package shard_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// snare is a context that, once it is set, stops each goroutine that asks it for a value, until it ends.
type snare struct {
	context.Context
	set atomic.Bool
}

func (s *snare) Value(key any) any {
	if s.set.Load() {
		<-s.Done()
	}
	return s.Context.Value(key)
}

// freeze stops the goroutine that renews a member's lease and ends its terms. The others go on, as in a process that has just
// woken, and whose timers have not fired yet. That goroutine reads the context of Campaign when it begins a term.
func (c *crew) freeze(h *hand) (thaw func()) {
	ctx, thaw := context.WithCancel(c.Context())
	s, send := &snare{Context: ctx}, c.holdBack(h.st, isCommit)
	go func() { _, _ = h.Campaign(s, "snare", tenure.CampaignOptions{}) }() // Close ends that term
	c.pass(0)
	s.set.Store(true)
	send()
	return thaw
}

func TestAFrozenHolderStopsWhenItWakes(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		var calls atomic.Int32
		a := c.add("a", role{work: func(context.Context, *shard.Term) error { calls.Add(1); return nil }})
		c.add("b")
		old, _ := shard.Holding(a.Member, crewGroup, "key")
		defer c.freeze(a)()
		defer a.st.Inject(faultstore.Fault{Kind: faultstore.Partition})()
		c.pass(time.Until(old.Until()))
		before := calls.Load()
		c.pass(2 * crewTTL)
		c.counts(0, 1)
		c.is(old.Cause(), nil) // only the clock can tell
		if _, serves := shard.Holding(a.Member, crewGroup, "key"); serves || old.Held() || calls.Load() != before {
			c.Fatalf("beside the next holder: Holding is %v, Held is %v, and %d calls have begun", serves, old.Held(), calls.Load()-before)
		}
		c.refuses(old, tenure.ErrLost)
	})
}

// refuses checks that each request of a term fails with a cause.
func (c *crew) refuses(t *shard.Term, cause error) {
	c.Helper()
	c.is(t.Verify(c.Context()), cause)
	for _, commit := range []func(context.Context, store.Tx) (store.Result, error){t.Commit, t.Checkpoint} {
		_, err := commit(c.Context(), store.Tx{Then: []store.Op{store.Put("position", nil, store.NoLease)}})
		c.is(err, cause)
	}
}

// A function that returns because its term is no longer held has not shown that the shard works.
func TestAFrozenHolderKeepsTheBackOff(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		a := c.add("a", role{work: func(ctx context.Context, t *shard.Term) error {
			for t.Held() {
				_ = simSleep(ctx, time.Second)
			}
			return nil
		}})
		c.is(c.held(a)[0].Resign(c.Context()), nil)
		c.pass(2 * time.Second)
		c.counts(1)
		lease := c.lease(a)
		defer c.freeze(a)()
		for range 6 { // a store may keep a lease for longer than its TTL
			_, err := c.st.Renew(c.Context(), lease)
			c.is(err, nil)
			c.pass(time.Second)
		}
		if c.counts(0); len(c.keys(crewKeys+"f/")) != 1 {
			c.Fatal("a holder past its deadline has cleared the back-off")
		}
	})
}

func TestVerifyNoticesTheNextHolder(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		a := c.add("a")
		old := c.held(a)[0]
		a.st.Inject(stallGroup())
		c.give(c.bystander("b"))
		c.refuses(old, tenure.ErrDispossessed)
	})
}

func TestDeposeDoesNotExtendATerm(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		r, release := slowToStop("0")
		defer release()
		a := c.add("a", r)
		old := c.held(a)[0]
		a.st.Inject(faultstore.Fault{Kind: faultstore.Fail, Ops: faultstore.OpRenew})
		c.pass(time.Second)
		c.is(depose(c.Context(), c.st), nil)
		if c.is(old.Cause(), tenure.ErrDeposed); time.Now().Before(old.Until()) {
			c.Fatalf("the shard is free, and Until promises %v more", time.Until(old.Until()))
		}
	})
}
