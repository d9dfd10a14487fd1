package shard_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
)

// bystander writes the key of a member that does nothing, and returns its lease.
func (c *crew) bystander(id string) store.LeaseID {
	lease, err := c.st.Grant(c.Context(), time.Hour)
	c.is(err, nil)
	c.write(store.Put(crewKeys+"m/"+keyspace.SessionID(lease.ID), []byte(`{"v":1,"id":"`+id+`","weight":1}`), lease.ID))
	return lease.ID
}

func TestTransferMovesOneShardAndItStays(t *testing.T) {
	onEachStore(t, 6, func(c *crew) {
		a, b := c.add("a"), c.add("b")
		c.add("c")
		c.pass(time.Minute)
		old := c.held(b)[0]
		b.st.Inject(stallGroup())
		c.is(shard.Transfer(c.Context(), c.st, crewGroup, old.Name(), "a"), nil)
		c.is(old.Cause(), tenure.ErrTransferred)
		c.pass(2 * time.Minute)
		c.counts(2, 2, 2)
		now, ok := c.last[old.Name()], len(c.keys(crewKeys+"o/")) == 0
		if c.is(shard.Transfer(c.Context(), c.st, crewGroup, old.Name(), "a"), nil); !ok || a.held[old.Name()] != now || !now.Held() {
			c.Fatalf("the shard has not stayed, or the order has: %+v", c.status())
		}
	})
}

func TestDeposeFreesAHungShardAfterTheTTL(t *testing.T) {
	onEachStore(t, 1, func(c *crew) {
		r, release := slowToStop("0")
		defer release()
		a := c.add("a", r)
		c.pass(5 * time.Second)
		c.add("b")
		old, began := c.held(a)[0], time.Now()
		c.is(shard.Depose(c.Context(), c.st, crewGroup, "0"), nil)
		c.is(old.Cause(), tenure.ErrDeposed)
		if took := time.Since(began); took < crewTTL || took > crewTTL+time.Second || time.Now().Before(old.Until()) {
			c.Fatalf("the shard is free after %v, and the term lasts for %v more", took, time.Until(old.Until()))
		}
		_, err := old.Checkpoint(c.Context(), store.Tx{})
		c.is(err, tenure.ErrDeposed)
		c.pass(2 * time.Second)
		c.counts(1, 1)
		release()
		c.pass(crewTTL)
		if c.counts(0, 1); len(c.keys(crewKeys+"o/")) > 0 {
			c.Fatal("the order stays")
		}

		began = time.Now()
		if c.is(shard.Depose(c.Context(), c.st, crewGroup, "0"), nil); time.Since(began) > time.Second {
			c.Fatalf("a function that returns at once has kept its shard for %v", time.Since(began))
		}
	})
}

func TestOrdersThatCannotWorkAreRefused(t *testing.T) {
	inMemory(t, 3, func(c *crew) {
		ctx, view := c.Context(), tenure.NewView(c.st, crewGroup)
		c.is(shard.Depose(ctx, c.st, crewGroup, "0"), shard.ErrNoGroup)
		c.is(shard.Depose(ctx, nil, crewGroup, "0"), tenure.ErrInvalid)
		c.opts.Max = 1
		a, b := c.add("a"), c.add("b")
		c.pass(5 * time.Second)
		held, free := c.held(a)[0].Name(), c.status().Free[0]
		for _, name := range []string{"", "3", "00", strings.Repeat("x", 1<<20)} {
			c.is(shard.Depose(ctx, c.st, crewGroup, name), tenure.ErrInvalid)
			c.is(shard.Transfer(ctx, c.st, crewGroup, name, "a"), tenure.ErrInvalid)
		}
		c.is(shard.Depose(ctx, c.st, crewGroup, free), tenure.ErrNoLeader)
		c.is(shard.Transfer(ctx, c.st, crewGroup, held, "nobody"), tenure.ErrNotCandidate)
		c.is(shard.Transfer(ctx, c.st, crewGroup, held, b.ID()), tenure.ErrNotCandidate)

		c.is(view.Pause(ctx, tenure.Reason{}), nil)
		c.is(shard.Depose(ctx, c.st, crewGroup, held), tenure.ErrPaused)
		c.is(shard.Transfer(ctx, c.st, crewGroup, held, "b"), tenure.ErrPaused)
		c.is(shard.Set(ctx, c.st, crewGroup, shard.Spec{Count: 4}), tenure.ErrPaused)
		c.is(shard.Set(ctx, c.st, crewGroup, shard.Spec{Count: 3}), nil)
		if c.pass(time.Second); c.begun() != 2 || len(c.keys(crewKeys+"o/")) > 0 {
			c.Fatalf("%d terms, want 2; or an order is stored", c.begun())
		}
		c.counts(1, 1)
	})
}

func TestCheckpointWorksUntilTheFunctionHasReturned(t *testing.T) {
	tx := store.Tx{Then: []store.Op{store.Put("position", nil, store.NoLease)}}
	for name, c := range map[string]struct {
		end  func(*crew, *hand)
		want error
	}{
		"new count": {func(c *crew, _ *hand) { c.is(shard.Set(c.Context(), c.st, crewGroup, shard.Spec{Count: 2}), nil) }, nil},
		"cancelled": {func(_ *crew, h *hand) { h.cancel() }, nil},
		"closed":    {func(c *crew, h *hand) { go func() { _ = h.Close() }() }, nil},
		"drained":   {func(c *crew, _ *hand) { c.is(tenure.Drain(c.Context(), c.st, "a", tenure.Reason{}), nil) }, nil},
		"seat lost": {func(c *crew, _ *hand) { c.write(store.Delete(crewKeys + "s/0")) }, tenure.ErrLost},
		"deposed in its stop": {func(c *crew, h *hand) {
			h.cancel()
			ctx, cancel := context.WithTimeout(c.Context(), time.Second)
			defer cancel()
			c.is(shard.Depose(ctx, c.st, crewGroup, "0"), context.DeadlineExceeded)
		}, tenure.ErrLost},
	} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, 1, func(w *crew) {
				r, release := slowToStop("0")
				defer release()
				a := w.add("a", r)
				w.pass(5 * time.Second)
				term := w.held(a)[0]
				c.end(w, a)
				if w.pass(time.Second); c.want == nil {
					w.pass(3 * crewTTL)
				}
				_, err := term.Commit(w.Context(), tx)
				w.is(err, term.Cause())
				res, err := term.Checkpoint(w.Context(), tx)
				if w.is(err, c.want); term.Held() || res.Committed != (c.want == nil) {
					w.Fatalf("held: %v; committed: %v", term.Held(), res.Committed)
				}
				release()
				w.pass(0)
				if _, err := term.Checkpoint(w.Context(), tx); err == nil {
					w.Fatal("a checkpoint after the function has returned")
				}
			})
		})
	}
}

func TestHoldingAndEpochFollowTheCount(t *testing.T) {
	inMemory(t, 4, func(c *crew) {
		a, b := c.add("a"), c.add("b")
		var highest tenure.Token
		for _, spec := range []shard.Spec{{Count: 4}, {Count: 7}} {
			c.is(shard.Set(c.Context(), c.st, crewGroup, spec), nil)
			c.pass(5 * time.Second)
			earlier := highest
			for key := range strings.SplitSeq("a b c d e f g h i j k l m", " ") {
				term, inA := shard.Holding(a.Member, crewGroup, key)
				other, inB := shard.Holding(b.Member, crewGroup, key)
				if inB {
					term = other
				}
				if inA == inB || term.Index() != spec.Of(key) || term.Epoch() <= earlier || term.Epoch() >= term.Token() {
					c.Fatalf("key %s: in a %v, in b %v, term %+v", key, inA, inB, term)
				}
				highest = max(highest, term.Token())
			}
		}
		c.is(a.Close(), nil)
		for _, m := range []*tenure.Member{a.Member, nil} {
			if _, ok := shard.Holding(m, crewGroup, "a"); ok {
				c.Fatal("a key is held without a running member")
			}
		}
	})
}
