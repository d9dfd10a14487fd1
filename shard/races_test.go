package shard_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

// In these tests a request is under way while somebody else changes the group.

// holdBack keeps the matching requests from the store until send, which fails the test if there was none.
func (c *crew) holdBack(st *faultstore.Store, match func(faultstore.Call) bool) (send func()) {
	var hit atomic.Bool
	heal := st.Inject(faultstore.Fault{Kind: faultstore.Partition, Match: match, OnHit: func(faultstore.Call) { hit.Store(true) }})
	return func() {
		c.Helper()
		c.pass(0)
		heal()
		if c.pass(0); !hit.Load() {
			c.Fatal("no request was held back")
		}
	}
}

func isCommit(call faultstore.Call) bool { return call.Op == faultstore.OpCommit }

// lateOnce fails the next write below a part of the group's keys, and applies it after a delay.
func lateOnce(part string, delay time.Duration) faultstore.Fault {
	return faultstore.Fault{Kind: faultstore.Late, Delay: delay, Count: 1, Match: writesTo(part)}
}

// operation is a call of an operator.
type operation func(context.Context, store.Store) error

func depose(ctx context.Context, st store.Store) error { return shard.Depose(ctx, st, crewGroup, "0") }

func transfer(name, to string) operation {
	return func(ctx context.Context, st store.Store) error { return shard.Transfer(ctx, st, crewGroup, name, to) }
}

func resize(n int) operation {
	return func(ctx context.Context, st store.Store) error {
		return shard.Set(ctx, st, crewGroup, shard.Spec{Count: n})
	}
}

// start runs an operation until it waits.
func (c *crew) start(st store.Store, op operation) <-chan error {
	done := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(c.Context(), 3*crewTTL)
		defer cancel()
		done <- op(ctx, st)
	}()
	c.pass(0)
	return done
}

// race runs change between the read and the commit of an operation.
func (c *crew) race(op operation, change func()) error {
	st := faultstore.New(c.open())
	defer st.Close()
	send := c.holdBack(st, isCommit)
	done := c.start(st, op)
	change()
	send()
	return <-done
}

func (c *crew) lease(h *hand) store.LeaseID {
	s, err := h.Session(c.Context())
	c.is(err, nil)
	return s.Lease()
}

// give writes a new seat for shard 0, and returns its token. It leaves the shard's order alone.
func (c *crew) give(to store.LeaseID) tenure.Token {
	res, err := c.st.Commit(c.Context(), store.Tx{Then: []store.Op{store.Put(crewKeys+"s/0", nil, to)}})
	c.is(err, nil)
	c.pass(0)
	return res.Revision
}

func (c *crew) deposeLeader(election string) {
	v := tenure.NewView(c.st, election)
	leader, _, err := v.Read(c.Context())
	c.is(err, nil)
	c.is(v.Depose(c.Context(), leader.Token, tenure.Reason{}), nil)
}

func TestAnOperationThatAPauseOvertakesStopsNoShard(t *testing.T) {
	for _, op := range []operation{depose, transfer("0", "b"), resize(2)} {
		inMemory(t, 1, func(c *crew) {
			c.add("a")
			c.add("b")
			err := c.race(op, func() { c.setPause(true) })
			c.counts(1, 0)
			c.is(err, tenure.ErrPaused)
		})
	}
}

func TestALateDeposeSparesTheNextTerm(t *testing.T) {
	for _, next := range []bool{true, false} {
		inMemory(t, 1, func(c *crew) {
			a := c.add("a")
			c.is(c.race(depose, func() {
				if c.is(a.Close(), nil); next {
					c.add("b")
				}
			}), tenure.ErrChanged)
		})
	}
}

func TestALateTransferKeepsADeposalInForce(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		r, release := slowToStop("0")
		defer release()
		a := c.add("a", r)
		c.add("b")
		old := c.held(a)[0]
		a.st.Inject(stallGroup())
		err := c.race(transfer("0", "b"), func() { c.start(c.st, depose) })
		c.is(old.Cause(), tenure.ErrDeposed)
		c.is(err, nil)
	})
}

// outliveOrder gives an order for the term of member a. The next term is that of b, and the order is still stored.
func (c *crew) outliveOrder(op operation, ofB role) (a, b *hand) {
	r, release := slowToStop("0")
	a, b = c.add("a", r), c.add("b", ofB)
	send := c.holdBack(a.st, writesTo("s/"))
	c.start(c.st, op)
	release()
	c.pass(0)
	c.give(c.lease(b))
	send()
	return a, b
}

func TestADeposalEndsWithItsTerm(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		_, b := c.outliveOrder(depose, role{})
		term, held := shard.Holding(b.Member, crewGroup, "key")
		if !held {
			c.Fatal("the order has ended the next term too")
		}
		c.is(transfer("0", "a")(c.Context(), c.st), nil)
		c.is(term.Cause(), tenure.ErrTransferred)
	})
}

func TestATransferEndsWithItsTerm(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		_, b := c.outliveOrder(transfer("0", "b"), role{})
		c.is(depose(c.Context(), c.st), nil)
		if c.pass(crewTTL); len(c.held(b)) > 0 {
			c.Fatal("an old transfer has sent the shard back to its deposed holder")
		}
	})
}

func TestALateCleanUpKeepsANewOrder(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		r, release := slowToStop("0")
		defer release()
		a, b := c.outliveOrder(depose, r)
		a.st.Inject(lateOnce("o/", crewTTL))
		b.st.Inject(lateOnce("o/", crewTTL))
		c.pass(crewTTL)
		done := c.start(c.st, transfer("0", "a"))
		c.pass(crewTTL)
		release()
		c.is(<-done, nil)
	})
}

func TestFewerSlotsSpareASlotThatWasJustTaken(t *testing.T) {
	inMemory(t, 0, func(c *crew) {
		c.opts.Slots = 2
		a := c.add("a")
		var term *shard.Term
		c.is(c.race(resize(1), func() {
			term = c.held(c.add("b"))[0]
			c.is(a.Close(), nil)
		}), nil)
		c.is(term.Cause(), nil)
	})
}

func TestASlotKeepsItsNumberForATransfer(t *testing.T) {
	inMemory(t, 0, func(c *crew) {
		c.opts.Slots = 2
		a, b := c.add("a"), c.add("b")
		c.is(a.Close(), nil)
		c.add("next", withOptions(shard.Options{Slots: 1}))
		send := c.holdBack(b.st, writesTo("spec"))
		c.is(c.held(b)[0].Resign(c.Context()), nil)
		c.pass(0)
		done := c.start(c.st, transfer("1", "next"))
		send()
		c.is(<-done, nil)
	})
}

func TestAPlannerThatWasStoppedGivesNoShard(t *testing.T) {
	for name, stop := range map[string]func(*crew){
		"paused":  func(c *crew) { c.setPause(true) },
		"deposed": func(c *crew) { c.deposeLeader(crewGroup) },
	} {
		inMemory(t, 2, func(c *crew) {
			a, b := c.add("a"), c.add("b")
			send := c.holdBack(a.st, writesTo("plan"))
			c.is(b.Close(), nil)
			c.pass(0)
			defer a.st.Inject(faultstore.Fault{Kind: faultstore.Stall})()
			stop(c)
			if send(); len(c.status().Free) != 1 {
				c.Fatalf("a %s planner has given a shard", name)
			}
		})
	}
}

func TestLateHomesDoNotForgetAMemberThatIsAway(t *testing.T) {
	inMemory(t, 3, func(c *crew) {
		c.opts.Settle = time.Second
		a := c.member("a")
		a.st.Inject(lateOnce("homes", 3*crewTTL))
		c.run(a)
		c.pass(crewTTL)
		c.opts.Max = 1
		b, other := c.add("b"), c.add("c")
		c.pass(crewTTL)
		had := c.held(b)[0].Name()
		for _, h := range []*hand{b, other} {
			c.is(h.Close(), nil)
			c.pass(crewTTL)
		}
		b = c.add("b")
		if c.pass(crewTTL); c.held(b)[0].Name() != had {
			c.Fatalf("the member had shard %s, and returns to shard %s", had, c.held(b)[0].Name())
		}
	})
}

func TestALateFailureDoesNotCountForTheNextHolder(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		a := c.member("a")
		send := c.holdBack(a.st, writesTo("f/"))
		c.run(a, breaks(new(atomic.Int32), always))
		c.pass(time.Second)
		c.give(c.lease(c.add("b")))
		send()
		c.pass(crewTTL)
		c.counts(0, 1)
		c.troubles(0)
	})
}

func TestALateJoinDoesNotMarkAMemberAsLeaving(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		a, b := c.add("a"), c.member("b")
		b.st.Inject(lateOnce("m/", time.Second))
		c.run(b)
		c.pass(crewTTL)
		c.is(a.Close(), nil)
		c.pass(crewTTL)
		c.counts(0, 1)
	})
}

func TestAMemberThatIsDeposedWhileItJoinsTakesNoShard(t *testing.T) {
	inMemory(t, 2, func(c *crew) {
		c.add("a")
		b := c.member("b")
		send := c.holdBack(b.st, writesTo("m/"))
		c.run(b)
		c.pass(0)
		defer b.st.Inject(faultstore.Fault{Kind: faultstore.Stall})()
		c.deposeLeader(keyspace.GroupMembers(crewGroup) + "b")
		send()
		c.counts(2, 0)
	})
}

func TestALeavingMemberGivesBackASeatThatWasGivenAgain(t *testing.T) {
	inMemory(t, 1, func(c *crew) {
		a := c.add("a")
		send := c.holdBack(a.st, writesTo("s/"))
		a.cancel()
		c.pass(100 * time.Millisecond)
		c.give(c.lease(a))
		send()
		c.leftNoSeat(a)
	})
}

func TestALeavingMemberFindsASeatThatWasGivenAgain(t *testing.T) {
	withFailovers(t, func(c *crew, _ *memstore.Store) {
		r, release := slowToStop("0")
		a := c.add("a", r)
		c.give(c.lease(a))
		a.st.Inject(stallGroup())
		c.give(c.lease(a))
		a.cancel()
		c.pass(10 * time.Millisecond)
		release()
		c.leftNoSeat(a)
	})
}

func (c *crew) leftNoSeat(h *hand) {
	c.Helper()
	if <-h.done; len(c.keys(crewKeys+"s/")) > 0 {
		c.Fatal("Run has returned, and has left a seat on a lease that is renewed")
	}
}

func TestASeatThatIsGivenAgainDuringItsConfirmationHasOneTerm(t *testing.T) {
	for _, seen := range []bool{true, false} {
		withFailovers(t, func(c *crew, _ *memstore.Store) {
			a := c.add("a")
			send := c.holdBack(a.st, writesTo("m/"))
			if c.give(c.lease(a)); !seen {
				a.st.Inject(stallGroup())
			}
			token := c.give(c.lease(a))
			send()
			c.pass(crewTTL)
			if c.counts(1); c.begun() != 1 || c.held(a)[0].Token() != token {
				c.Fatal("a term has begun for a seat that was gone")
			}
		})
	}
}

// A failover loses a seat. The promoted server gets the member's confirmation, and then the same seat at the same revision.
// A second failover loses that one too.
func TestAConfirmationCoversNoLaterSeat(t *testing.T) {
	withFailovers(t, func(c *crew, mem *memstore.Store) {
		a := c.add("a")
		write := c.holdBack(a.st, writesTo("m/"))
		read := c.holdBack(a.st, func(call faultstore.Call) bool { return slices.Contains(call.Query.Keys, crewKeys+"s/0") })
		failOver := mem.Backup()
		c.write(store.Put("other", nil, store.NoLease))
		lost := c.give(c.lease(a))
		failOver()
		write()
		failOver = mem.Backup()
		if token := c.give(c.lease(a)); token != lost {
			c.Fatalf("the seat has the revision %d, want %d", token, lost)
		}
		defer a.st.Inject(faultstore.Fault{Kind: faultstore.Partition, Match: writesTo("m/")})()
		read()
		if failOver(); c.begun() > 0 {
			c.Fatal("a term has begun for a seat that the failover has lost")
		}
	})
}

func TestASeatThatIsBeingGivenBackBeginsNoSecondTerm(t *testing.T) {
	inMemory(t, 0, func(c *crew) {
		c.opts.Names = []string{"0"}
		a := c.add("a")
		old := c.held(a)[0]
		send := c.holdBack(a.st, writesTo("s/"))
		defer send()
		c.start(c.st, func(ctx context.Context, _ store.Store) error { return old.Resign(ctx) })
		// After a new spec, the holder looks at all its seats again.
		c.is(shard.Set(c.Context(), c.st, crewGroup, shard.Spec{Names: []string{"0", "1"}}), nil)
		c.pass(crewTTL)
		if slices.ContainsFunc(c.held(a), func(term *shard.Term) bool { return term.Name() == "0" }) {
			c.Fatal("the member works on a shard while its release is under way")
		}
	})
}
