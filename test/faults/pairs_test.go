//go:build unix

package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/tenuretest"
)

var workerIDs = []string{"a", "b", "c"}

// TestPairsOfFaults strikes three etcd servers and their workers. In a round, a seed pairs each fault of the store with a random
// fault of a worker, and any three seeds in a row also make each fault alone. All must recover after each strike. At the end, all
// reports of the workers must agree with etcd's own history.
func TestPairsOfFaults(t *testing.T) {
	round.Also(t, "faults/campaigns")
	testenv.Slow(t)
	t.Parallel()
	var groups sync.WaitGroup
	defer groups.Wait()
	groups.Go(func() {
		for _, c := range controls {
			t.Run("control-"+c.defect, func(t *testing.T) {
				if c.defect != alwaysHeld && c.defect != lossyWatch { // one for elections, and one for clusters
					round.Only(t, "faults/campaigns")
				}
				testenv.Check(t, testenv.Retry(t, func(scale testenv.Scale) error {
					miss, err := newPairCampaign(t, scale, 1, c.defect).run(slices.Repeat([][]timedFault{named(c.fault)}, int(scale)))
					if err == nil || !strings.Contains(err.Error(), c.rule+": ") {
						return testenv.Latef("the rule %q has held: %s", c.rule, fmt.Sprintln(miss, err))
					}
					t.Logf("caught: %.200s", err)
					return nil
				}))
			})
		}
	})
	running := make(chan struct{}, 3)
	for i := range uint64(seeds.Count(round.Size(1, 3))) {
		running <- struct{}{}
		groups.Go(func() {
			defer func() { <-running }()
			t.Run(fmt.Sprint(seeds.First()+i), func(t *testing.T) { runPairs(t, seeds.First()+i) })
		})
	}
}

func runPairs(t *testing.T, seed uint64) {
	strikes := [][]timedFault{named("worker killed", "server cut off from its peers"), named(compaction, "node's record deleted")}
	if round.On() {
		strikes = randomStrikes(seed)
	}
	testenv.Check(t, testenv.Retry(t, func(scale testenv.Scale) error {
		g := newPairCampaign(t, scale, seed, "")
		miss, err := g.run(strikes)
		switch {
		case err != nil:
			return fmt.Errorf("%w\n%s", err, story(g.all()))
		case miss != "":
			return testenv.Latef("with a TTL of %v: %s\n%s", g.ttl, miss, story(g.all()))
		}
		counts := map[string]int{}
		for _, n := range g.all() {
			counts[n.Event.String()]++
			counts[n.Watched.Kind]++
		}
		t.Logf("%d strikes, %d terms, %d confirmed writes, %d expiries and %d gaps in watches",
			len(strikes), counts["elected"], counts["confirmed"], counts["expired"], counts["gap"])
		return nil
	}))
}

func randomStrikes(seed uint64) (strikes [][]timedFault) {
	for i, f := range slices.Concat(workerFaults, storeFaults) {
		if uint64(i)%3 == seed%3 {
			strikes = append(strikes, []timedFault{f})
		}
	}
	r := rand.New(rand.NewPCG(seed, 0))
	for i, j := range r.Perm(len(storeFaults)) {
		pair := []timedFault{workerFaults[i%len(workerFaults)], storeFaults[j]}
		if pair[0].name != compaction && r.IntN(2) == 0 {
			slices.Reverse(pair)
		}
		strikes = append(strikes, pair)
	}
	return strikes
}

// pairCampaign is a cluster of etcd with its workers.
type pairCampaign struct {
	*cell
	rand   *rand.Rand
	etcd   *etcdtest.Cluster
	client *clientv3.Client
	live   map[string]*member
	links  map[string][]*testenv.Proxy // from each worker to each server

	// The targets of the current strike.
	victim *member
	server *etcdtest.Member

	history  []change
	offset   store.Revision             // between the revisions of etcd and those of the workers and of history
	revision store.Revision             // of the end of history
	partial  bool                       // history lacks the last changes
	taken    map[tenure.Token]time.Time // when another client had taken the seat of a term
}

func newPairCampaign(t *testing.T, scale testenv.Scale, seed uint64, defect string) *pairCampaign {
	var opts etcdtest.Options // enough for a control
	if defect == "" {
		opts = etcdtest.Options{
			Members: 3, Partitions: true, StallableDisks: round.On(), SettableClocks: round.On(), ElectionTimeout: scale.Of(shortTTL / 4),
		}
	}
	etcd := etcdtest.New(t, opts)
	g := &pairCampaign{
		cell: newCell(t, &storeenv.Store{URL: "etcd://" + etcd.Hosts() + "/tenure"}, scale.Of(shortTTL)),
		rand: rand.New(rand.NewPCG(seed, 1)), etcd: etcd,
		live: map[string]*member{}, links: map[string][]*testenv.Proxy{}, taken: map[tenure.Token]time.Time{},
	}
	g.client = g.connect(etcd.Endpoints()...)
	for _, id := range workerIDs {
		var hosts []string
		for host := range strings.SplitSeq(etcd.Hosts(), ",") {
			p := testenv.ProxyTo(t, host)
			g.links[id], hosts = append(g.links[id], p), append(hosts, p.Addr)
		}
		g.live[id] = g.start(spec{ID: id, Role: worker, Defect: defect, URL: "etcd://" + strings.Join(hosts, ",") + "/tenure"})
	}
	return g
}

func (g *pairCampaign) connect(endpoints ...string) *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()})
	g.check(err)
	g.t.Cleanup(func() { _ = client.Close() }) // no request is under way
	return client
}

// request repeats a request of the test itself until it succeeds.
func (g *pairCampaign) request(what string, send func(context.Context) error) {
	for began := time.Now(); ; time.Sleep(tick) { // between two attempts
		ctx, cancel := context.WithTimeout(g.t.Context(), g.ttls(2))
		err := send(ctx)
		if cancel(); err == nil {
			return
		} else if time.Since(began) > g.limit() {
			g.miss("not within %v: %s: %v", g.limit(), what, err)
		}
	}
}

// run returns the broken rules, also after a miss, and also if etcd no longer answers.
func (g *pairCampaign) run(strikes [][]timedFault) (missed, error) {
	defer g.etcd.Kill()
	miss := try(func() {
		g.recovered()
		for _, faults := range strikes {
			g.strike(faults)
			g.recovered()
		}
		g.finish()
	})
	for _, m := range g.members {
		m.process.Kill()
	}
	unread := try(g.readHistory)
	g.partial = unread != ""
	if g.partial {
		testenv.SkipPart(g.t, "the reports agree with the whole history", string(unread))
	}
	return cmp.Or(miss, unread), errors.Join(g.checkElections(), g.checkCluster(), g.checkReplies())
}

// strike begins each fault while the one before lasts. The server is etcd's leader in two of three cases.
func (g *pairCampaign) strike(faults []timedFault) {
	g.server = g.etcd.Members[g.rand.IntN(len(g.etcd.Members))]
	if g.rand.IntN(2) == 0 {
		g.request("finding etcd's leader", func(ctx context.Context) (err error) {
			g.server, err = g.etcd.Leader(ctx)
			return err
		})
	}
	g.victim = g.holder([]string{steady, fleet}[g.rand.IntN(2)]).by
	ends := map[time.Time]func(){}
	for _, f := range faults {
		g.add(note{by: g.victim, At: time.Now(), Kind: "leads at the strike:", Text: f.name + "; the server is " + g.server.Name})
		end := f.begin(g)
		ends[time.Now().Add(g.ttls(f.lasts[0]+g.rand.Float64()*(f.lasts[1]-f.lasts[0])))] = end
		g.pass(g.rand.Float64() * min(f.lasts[0], 0.25))
	}
	for _, at := range slices.SortedFunc(maps.Keys(ends), time.Time.Compare) {
		time.Sleep(time.Until(at)) // the time is a part of the fault
		ends[at]()
	}
}

func (g *pairCampaign) holder(seat string) note {
	since := time.Now()
	return g.await("a worker holds "+seat, func(n note) bool { return n.Event == tenuretest.Held && n.Seat == seat && n.At.After(since) })
}

// recovered waits until all nodes have their state, all elections have leaders, and all observers and watches have caught up.
func (g *pairCampaign) recovered() {
	g.check(g.etcd.Await(g.t.Context(), g.etcd.Members...))
	g.request("all nodes have their state", func(context.Context) error {
		g.readHistory()
		state, _ := stateAt(g.history, g.revision)
		for _, id := range workerIDs {
			if state[nodesWatch+id] == "" || state[stateWatch+fixedKey+"/"+id] == "" {
				return fmt.Errorf("the record or the value of %s is missing", id)
			}
		}
		return nil
	})
	g.holder(fleet)
	for _, seat := range []string{steady, requeuing, resigning, disturbed} {
		token := g.holder(seat).Token
		for _, m := range g.live {
			g.await(m.ID+" observes the leader of "+seat, func(n note) bool {
				return n.by == m && n.Event == tenuretest.ObservedLeader && n.Seat == seat && n.Token >= token
			})
		}
	}
	for _, m := range g.live {
		for _, watch := range []string{stateWatch, nodesWatch} {
			g.await(m.ID+" sees a change in "+watch, func(n note) bool { return n.by == m && n.Seat == watch && n.Watched.Revision > g.revision })
		}
	}
}

// finish stops the workers in order. Only their writes and the store's own keys may stay.
func (g *pairCampaign) finish() {
	for _, m := range g.live {
		m.signal(syscall.SIGTERM)
	}
	for _, m := range g.live {
		if n := m.says(exited); n.Error != "" {
			g.miss("%s ends with an error: %s", m.ID, n.Error)
		}
	}
	g.request("the workers leave nothing behind", func(context.Context) error {
		g.readHistory()
		state, _ := stateAt(g.history, g.revision)
		for key := range state {
			if key != keyspace.DataPrefix+writesKey && !strings.HasPrefix(key, keyspace.ReservedPrefix) {
				return fmt.Errorf("%s is left", key)
			}
		}
		return nil
	})
}
