package shard_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

func withOptions(opts shard.Options) role {
	return role{tune: func(o *shard.Options) { o.Count, o.Names, o.Slots = opts.Count, opts.Names, opts.Slots }}
}

func (c *crew) names(want ...string) {
	c.Helper()
	if got := c.status().Spec.Names; got == nil || !slices.Equal(got, want) {
		c.Fatalf("the names are %#v, want %q", got, want)
	}
}

func TestANewNumberOfSlotsStopsOnlyWhatItMust(t *testing.T) {
	onEachStore(t, 0, func(c *crew) {
		c.opts.Slots = 2
		resize := func(n int) {
			c.is(shard.Set(c.Context(), c.st, crewGroup, shard.Spec{Count: n}), nil)
			c.pass(5 * time.Second)
		}
		for _, id := range []string{"a", "b", "c"} {
			c.add(id)
			c.pass(5 * time.Second)
		}
		c.counts(1, 1, 0)
		resize(3)
		c.counts(1, 1, 1)
		c.is(c.hands[0].Close(), nil)
		resize(2) // the free slot goes
		c.counts(0, 1, 1)
		if last := c.held(c.hands[2])[0]; c.begun() != 3 || !c.status().Slots || last.Index() != 2 || last.Epoch() != 0 {
			c.Fatalf("%d terms, want 3; the last slot is %d; %+v", c.begun(), last.Index(), c.status())
		}

		fewer := c.add("fewer", withOptions(shard.Options{Slots: 1}))
		more := c.add("more")
		c.pass(5 * time.Second)
		if c.counts(0, 1, 0, 0, 0); c.warned(more, shard.ErrSpecDiffers) != 1 || c.warned(fewer, shard.ErrSpecDiffers) != 1 {
			c.Fatalf("the warnings are %v and %v", more.warnings, fewer.warnings)
		}
	})
}

func TestSlotsAndShardsDoNotMix(t *testing.T) {
	for _, pair := range [][2]shard.Options{
		{{Slots: 2}, {Count: 2}}, {{Slots: 2}, {Names: []string{"0"}}}, {{Count: 2}, {Slots: 2}}, {{Names: []string{"0"}}, {Slots: 2}},
		{{Slots: 2}, {Slots: 2, Count: 2}}, {{Slots: 2}, {Slots: -1}},
	} {
		inMemory(t, 0, func(c *crew) {
			c.is(c.add("a", withOptions(pair[0])).Close(), nil)
			b := c.add("b", withOptions(pair[1]))
			<-b.done
			if c.is(b.err, tenure.ErrInvalid); pair[0].Names == nil {
				c.is(shard.Change(c.Context(), c.st, crewGroup, []string{"x"}, nil), tenure.ErrInvalid)
				c.is(shard.Set(c.Context(), c.st, crewGroup, shard.Spec{Names: []string{"x"}}), tenure.ErrInvalid)
			}
		})
	}
}

func TestSlotsThatAreStoredAsACountConvert(t *testing.T) {
	inMemory(t, 0, func(c *crew) {
		c.opts.Slots = 2
		c.write(store.Put(crewKeys+"spec", []byte(`{"v":1,"count":2}`), store.NoLease))
		shards := c.bystander("shards")
		refused := c.add("refused")
		<-refused.done
		c.is(refused.err, tenure.ErrInvalid)
		c.is(c.st.Revoke(c.Context(), shards), nil)

		c.add("a")
		c.pass(5 * time.Second)
		c.counts(0, 1)
		if s := c.status(); !s.Slots || s.Spec.Count != 0 || s.Spec.Len() != 2 {
			c.Fatalf("%+v", s)
		}
	})
}

func TestChangeLosesNoNameAndMayLeaveNone(t *testing.T) {
	onEachStore(t, 0, func(c *crew) {
		ctx := c.Context()
		c.is(shard.Change(ctx, c.st, crewGroup, []string{"x"}, nil), shard.ErrNoGroup)
		c.opts.Names = []string{"first"}
		a := c.add("a")
		c.is(shard.Change(ctx, c.st, crewGroup, []string{"x"}, []string{"x"}), tenure.ErrInvalid)
		c.is(shard.Change(ctx, c.st, crewGroup, []string{""}, nil), tenure.ErrInvalid)
		var wg sync.WaitGroup
		for i := range 8 {
			wg.Go(func() {
				slow := faultstore.New(c.open())
				defer slow.Close()
				slow.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: time.Millisecond})
				if err := shard.Change(ctx, slow, crewGroup, []string{fmt.Sprint("t", i), "first"}, []string{"absent"}); err != nil {
					c.Error(err)
				}
			})
		}
		wg.Wait()
		c.pass(5 * time.Second)
		if term, ok := shard.Holding(a.Member, crewGroup, "t3"); !ok || term.Name() != "t3" || c.begun() != 9 {
			c.Fatalf("%d terms, want 9: %+v", c.begun(), c.status())
		}

		all := c.status().Spec.Names
		c.is(shard.Change(ctx, c.st, crewGroup, nil, all), nil)
		c.add("b")
		c.names()
		c.counts(0, 0)
		c.is(shard.Change(ctx, c.st, crewGroup, all[:2], nil), nil)
		c.pass(time.Minute)
		c.counts(1, 1)
	})
}

func TestFewerSlotsHoldAfterTheStoreForgets(t *testing.T) {
	inMemory(t, 0, func(c *crew) {
		a := c.add("a", withOptions(shard.Options{Slots: 1}))
		heal := a.st.Inject(faultstore.Fault{Kind: faultstore.Partition})
		c.pass(2 * crewTTL)
		c.write(store.Delete(crewKeys + "spec"))
		c.add("b", withOptions(shard.Options{Slots: 2}))
		heal()
		c.pass(3 * crewTTL)
		c.names("0")
	})
}

func TestTheNewestRememberedSpecWins(t *testing.T) {
	for _, first := range []string{"", `{"v":1,"names":["north"]}`} { // a new member may write its options first
		onEachStore(t, 0, func(c *crew) {
			c.opts.Names = []string{"north"}
			a, b := c.add("a"), c.add("b")
			c.is(shard.Change(c.Context(), c.st, crewGroup, []string{"east"}, nil), nil)
			c.pass(time.Second)
			healB := b.st.Inject(faultstore.Fault{Kind: faultstore.Partition})
			c.pass(2 * crewTTL)
			c.is(shard.Change(c.Context(), c.st, crewGroup, []string{"west"}, []string{"east"}), nil)
			c.pass(time.Second)
			healA := a.st.Inject(faultstore.Fault{Kind: faultstore.Partition})
			c.pass(2 * crewTTL)
			if c.write(store.Delete(crewKeys + "spec")); first != "" {
				c.write(store.Put(crewKeys+"spec", []byte(first), store.NoLease))
			}
			for _, heal := range []func(){healB, healA} {
				heal()
				c.pass(3 * crewTTL)
			}
			c.names("north", "west")

			// A changed spec counts as the newest, even without an edition.
			c.write(store.Put(crewKeys+"spec", []byte(`{"v":1,"names":["south"]}`), store.NoLease))
			c.pass(3 * crewTTL)
			c.names("south")
		})
	}
}
