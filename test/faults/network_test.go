//go:build unix

package faults

import (
	"time"

	"github.com/tenure-go/tenure"
)

// The faults of this file hit the way between members and their store.

func connectionsBreak(c *cell) {
	link := c.store.Link()
	work := c.lead(spec{ID: "a", URL: link.URL}).leads()
	link.Proxy.Break()
	c.lasts(work, 1.5)
}

func connectionsSilent(c *cell) {
	link := c.store.Link()
	a := c.lead(spec{ID: "a", URL: link.URL})
	c.pass(0.5) // a heartbeat opens the last connections
	work := a.leads()
	link.Proxy.Silence()
	c.lasts(work, 1.5)
	c.handOver()
}

// A 404 that is not the server's means neither that the lease is gone nor that the store is empty.
func proxySaysNotFound(c *cell) {
	g := c.store.Gateway()
	a := c.lead(spec{ID: "a", URL: g.URL})
	work := a.leads()
	g.NotFound(true)
	since := time.Now()
	c.await("a request fails", func(n note) bool { return n.Kind == troubled && n.At.After(since) })
	g.NotFound(false)
	c.lasts(work, 1.5)
}

func leaderCutOff(c *cell) {
	link := c.store.Link()
	a, b := c.lead(spec{ID: "a", URL: link.URL}), c.queue(spec{ID: "b"})
	work := a.leads()
	link.Cut()
	c.expires(work)
	b.works()
	link.Heal()
	b.kill()
	a.works()
}

func allCutOff(c *cell) {
	link := c.store.Link()
	c.pair(link.URL)
	work := c.leader()
	link.Cut()
	c.expires(work)
	c.nobodyWorks(1)
	link.Heal()
}

// slowWrite is four fifths of a Round, in TTLs.
const slowWrite = 0.27

func writesSlow(c *cell) {
	g := c.store.Gateway()
	a, b := c.pair(g.URL)
	a.leads()
	g.DelayWrites(c.ttls(slowWrite))
	a.kill()
	if n := c.await("b works", func(n note) bool { return n.by == b && (n.Kind == worked || n.Kind == lostSession) }); n.Kind != worked {
		c.miss("b has lost its session")
	}
	c.harmed(g, 1)
}

func joinsSlowly(c *cell) {
	g := c.store.Gateway()
	c.lead(spec{ID: "a"}).kill()
	g.DelayWrites(c.ttls(slowWrite))
	c.start(spec{ID: "b", URL: g.URL}).works()
	c.harmed(g, 1)
}

// A write takes a little more than its first time limit.
func writesTooSlow(c *cell) {
	g := c.store.Gateway()
	work := c.lead(spec{ID: "a", URL: g.URL}).leads()
	g.DelayWrites(c.ttls(0.35))
	c.lasts(work, 2)
	work.by.order(resign)
	c.pass(1)
	c.harmed(g, 1)
	g.DelayWrites(0)
	c.after(work)
}

func resignsCutOff(c *cell) {
	link := c.store.Link()
	a, b := c.lead(spec{ID: "a", URL: link.URL}), c.queue(spec{ID: "b"})
	work := a.leads()
	link.Cut()
	a.order(resign)
	c.ends(work, tenure.ErrResigned)
	b.works()
}

// Neither a hand-over nor a fail-over needs a watch.
func watchSilent(c *cell) {
	g := c.store.Gateway()
	c.pair(g.URL)
	g.MuteWatches()
	c.handOver().by.kill()
	c.leader()
	c.harmed(g, 1)
}

// The next heartbeat comes later than any wait ends, so only a new watch can show the hand-over.
func watchBreaks(c *cell) {
	link := c.store.Link()
	a, b := c.lead(spec{ID: "a"}), c.queue(spec{ID: "b", URL: link.URL})
	link.Proxy.Break()
	a.order(resign)
	b.works()
}

// A driver that sent the commit again would see it refused, although it has taken effect.
func replyLost(c *cell) {
	g := c.store.Gateway()
	a, b := c.lead(spec{ID: "a", URL: g.URL}), c.queue(spec{ID: "b"})
	work := a.leads()
	g.LoseReply()
	if a.order(commit).is(errRefused) {
		c.t.Error("a commit whose reply was lost is reported as refused")
	}
	c.harmed(g, 1)
	c.lasts(work, 0.5)
	g.LoseReply()
	a.order(resign)
	b.works()
	c.harmed(g, 2)
	b.order(resign)
	a.works()
}
