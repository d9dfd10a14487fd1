//go:build unix

package test

import (
	"context"
	"maps"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
)

// The groups of a data set.
const (
	dataCounted = "orders/ü 4%" // its count has changed, and its members have different weights
	dataNamed   = "tenants"     // paused, with a free shard
	dataSlots   = "slots"       // one member waits
	dataStopped = "stopped"     // its only member has left

	dataTenant = "acme/ü 1%"
)

// newHolder is the member of this release that joins the groups.
const newHolder = "holder"

// fillWithGroups creates the groups. Their members go on until the test ends.
func (w *world) fillWithGroups() {
	w.t.Helper()
	st := w.openStore(w.store)
	// joins starts a member, and waits until the members hold these numbers of shards, in the order of their IDs.
	joins := func(group, id string, held []int, flags ...string) *proc {
		p := w.start(slices.Concat([]string{"run", group, "--id", id, "--endpoint", "10.0.0.3:80", "--ttl", "1h"}, flags,
			[]string{"--", "sleep", "3600"})...)
		w.awaitHeld(st, group, held)
		return p
	}

	joins(dataCounted, "g/1", []int{2}, "--shards", "2", "--settle", "1ms")
	w.do("shards", dataCounted, "--count", "4", "--yes").expect(0)
	w.awaitHeld(st, dataCounted, []int{4})
	joins(dataCounted, "g/2", []int{1, 3}, "--shards", "4", "--settle", "1ms", "--weight", "3")

	joins(dataNamed, "t1", []int{2}, "--shard-names", dataTenant+",b,c", "--max-shards", "2")
	testenv.Check(w.t, tenure.NewView(st, dataNamed).Pause(w.t.Context(), tenure.Reason{By: "operations", Why: "an audit"}))

	joins(dataSlots, "s1", []int{1}, "--slots", "2")
	joins(dataSlots, "s2", []int{1, 1}, "--slots", "2")
	joins(dataSlots, "s3", []int{1, 1, 0}, "--slots", "2")

	last := joins(dataStopped, "q1", []int{2}, "--shards", "2")
	last.signal(syscall.SIGTERM)
	last.expect(0)

	// Members write their places in line and their histories with a delay.
	w.awaitRest(st)
}

// awaitHeld waits until the members of a group hold these numbers of shards.
func (w *world) awaitHeld(st store.Store, group string, want []int) {
	w.t.Helper()
	testenv.Eventually(w.t, "the holders of "+group, func() bool {
		s, err := shard.Read(w.t.Context(), st, group)
		return err == nil && slices.EqualFunc(s.Members, want, func(m shard.MemberStatus, n int) bool {
			return len(m.Shards) == n && len(m.Stopping) == 0
		})
	})
}

// awaitRest waits until nobody has written for some seconds. Only the test that writes a data set
// calls it: a write that comes later shows when that set is opened for the first time.
func (w *world) awaitRest(st store.Store) {
	w.t.Helper()
	var last store.Revision
	var since time.Time
	testenv.Eventually(w.t, "the end of all writes", func() bool {
		l, err := st.List(w.t.Context(), store.Keys("none"))
		if err != nil || l.Revision != last {
			last, since = l.Revision, time.Now()
		}
		return time.Since(since) > 3*time.Second
	})
}

// oldGroup is a group in a data set that a member of this release has joined.
type oldGroup struct {
	name   string
	held   int                     // by the old members
	slots  bool                    // the new member asks for a slot, so it gets any one of the shards
	shards []string                // that the new member holds in the end
	before map[string]tenure.Token // of the old holders
	terms  func() map[string]tenure.Token
}

// joinsOldGroups adds a member to each group, while the old members are alive. It brings another
// count, which must not replace the stored shards.
func (w *world) joinsOldGroups(st store.Store, r release) []oldGroup {
	w.t.Helper()
	ctx := w.t.Context()
	m, err := tenure.Join(ctx, st, tenure.Options{ID: newHolder, TTL: time.Hour})
	testenv.Check(w.t, err)
	testenv.CloseAtEnd(w.t, m)
	var running sync.WaitGroup
	w.t.Cleanup(running.Wait)

	groups := []oldGroup{
		{name: dataCounted, held: 4, shards: []string{"0", "1", "2", "3"}},
		{name: dataNamed, held: 2, shards: []string{dataTenant, "b", "c"}},
		{name: dataStopped, shards: []string{"0", "1"}},
	}
	if r.has(shardHealth) {
		groups = append(groups,
			oldGroup{name: dataSlots, held: 2, slots: true, shards: []string{"0", "1"}},
			oldGroup{name: dataStuck, held: 1, shards: []string{"0"}})
	} else {
		groups = append(groups, oldGroup{name: dataSlots, held: 2, shards: []string{"0", "1"}})
	}
	for i := range groups {
		g := &groups[i]
		if g.before = w.tokensOf(st, g.name); len(g.before) != g.held {
			w.t.Fatalf("%s: the held shards have the tokens %v; want %d of them", g.name, g.before, g.held)
		}
		var mu sync.Mutex
		terms := map[string]tenure.Token{}
		g.terms = func() map[string]tenure.Token {
			mu.Lock()
			defer mu.Unlock()
			return maps.Clone(terms)
		}
		opts := shard.Options{Count: 9}
		if g.slots {
			opts = shard.Options{Slots: 9}
		}
		running.Go(func() {
			err := shard.Run(ctx, m, g.name, opts, func(ctx context.Context, t *shard.Term) error {
				mu.Lock()
				terms[t.Name()] = t.Token()
				mu.Unlock()
				<-ctx.Done()
				return nil
			})
			if ctx.Err() == nil {
				w.t.Errorf("%s: the new member has left: %v", g.name, err)
			}
		})
	}
	w.awaitHeld(st, dataCounted, []int{1, 3, 0})
	w.awaitHeld(st, dataNamed, []int{0, 2})
	w.awaitHeld(st, dataSlots, []int{0, 1, 1, 0})
	return groups
}

// tokensOf returns the token of each shard that has a holder.
func (w *world) tokensOf(st store.Store, group string) map[string]tenure.Token {
	w.t.Helper()
	holders, err := shard.Follow(w.t.Context(), st, group)
	testenv.Check(w.t, err)
	defer holders.Close()
	tokens := map[string]tenure.Token{}
	for i, spec := 0, holders.Spec(); i < spec.Len(); i++ {
		if h, ok := holders.Holder(spec.Name(i)); ok {
			tokens[spec.Name(i)] = h.Token
		}
	}
	return tokens
}

// continuesOldGroups checks that the new member gets all shards after the old members have died.
func (w *world) continuesOldGroups(st store.Store, groups []oldGroup) {
	w.t.Helper()
	for _, g := range groups {
		if g.name == dataNamed {
			if early := g.terms(); len(early) > 0 {
				w.t.Errorf("%s has given out %v during its pause", g.name, early)
			}
			testenv.Check(w.t, tenure.NewView(st, g.name).Unpause(w.t.Context()))
		}
		want := len(g.shards)
		if g.slots {
			want = 1
		}
		testenv.Eventually(w.t, "the shards of "+g.name, func() bool { return len(g.terms()) >= want })
		terms := g.terms()
		unknown := func(name string) bool { return !slices.Contains(g.shards, name) }
		if names := slices.Sorted(maps.Keys(terms)); len(names) != want || slices.ContainsFunc(names, unknown) {
			w.t.Errorf("%s has the shards %q, want %d of %q", g.name, names, want, g.shards)
		}
		for name, token := range terms {
			if token <= g.before[name] {
				w.t.Errorf("%s, shard %s: token %d comes after %d; want it to rise", g.name, name, token, g.before[name])
			}
		}
	}
}
