package bench

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
)

// committing is the plan for the table of commits.
type committing struct {
	shards         []int
	trips          []time.Duration
	warmUp, length time.Duration // at each distance
}

const (
	checkpointPause = time.Second            // the mean pause of a shard between two commits
	renewalPause    = 250 * time.Millisecond // the pause between two timed renewals
)

// commits measures one member whose shards write checkpoints to a distant store.
func (b *bench) commits(t *testing.T) *table {
	plan, columns := b.committing, []string{"shards", "round trip"}
	cells := make([][]any, len(plan.shards)*len(plan.trips))
	for _, kind := range []storeenv.Kind{storeenv.Postgres, storeenv.Etcd, storeenv.RedisFull} {
		t.Run(string(kind), func(t *testing.T) {
			var s *storeenv.Store
			if kind == storeenv.Etcd {
				s = storeenv.Own(t, kind) // a link leads to one server
			} else {
				s = b.store(t, kind)
			}
			columns = append(columns, titles[kind]+": commits a second", "renewal")
			for i, count := range plan.shards {
				t.Run(fmt.Sprint(count), func(t *testing.T) {
					c := startCheckpoints(t, s, count)
					for j, trip := range plan.trips {
						row := &cells[i*len(plan.trips)+j]
						*row = append(*row, c.measure(t, trip, plan)...)
					}
				})
			}
		})
	}
	tab := newTable(fmt.Sprintf("Acknowledged commits in %v, and the median of the renewals in that time, after %v at the same distance.",
		plan.length, plan.warmUp), columns...)
	for n, row := range cells {
		tab.row(append([]any{plan.shards[n/len(plan.trips)], fmt.Sprint(plan.trips[n%len(plan.trips)].Milliseconds(), " ms")}, row...)...)
	}
	return tab
}

// checkpoints is a member whose shards commit until the end of the test.
type checkpoints struct {
	link                       *longLink
	store                      store.Store
	held, acknowledged, failed atomic.Int64
}

// startCheckpoints returns when the member holds all shards.
func startCheckpoints(t *testing.T, s *storeenv.Store, count int) *checkpoints {
	c := &checkpoints{link: newLongLink(t, addrOf(s))}
	c.link.distance.Store(0)
	c.store = open(t, s, c.link.addr)
	m, err := tenure.Join(t.Context(), c.store, tenure.Options{})
	testenv.Check(t, err)
	t.Cleanup(func() { _ = m.Close() }) // the lease may have expired
	background(t, func() {
		if err := shard.Run(t.Context(), m, newName(), shard.Options{Count: count}, c.commit); t.Context().Err() == nil {
			t.Errorf("the shards have ended: %v", err)
		}
	})
	t.Cleanup(func() { c.link.distance.Store(0) })
	testenv.Eventually(t, "the member holds all shards", func() bool { return c.held.Load() == int64(count) })
	return c
}

func (c *checkpoints) commit(ctx context.Context, term *shard.Term) error {
	c.held.Add(1)
	defer c.held.Add(-1)
	for {
		drain(ctx, rand.N(2*checkpointPause))
		if ctx.Err() != nil {
			return nil
		}
		res, err := tenure.Commit(ctx, term, store.Tx{Then: []store.Op{store.Put("position/"+term.Name(), []byte("x"), store.NoLease)}})
		if err == nil && res.Committed {
			c.acknowledged.Add(1)
		} else {
			c.failed.Add(1)
		}
	}
}

// measure moves the store to a distance, and returns two cells: the commits a second, and the time of a renewal. The member's own
// renewals are too few for a median, so measure renews another lease over the same connections.
func (c *checkpoints) measure(t *testing.T, trip time.Duration, plan committing) []any {
	lease, err := c.store.Grant(t.Context(), 10*time.Minute)
	testenv.Check(t, err)
	c.link.distance.Store(int64(trip))
	drain(t.Context(), plan.warmUp)
	c.acknowledged.Store(0)
	c.failed.Store(0)
	window, cancel := context.WithTimeout(t.Context(), plan.length)
	defer cancel()
	var renewals sample
	var renewing sync.WaitGroup
	renewing.Go(func() {
		for ; window.Err() == nil; drain(window, renewalPause) {
			began := time.Now()
			if _, err := c.store.Renew(t.Context(), lease.ID); err == nil {
				renewals.add(time.Since(began))
			}
		}
	})
	<-window.Done()
	rate, failed := whole(float64(c.acknowledged.Load())/plan.length.Seconds()), c.failed.Load()
	renewing.Wait()
	if failed > 0 {
		rate += fmt.Sprintf(" (%d failed)", failed)
	}
	return []any{rate, renewals}
}
