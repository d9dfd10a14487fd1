//go:build unix

package faults

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/suites/judge"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/store"
)

// The faults of this file hit the servers.

func serverKilled(c *cell) {
	c.pair("")
	work := c.leader()
	c.store.Stop()
	c.expires(work)
	c.nobodyWorks(0.5)
	c.store.Restart()
}

// A server keeps its leases over a restart, so a commit of the term succeeds again.
func serverRestarts(c *cell) {
	a := c.lead(spec{ID: "a"})
	work := a.leads()
	c.store.Restart()
	c.commits(work)
}

// commits waits until a commit of a term succeeds, and checks that the term lasts.
func (c *cell) commits(work note) {
	for began := time.Now(); work.by.order(commit).Error != ""; c.lasts(work, 0) {
		if time.Since(began) > c.limit() {
			c.miss("no commit succeeds")
		}
	}
	c.lasts(work, 0)
}

// The observer is paused and cut off while terms pass. A store whose watches show every change must
// report the missing ones as a gap.
func historyCompacted(c *cell) {
	link := c.store.Link()
	c.pair("")
	o := c.start(spec{ID: "o", Role: observer, URL: link.URL})
	o.says(sawLeader)
	o.pause()
	if link.Proxy != nil {
		link.Proxy.Break()
	}
	c.handOver()
	c.handOver()
	work := c.handOver()
	var everyChange bool
	c.operate(func(ctx context.Context, st store.Store) error {
		everyChange = st.Capabilities().EveryChange
		if st, ok := st.(interface{ Compact(context.Context) error }); ok {
			return st.Compact(ctx)
		}
		if etcd, ok := c.store.Server.(*etcdtest.Cluster); ok {
			post := func(path, body string) (string, error) {
				reply, err := testenv.Request{Method: http.MethodPost, URL: etcd.Endpoints()[0] + "/v3/kv/" + path, Body: body}.Do(ctx)
				return reply.Body, err
			}
			reply, err := post("range", `{"key": "AA=="}`) // tokens are not etcd's own revisions
			var now struct{ Header struct{ Revision string } }
			if err == nil {
				err = json.Unmarshal([]byte(reply), &now)
			}
			if err == nil {
				_, err = post("compaction", fmt.Sprintf(`{"revision": %s}`, now.Header.Revision))
			}
			return err
		}
		return nil
	})
	o.resume()
	c.await("the observer sees the leader", func(n note) bool { return n.Kind == sawLeader && n.Token >= work.Token })
	if everyChange {
		o.says(sawGap)
	}
}

func emptied(c *cell) {
	c.pair("")
	c.recovers(c.handOver(), c.store.Empty)
}

// Both members lead after the backup. One that has seen nothing newer cannot notice the restore; docs/guarantees.md has that limit.
func restored(c *cell) {
	c.pair("")
	restore := c.store.Backup()
	first, last := c.handOver(), c.handOver()
	for began := time.Now(); last.by == first.by; last = c.handOver() {
		if time.Since(began) > c.limit() {
			c.miss("only %s leads after the backup", first.by.ID)
		}
	}
	c.recovers(last, restore)
}

// recovers checks that members notice the loss of the commit that began a term.
func (c *cell) recovers(work note, lose func()) {
	lose()
	c.somebodyNotices(tenure.ErrWentBack)
	c.after(work)
}

// The only member that remembers is paused, and new commits pass the revision that it has seen. Until
// it runs again, tokens may begin anew. Then they must be above all earlier ones.
func restoredInPause(c *cell) {
	c.operate(func(ctx context.Context, st store.Store) error { // the backup is of a store that has had members
		m, err := tenure.Join(ctx, st, tenure.Options{TTL: c.ttl})
		if err != nil {
			return err
		}
		return m.Close()
	})
	restore := c.store.Backup()
	c.commitUntil(func(_ store.Revision, commits int) bool { return commits == 20 })
	a := c.lead(spec{ID: "a"})
	work := a.leads()
	a.pause()
	var seen store.Revision
	c.commitUntil(func(now store.Revision, _ int) bool { seen = now; return true })
	restore()
	c.pass(1) // the term of a is over
	b := c.lead(spec{ID: "b"})
	c.commitUntil(func(now store.Revision, commits int) bool { return now > seen+5 || commits == 100 })
	a.resume()
	c.excused = func(t judge.Term) bool { return t.Member == b.ID }
	next := c.after(work)
	c.excused = func(t judge.Term) bool { return t.Member == b.ID && t.First.Before(next.At) }
}

// commitUntil is another user of the store.
func (c *cell) commitUntil(enough func(now store.Revision, commits int) bool) {
	c.operate(func(ctx context.Context, st store.Store) error {
		for commits := 1; ; commits++ {
			res, err := st.Commit(ctx, store.Tx{Then: []store.Op{store.Put("data/0", fmt.Append(nil, time.Now()), store.NoLease)}})
			if err != nil || enough(res.Revision, commits) {
				return err
			}
		}
	})
}

// Members take turns, so the primary dies near a hand-over.
func primaryKilled(c *cell) { c.takeTurns(c.store.Replicas.FailOver) }

// For a moment the other replica confirms the hand-overs on the old primary.
func failoverPlanned(c *cell) { c.takeTurns(c.store.Replicas.Planned) }

func (c *cell) takeTurns(failOver func()) {
	const turn = 100 * time.Millisecond
	c.lead(spec{ID: "a", Turn: turn})
	c.start(spec{ID: "b", Turn: turn}).works()
	failOver()
	c.pass(1) // no term from before is left
	for _, m := range c.members {
		m.works()
	}
}

func failoverForgets(c *cell) {
	c.pair("")
	c.store.Replicas.Detach()
	c.handOver()
	c.recovers(c.handOver(), c.store.Replicas.FailOver)
}

// The hand-over to b is visible on the primary, but no replica has it. c reaches the next primary,
// and finds a as the leader there. With its long TTL, b would work beside c.
//
// In a Redis Cluster, a and b reach that primary too, and may win with a new session.
func failoverInHandOver(c *cell) {
	near := c.store.Replicas.PrimaryURL
	a := c.lead(spec{ID: "a", URL: near})
	c.queue(spec{ID: "b", URL: near, TTL: c.ttls(4)})
	c.store.Replicas.Detach()
	a.order(resign)
	c.pass(1) // a gives up waiting for a replica
	c.store.Replicas.FailOver()
	eligible := map[*member]bool{c.start(spec{ID: "c"}): true}
	c.await("a member works in a session of the new primary", func(n note) bool {
		if n.Kind == lostSession {
			eligible[n.by] = true
		}
		return n.Kind == worked && eligible[n.by]
	})
	c.pass(0.25) // time for b to show that it works, too
}

// A replica has confirmed the hand-over to b, and the promoted one lacks it. b goes on for as long as the first replica follows the old
// primary. c has seen none of that.
func failoverToLaggard(c *cell) {
	near := c.store.Replicas.PrimaryURL
	a, b := c.pair(near)
	promote := c.store.Replicas.Lag()
	a.order(resign)
	b.works()
	a.kill()
	next := c.start(spec{ID: "c", URL: promote()})
	c.pass(2) // a wait that counted from the promotion would be over
	c.store.Replicas.Rejoin()
	c.await("the leader of the old primary ends its term", func(n note) bool { return n.by == b && n.Kind == ended })
	b.kill() // in a Redis Cluster it could lead again
	next.works()
}

// The new primary has the seat, so the leader goes on, also after the end of the wait.
func failoverKeepsTerm(c *cell) {
	c.pair("")
	work := c.leader()
	c.store.Replicas.FailOver()
	c.lasts(work, 1.6)
	if n := work.by.order(commit); n.Error != "" {
		c.miss("a commit fails after the wait: %s", n.Error)
	}
}

// The promotion loses nothing. The TTL is longer than the cell, so all of this happens during the wait.
func electionGoesOn(c *cell) {
	const heartbeat = time.Second
	a := c.lead(spec{ID: "a", Heartbeat: heartbeat})
	c.queue(spec{ID: "b", Heartbeat: heartbeat})
	work := a.leads()
	c.store.Replicas.SwitchOver()
	c.commits(work)
	c.queue(spec{ID: "c", Heartbeat: heartbeat})
	c.lasts(work, 0)
	c.commits(c.handOver())
}

// If a stayed with the old primary, c would take it for dead.
func primaryDemoted(c *cell) {
	c.lead(spec{ID: "a"})
	c.store.Replicas.SwitchOver()
	c.queue(spec{ID: "c"})
	c.pass(2)
	c.handOver()
}

// The keys of the store are on two servers for a while. No member may take that for a loss, or for an empty store.
func slotMoves(c *cell) {
	c.pair("")
	work := c.leader()
	c.store.Replicas.MoveSlot(func() {})
	c.lasts(work, 1)
	c.handOver()
	var late *member
	steps := 0
	c.store.Replicas.MoveSlot(func() { // back again, and so slowly that leases may end
		if steps++; steps == 3 {
			late = c.start(spec{ID: "c"})
		}
		c.pass(0.25)
	})
	late.says(joined)
	c.handOver()
	if slices.ContainsFunc(c.all(), func(n note) bool { return n.Kind == troubled && n.is(tenure.ErrWentBack) }) {
		c.t.Errorf("a member reports lost commits\n%s", story(c.all()))
	}
}
