package shard

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/store"
)

// After any history, the group comes to rest with even loads. On the way no member both gets and loses shards, so no
// shard moves twice.
func TestPlanBecomesEvenWithoutDetours(t *testing.T) {
	round.Also(t, "simulations")
	testenv.Slow(t)
	seeds.Each(t, seeds.Count(round.Size(150, 600)), func(t *testing.T, seed uint64) {
		b := newBoard(t, seed, Spec{Count: 1 + int(seed*7%120)})
		b.maxOps = []int{0, 5, 16, 128}[seed%4]
		for range 12 {
			for range 1 + b.rand.IntN(4) {
				b.disturb(seed%3 > 0)
			}
			b.settleAll()
			before := b.counts()
			b.given, b.taken = 0, 0
			b.rest()
			b.checkEven()
			b.checkNoNeedlessMove(before)
			gained := 0
			for m, n := range b.counts() {
				gained += max(n-before[m], 0)
			}
			if b.given != gained {
				t.Fatalf("%d shards were given, and the members gained %d: from %v to %v", b.given, gained, before, b.counts())
			}
		}
	})
}

// checkNoNeedlessMove fails if a member has gained a shard, and the loads would be as even if another had kept it.
func (b *board) checkNoNeedlessMove(before map[store.LeaseID]int) {
	b.Helper()
	for g, gainer := range b.members {
		for l, loser := range b.members {
			if b.has(g) > before[g] && b.has(l) < before[l] && (b.has(g)-1)*loser.Weight >= b.has(l)*gainer.Weight {
				b.Fatalf("%d could have kept a shard of %d: from %v to %v", l, g, before, b.counts())
			}
		}
	}
}

// disturb makes one random change, and may carry out a part of the plan.
func (b *board) disturb(unequal bool) {
	all := b.leases()
	switch n := b.rand.IntN(6); {
	case n < 3 && unequal:
		b.join([]int{1, 1, 2, 3, 7, MaxWeight}[b.rand.IntN(6)], b.rand.IntN(2)*b.rand.IntN(20))
	case n < 3 || len(all) == 0:
		b.join(1, 0)
	case n == 3:
		b.crash(all[b.rand.IntN(len(all))])
	case n == 4:
		b.leave(all[b.rand.IntN(len(all))])
	default:
		b.write(putSpec("g", Spec{Count: 1 + b.rand.IntN(120)})...)
	}
	for range b.rand.IntN(3) {
		b.decide()
		b.obey()
	}
}

func TestPlanMovesTheFewestShards(t *testing.T) {
	for _, count := range []int{1, 3, 10, 64, 101, 1000} {
		for members := 1; members <= 12; members++ {
			b := newBoard(t, 1, Spec{Count: count})
			old := b.start(members)
			b.join(1, 0)
			if b.rest(); b.given != 0 {
				t.Fatalf("%d on %d: a member got %d shards before it had settled", count, members, b.given)
			}
			b.settleAll()
			if b.rest(); b.given != count/(members+1) {
				t.Fatalf("%d on %d: a join moved %d shards", count, members, b.given)
			}
			had := b.has(old[0])
			b.given, b.taken = 0, 0
			b.leave(old[0])
			if b.rest(); b.given != had || b.taken != 0 {
				t.Fatalf("%d on %d: a member left with %d shards; %d moved", count, members, had, b.given)
			}
			b.checkEven()
		}
	}
}

func TestPlanMovesEachShardOnceWhenMembersSettleOneByOne(t *testing.T) {
	b := newBoard(t, 1, Spec{Count: 1000})
	b.start(10)
	for range 10 {
		b.join(1, 0)
	}
	for _, m := range b.leases() {
		b.settled[m] = true
		b.rest()
	}
	if b.checkEven(); b.given != 500 {
		t.Errorf("twice the members: %d of 1000 shards moved", b.given)
	}
}

func TestPlanOfARollingRestart(t *testing.T) {
	testenv.Slow(t)
	for _, members := range []int{7, 10, 100} {
		for _, startFirst := range []bool{true, false} {
			b := newBoard(t, 1, Spec{Count: 1000})
			for _, old := range b.start(members) {
				if startFirst {
					b.join(1, 0)
					b.rest()
				}
				b.leave(old)
				if b.rest(); !startFirst {
					b.join(1, 0)
					b.rest()
				}
			}
			b.settleAll()
			b.rest()
			b.checkEven()
			t.Logf("1000 shards, %3d members, new ones start first %-5v: %.3f moves of each shard", members, startFirst, float64(b.given)/1000)
			if startFirst && b.given != 1000 || members >= 10 && b.given > 1250 {
				t.Error("too many moves")
			}
		}
	}
}

func TestPlanGivesACrashLoopNothingOfTheOthers(t *testing.T) {
	round.Also(t, "simulations")
	seeds.Each(t, seeds.Count(round.Size(20, 200)), func(t *testing.T, seed uint64) {
		b := newBoard(t, seed, Spec{Count: 120})
		b.start(4)
		loop := b.join(1, 0)
		good := b.join(1, 0)
		b.settled[good] = true
		for range 10 {
			if b.rest(); b.has(loop) != 0 || b.has(good) < 120/6 {
				t.Fatalf("the loop is %d, and the settled newcomer %d: %v", loop, good, b.counts())
			}
			b.crash(loop)
			b.rest()
			loop = b.join(1, 0)
		}
		if b.given != 120/5 {
			t.Fatalf("%d shards moved", b.given)
		}
	})
}

func TestPlanGivesAFreeSlotToTheLongestWaiting(t *testing.T) {
	b := newBoard(t, 1, Spec{Count: 2})
	for range 5 {
		b.join(1, 1)
	}
	b.rest()
	b.crash(1)
	b.rest()
	if got, want := b.counts(), (map[store.LeaseID]int{2: 1, 3: 1, 4: 0, 5: 0}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestPlanBalancesANewGroupAtOnceByWeightAndMax(t *testing.T) {
	b := newBoard(t, 1, Spec{Count: 100})
	for _, m := range [][2]int{{1, 0}, {3, 0}, {5, 20}} {
		b.join(m[0], m[1])
		b.rest()
	}
	if got, want := b.counts(), (map[store.LeaseID]int{1: 20, 2: 60, 3: 20}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestPlanWaitsForTheShardsOfALeavingMember(t *testing.T) {
	b := newBoard(t, 1, Spec{Count: 90})
	b.mark(b.start(3)[0])
	b.settled[b.join(1, 0)] = true
	b.join(1, 0) // now the two that stay are above their share
	if b.decide() {
		t.Errorf("quotas %v, and %d gives", b.quotas, b.given)
	}
}

func TestPlanFreesAllSeatsBeforeANewCountStarts(t *testing.T) {
	b := newBoard(t, 1, Spec{Count: 4})
	b.start(2)
	b.write(putSpec("g", Spec{Count: 8})...)
	for i := range 4 {
		if b.decide() {
			t.Fatalf("a shard was given while %d old ones ran", 4-i)
		}
		b.write(store.Delete(seatKey("g", fmt.Sprint(i))))
	}
	b.rest()
	b.checkEven()
}

func TestPlanTouchesOnlyTheNamesThatChange(t *testing.T) {
	b := newBoard(t, 1, Spec{Names: []string{"a", "b/%", "c", "d"}})
	b.start(2)
	before := maps.Clone(b.seats)
	b.write(putSpec("g", Spec{Names: []string{"new", "d", "c", "b/%"}})...)
	if b.decide(); b.given != 1 {
		t.Error("the new name waits for the removed one")
	}
	b.rest()
	delete(before, "a")
	before["new"] = b.seats["new"]
	if !maps.Equal(b.seats, before) {
		t.Errorf("got %v, want %v", b.seats, before)
	}
}

func TestPlanCountsAStoppingShardAgainstMax(t *testing.T) {
	b := newBoard(t, 1, Spec{Names: []string{"a"}})
	b.join(1, 1)
	other := b.join(1, 1)
	b.rest()
	b.write(putSpec("g", Spec{Names: []string{"b"}})...)
	if b.decide(); b.seats["b"].lease != other {
		t.Errorf("seats: %v", b.seats)
	}
}

func TestPlanWorksAroundUnreadableKeys(t *testing.T) {
	b := newBoard(t, 1, Spec{Count: 12})
	all := b.start(3)
	b.write(store.Put(memberKey("g", all[0]), []byte(`{"v":2}`), all[0]), store.Put(planKey("g"), []byte("?"), store.NoLease))
	if b.rest(); b.corrupt[planKey("g")] != nil {
		t.Error("the plan was not replaced")
	}
	b.join(1, 0)
	b.join(1, 0)
	b.settleAll()
	b.rest()
	if got := slices.Collect(maps.Values(b.counts())); b.has(all[0]) != 4 || !slices.Equal(got, []int{2, 2, 2, 2}) {
		t.Errorf("the unreadable member has %d shards, and the others %v", b.has(all[0]), got)
	}
	b.crash(all[1])
	if b.write(store.Put(specKey("g"), []byte("?"), store.NoLease)); b.decide() {
		t.Error("a shard was given without a spec")
	}
}

func BenchmarkPlan(b *testing.B) {
	board := newBoard(b, 1, Spec{Count: MaxCount})
	for range 1000 {
		board.join(1, 0)
	}
	run := func(b *testing.B) {
		for b.Loop() {
			board.plan(board.inputs())
		}
	}
	b.Run("all free", run)
	board.rest()
	b.Run("at rest", run)
}
