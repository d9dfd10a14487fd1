package shard

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/tenure-go/tenure/store"
)

// board plays the store and the members for the planning function, without time.
type board struct {
	testing.TB
	*state
	rand    *rand.Rand
	settled map[store.LeaseID]bool
	maxOps  int
	last    store.LeaseID
	given   int // seats, since the test has last reset it
	taken   int // seats that members gave back for a quota
}

func newBoard(tb testing.TB, seed uint64, spec Spec) *board {
	b := &board{TB: tb, state: newState("g"), rand: rand.New(rand.NewPCG(seed, 0)), settled: map[store.LeaseID]bool{}, maxOps: 128}
	b.write(putSpec("g", spec)...)
	return b
}

func (b *board) write(ops ...store.Op) {
	changes := store.Changes{Revision: b.rev + 1}
	for _, op := range ops {
		e := store.Entry{Key: op.Key, Value: op.Value, Lease: op.Lease, Created: store.Revision(op.Lease), Modified: changes.Revision}
		changes.Events = append(changes.Events, store.Event{Deleted: op.Delete, Entry: e})
	}
	b.apply(store.Batch{Changes: changes})
}

func (b *board) join(weight, most int) store.LeaseID {
	b.last++
	b.write(store.Put(memberKey("g", b.last), encodeMember(memberRecord{ID: fmt.Sprint(b.last), Weight: weight, Max: most}), b.last))
	return b.last
}

// start lets n members join, and balances the group. They are settled afterwards.
func (b *board) start(n int) []store.LeaseID {
	for range n {
		b.join(1, 0)
	}
	b.settleAll()
	b.rest()
	b.given, b.taken = 0, 0
	return b.leases()
}

func (b *board) leases() []store.LeaseID { return slices.Sorted(maps.Keys(b.members)) }

func (b *board) has(m store.LeaseID) int { return b.holdingOf(m).current }

func (b *board) settleAll() {
	for m := range b.members {
		b.settled[m] = true
	}
}

func (b *board) crash(m store.LeaseID) {
	ops := []store.Op{store.Delete(memberKey("g", m))}
	for shard := range b.shardsOf(m) {
		ops = append(ops, store.Delete(seatKey("g", shard)))
	}
	b.write(ops...)
}

func (b *board) mark(m store.LeaseID) {
	r := b.members[m].memberRecord
	r.Leaving = true
	b.write(store.Put(memberKey("g", m), encodeMember(r), m))
}

// leave gives the shards back in several commits, and the planner acts between them.
func (b *board) leave(m store.LeaseID) {
	for b.mark(m); b.has(m) > 0; b.decide() {
		b.drop(m, 1+b.rand.IntN(b.has(m)))
	}
	b.crash(m)
}

func (b *board) drop(m store.LeaseID, n int) {
	for _, shard := range slices.Sorted(b.shardsOf(m)) {
		if _, ok := b.current(shard); ok && n > 0 {
			b.write(store.Delete(seatKey("g", shard)))
			n--
		}
	}
}

func (b *board) isSettled(m *member) bool { return b.settled[m.lease] }

func (b *board) inputs() inputs {
	return inputs{settled: b.isSettled, maxOps: b.maxOps, maxNamed: 1024}
}

// decide makes one commit of the planner, and checks the rules that hold for each.
func (b *board) decide() bool {
	d, ok := b.plan(b.inputs())
	if !ok {
		return false
	}
	tx := b.tx(d)
	if b.maxOps > 0 && max(len(tx.If)+1, len(tx.Then)) > b.maxOps {
		b.Fatalf("%d conditions and %d writes; the limit is %d", len(tx.If)+1, len(tx.Then), b.maxOps)
	}
	for _, g := range d.gives {
		_, exists := b.index(g.shard)
		_, held := b.seats[g.shard]
		if _, limited := d.quotas[g.to.lease]; !exists || held || g.to.Leaving || limited {
			b.Fatalf("gives %q to %+v: in the spec %v, held %v, with a quota %v", g.shard, g.to, exists, held, limited)
		}
	}
	b.write(tx.Then...)
	for _, g := range d.gives {
		if n := len(b.holdings[g.to.lease].shards); g.to.Max > 0 && n > g.to.Max {
			b.Fatalf("%+v has %d seats", g.to, n)
		}
	}
	b.given += len(d.gives)
	return true
}

// obey lets some members give back some of the seats that they must. It returns false if none must.
func (b *board) obey() (must bool) {
	for _, m := range b.leases() {
		acts := b.rand.IntN(2) == 0
		for _, shard := range slices.Sorted(b.shardsOf(m)) {
			if _, ok := b.current(shard); !ok {
				if must = true; acts {
					b.write(store.Delete(seatKey("g", shard)))
				}
			}
		}
		if quota, ok := b.quotas[m]; ok && b.has(m) > quota {
			if must = true; acts {
				n := 1 + b.rand.IntN(b.has(m)-quota)
				b.drop(m, n)
				b.taken += n
			}
		}
	}
	return must
}

// rest goes on until nothing is to be done.
func (b *board) rest() {
	for range 2000 {
		decided := b.decide()
		if must := (len(b.quotas) > 0 || b.held < len(b.seats)) && b.obey(); !must && !decided {
			return
		}
	}
	b.Fatal("the group does not come to rest")
}

// checkEven fails if a shard is free although a member has room, or if a move would lower the highest load.
func (b *board) checkEven() {
	b.Helper()
	for _, to := range b.members {
		if to.Leaving || to.Max > 0 && b.has(to.lease) >= to.Max {
			continue
		}
		if b.held < b.spec.Len() {
			b.Fatalf("%d of %d shards have a holder, and %+v has room", b.held, b.spec.Len(), to)
		}
		for _, from := range b.members {
			if (b.has(from.lease)-1)*to.Weight > b.has(to.lease)*from.Weight {
				b.Fatalf("%+v has %d shards, and %+v has %d", from, b.has(from.lease), to, b.has(to.lease))
			}
		}
	}
}

func (b *board) counts() map[store.LeaseID]int {
	counts := map[store.LeaseID]int{}
	for m := range b.members {
		counts[m] = b.has(m)
	}
	return counts
}

func putSpec(group string, spec Spec) []store.Op { return recordOf(spec).put(group) }
