package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

// sharding says how much the table of shards measures.
type sharding struct {
	members, shards int
	few, many       int           // the shards of idle groups
	rounds          int           // of a leave and a join
	step            time.Duration // between a start and a stop in a rolling restart
}

// settle returns the Settle of a rolling restart. With the default of 30 s, the steps would be 6 s apart.
func (s sharding) settle() time.Duration { return 5 * s.step }

// shardRow is a measurement, and the rows that it fills.
type shardRow struct {
	name    string
	titles  []string
	alone   bool // it takes milliseconds, which other work on the machine would disturb
	measure func(*testing.T, system) ([]string, error)
}

// shards compares package shard with a consumer group of Kafka. Times in milliseconds have the
// machine to themselves. All else counts or waits, and runs at once.
func (b *bench) shards(t *testing.T) *table {
	p, session := b.sharding, kafkaSession
	if !b.timed {
		session = b.ttl
	}
	systems := []system{
		{"etcd", "etcd", storeenv.Etcd, b.ttl, 0},
		{"postgres", "PostgreSQL", storeenv.Postgres, b.ttl, 0},
		{"redis", "Redis", storeenv.RedisFull, b.ttl, 0},
		{"kafka", "Kafka", "", session, kafkaHeartbeat},
		{"kafka-tuned", "Kafka, heartbeat 100 ms", "", b.ttl, 100 * time.Millisecond},
	}
	rows := []shardRow{
		{"gaps", []string{"gap when a member leaves", "gap when a member joins"}, true, b.shardGaps},
		{"start-first", []string{"moves of a shard in a rollout that starts each new member first"}, false, b.roll(true)},
		{"stop-first", []string{"moves of a shard in a rollout that stops each old member first"}, false, b.roll(false)},
		{"host", []string{"TTL", "takeover after a host fails"}, false, b.shardHostFails},
		{"idle-few", idleTitles(p.few), false, b.shardsIdle(p.few)},
		{"idle-many", idleTitles(p.many), false, b.shardsIdle(p.many)},
	}
	var cells sync.Map // by the titles of row and column
	var inTurn, together []func()
	for _, row := range rows {
		for _, sys := range systems {
			measure := func() {
				t.Run(row.name+"-"+sys.name, func(t *testing.T) {
					found, err := row.measure(t, sys)
					if b.leftOut(t, err) {
						found = slices.Repeat([]string{noSample}, len(row.titles))
					}
					t.Log(found)
					for i, title := range row.titles {
						cells.Store(title+sys.title, found[i])
					}
				})
			}
			if b.timed && row.alone && sys.heartbeat != kafkaHeartbeat { // with its defaults, Kafka mostly waits
				inTurn = append(inTurn, measure)
			} else {
				together = append(together, measure)
			}
		}
	}
	runAll(false, inTurn...)
	runAll(true, together...)

	columns := []string{fmt.Sprintf("%d shards, %d members", p.shards, p.members)}
	for _, sys := range systems {
		columns = append(columns, sys.title)
	}
	tab := newTable(fmt.Sprintf("A gap is the median of the shards that move in %d leaves and %d joins. All else is measured once.\n", p.rounds, p.rounds)+
		fmt.Sprintf("A rollout starts or stops a member every %s, with a `Settle` of %s. Idle members are counted for %s.",
			asSetting(p.step), asSetting(p.settle()), asSetting(b.window)),
		columns...)
	for _, row := range rows {
		for _, title := range row.titles {
			line := []any{title}
			for _, sys := range systems {
				cell, _ := cells.LoadOrStore(title+sys.title, noSample)
				line = append(line, cell)
			}
			tab.row(line...)
		}
	}
	return tab
}

// leftOut reports whether an error has spoiled a sample. The test fails, unless times do not count and a
// busy machine can cause the error.
func (b *bench) leftOut(t *testing.T, err error) bool {
	switch {
	case err == nil:
		return false
	case !b.timed && (errors.Is(err, context.DeadlineExceeded) || errors.Is(err, store.ErrUnavailable) || errors.Is(err, errGoodbye)):
		t.Logf("left out: %v", err)
	default:
		t.Error(err)
	}
	return true
}

// errGoodbye marks the errors of a member that leaves. On a busy machine its session may be lost.
var errGoodbye = errors.New("a member has not left cleanly")

// fillInTurn fills one group at a time, because hundreds of members that connect at once overload a small machine.
func (b *bench) fillInTurn(g *group, sys system, n int) error {
	if b.timed && sys.heartbeat != kafkaHeartbeat {
		b.filling.Lock()
		defer b.filling.Unlock()
	}
	return g.fill(n)
}

// stopOldest makes the oldest member leave. Over Tenure that is usually the planner.
func (g *group) stopOldest() error {
	if err := g.forget(0).leave(); err != nil {
		return errors.Join(errGoodbye, err)
	}
	return nil
}

// shardGaps measures how long a moved shard has no holder, when a member leaves and when one joins.
func (b *bench) shardGaps(t *testing.T, sys system) ([]string, error) {
	p := b.sharding
	g := b.group(t, sys, setting{shards: p.shards, settle: 50 * time.Millisecond, alone: true})
	defer g.close()
	if err := b.fillInTurn(g, sys, p.members); err != nil {
		return nil, err
	}
	var gaps [2]sample
	for round := range p.rounds {
		for i, change := range []func() error{g.stopOldest, func() error { return g.grow(1) }} {
			// Until the group is idle. The changes are spread evenly over the time between two heartbeats of Kafka.
			drain(t.Context(), 150*time.Millisecond+sys.heartbeat*time.Duration(round)/time.Duration(p.rounds))
			g.take()
			if err := change(); err != nil {
				return nil, err
			}
			if err := g.awaitEven(); err != nil {
				return nil, err
			}
			_, found, _ := g.take()
			gaps[i] = append(gaps[i], found...)
		}
	}
	return []string{gaps[0].String(), gaps[1].String()}, nil
}

// roll replaces each member once, and counts the moves until the group is even again.
func (b *bench) roll(startFirst bool) func(*testing.T, system) ([]string, error) {
	return func(t *testing.T, sys system) ([]string, error) {
		p := b.sharding
		g := b.group(t, sys, setting{shards: p.shards, settle: p.settle()})
		defer g.close()
		if err := b.fillInTurn(g, sys, p.members); err != nil {
			return nil, err
		}
		drain(t.Context(), b.settle/2) // longer than Settle, and until the other groups have started
		g.take()
		steps := []func() error{func() error { return g.grow(1) }, g.stopOldest}
		if !startFirst {
			slices.Reverse(steps)
		}
		for _, step := range slices.Repeat(steps, p.members) {
			next := time.Now().Add(p.step)
			if err := step(); err != nil {
				return nil, err
			}
			drain(t.Context(), time.Until(next))
		}
		err := g.awaitEven()
		moves, _, _ := g.take()
		return []string{fmt.Sprintf("%.2f", float64(moves)/float64(p.shards))}, err
	}
}

// shardHostFails cuts off the first member, and measures until the others work on all of its shards. That is the
// worst case: the member is the planner, or the leader of Kafka's group, and Tenure has just renewed its session.
func (b *bench) shardHostFails(t *testing.T, sys system) ([]string, error) {
	p, began := b.sharding, time.Now()
	g := b.group(t, sys, setting{shards: p.shards})
	defer g.close()
	proxy := testenv.ProxyTo(t, g.server.addr)
	if err := g.join(proxy.Addr); err != nil {
		return nil, err
	}
	defer proxy.Heal() // before the member leaves
	if err := g.awaitEven(); err != nil {
		return nil, err
	}
	if err := b.fillInTurn(g, sys, p.members-1); err != nil {
		return nil, err
	}
	if b.timed && sys.ttl == b.ttl { // until the rolling restarts are over
		drain(t.Context(), time.Until(began.Add(b.settle/2+time.Duration(2*p.members)*p.step+p.settle())))
	}
	if beat := g.forget(0).beat; beat != nil {
		select {
		case <-beat:
		case <-time.After(patience):
			return nil, fmt.Errorf("no heartbeat within %v: %w", patience, context.DeadlineExceeded)
		}
	}
	proxy.Cut()
	cut := time.Now()
	err := g.awaitEven()
	_, _, lastAt := g.take()
	return []string{asSetting(sys.ttl), inSeconds(lastAt.Sub(cut).Seconds())}, err
}

func idleTitles(shards int) []string {
	rest := fmt.Sprintf(" of a member in an idle minute, with %d shards", shards)
	return []string{"requests" + rest, "traffic" + rest}
}

// shardsIdle counts the requests and bytes of a member while nothing happens.
func (b *bench) shardsIdle(shards int) func(*testing.T, system) ([]string, error) {
	return func(t *testing.T, sys system) ([]string, error) {
		g := b.group(t, sys, setting{shards: shards, counted: true})
		defer g.close()
		if err := b.fillInTurn(g, sys, b.sharding.members); err != nil {
			return nil, err
		}
		drain(t.Context(), b.settle) // for two TTLs after its start, a member checks the leases that it has listed
		w := g.server
		requests, bytes, began := w.requests(), w.total().bytes(), time.Now()
		drain(t.Context(), b.window)
		minutes := time.Since(began).Minutes() * float64(b.sharding.members)
		return []string{whole(float64(w.requests()-requests) / minutes), inKilobytes((w.total().bytes() - bytes) / minutes)}, nil
	}
}
