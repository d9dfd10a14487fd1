//go:build unix

package faults

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/nettest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// peerTTL is the TTL of a first attempt. The peer timeout and the heartbeat are a sixtieth of the TTL.
const peerTTL = time.Minute

// TestPeerCampaign strikes the hosts of members with peers, their links, and their store. The judge fails the test for
// an overlap, and for a token that does not rise. In a round, two groups on each store divide all strikes between
// them at random, and the second one also holds shards. CI has a few strikes on etcd.
func TestPeerCampaign(t *testing.T) {
	round.Also(t, "faults/peers")
	testenv.Slow(t)
	t.Parallel()
	var (
		groups   sync.WaitGroup
		total    = peerTally{gaps: map[string][]time.Duration{}}
		running  = make(chan struct{}, 2*len(peerStores))
		starting = make(chan struct{}, 2) // a start needs the processors, and the strikes mostly wait
	)
	run := func(name string, kind storeenv.Kind, f fault) {
		running <- struct{}{}
		starting <- struct{}{}
		started := sync.OnceFunc(func() { <-starting })
		f.ttl = peerTTL
		groups.Go(func() {
			defer func() { <-running }()
			defer started()
			t.Run(name, func(t *testing.T) { runCell(t, f, single(kind, served), started) })
		})
	}
	run("control", storeenv.RedisFull, fault{run: deafLeader})
	var kinds []strike
	for i := range round.Size(1, 2*len(peerStores)) {
		kind, list, second := peerStores[i/2%len(peerStores)], kinds[len(kinds)/2:], i%2 == 1
		if !second {
			kinds = slices.Clone(allStrikes)
			rand.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
			list = kinds[:len(kinds)/2]
		}
		if !round.On() {
			list = slices.DeleteFunc(kinds, func(s strike) bool { return !s.short })
		}
		run(fmt.Sprintf("%s-%d", kind, i), kind, fault{needs: ownServer, shards: second, run: func(c *cell) {
			newPeerCampaign(c, spec{}).run(&list, &total)
		}})
	}
	if groups.Wait(); total.terms > 0 {
		t.Log(&total)
	}
}

// strike is a fault that checks its own outcome. The campaign mends the hosts afterwards.
type strike struct {
	name  string
	short bool // also runs in CI
	do    func(*peerCampaign)
}

const (
	sent, received, both = nettest.Sent, nettest.Received, nettest.Both

	// soon is the number of peer timeouts within which a silent leader is replaced on a busy machine. "make benchmarks" has the real time.
	soon = 5
	// storeless is that number for a leader that still reaches its deputy.
	storeless = 30
	// byTTL is that number for a leader without a deputy.
	byTTL = 60 + storeless
	// A fault that must end no term lasts for so many peer timeouts, or for longer than a deputy bears with a storeless leader.
	briefly, lengthily = 3, 20
)

var allStrikes = []strike{
	// A fault of the leader: it is replaced.
	{"leader's host fails", true, func(g *peerCampaign) { g.leader.fail(); g.replaced(soon) }},
	{"leader freezes", false, func(g *peerCampaign) { g.leader.pause(); g.replaced(soon) }},
	{"leader is cut off", false, func(g *peerCampaign) { g.leader.cutOff(both); g.replaced(soon) }},
	{"leader sends nothing", false, func(g *peerCampaign) { g.leader.cutOff(sent); g.replaced(soon) }},
	// Its dismissal may still reach the store. Then only its resignation ends the lease.
	{"leader receives nothing", false, func(g *peerCampaign) { g.leader.cutOff(received); g.replaced(storeless) }},
	{"leader alone loses the store", false, func(g *peerCampaign) { g.leader.cutOff(both, g.server); g.replaced(storeless) }},
	{"leader freezes for about the timeout", false, func(g *peerCampaign) { g.leader.pause(); g.wait(0.5 + 0.7*rand.Float64()) }},

	// Any other single fault: the term lasts.
	{"deputy's host fails", false, func(g *peerCampaign) { g.deputy.fail(); g.outlasts(briefly) }},
	{"deputy freezes", false, func(g *peerCampaign) { g.deputy.pause(); g.outlasts(briefly) }},
	{"deputy restarts", false, func(g *peerCampaign) { g.deputy.kill(); g.mend(); g.outlasts(briefly) }},
	{"deputy alone loses the store", false, func(g *peerCampaign) { g.deputy.cutOff(both, g.server); g.outlasts(lengthily) }},
	{"pings are lost", true, func(g *peerCampaign) { g.leader.cutOff(sent, g.deputy.host); g.outlasts(briefly) }},
	{"answers are lost", false, func(g *peerCampaign) { g.leader.cutOff(received, g.deputy.host); g.outlasts(briefly) }},
	{"leader loses all peers", false, func(g *peerCampaign) { g.leader.cutOff(both, g.deputy.host, g.third.host); g.outlasts(briefly) }},
	{"store is away briefly", true, func(g *peerCampaign) { g.outage(both); g.outlasts(briefly) }},
	{"store is away for long", false, func(g *peerCampaign) { g.outage(both); g.outlasts(lengthily) }},
	{"store restarts", false, func(g *peerCampaign) { g.store.Stop(); g.wait(briefly); g.store.Restart(); g.outlasts(briefly) }},

	// Two faults: a term may end.
	{"store is away, and leader's host fails", false, func(g *peerCampaign) {
		g.outage(both)
		g.leader.fail()
		g.wait(briefly)
		g.check(g.server.Heal())
		g.replaced(storeless)
	}},
	{"store restarts, and leader freezes", false, func(g *peerCampaign) {
		g.store.Stop()
		g.leader.pause()
		g.wait(briefly)
		g.store.Restart()
		g.replaced(storeless + float64(time.Since(g.since))/float64(g.timeout)) // a server can take long to start
	}},
	{"store is away, and deputy's host fails", false, func(g *peerCampaign) { g.outage(both); g.deputy.fail(); g.wait(briefly) }},
	{"store's replies are lost, and so are pings", false, func(g *peerCampaign) {
		g.outage(sent)
		g.leader.cutOff(sent, g.deputy.host)
		g.wait(briefly)
	}},
	{"leader hears neither store nor deputy", false, func(g *peerCampaign) {
		g.leader.cutOff(both, g.deputy.host)
		g.leader.cutOff(received, g.server)
		g.wait(briefly)
	}},
	{"leader freezes, and deputy loses the store", false, func(g *peerCampaign) {
		g.deputy.cutOff(received, g.server)
		g.leader.pause()
		g.wait(briefly)
	}},
	{"leader loses the store while it changes its deputy", false, func(g *peerCampaign) {
		g.deputy.pause()
		g.wait(0.2 + 0.6*rand.Float64())
		g.leader.cutOff(both, g.server)
		g.deputy.resume()
		g.wait(briefly)
	}},
	{"hosts of leader and deputy fail", false, func(g *peerCampaign) {
		g.deputy.fail()
		g.leader.fail()
		g.replaced(byTTL)
	}},
}

// peerCampaign is one site under strikes.
type peerCampaign struct {
	*site
	timeout time.Duration

	// The current strike, and the time until it had a new leader.
	leader, deputy, third *member
	work                  note // of the leader
	since                 time.Time
	gap                   time.Duration

	successions [][2]note // work of a leader that was struck, and the first work of the next one
}

func newPeerCampaign(c *cell, s spec) *peerCampaign {
	timeout := c.ttl / 60
	s.Heartbeat, s.PeerTimeout, s.Tick = timeout, timeout, tick/5
	defer c.started()
	return &peerCampaign{site: newSite(c, s, timeout*3/2), timeout: timeout}
}

// run makes the strikes, and removes each from the list once it has had its outcome. A busy machine can stall a member
// for a peer timeout. The cell's next attempt then goes on with the strike that has missed, and the report counts that.
func (g *peerCampaign) run(list *[]strike, total *peerTally) {
	defer func() { // a miss must not hide a broken promise
		if err := g.brokenPromise(); err != nil {
			g.t.Errorf("%v\n%s", err, story(g.all()))
		}
		total.count(len(terms(g.all(), g.excused)), 0)
	}()
	for _, s := range *list {
		g.aim()
		g.add(note{by: g.leader, At: g.since, Kind: "leads at the strike:", Text: s.name + "; the deputy is " + g.deputy.ID})
		miss := try(func() { s.do(g) })
		g.mend()
		if miss != "" {
			total.count(0, 1)
			try(func() { g.settled() }) // brokenPromise needs the last notes of the old leader
			g.miss("%s: %s", s.name, miss)
		}
		total.add(s.name, g.gap)
		*list = (*list)[1:]
	}
	g.settled()
}

// aim waits until the site has recovered, and then for a random moment between two pings.
func (g *peerCampaign) aim() {
	g.allShardsWork()
	r := g.settled()
	g.leader, g.deputy, g.third, g.work = r.leader, r.deputy, r.third, r.work
	g.wait(rand.Float64() / 5)
	g.since, g.gap = time.Now(), 0
}

func (g *peerCampaign) timeouts(n float64) time.Duration {
	return time.Duration(n * float64(g.timeout))
}

func (g *peerCampaign) wait(timeouts float64) { time.Sleep(g.timeouts(timeouts)) } // the time is a part of the fault

func (g *peerCampaign) outage(d nettest.Direction) { g.check(g.server.Cut(d)) }

// successorOf returns the first work of the next term, which may begin only after the TTL.
func (g *peerCampaign) successorOf(work note) note {
	return g.awaitWithin(g.ttls(2), "a new leader", func(n note) bool { return n.Kind == worked && n.Token > work.Token })
}

// replaced checks that another member leads within so many peer timeouts.
func (g *peerCampaign) replaced(timeouts float64) {
	next := g.successorOf(g.work)
	g.successions = append(g.successions, [2]note{g.work, next})
	if g.gap = next.At.Sub(g.since); g.gap < 0 {
		g.miss("%s has lost its term before the fault", g.leader.ID)
	}
	if g.gap > g.timeouts(timeouts) {
		g.miss("the next leader works after %v, want at most %v", g.gap, g.timeouts(timeouts))
	}
}

// outlasts lets a fault go on for so many peer timeouts. It checks that neither the fault nor its end ends the term.
func (g *peerCampaign) outlasts(timeouts float64) {
	g.lasts(g.work, float64(g.timeouts(timeouts))/float64(g.ttl))
	g.mend()
	if g.settled().work.Token != g.work.Token {
		g.miss("%s has lost its term after the end of the fault", g.leader.ID)
	}
}

// brokenPromise checks what the judge cannot see in a leader that is frozen or dead: its work may have relied on
// Until, so the next term must not begin before that. Only a leader that has stopped its work is free of that.
func (g *peerCampaign) brokenPromise() error {
	var broken []error
	for _, pair := range g.successions {
		old, next := pair[0], pair[1]
		var until time.Time
		for _, n := range g.all() {
			switch {
			case n.by != old.by || n.Token != old.Token:
			case n.Kind == worked && n.Until.After(until):
				until = n.Until
			case n.Kind == ended && n.At.Before(until):
				until = n.At
			}
		}
		if next.At.Before(until) {
			broken = append(broken, fmt.Errorf("%s began with token %d, and the deadline of %s was %v later", next.by.ID, next.Token, old.by.ID, until.Sub(next.At)))
		}
	}
	return errors.Join(broken...)
}

// deafLeader is the control: a leader that relies on its TTL alone is cut off. Both checks must notice.
func deafLeader(c *cell) {
	g := newPeerCampaign(c, spec{Deaf: true})
	deaf := g.live[0]
	work := g.await("the first term", func(n note) bool { return n.Kind == worked })
	g.settled()
	deaf.cutOff(both)
	g.successions = append(g.successions, [2]note{work, g.successorOf(work)})
	deaf.works()
	err := g.brokenPromise()
	if err == nil {
		g.t.Fatalf("no deadline was broken\n%s", story(g.all()))
	}
	g.t.Log("caught: ", err)
	g.catch(deaf)
}

// peerTally counts what all groups have done.
type peerTally struct {
	mu            sync.Mutex
	gaps          map[string][]time.Duration // by strike; 0 if it needs no new leader
	terms, misses int
}

func (t *peerTally) add(name string, gap time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.gaps[name] = append(t.gaps[name], gap)
}

func (t *peerTally) count(terms, misses int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.terms, t.misses = t.terms+terms, t.misses+misses
}

func (t *peerTally) String() string {
	var text strings.Builder
	strikes := 0
	for _, name := range slices.Sorted(maps.Keys(t.gaps)) {
		gaps := slices.Sorted(slices.Values(t.gaps[name]))
		fmt.Fprintf(&text, "\n%4d %s", len(gaps), name)
		if strikes += len(gaps); gaps[0] > 0 {
			fmt.Fprintf(&text, ": replaced after %.2f s in the median, %.2f s at most", gaps[(len(gaps)-1)/2].Seconds(), gaps[len(gaps)-1].Seconds())
		}
	}
	return fmt.Sprintf("%d strikes with the expected outcome, %d that missed it, %d terms%s", strikes, t.misses, t.terms, &text)
}
