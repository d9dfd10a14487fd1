package shard_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store/faultstore"
)

func TestRunSpreadsByWeightAndMax(t *testing.T) {
	onEachStore(t, 60, func(c *crew) {
		a := c.add("a")
		c.counts(60)
		first := c.held(a)
		c.add("b", role{tune: func(o *shard.Options) { o.Weight = 2 }})
		c.counts(20, 40)
		c.add("c", role{tune: func(o *shard.Options) { o.Max = 3 }})
		c.pass(time.Second)
		c.counts(19, 38, 3)
		for _, t := range first {
			if !t.Held() {
				c.is(t.Cause(), shard.ErrRebalanced)
				c.is(t.Cause(), tenure.ErrYielded)
			}
		}
	})
}

func TestRunHandsOverWithoutATimer(t *testing.T) {
	for _, leaver := range []int{0, 1} { // the planner, and another member
		inMemory(t, 60, func(c *crew) {
			c.add("a")
			c.add("b")
			c.pass(0)
			h, terms := c.hands[leaver], c.held(c.hands[leaver])
			h.cancel()
			c.pass(0)
			c.counts(60*leaver, 60-60*leaver)
			<-h.done
			c.is(h.err, context.Canceled)
			c.ended(terms, context.Canceled)
			if keys := c.keys(crewKeys + "m/"); len(keys) != 1 {
				c.Fatalf("%d members have keys, want 1", len(keys))
			}
		})
	}
}

func TestRunMovesAShardOnceInARollingRestart(t *testing.T) {
	inMemory(t, 60, func(c *crew) {
		for i := range 3 {
			c.add(fmt.Sprint("old", i))
		}
		c.pass(shard.DefaultSettle)
		before := c.begun()
		for i := range 3 {
			c.add(fmt.Sprint("new", i))
			c.is(c.hands[i].Close(), nil)
			c.pass(time.Second)
		}
		c.pass(2 * shard.DefaultSettle)
		c.counts(0, 0, 0, 20, 20, 20)
		if moves := c.begun() - before; moves != 60 {
			c.Fatalf("%d moves, want 60", moves)
		}
	})
}

// The planner's role can reach a newcomer before the last old member has said that it leaves.
func TestRunKeepsShardsInPlaceUnderAYoungPlanner(t *testing.T) {
	inMemory(t, 8, func(c *crew) {
		c.add("old")
		c.pass(shard.DefaultSettle)
		c.add("new")
		_, err := tenure.NewView(c.st, crewGroup).Transfer(c.Context(), 0, "new", tenure.Reason{})
		c.is(err, nil)
		c.pass(time.Second)
		c.counts(8, 0)
	})
}

func TestRunTakesShardsForANewcomerAfterSettle(t *testing.T) {
	onEachStore(t, 8, func(c *crew) {
		c.add("a")
		c.pass(shard.DefaultSettle)
		c.add("b")
		c.pass(shard.DefaultSettle - time.Second)
		c.counts(8, 0)
		c.pass(time.Second)
		c.counts(4, 4)
	})
}

func TestRunLeavesWhileDrainedOrUnhealthy(t *testing.T) {
	onEachStore(t, 8, func(c *crew) {
		c.opts.Settle = time.Second
		var sick atomic.Bool
		a := c.add("a", role{History: true, Health: func(context.Context) error {
			if sick.Load() {
				return errors.New("sick")
			}
			return nil
		}})
		c.add("b")
		terms := c.held(a)
		c.is(tenure.Drain(c.Context(), c.st, "a", tenure.Reason{}), nil)
		c.pass(time.Second)
		c.counts(0, 8)
		c.ended(terms, tenure.ErrDrained)
		c.is(tenure.Undrain(c.Context(), c.st, "a"), nil)
		c.pass(crewTTL)
		c.counts(4, 4)

		terms = c.held(a)
		sick.Store(true)
		c.pass(2 * crewTTL)
		c.counts(0, 8)
		c.ended(terms, tenure.ErrUnhealthy)
		sick.Store(false)
		c.pass(crewTTL)
		c.counts(4, 4)
		if keys := c.keys(keyspace.HistoryPrefix); len(keys) != 1 || keys[0].Key != keyspace.HistoryKey(crewGroup) {
			c.Fatalf("histories: %v, want only that of the planner", keys)
		}
	})
}

func TestRunGivesNoShardWhilePaused(t *testing.T) {
	onEachStore(t, 9, func(c *crew) {
		c.add("a")
		b := c.add("b")
		c.add("c")
		view := tenure.NewView(c.st, crewGroup)
		c.is(view.Pause(c.Context(), tenure.Reason{}), nil)
		c.is(b.Close(), nil)
		c.add("d")
		c.add("e")
		c.add("f")
		c.pass(2 * shard.DefaultSettle)
		c.counts(3, 0, 3, 0, 0, 0)
		c.is(c.hands[4].Close(), nil)
		c.is(c.hands[5].Close(), nil)
		c.is(view.Unpause(c.Context()), nil)
		c.pass(100 * time.Millisecond)
		c.counts(3, 0, 3, 3, 0, 0)
	})
}

func TestRunKeepsOnlyTheShardOfAHangingFunction(t *testing.T) {
	onEachStore(t, 8, func(c *crew) {
		c.opts.DrainTimeout = time.Second
		r, release := slowToStop("0")
		defer release()
		var overruns atomic.Int32
		r.Trace = &tenure.Trace{Overrun: func(info tenure.TermInfo, _ time.Duration) {
			if info.Election == crewGroup {
				overruns.Add(1)
			}
		}}
		a := c.add("a", r)
		a.cancel()
		c.add("b")
		c.counts(1, 7)
		c.pass(time.Minute)
		c.counts(1, 7)
		if n := c.warned(a, tenure.ErrDrainTimeout); n != 1 || overruns.Load() != 1 {
			c.Fatalf("%d warnings and %d overruns, want one of each", n, overruns.Load())
		}
		release()
		<-a.done
		c.pass(100 * time.Millisecond)
		c.counts(0, 8)
	})
}

func TestRunEndsWithClose(t *testing.T) {
	inMemory(t, 4, func(c *crew) {
		c.opts.DrainTimeout = time.Second
		r, release := slowToStop("0")
		defer release()
		a := c.add("a")
		terms := c.held(a)
		c.is(a.Close(), nil)
		<-a.done
		c.is(a.err, tenure.ErrClosed)
		c.ended(terms, tenure.ErrClosed)

		b := c.add("b", r)
		c.is(b.Close(), tenure.ErrDrainTimeout)
		<-b.done
		c.is(b.err, tenure.ErrDrainTimeout)
		if seats := c.keys(crewKeys + "s/"); len(seats) != 1 {
			c.Fatalf("%d seats, want that of the hanging function", len(seats))
		}
	})
}

func TestRunCallsAFailedFunctionAgain(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		broken := errors.New("broken")
		var calls []time.Time
		a := c.add("a", role{work: func(ctx context.Context, t *shard.Term) error {
			switch calls = append(calls, time.Now()); len(calls) {
			case 1:
				return broken
			case 2:
				panic(broken)
			case 3:
				runtime.Goexit()
			case 4:
				return nil
			}
			<-ctx.Done()
			return t.Cause()
		}})
		c.pass(crewTTL)
		c.counts(1)
		c.is(a.Close(), nil)
		if len(calls) != 5 || c.begun() != 1 || c.warned(a, broken) != 2 || len(a.warnings) != 3 {
			c.Fatalf("%d calls in %d terms, with the warnings %v", len(calls), c.begun(), a.warnings)
		}
		if first, third := calls[1].Sub(calls[0]), calls[3].Sub(calls[2]); first <= 0 || third < 2*first {
			c.Fatalf("pauses of %v and %v, want growing ones", first, third)
		}
	})
}

func TestRunStopsAllShardsBeforeANewCount(t *testing.T) {
	onEachStore(t, 4, func(c *crew) {
		r, release := slowToStop("0")
		defer release()
		a := c.add("a", r)
		terms := c.held(a)
		c.is(shard.Set(c.Context(), c.st, crewGroup, shard.Spec{Count: 6}), nil)
		b := c.add("b")
		c.pass(time.Second)
		c.counts(1, 0)
		c.ended(terms, shard.ErrSpecChanged)
		release()
		c.pass(time.Second)
		c.counts(3, 3)
		if t := c.held(b)[0]; t.Count() != 6 || fmt.Sprint(t.Index()) != t.Name() || c.warned(b, shard.ErrSpecDiffers) != 1 {
			c.Fatalf("shard %s is %d of %d, with the warnings %v", t.Name(), t.Index(), t.Count(), b.warnings)
		}
	})
}

func TestRunStartsAndStopsOnlyChangedNames(t *testing.T) {
	onEachStore(t, 0, func(c *crew) {
		c.opts.Names = []string{"a/1", "b%"}
		a := c.add("a")
		before := c.held(a)
		c.is(shard.Set(c.Context(), c.st, crewGroup, shard.Spec{Names: []string{"b%", "c"}}), nil)
		c.pass(time.Second)
		c.ended(before[:1], shard.ErrSpecChanged)
		if after := c.held(a); len(after) != 2 || after[0] != before[1] || after[1].Name() != "c" {
			c.Fatalf("the terms are %v, and were %v", after, before)
		}
	})
}

func TestRunCreatesADeletedGroupAgain(t *testing.T) {
	onEachStore(t, 4, func(c *crew) {
		a := c.add("a")
		a.cancel()
		<-a.done
		c.is(shard.Delete(c.Context(), c.st, crewGroup), nil)
		c.opts.Count = 5
		c.run(a)
		c.pass(time.Second)
		c.counts(5) // the crew checks the tokens
	})
}

func TestRunRefusesBadInput(t *testing.T) {
	inMemory(t, 2, func(c *crew) {
		a, ctx := c.add("a"), c.Context()
		work := func(context.Context, *shard.Term) error { return nil }
		for _, opts := range []shard.Options{
			{}, {Count: shard.MaxCount + 1}, {Names: []string{"x", "x"}}, {Count: 1, Weight: -1}, {Count: 1, Weight: shard.MaxWeight + 1},
			{Count: 1, Max: -1}, {Count: 1, Settle: -1}, {Count: 1, DrainTimeout: -1},
		} {
			c.is(shard.Run(ctx, a.Member, "other", opts, work), tenure.ErrInvalid)
		}
		c.is(shard.Run(ctx, nil, "other", c.opts, work), tenure.ErrInvalid)
		c.is(shard.Run(ctx, a.Member, "other", c.opts, nil), tenure.ErrInvalid)
		c.is(shard.Run(ctx, a.Member, crewGroup, c.opts, work), tenure.ErrAlreadyCandidate)
		_, err := a.Campaign(ctx, "other", tenure.CampaignOptions{})
		c.is(err, nil) // no call above has made it a group
		c.is(shard.Run(ctx, a.Member, "other", c.opts, work), tenure.ErrInvalid)
		c.counts(2)
	})
}

func TestElectionRefusesTheNameOfAGroup(t *testing.T) {
	onEachStore(t, 2, func(c *crew) {
		lead := func() {
			c.Helper()
			ctx, cancel := context.WithTimeout(c.Context(), time.Minute)
			defer cancel()
			c.is(tenure.Lead(ctx, c.st, crewGroup, func(context.Context, tenure.Term) error { return nil }), tenure.ErrInvalid)
		}
		a := c.add("a")
		lead()
		c.is(a.Close(), nil)
		lead()
	})
}

func TestRunHoldsSeveralGroups(t *testing.T) {
	inMemory(t, 2, func(c *crew) {
		a := c.add("a")
		ctx, cancel := context.WithTimeout(c.Context(), time.Second)
		defer cancel()
		var calls atomic.Int32
		c.is(shard.Run(ctx, a.Member, crewGroup+"/2", shard.Options{Count: 3}, func(ctx context.Context, _ *shard.Term) error {
			calls.Add(1)
			<-ctx.Done()
			return nil
		}), context.DeadlineExceeded)
		if c.counts(2); calls.Load() != 3 || c.begun() != 2 {
			c.Fatalf("%d and %d terms, want 2 and 3", c.begun(), calls.Load())
		}
	})
}

func TestRunIdlesAtTheSameCostForAnyCount(t *testing.T) {
	idle := func(count int) (calls [2]faultstore.Calls) {
		inMemory(t, count, func(c *crew) {
			c.add("a")
			c.add("b")
			c.pass(time.Minute)
			for i, h := range c.hands {
				h.st.Inject(faultstore.Fault{Kind: faultstore.Delay, OnHit: func(call faultstore.Call) {
					if call.Query.Selects(crewKeys+"s/0") || call.Query.Selects(crewKeys+"spec") {
						c.Errorf("an idle member sends %+v", call)
					}
				}, Ops: faultstore.OpList})
				calls[i] = h.st.Calls()
			}
			c.pass(time.Minute)
			for i, h := range c.hands {
				now := h.st.Calls()
				calls[i] = faultstore.Calls{Commit: now.Commit - calls[i].Commit, List: now.List - calls[i].List, Watch: now.Watch - calls[i].Watch}
			}
		})
		return calls
	}
	if few, many := idle(10), idle(1000); few != many || few[0].Commit+few[0].Watch > 0 {
		t.Fatalf("idle calls: %+v for 10 shards, and %+v for 1,000", few, many)
	}
}
