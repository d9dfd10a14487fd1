//go:build unix

package faults

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// timedFault lasts for a random time. It has no outcome of its own, so it can overlap with another one.
type timedFault struct {
	name  string
	lasts [2]float64 // the shortest and the longest time, in TTLs
	begin func(*pairCampaign) (end func())
}

var withinTTL, aboutTTL, beyondTTL = [2]float64{0.125, 0.5}, [2]float64{0.25, 1.5}, [2]float64{1.5, 2}

// compaction needs a healthy store, so it is the first of its pair.
const compaction = "history compacted behind a worker"

// workerFaults hit a worker that leads.
var workerFaults = []timedFault{
	{"worker killed", withinTTL, func(g *pairCampaign) func() {
		g.victim.kill()
		return func() { g.live[g.victim.ID] = g.start(g.victim.spec) }
	}},
	{"worker paused briefly", withinTTL, pauseWorker},
	{"worker paused", beyondTTL, pauseWorker},
	{"worker cut off", beyondTTL, cutWorker()},
	{"worker's requests lost", beyondTTL, cutWorker(testenv.Requests)},
	{"replies to a worker lost", beyondTTL, cutWorker(testenv.Replies)},
	{"worker's link slow", beyondTTL, func(g *pairCampaign) func() {
		g.eachLink(func(p *testenv.Proxy) { p.Delay(g.ttls(0.025 + 0.1*g.rand.Float64())) })
		return func() { g.eachLink(func(p *testenv.Proxy) { p.Delay(0) }) }
	}},
	{compaction, withinTTL, func(g *pairCampaign) func() {
		heal := cutWorker()(g)
		g.pass(0.5)
		g.request("compacting", func(ctx context.Context) error {
			g.readHistory()
			_, err := g.client.Compact(ctx, int64(g.revision-g.offset))
			return err
		})
		return func() { g.eachLink((*testenv.Proxy).Break); heal() }
	}},
}

// storeFaults hit the servers, or are mistakes of other clients.
var storeFaults = []timedFault{
	{"server killed", aboutTTL, killServers(1)},
	{"quorum lost", aboutTTL, killServers(2)},
	{"all servers killed", withinTTL, killServers(3)},
	{"server paused", beyondTTL, func(g *pairCampaign) func() {
		g.check(g.server.Stop())
		return func() { g.check(g.server.Cont()) }
	}},
	{"server's disk stalled", beyondTTL, func(g *pairCampaign) func() {
		g.check(g.server.StallDisk())
		return func() { g.check(g.server.UnstallDisk()) }
	}},
	{"server's clock set", aboutTTL, func(g *pairCampaign) func() {
		g.check(g.server.SetClock(g.t.Context(), time.Hour))
		return func() { g.check(g.server.SetClock(g.t.Context(), 0)) }
	}},
	{"server cut off from its peers", beyondTTL, isolateServer(true, true)},
	{"server's messages to its peers lost", beyondTTL, isolateServer(true, false)},
	{"peers' messages to a server lost", beyondTTL, isolateServer(false, true)},
	{"etcd's leader moved", withinTTL, byRequest(func(ctx context.Context, g *pairCampaign) error {
		leader, err := g.etcd.Leader(ctx)
		if err != nil {
			return err
		}
		next, err := g.etcd.Members[(slices.Index(g.etcd.Members, leader)+1)%len(g.etcd.Members)].ID()
		g.check(err)
		_, err = g.connect(leader.Endpoint).MoveLeader(ctx, next)
		return err
	})},
	{"lease revoked", withinTTL, byRequest(func(ctx context.Context, g *pairCampaign) error {
		return g.revoke(ctx, keyspace.SeatKey(disturbed))
	})},
	{"seat deleted", withinTTL, byRequest(func(ctx context.Context, g *pairCampaign) error {
		return g.remove(ctx, keyspace.SeatKey(disturbed))
	})},
	{"candidates deleted", withinTTL, byRequest(func(ctx context.Context, g *pairCampaign) error {
		if err := g.remove(ctx, keyspace.CandidatesOf(disturbed)); !errors.Is(err, errNoKey) {
			return err
		}
		return nil // an earlier strike has deleted them, and members enter again only when the election changes
	})},
	{"node's lease revoked", withinTTL, byRequest(func(ctx context.Context, g *pairCampaign) error {
		return g.revoke(ctx, nodesWatch+workerIDs[g.rand.IntN(len(workerIDs))])
	})},
	{"node's record deleted", withinTTL, byRequest(func(ctx context.Context, g *pairCampaign) error {
		return g.remove(ctx, nodesWatch+workerIDs[g.rand.IntN(len(workerIDs))])
	})},
}

func named(names ...string) []timedFault {
	return slices.DeleteFunc(slices.Concat(workerFaults, storeFaults), func(f timedFault) bool { return !slices.Contains(names, f.name) })
}

func pauseWorker(g *pairCampaign) func() {
	g.victim.pause()
	return g.victim.resume
}

func cutWorker(ways ...testenv.Way) func(*pairCampaign) func() {
	return func(g *pairCampaign) func() {
		g.eachLink(func(p *testenv.Proxy) { p.Cut(ways...) })
		return func() { g.eachLink((*testenv.Proxy).Heal) }
	}
}

func (g *pairCampaign) eachLink(change func(*testenv.Proxy)) {
	for _, p := range g.links[g.victim.ID] {
		change(p)
	}
}

func killServers(n int) func(*pairCampaign) func() {
	return func(g *pairCampaign) func() {
		all := g.etcd.Members
		for i := range n {
			all[(slices.Index(all, g.server)+i)%len(all)].Kill()
		}
		return func() {
			for _, m := range all {
				g.check(m.Start())
			}
		}
	}
}

func isolateServer(sent, received bool) func(*pairCampaign) func() {
	return func(g *pairCampaign) func() {
		g.etcd.Isolate(g.server, sent, received)
		return g.etcd.Rejoin
	}
}

func byRequest(send func(context.Context, *pairCampaign) error) func(*pairCampaign) func() {
	return func(g *pairCampaign) func() {
		g.request("causing the fault", func(ctx context.Context) error { return send(ctx, g) })
		return func() {}
	}
}

var errNoKey = errors.New("the key does not exist")

// revoke ends the lease of a key.
func (g *pairCampaign) revoke(ctx context.Context, key string) error {
	res, err := g.client.Get(ctx, etcdPrefix+key)
	if err != nil || len(res.Kvs) == 0 {
		return cmp.Or(err, errNoKey)
	}
	if _, err := g.client.Revoke(ctx, clientv3.LeaseID(res.Kvs[0].Lease)); err != nil {
		return err
	}
	g.taken[g.offset+tenure.Token(res.Kvs[0].ModRevision)] = time.Now()
	return nil
}

// remove deletes the keys with a prefix. It writes removalMark in the same commit, because the reply may be lost.
func (g *pairCampaign) remove(ctx context.Context, prefix string) error {
	deletion := clientv3.OpDelete(etcdPrefix+prefix, clientv3.WithPrefix(), clientv3.WithPrevKV())
	res, err := g.client.Txn(ctx).Then(deletion, clientv3.OpPut(removalMark, "")).Commit()
	if err != nil {
		return err
	}
	deleted := res.Responses[0].GetResponseDeleteRange().PrevKvs
	if len(deleted) == 0 {
		return errNoKey
	}
	if prefix == keyspace.SeatKey(disturbed) {
		g.taken[g.offset+tenure.Token(deleted[0].ModRevision)] = time.Now()
	}
	return nil
}

const removalMark = "removal"

// removals returns the revisions at which remove has taken effect.
func (g *pairCampaign) removals() (all []store.Revision) {
	for _, c := range g.history {
		if c.key == removalMark {
			all = append(all, c.rev)
		}
	}
	return all
}
