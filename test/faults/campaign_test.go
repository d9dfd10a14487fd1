//go:build unix

package faults

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/suites/judge"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
)

// TestShardCampaign strikes a group that has members of this release and of the last one, with either as the planner.
// The judge fails the test for an overlap, and for a token that does not rise. A round has a group on each store, and CI only the controls.
func TestShardCampaign(t *testing.T) {
	round.Also(t, "faults/campaigns")
	testenv.Slow(t)
	t.Parallel()
	var (
		groups  sync.WaitGroup
		total   = tally{made: map[string]int{}}
		singles = slices.DeleteFunc(slices.Clone(setups), func(s setup) bool { return s.replication != "" })
	)
	for name, control := range map[string]func(*cell){"stopped": carelessStopped, "deposed": carelessDeposed} {
		groups.Go(func() {
			t.Run("control-"+name, func(t *testing.T) {
				runCell(t, fault{shards: true, run: control}, single(storeenv.RedisFull, served), func() {})
			})
		})
	}
	running := make(chan struct{}, 5) // a strike mostly waits for a TTL
	for i := range round.Size(0, len(singles)) {
		s := singles[i%len(singles)]
		running <- struct{}{}
		groups.Go(func() {
			defer func() { <-running }()
			t.Run(fmt.Sprintf("%s-%d", s.name, i), func(t *testing.T) {
				runCell(t, fault{shards: true, run: func(c *cell) { newCampaign(c).run(i, &total) }}, s, func() {})
			})
		})
	}
	if groups.Wait(); total.terms > 0 && !t.Failed() {
		for _, what := range slices.Sorted(maps.Keys(total.made)) {
			t.Logf("%4d %s", total.made[what], what)
		}
		t.Logf("%d terms of shards: no overlap, and all tokens rose", total.terms)
	}
}

// tally counts what the groups of a campaign have done.
type tally struct {
	mu    sync.Mutex
	made  map[string]int
	terms int
}

// campaign is one group under strikes.
type campaign struct {
	*cell
	live  []*member // two of this release, and then one of the last
	links map[string]*storeenv.Link
	harms string
	// planner is the member that plans at the beginning of the strike.
	planner *member
}

func newCampaign(c *cell) *campaign {
	g := &campaign{cell: c, links: map[string]*storeenv.Link{}, harms: c.t.TempDir()}
	for _, s := range []spec{{ID: "a"}, {ID: "b"}, {ID: "old", Released: lastRelease(c)}} {
		g.links[s.ID] = c.store.Link()
		s.URL, s.Harms, s.FlapLimit, s.OutlivesProcess = g.links[s.ID].URL, g.harms, -1, true
		g.live = append(g.live, c.start(s))
	}
	return g
}

func lastRelease(c *cell) string {
	root, err := testenv.Repository()
	c.check(err)
	list, err := os.ReadFile(filepath.Join(root, "tools", "released", "commits"))
	c.check(err)
	commits := strings.Fields(string(list))
	path, err := testenv.InBin("tenure-"+commits[len(commits)-1]+"/tenure", "released")
	c.check(err)
	return path
}

func (m *member) release() string {
	if m.Released != "" {
		return "old"
	}
	return "new"
}

// run makes each kind of strike once. The number of the group selects the victims and the planners.
func (g *campaign) run(number int, total *tally) {
	kinds := []func(*member) string{g.kill, g.stop, g.cut, g.failHere, g.failEverywhere, g.transfer, g.depose, g.badHost}
	made := map[string]int{}
	for strike, kind := range kinds {
		turn := number + strike
		victim, planner := g.live[turn%3], g.live[[]int{0, 2, 1, 2}[turn%4]]
		if strike == len(kinds)-1 {
			victim, planner = g.live[turn%2], g.live[0]
		}
		g.letPlan(planner)
		g.allHold() // the next planner may balance in another way
		what := kind(victim)
		made[fmt.Sprintf("%s planner: %s", planner.release(), what)]++
	}
	g.allShardsWork()
	all := slices.DeleteFunc(terms(g.all(), g.excused), func(t judge.Term) bool { return t.Seat == election }) // runCell checks them
	g.t.Logf("%d strikes with a TTL of %v, %d terms; a shard was without work for at most %v",
		len(kinds), g.ttl, len(all), judge.LongestGap(all).Round(time.Millisecond))
	total.mu.Lock()
	defer total.mu.Unlock()
	total.terms += len(all)
	for what, n := range made {
		total.made[what] += n
	}
}

// allHold waits until each member has shards, and none has moved for some time. The shares may differ, because a shard
// that has failed is left out of the balance.
func (g *campaign) allHold() {
	var last []shard.MemberStatus
	calm := 0
	g.until("all members hold shards", func(s shard.Status) bool {
		if calm++; len(s.Free) > 0 || len(s.Members) != len(g.live) || !reflect.DeepEqual(s.Members, last) ||
			slices.ContainsFunc(s.Members, func(m shard.MemberStatus) bool { return m.Leaving || len(m.Shards) == 0 }) {
			calm = 0
		}
		last = s.Members
		return calm == 4
	})
	g.allShardsWork()
}

// until waits for a state of the group.
func (g *campaign) until(what string, ok func(shard.Status) bool) {
	g.operate(func(ctx context.Context, st store.Store) error {
		var last shard.Status
		for ; ctx.Err() == nil; time.Sleep(tick) { // each question costs the server a read
			if s, err := shard.Read(ctx, st, group); err == nil {
				if last = s; ok(s) {
					return nil
				}
			}
		}
		return fmt.Errorf("not within %v: %s: %+v", g.limit(), what, last)
	})
}

// recovered waits until earlier failures are forgotten. Otherwise their back-off would grow beyond the limit of a wait.
func (g *campaign) recovered() {
	g.until("no shard is failing or stuck", func(s shard.Status) bool { return len(s.Troubles) == 0 })
	g.allHold()
}

func (g *campaign) letPlan(m *member) {
	g.operate(func(ctx context.Context, st store.Store) error {
		for ; ; time.Sleep(tick) { // a member that has just returned may not be a candidate yet
			if _, err := tenure.NewView(st, group).Transfer(ctx, 0, m.ID, tenure.Reason{}); err == nil || ctx.Err() != nil {
				return err
			}
		}
	})
	g.planner = m
}

func (g *campaign) role(m *member) string {
	if m == g.planner {
		return "the planner"
	}
	return "another member, " + m.release()
}

// next waits for a new note of a kind. A nil member and an empty name match all members and all shards.
func (c *cell) next(kind string, m *member, name string) note {
	since := time.Now()
	return c.await(fmt.Sprintf("%s %q", kind, name), func(n note) bool {
		return n.Kind == kind && n.At.After(since) && (m == nil || n.by == m) && (name == "" || n.Seat == name)
	})
}

// successor waits for work on the same shard in a later term.
func (c *cell) successor(work note) note {
	return c.await("a new term of shard "+work.Seat, func(n note) bool {
		return n.Kind == workedShard && n.Seat == work.Seat && n.Token > work.Token
	})
}

// harm creates files that the work of shards looks for, until heal is called.
func (g *campaign) harm(files ...string) (heal func()) {
	for _, file := range files {
		g.check(os.WriteFile(filepath.Join(g.harms, file), nil, 0o600))
	}
	return func() {
		for _, file := range files {
			g.check(os.Remove(filepath.Join(g.harms, file)))
		}
	}
}

// The strikes. Each one waits for its outcome, and returns its name for the report.

func (g *campaign) kill(m *member) string {
	m.kill()
	g.allShardsWorkWithout(m)
	g.live[slices.Index(g.live, m)] = g.start(m.spec)
	return "kills of " + g.role(m)
}

func (g *campaign) stop(m *member) string {
	if g.store.Kind == storeenv.SQLite { // a process that is stopped in a transaction blocks all others
		return g.kill(m)
	}
	m.pause()
	g.allShardsWorkWithout(m)
	m.resume()
	return "stops of " + g.role(m)
}

func (g *campaign) cut(m *member) string {
	if g.store.Kind == storeenv.SQLite { // has no network
		return g.kill(m)
	}
	g.links[m.ID].Cut()
	g.allShardsWorkWithout(m)
	g.links[m.ID].Heal()
	return "partitions of " + g.role(m)
}

// failHere makes one shard fail on its holder. It must move.
func (g *campaign) failHere(m *member) string {
	g.recovered()
	work := g.next(workedShard, m, "")
	defer g.harm(failure(m.ID, work.Seat))()
	g.failed(work, 2)
	g.await("the failing shard tries another member", func(n note) bool {
		return n.Kind == workedShard && n.Seat == work.Seat && n.by != m && n.Token > work.Token
	})
	return "shards that fail on one member, " + m.release()
}

// failed waits until a shard has failed so many times after a piece of work.
func (g *campaign) failed(work note, times int) {
	g.await(fmt.Sprintf("shard %s fails %d times", work.Seat, times), func(n note) bool {
		if n.Kind == failedShard && n.Seat == work.Seat && n.At.After(work.At) {
			times--
		}
		return times == 0
	})
}

// failEverywhere makes one shard fail on all members. It must make no storm, and the other shards must go on.
func (g *campaign) failEverywhere(m *member) string {
	const (
		lasts = 3 * time.Second
		storm = 20 // starts in that time
	)
	work := g.next(workedShard, m, "")
	var files []string
	for _, m := range g.live {
		files = append(files, failure(m.ID, work.Seat))
	}
	heal := g.harm(files...)
	g.failed(work, 1)
	since := time.Now()
	time.Sleep(lasts) // the time is a part of the fault
	for i := range shards {
		if name := strconv.Itoa(i); name != work.Seat {
			g.next(workedShard, nil, name)
		}
	}
	heal()
	starts := 0
	for _, n := range g.all() {
		if n.Kind == failedShard && n.At.After(since) && n.At.Before(since.Add(lasts)) {
			starts++
		}
	}
	if starts >= storm {
		g.t.Fatalf("shard %s failed %d times in %v\n%s", work.Seat, starts, lasts, story(g.all()))
	}
	return "shards that fail on all members"
}

// transfer moves one shard to the next member.
func (g *campaign) transfer(m *member) string {
	work, target := g.next(workedShard, m, ""), g.live[(slices.Index(g.live, m)+1)%len(g.live)]
	g.operate(func(ctx context.Context, st store.Store) error {
		return shard.Transfer(ctx, st, group, work.Seat, target.ID)
	})
	if next := g.successor(work); next.by != target {
		g.miss("shard %s went to %s, and not to %s", work.Seat, next.by.ID, target.ID)
	}
	return fmt.Sprintf("transfers from %s to %s", m.release(), target.release())
}

// depose takes a shard from a function that hangs, so its process exits and is restarted. The old member runs a command, which it can kill.
func (g *campaign) depose(m *member) string {
	work := g.next(workedShard, m, "")
	if m.Released == "" {
		defer g.harm(hang(work.Seat, work.Token))()
		g.next(hungShard, m, work.Seat)
	}
	g.operate(func(ctx context.Context, st store.Store) error { return shard.Depose(ctx, st, group, work.Seat) })
	g.successor(work)
	if m.Released == "" {
		select {
		case <-m.process.Ended():
		case <-time.After(g.limit()):
			g.t.Fatalf("%s still runs, although its deposed shard has a new holder\n%s", m.ID, story(g.all()))
		}
		g.live[slices.Index(g.live, m)] = g.start(m.spec)
	}
	return "depositions of a shard, " + m.release()
}

// badHost makes all shards fail on one member, which must lose them. It stays bad, so this strike is the last.
func (g *campaign) badHost(m *member) string {
	g.recovered()
	for i := range shards {
		g.harm(failure(m.ID, strconv.Itoa(i)))
	}
	g.allShardsWorkWithout(m)
	return "members on which all shards fail"
}

// The controls have a member that ignores the end of its terms. The judge must notice.

func carelessStopped(c *cell) {
	a := c.lead(spec{ID: "a", Careless: true})
	a.pause()
	c.lead(spec{ID: "b"})
	a.resume()
	a.holdsShard()
	c.catch(a)
}

func carelessDeposed(c *cell) {
	a := c.lead(spec{ID: "a", Careless: true})
	c.start(spec{ID: "b"}).says(joined)
	work := c.next(workedShard, a, "0")
	c.operate(func(ctx context.Context, st store.Store) error { return shard.Depose(ctx, st, group, work.Seat) })
	next := c.successor(work)
	c.await("the deposed term works on", func(n note) bool {
		return n.Kind == workedShard && n.Seat == work.Seat && n.Token == work.Token && n.At.After(next.At)
	})
	c.catch(a)
}

// catch checks that the judge finds an overlap, and removes the careless member with its notes.
func (c *cell) catch(careless *member) {
	careless.kill()
	found := judge.Check(terms(c.all(), c.excused))
	if len(found) == 0 || !errors.Is(found[0], judge.ErrOverlap) {
		c.t.Fatalf("the judge says %v\n%s", found, story(c.all()))
	}
	c.t.Log("caught: ", found[0])
	c.mu.Lock()
	defer c.mu.Unlock()
	c.notes = slices.DeleteFunc(slices.Clone(c.notes), func(n note) bool { return n.by == careless }) // the rest must pass
}
