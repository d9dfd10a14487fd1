package shard_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/history"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

const (
	listRound = 6 * time.Second // long enough for one call of List
	listLimit = 30 * time.Second
)

type listFunc = func(context.Context) ([]string, error)

var errDatabase = errors.New("the database is down")

// table is a source for Options.List whose behavior a test can change.
type table struct {
	f     atomic.Pointer[listFunc]
	calls atomic.Int32
}

func newTable(names ...string) *table {
	t := new(table)
	t.set(names...)
	return t
}

// useTable makes a new table the List of all members that c starts from now on.
func useTable(c *crew, names ...string) *table {
	t := newTable(names...)
	c.opts.Names, c.opts.List = nil, t.list
	return t
}

func (t *table) list(ctx context.Context) ([]string, error) {
	t.calls.Add(1)
	return (*t.f.Load())(ctx)
}

func (t *table) do(f listFunc) { t.f.Store(&f) }

func (t *table) set(names ...string) {
	t.do(func(context.Context) ([]string, error) { return names, nil })
}

func (t *table) fail(err error) {
	t.do(func(context.Context) ([]string, error) { return []string{"partial"}, err })
}

// hang makes calls ignore their context until release is called.
func (t *table) hang() (release func()) {
	released := make(chan struct{})
	t.do(func(context.Context) ([]string, error) { <-released; return []string{"stale"}, nil })
	return sync.OnceFunc(func() { close(released) })
}

func (t *table) role() role { return role{tune: func(o *shard.Options) { o.List = t.list }} }

// wantRunning checks that exactly these shards are stored and running.
func (c *crew) wantRunning(want ...string) {
	c.Helper()
	var running []string
	for _, h := range c.hands {
		for _, t := range c.held(h) {
			running = append(running, t.Name())
		}
	}
	slices.Sort(running)
	if stored := c.status().Spec.Names; !slices.Equal(stored, want) || !slices.Equal(running, want) {
		c.Fatalf("stored %q, running %q; want %q", stored, running, want)
	}
}

func (c *crew) wantWarning(h *hand, text string) {
	c.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(h.warnings) != 1 || !strings.Contains(h.warnings[0].Error(), text) {
		c.Fatalf("warnings: %v; want one with %q", h.warnings, text)
	}
}

func (c *crew) specRevision() store.Revision { return c.keys(crewKeys + "spec")[0].Modified }

func TestListAddsAndRemovesShards(t *testing.T) {
	onEachStore(t, 0, func(c *crew) {
		tenants := useTable(c, "y", "x")
		a, b := c.add("a"), c.add("b")
		c.wantRunning("x", "y")
		tenants.set("z", "x")
		c.pass(listRound)
		c.wantRunning("x", "z")
		c.is(shard.Change(c.Context(), c.st, crewGroup, []string{"manual"}, nil), nil)
		c.pass(listRound)
		c.wantRunning("x", "z")
		tenants.set()
		c.pass(listRound)
		c.wantRunning()
		if n := c.warned(a, shard.ErrSpecDiffers) + c.warned(b, shard.ErrSpecDiffers); n > 0 {
			c.Errorf("%d warnings that the shards differ", n)
		}
	})
}

func TestUnchangedListSendsNoRequest(t *testing.T) {
	inMemory(t, 0, func(c *crew) {
		tenants := useTable(c, "x", "y")
		a := c.add("a")
		a.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Name: "spec", Match: func(call faultstore.Call) bool {
			return writesTo("spec")(call) || slices.Contains(call.Query.Keys, crewKeys+"spec") || slices.Contains(call.Query.Prefixes, crewKeys)
		}})
		tenants.set("y", "x")
		before := tenants.calls.Load()
		c.pass(time.Minute)
		if calls, requests := tenants.calls.Load()-before, a.st.Hits("spec"); calls != 12 || requests != 0 {
			c.Errorf("%d calls and %d requests in a minute, want 12 and 0", calls, requests)
		}
	})
}

func TestFailingListRemovesNoShard(t *testing.T) {
	for warning, spoil := range map[string]func(*table){
		"database is down":    func(t *table) { t.fail(errDatabase) },
		"closed":              func(t *table) { t.fail(store.ErrClosed) },
		"boom":                func(t *table) { t.do(func(context.Context) ([]string, error) { panic("boom") }) },
		"exited":              func(t *table) { t.do(func(context.Context) ([]string, error) { runtime.Goexit(); return nil, nil }) },
		"within 30s":          func(t *table) { t.do(func(ctx context.Context) ([]string, error) { <-ctx.Done(); return nil, nil }) },
		"empty shard name":    func(t *table) { t.set("") },
		`"\xff" is not UTF-8`: func(t *table) { t.set("\xff") },
		`begins with "long`:   func(t *table) { t.set(strings.Repeat("long", 100)) },
		"100001 shards":       func(t *table) { t.set(numbers(shard.MaxCount + 1)...) },
	} {
		t.Run(warning, func(t *testing.T) {
			withCrew(t, crewStores["registers"], 0, func(c *crew) {
				tenants := useTable(c, "x", "y")
				a := c.add("a")
				spoil(tenants)
				c.pass(listLimit + 2*listRound)
				c.wantRunning("x", "y")
				c.wantWarning(a, warning)
				tenants.set("x", "y", "z")
				c.pass(listLimit + listRound)
				c.wantRunning("x", "y", "z")
				if c.begun() != 3 {
					c.Errorf("%d terms, want 3", c.begun())
				}
			})
		})
	}
}

func TestABadNameDoesNotFreezeTheList(t *testing.T) {
	withCrew(t, crewStores["registers"], 0, func(c *crew) {
		tenants := useTable(c, "x", "y")
		a := c.add("a")
		tenants.set("z", strings.Repeat("long", 100), "x", "z")
		c.pass(2 * listRound)
		c.wantRunning("x", "z")
		c.wantWarning(a, `begins with "long`)
	})
}

func TestListTooLongForASmallStoreRemovesNoShard(t *testing.T) {
	small := func() func() store.Store {
		st := memstore.New()
		return func() store.Store { return smallStore{st.Open()} }
	}
	withCrew(t, small, 0, func(c *crew) {
		tenants := useTable(c, "x")
		a := c.add("a")
		tenants.set(numbers(shard.MaxCountSmall + 1)...)
		c.pass(listRound)
		c.wantRunning("x")
		c.wantWarning(a, "1025 shards")
	})
}

type smallStore struct{ store.Store }

func (s smallStore) Capabilities() store.Capabilities {
	c := s.Store.Capabilities()
	c.MaxTotal = 1 << 20
	return c
}

func numbers(n int) (names []string) {
	for i := range n {
		names = append(names, strconv.Itoa(i))
	}
	return names
}

func TestPlannerMovesIfListFailsOnItsHost(t *testing.T) {
	onEachStore(t, 0, func(c *crew) {
		sick := newTable("x")
		recording := sick.role()
		recording.History = true
		c.add("a", recording)
		useTable(c, "x", "y")
		c.add("b")
		sick.fail(errDatabase)
		c.pass(listLimit + 2*listRound)
		c.wantRunning("x", "y")
		r, err := history.Decode(c.keys(keyspace.HistoryKey(crewGroup))[0].Value)
		c.is(err, nil)
		if cause := r.Terms[0].Cause; history.EndingOf(cause) != history.CommandFailed || !strings.Contains(cause, errDatabase.Error()) {
			c.Errorf("the first planner's term ended with %q", cause)
		}
	})
}

func TestShardsMoveWhileListFailsEverywhere(t *testing.T) {
	inMemory(t, 0, func(c *crew) {
		tenants := useTable(c, "x", "y")
		a := c.add("a")
		c.add("b")
		tenants.fail(errDatabase)
		for range 100 {
			if c.pass(7 * time.Second); c.status().Planner == "" {
				c.Fatal("the group has no planner")
			}
		}
		c.is(a.Close(), nil)
		c.pass(time.Second)
		c.counts(0, 2)
	})
}

func TestHungListBlocksNeitherHandoverNorShutdown(t *testing.T) {
	inMemory(t, 0, func(c *crew) {
		hung := newTable("x")
		a := c.add("a", hung.role())
		release := hung.hang()
		defer release()
		before := hung.calls.Load()
		c.pass(5 * listLimit)
		if n := hung.calls.Load() - before; n != 1 {
			c.Errorf("%d concurrent calls of List", n)
		}
		useTable(c, "x", "y")
		c.add("b")
		a.cancel()
		c.pass(2 * time.Second)
		select {
		case <-a.done:
		default:
			c.Fatal("Run has not returned")
		}
		c.is(a.err, context.Canceled)
		if c.warned(a, tenure.ErrDrainTimeout) != 1 {
			c.Error("no warning that List is still running")
		}
		release()
		c.pass(time.Second)
		c.wantRunning("x", "y")
	})
}

func TestFormerPlannerCannotStoreItsList(t *testing.T) {
	onEachStore(t, 0, func(c *crew) {
		old := newTable("x")
		a := c.add("a", old.role())
		useTable(c, "x")
		c.add("b")
		a.st.Inject(lateOnce("spec", 3*listRound))
		old.set("stale")
		c.pass(listRound)
		a.cancel()
		before := c.specRevision()
		c.pass(5 * listRound)
		if c.wantRunning("x"); c.specRevision() != before {
			c.Error("the former planner's list was stored")
		}
	})
}

func TestLateListDoesNotReplaceANewerOne(t *testing.T) {
	for _, newer := range [][]string{{"x"}, {"x", "y"}} { // the first equals the stored list
		onEachStore(t, 0, func(c *crew) {
			tenants := useTable(c, "x")
			a := c.add("a")
			a.st.Inject(lateOnce("spec", 3*listRound))
			tenants.set("stale")
			c.pass(listRound)
			tenants.set(newer...)
			c.pass(5 * listRound)
			if c.wantRunning(newer...); c.begun() != len(newer) {
				c.Errorf("%d terms for the shards %q", c.begun(), newer)
			}
		})
	}
}

func TestGroupIsCreatedOnlyAfterListSucceeds(t *testing.T) {
	inMemory(t, 0, func(c *crew) {
		sick := newTable()
		sick.fail(fmt.Errorf("%w: no such table", tenure.ErrInvalid))
		a := c.add("a", sick.role())
		c.pass(listLimit)
		_, err := shard.Read(c.Context(), c.st, crewGroup)
		c.is(err, shard.ErrNoGroup)
		c.wantWarning(a, "no such table")
		useTable(c, "x", "y")
		c.add("b")
		c.pass(2 * listLimit)
		c.counts(1, 1)
	})
}

func TestListedShardsSurviveDataLoss(t *testing.T) {
	onEachStore(t, 0, func(c *crew) {
		tenants := useTable(c, "x")
		c.add("a")
		tenants.set("x", "y")
		c.pass(listRound)
		tenants.fail(errDatabase)
		for _, e := range c.keys(crewKeys) {
			c.write(store.Delete(e.Key))
		}
		c.add("b")
		c.pass(3 * crewTTL)
		c.wantRunning("x", "y")
		tenants.set("y", "z")
		c.pass(2 * listRound)
		c.wantRunning("y", "z")
	})
}

// The member remembers a later edition than the backup has, but the list has changed back since.
func TestListWinsOverTheRememberedShardsAfterARestore(t *testing.T) {
	onEachStore(t, 0, func(c *crew) {
		tenants := useTable(c, "x")
		c.add("a")
		backup := c.keys(crewKeys + "spec")[0]
		tenants.set("y")
		c.pass(listRound)
		tenants.set("x")
		c.write(store.Put(backup.Key, backup.Value, store.NoLease))
		c.pass(2 * listRound)
		c.wantRunning("x")
	})
}

func TestMemberWithListReplacesPlannerWithout(t *testing.T) {
	onEachStore(t, 0, func(c *crew) {
		c.opts.Names = []string{"x", "y"}
		c.add("old")
		useTable(c, "x", "z")
		c.add("new")
		c.pass(3 * listRound)
		c.wantRunning("x", "z")
	})
}

func TestListWaitsForTheEndOfAPause(t *testing.T) {
	inMemory(t, 0, func(c *crew) {
		tenants := useTable(c, "x")
		c.add("a")
		c.setPause(true)
		tenants.set("y")
		c.pass(2 * listRound)
		c.counts(1)
		c.setPause(false)
		c.pass(listRound)
		c.wantRunning("y")
	})
}

func TestLateListDoesNotChangeAPausedGroup(t *testing.T) {
	inMemory(t, 0, func(c *crew) {
		tenants := useTable(c, "x")
		c.add("a").st.Inject(lateOnce("spec", 3*listRound))
		tenants.set("y")
		c.pass(listRound)
		c.setPause(true)
		c.pass(5 * listRound)
		if got := c.status().Spec.Names; !slices.Equal(got, []string{"x"}) {
			c.Errorf("the shards changed to %q during the pause", got)
		}
	})
}

func TestListWarnsIfTheStoreIsFull(t *testing.T) {
	inMemory(t, 0, func(c *crew) {
		tenants := useTable(c, "x")
		a := c.add("a")
		makeRoom := a.st.Inject(faultstore.Fault{Kind: faultstore.Fail, Match: writesTo("spec"), Err: store.ErrTooLarge})
		tenants.set("y", "z")
		c.pass(listLimit + 2*listRound)
		c.wantRunning("x")
		c.wantWarning(a, "2 shards")
		makeRoom()
		c.pass(listRound)
		c.wantRunning("y", "z")
	})
}

func TestListRefusesOtherKindsOfGroups(t *testing.T) {
	list := newTable("x").list
	for _, other := range []shard.Options{{Count: 2}, {Slots: 2}, {Names: []string{"x"}}} {
		inMemory(t, 0, func(c *crew) {
			c.opts = other
			c.add("a")
			c.opts.List = list
			refused := []*hand{c.add("both")}
			if other.Names == nil {
				c.opts = shard.Options{List: list}
				refused = append(refused, c.add("list"))
			}
			for _, h := range refused {
				h.cancel()
				<-h.done
				c.is(h.err, tenure.ErrInvalid)
			}
		})
	}
}
