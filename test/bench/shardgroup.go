package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"
)

// sharer is a member of a group, in any system. It reports the shards that it gets and loses to its group.
type sharer struct {
	id    string
	leave func() error // it may be called again
	// beat gets a value when the server has answered a heartbeat. It is nil if the system does not tell.
	beat chan struct{}
	held int // the group's lock guards it
}

// group is the members that share some shards, and the record of the holders.
type group struct {
	t       *testing.T
	server  *watched
	prepare func(addr string, s *sharer) (start func() error) // connects a member
	members []*sharer                                         // the oldest first
	leaves  []func()                                          // of all members that have started

	mu      sync.Mutex
	holders []*sharer   // by shard
	freed   []time.Time // by shard
	moves   int         // how often a shard has got a holder
	gaps    sample      // for each move, how long the shard had no holder
	lastAt  time.Time   // of the last move
}

func newGroup(t *testing.T, server *watched, shards int) *group {
	return &group{t: t, server: server, holders: make([]*sharer, shards), freed: make([]time.Time, shards)}
}

func (g *group) got(s *sharer, shard int) {
	now := time.Now()
	g.mu.Lock()
	defer g.mu.Unlock()
	if before := g.holders[shard]; before != nil { // a consumer of Kafka that is cut off may not know yet
		before.held--
	} else if !g.freed[shard].IsZero() {
		g.gaps.add(now.Sub(g.freed[shard]))
	}
	g.holders[shard], g.lastAt = s, now
	g.moves++
	s.held++
}

func (g *group) lost(s *sharer, shard int) {
	now := time.Now()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.holders[shard] == s {
		g.holders[shard], g.freed[shard] = nil, now
		s.held--
	}
}

// take returns the record since the last call.
func (g *group) take() (moves int, gaps sample, lastAt time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	moves, gaps, lastAt = g.moves, g.gaps, g.lastAt
	g.moves, g.gaps = 0, nil
	return moves, gaps, lastAt
}

// add connects a member.
func (g *group) add(addr string) (start func() error) {
	s := &sharer{id: newName(), leave: func() error { return nil }}
	g.members = append(g.members, s)
	g.leaves = append(g.leaves, func() { _ = s.leave() }) // the measurement is complete
	return g.prepare(addr, s)
}

// join starts one member for each address, all at once.
func (g *group) join(addrs ...string) error {
	var starts []func()
	errs := make([]error, len(addrs))
	for i, addr := range addrs {
		start := g.add(addr)
		starts = append(starts, func() { errs[i] = start() })
	}
	runAll(true, starts...)
	return errors.Join(errs...)
}

// close makes all members leave. Call it before the test closes their stores, or each waits for its TTL.
func (g *group) close() { runAll(true, g.leaves...) }

// grow starts n more members.
func (g *group) grow(n int) error {
	return g.join(slices.Repeat([]string{g.server.addr}, n)...)
}

// fill starts n more members, and waits until they have their shares.
func (g *group) fill(n int) error {
	if err := g.grow(n); err != nil {
		return err
	}
	return g.awaitEven()
}

// forget removes a member from those that should have shards.
func (g *group) forget(i int) *sharer {
	s := g.members[i]
	g.members = slices.Delete(g.members, i, i+1)
	return s
}

// even reports whether the members hold all shards, with counts that differ by at most one.
func (g *group) even() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	sum, least, most := 0, len(g.holders), 0
	for _, s := range g.members {
		sum, least, most = sum+s.held, min(least, s.held), max(most, s.held)
	}
	return sum == len(g.holders) && most-least <= 1
}

func (g *group) awaitEven() error {
	ctx, cancel := context.WithTimeout(g.t.Context(), patience)
	defer cancel()
	for !g.even() {
		drain(ctx, 20*time.Millisecond)
		if ctx.Err() != nil { // the times come from the record, not from this loop
			return fmt.Errorf("the shards are not evenly spread after %v: %w", patience, ctx.Err())
		}
	}
	return nil
}
