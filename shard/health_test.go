package shard_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/regstore"
)

var errBroken = errors.New("broken")

// breaks is a role whose function fails at once for the shards that bad accepts. It counts those calls.
func breaks(calls *atomic.Int32, bad func(name string) bool) role {
	return role{work: func(ctx context.Context, t *shard.Term) error {
		if bad(t.Name()) {
			calls.Add(1)
			return errBroken
		}
		<-ctx.Done()
		return nil
	}}
}

func always(string) bool { return true }

func (c *crew) status() shard.Status {
	c.Helper()
	s, err := shard.Read(c.Context(), c.st, crewGroup)
	c.is(err, nil)
	return s
}

func (c *crew) troubles(want int) []shard.Trouble {
	c.Helper()
	got := c.status().Troubles
	if len(got) != want {
		c.Fatalf("the troubles are %+v, want %d", got, want)
	}
	return got
}

func TestAFailingShardShowsUntilItWorks(t *testing.T) {
	onEachStore(t, 2, func(c *crew) {
		var calls, traced atomic.Int32
		var mended atomic.Bool
		r := breaks(&calls, func(name string) bool { return name == "1" && !mended.Load() })
		r.Trace = &tenure.Trace{Failed: func(tenure.TermInfo, error) { traced.Add(1) }}
		began := time.Now()
		c.add("a", r)
		c.pass(time.Minute)
		got := c.troubles(1)[0]
		if got.Shard != "1" || got.Member != "a" || got.Stuck || got.Error != "broken" || got.Failures < 9 || got.Since.Sub(began) > 5*time.Second {
			c.Fatalf("the trouble is %+v", got)
		}
		if c.begun() != 2 || traced.Load() != calls.Load() {
			c.Fatalf("%d terms, want 2; %d of %d failures are traced", c.begun(), traced.Load(), calls.Load())
		}
		mended.Store(true)
		c.pass(75 * time.Second)
		if c.troubles(0); len(c.keys(crewKeys+"f/")) > 0 {
			c.Fatal("the record stays")
		}
	})
}

func TestASlowCrashLoopStaysVisible(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		c.add("a", role{work: func(ctx context.Context, _ *shard.Term) error {
			_ = simSleep(ctx, 20*time.Second)
			return errors.New("x" + strings.Repeat("é", 1000))
		}})
		c.pass(25 * time.Second)
		for range 60 {
			c.pass(time.Second)
			if text := c.troubles(1)[0].Error; len(text) != 199 || !utf8.ValidString(text) {
				c.Fatalf("the error is %q", text)
			}
		}
	})
}

func TestAShardThatFailsEveryFewMinutesShowsWithoutAGap(t *testing.T) {
	const life = 3 * time.Minute
	for _, failures := range []int32{1, 5} {
		inMemory(t, 1, func(c *crew) {
			var calls atomic.Int32
			c.add("a", role{work: func(ctx context.Context, _ *shard.Term) error {
				if calls.Add(1) > failures {
					<-ctx.Done()
				}
				_ = simSleep(ctx, life)
				return errBroken
			}})
			c.pass(life + 65*time.Second)
			c.troubles(0)
			for c.pass(2*life - time.Minute); calls.Load() <= failures; c.pass(5 * time.Second) {
				if got := c.troubles(1)[0]; got.Failures < 3 || got.Error != "broken" || time.Since(got.Since) < 2*life {
					c.Fatalf("the trouble is %+v", got)
				}
			}
			c.pass(2*life + 5*time.Second)
			if c.troubles(0); len(c.keys(crewKeys+"f/")) > 0 {
				c.Fatal("the record stays")
			}
		})
	}
}

func TestANilReturnIsNoFailure(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		var calls atomic.Int32
		a := c.add("a", role{work: func(context.Context, *shard.Term) error { calls.Add(1); return nil }})
		c.pass(5 * time.Second)
		before := a.st.Calls().Commit
		c.pass(time.Minute)
		if c.troubles(0); calls.Load() > 131 || a.st.Calls().Commit != before {
			c.Fatalf("%d calls and %d commits", calls.Load(), a.st.Calls().Commit-before)
		}
	})
}

func TestTheBackOffOutlastsTermsAndMembers(t *testing.T) {
	onEachStore(t, 1, func(c *crew) {
		var calls atomic.Int32
		for i := range 10 {
			h := c.add(fmt.Sprint("m", i), breaks(&calls, always))
			c.pass(20 * time.Second)
			c.is(h.Close(), nil)
		}
		if got := c.troubles(1)[0]; calls.Load() > 11 || got.Failures != int(calls.Load()) {
			c.Fatalf("%d calls, and the trouble %+v", calls.Load(), got)
		}
	})
}

func TestANewCountEndsTheBackOff(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		var mended atomic.Bool
		c.add("a", breaks(new(atomic.Int32), func(string) bool { return !mended.Load() }))
		c.pass(20 * time.Second)
		mended.Store(true)
		c.is(shard.Set(c.Context(), c.st, crewGroup, shard.Spec{Count: 2}), nil)
		c.pass(time.Second)
		c.counts(2)
		c.troubles(0)
	})
}

func TestAFailureCountsAlsoIfTheMemberLeavesAtOnce(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		a := c.member("a")
		started := make(chan struct{})
		c.run(a, role{work: func(ctx context.Context, t *shard.Term) error {
			<-started
			_ = t.Resign(ctx) // always nil
			a.cancel()
			return errBroken
		}})
		close(started)
		<-a.done
		c.troubles(1)
	})
}

func TestAFailingShardMovesUnlessTheGroupIsPaused(t *testing.T) {
	onEachStore(t, 1, func(c *crew) {
		var calls atomic.Int32
		c.add("a", breaks(&calls, always))
		c.pass(5 * time.Second)
		view := tenure.NewView(c.st, crewGroup)
		c.is(view.Pause(c.Context(), tenure.Reason{}), nil)
		c.add("b")
		if c.pass(time.Minute); len(c.status().Free) > 0 || c.begun() != 1 {
			c.Fatalf("the shard has lost its holder in a pause: %+v", c.status())
		}
		c.is(view.Unpause(c.Context()), nil)
		c.pass(3 * time.Minute)
		c.counts(0, 1)
		c.troubles(0)
	})
}

func TestResignMakesNoStorm(t *testing.T) {
	for _, opts := range []shard.Options{{Count: 1}, {Slots: 1}} {
		inMemory(t, 0, func(c *crew) {
			c.opts = opts
			c.add("a", role{work: func(ctx context.Context, t *shard.Term) error { return t.Resign(ctx) }})
			c.pass(10 * time.Second)
			if c.troubles(0); c.begun() < 4 || c.begun() > 30 {
				c.Fatalf("%d terms in 10 s with %+v", c.begun(), opts)
			}
		})
	}
}

type smallRegisters struct{ regstore.Registers }

func (smallRegisters) Limit() int { return 190_000 }

func TestFailureRecordsAreBoundedAndGoWithTheirShards(t *testing.T) {
	small := func() func() store.Store {
		registers := smallRegisters{regstore.NewMemory()}
		return func() store.Store { return regstore.New(registers, regstore.Options{}) }
	}
	withCrew(t, small, 100, func(c *crew) {
		var calls atomic.Int32
		a := c.add("a", breaks(&calls, always))
		c.pass(5 * time.Second)
		before := a.st.Calls().Commit
		c.pass(20 * time.Second)
		if c.troubles(64); a.st.Calls().Commit-before > 21 {
			c.Fatalf("%d commits in 20 s", a.st.Calls().Commit-before)
		}
		c.is(shard.Set(c.Context(), c.st, crewGroup, shard.Spec{Count: 1}), nil)
		if c.pass(2 * crewTTL); len(c.keys(crewKeys+"f/")) != 1 || c.troubles(1)[0].Failures > 8 {
			c.Fatalf("records of the old count stay: %+v", c.status().Troubles)
		}
	})
}

func TestDeleteRemovesMoreRecordsThanACommitTakes(t *testing.T) {
	inMemory(t, 40, func(c *crew) {
		a := c.add("a", breaks(new(atomic.Int32), always))
		c.pass(5 * time.Second)
		c.is(a.Close(), nil)
		c.troubles(40)
		if c.is(shard.Delete(c.Context(), c.st, crewGroup), nil); len(c.keys(crewKeys)) > 0 {
			c.Fatalf("left: %v", c.keys(crewKeys))
		}
	})
}

func TestAFullStoreKeepsNoSeatWaitingForItsRecord(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		a := c.member("a")
		a.st.Inject(faultstore.Fault{Kind: faultstore.Fail, Err: store.ErrTooLarge, Match: writesTo("f/")})
		c.run(a, role{work: func(ctx context.Context, t *shard.Term) error { return t.Resign(ctx) }})
		if c.pass(10 * time.Second); c.begun() < 4 || c.begun() > 10 {
			c.Fatalf("%d terms in 10 s", c.begun())
		}
	})
}

func TestAStuckShardShowsUntilItsFunctionReturns(t *testing.T) {
	onEachStore(t, 2, func(c *crew) {
		c.opts.DrainTimeout = time.Second
		r, release := slowToStop("0")
		defer release()
		c.add("a", r)
		c.pass(5 * time.Second)
		ended := time.Now()
		c.is(shard.Set(c.Context(), c.st, crewGroup, shard.Spec{Count: 3}), nil)
		c.pass(time.Second / 2)
		c.troubles(0)
		c.pass(time.Second)
		if got := c.troubles(1)[0]; !got.Stuck || got.Shard != "0" || got.Member != "a" || got.Since.Sub(ended).Abs() > time.Second/2 {
			c.Fatalf("the trouble is %+v", got)
		}
		release()
		c.pass(5 * time.Second)
		c.troubles(0)
	})
}

func TestADeposedFunctionIsStuckWithoutItsSeat(t *testing.T) {
	onEachStore(t, 1, func(c *crew) {
		r, release := slowToStop("0")
		defer release()
		c.add("a", r)
		c.add("b")
		c.is(shard.Depose(c.Context(), c.st, crewGroup, "0"), nil)
		c.pass(time.Minute)
		if got := c.troubles(1)[0]; !got.Stuck || got.Member != "a" {
			c.Fatalf("the trouble is %+v", got)
		}
		release()
		c.pass(5 * time.Second)
		c.troubles(0)
	})
}

func TestAShardWhoseHoldersKeepDyingIsFailing(t *testing.T) {
	for _, killed := range []bool{true, false} {
		inMemory(t, 2, func(c *crew) {
			c.add("a")
			for ended := range 4 {
				b := c.add(fmt.Sprint("b", ended))
				c.pass(30 * time.Second)
				if !killed || ended < 3 {
					c.troubles(0)
				} else if got := c.troubles(1)[0]; got.Failures != 3 || got.Member != "b2" || got.Shard != c.held(b)[0].Name() {
					c.Fatalf("the trouble is %+v", got)
				}
				if killed {
					b.st.Inject(faultstore.Fault{Kind: faultstore.Partition})
				} else {
					c.is(b.Close(), nil)
				}
			}
			c.pass(3 * time.Minute)
			c.troubles(0)
		})
	}
}
