package shard_test

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/store/regstore"
)

const (
	crewGroup = "orders"
	crewTTL   = 3 * time.Second
	crewKeys  = keyspace.DataPrefix + keyspace.Shards + crewGroup + "/"
)

// crew is a group in virtual time. It fails the test if two functions of one shard overlap, or if a token does not rise.
type crew struct {
	*testing.T
	st   store.Store // without faults
	open func() store.Store
	opts shard.Options

	mu     sync.Mutex
	hands  []*hand
	active map[string]*shard.Term
	last   map[string]*shard.Term
	terms  int
}

// hand is one member of a crew.
type hand struct {
	*tenure.Member
	st     *faultstore.Store
	cancel context.CancelFunc
	done   chan struct{}
	err    error // of Run

	// Guarded by crew.mu.
	held     map[string]*shard.Term
	warnings []error
}

// role says how a hand differs from the default.
type role struct {
	tenure.Options
	tune func(*shard.Options)
	work func(context.Context, *shard.Term) error // default: wait for the end of the term
}

var crewStores = map[string]func() func() store.Store{
	"memory": func() func() store.Store {
		st := memstore.NewWith(memstore.Options{MaxOps: 16})
		return func() store.Store { return st.Open() }
	},
	"registers": func() func() store.Store { return overRegisters(regstore.Options{}) },
	"replicas":  func() func() store.Store { return overRegisters(regstore.Options{VisibleEarly: true}) },
}

func overRegisters(opts regstore.Options) func() store.Store {
	registers := regstore.NewMemory()
	return func() store.Store { return regstore.New(registers, opts) }
}

func onEachStore(t *testing.T, count int, f func(*crew)) {
	for kind := range crewStores {
		t.Run(kind, func(t *testing.T) { withCrew(t, crewStores[kind], count, f) })
	}
}

func inMemory(t *testing.T, count int, f func(*crew)) { withCrew(t, crewStores["memory"], count, f) }

func withCrew(t *testing.T, newStore func() func() store.Store, count int, f func(*crew)) {
	synctest.Test(t, func(t *testing.T) {
		c := &crew{T: t, open: newStore(), opts: shard.Options{Count: count}, active: map[string]*shard.Term{}, last: map[string]*shard.Term{}}
		c.st = c.open()
		defer c.st.Close()
		defer func() {
			for _, h := range c.hands {
				_ = h.Close() // tests that care have called it
				<-h.done
				_ = h.st.Close()
			}
		}()
		f(c)
	})
}

// add starts a member, and waits until the group is calm.
func (c *crew) add(id string, roles ...role) *hand {
	c.Helper()
	h := c.member(id, roles...)
	c.run(h, roles...)
	if c.pass(100 * time.Millisecond); len(c.keys(crewKeys+"s/")) == 0 {
		c.pass(time.Second) // a group without holders waits for more members
	}
	return h
}

func (c *crew) member(id string, roles ...role) *hand {
	c.Helper()
	opts := append(roles, role{})[0].Options
	opts.ID, opts.TTL, opts.NeverExit = id, cmp.Or(opts.TTL, crewTTL), true
	st := c.open()
	h := &hand{st: faultstore.New(st), held: map[string]*shard.Term{}}
	c.Cleanup(func() { _ = st.Close() })
	var err error
	h.Member, err = tenure.Join(c.Context(), h.st, opts)
	c.is(err, nil)
	c.hands = append(c.hands, h)
	return h
}

func (c *crew) run(h *hand, roles ...role) {
	r, opts := append(roles, role{})[0], c.opts
	opts.Warn = func(err error) {
		c.mu.Lock()
		defer c.mu.Unlock()
		h.warnings = append(h.warnings, err)
	}
	if r.tune != nil {
		r.tune(&opts)
	}
	ctx, cancel := context.WithCancel(context.Background())
	h.cancel, h.done = cancel, make(chan struct{})
	go func() {
		defer close(h.done)
		h.err = shard.Run(ctx, h.Member, crewGroup, opts, func(ctx context.Context, t *shard.Term) error {
			defer c.enter(h, t)()
			if r.work != nil {
				return r.work(ctx, t)
			}
			<-ctx.Done()
			return ctx.Err()
		})
	}()
}

func (c *crew) enter(h *hand, t *shard.Term) (leave func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// After a loss the next holder does not wait, so only a clean end excludes an overlap.
	if old := c.active[t.Name()]; old != nil && !errors.Is(old.Cause(), tenure.ErrLost) {
		c.Errorf("%s begins shard %s at %d while the function of %d runs", h.ID(), t.Name(), t.Token(), old.Token())
	}
	if old := c.last[t.Name()]; old != t {
		if c.terms++; old != nil && old.Token() >= t.Token() {
			c.Errorf("the token of shard %s goes from %d to %d", t.Name(), old.Token(), t.Token())
		}
	}
	c.active[t.Name()], c.last[t.Name()], h.held[t.Name()] = t, t, t
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(h.held, t.Name())
		if c.active[t.Name()] == t {
			delete(c.active, t.Name())
		}
	}
}

func (c *crew) pass(d time.Duration) {
	time.Sleep(d) // virtual time
	synctest.Wait()
}

// held returns the terms whose functions run in a member, by name.
func (c *crew) held(h *hand) []*shard.Term {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.SortedFunc(maps.Values(h.held), func(a, b *shard.Term) int { return strings.Compare(a.Name(), b.Name()) })
}

// counts checks the number of running functions of each member, in the order of their start.
func (c *crew) counts(want ...int) {
	c.Helper()
	var got []int
	for _, h := range c.hands {
		got = append(got, len(c.held(h)))
	}
	if !slices.Equal(got, want) {
		c.Fatalf("the members work on %v shards, want %v", got, want)
	}
}

func (c *crew) begun() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.terms
}

func (c *crew) is(err, want error) {
	c.Helper()
	if !errors.Is(err, want) {
		c.Fatalf("got the error %v, want %v", err, want)
	}
}

func (c *crew) ended(terms []*shard.Term, cause error) {
	c.Helper()
	for _, t := range terms {
		if c.is(t.Cause(), cause); t.Held() {
			c.Fatalf("shard %s is held after its end", t.Name())
		}
	}
}

func (c *crew) warned(h *hand, want error) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(slices.DeleteFunc(slices.Clone(h.warnings), func(err error) bool { return !errors.Is(err, want) }))
}

func (c *crew) keys(prefix string) []store.Entry {
	c.Helper()
	l, err := c.st.List(c.Context(), store.Prefix(prefix))
	c.is(err, nil)
	return l.Entries
}

func (c *crew) write(op store.Op) {
	c.Helper()
	_, err := c.st.Commit(c.Context(), store.Tx{Then: []store.Op{op}})
	c.is(err, nil)
}

// writesTo matches the commits that write below a part of the group's keys.
func writesTo(part string) func(faultstore.Call) bool {
	return func(call faultstore.Call) bool {
		return slices.ContainsFunc(call.Tx.Then, func(op store.Op) bool { return strings.HasPrefix(op.Key, crewKeys+part) })
	}
}

func stallGroup() faultstore.Fault {
	return faultstore.Fault{Kind: faultstore.Stall, Match: func(call faultstore.Call) bool { return call.Prefix == crewKeys }}
}

// slowToStop is a role whose function for one shard returns only after release.
func slowToStop(name string) (r role, release func()) {
	released := make(chan struct{})
	return role{work: func(ctx context.Context, t *shard.Term) error {
		if <-ctx.Done(); t.Name() == name {
			<-released
		}
		return nil
	}}, sync.OnceFunc(func() { close(released) })
}
