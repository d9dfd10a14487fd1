package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/store"
)

// The test cuts a leader's connection again and again, as a pulled cable would, each time at another
// moment between two renewals. When the next member leads, the old leader must not hold its term
// any more. Once Held was false, it is never true again.

const cutOffTTL = 5 * time.Second

func TestALeaderThatIsCutOffHoldsNothingWhenTheNextLeads(t *testing.T) {
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{Members: 3})
	const honest, lying = "honest", "lying"
	stores := map[string]struct {
		trials int
		wrap   func(store.Store) store.Store
	}{
		honest: {32, func(st store.Store) store.Store { return st }},
		lying:  {8, func(st store.Store) store.Store { return brief{st} }}, // two lead at once
	}
	ctx, cancel := context.WithTimeout(t.Context(), 8*patience)
	defer cancel()
	var mu sync.Mutex
	overlaps := map[string]int{}
	var errs error
	var all sync.WaitGroup
	for name, over := range stores {
		for i := range over.trials {
			all.Go(func() {
				phase := cutOffTTL / 3 * time.Duration(i) / time.Duration(over.trials)
				held, err := cutOffLeader(ctx, c, fmt.Sprint(name, i), phase, over.wrap)
				mu.Lock()
				defer mu.Unlock()
				errs = errors.Join(errs, err)
				if held {
					overlaps[name]++
				}
			})
		}
	}
	all.Wait()
	if errs != nil {
		t.Fatal(errs)
	}
	if n := overlaps[honest]; n > 0 {
		t.Errorf("two led at once in %d of %d trials", n, stores[honest].trials)
	}
	if overlaps[lying] == 0 {
		t.Error("the trials do not notice two leaders")
	}
}

// member joins over its own connection to one endpoint.
func member(ctx context.Context, id, endpoint string, wrap func(store.Store) store.Store) (m *tenure.Member, end func() error, err error) {
	var st *Store
	err = persist(ctx, func() (err error) {
		st, err = Open(ctx, Config{Endpoints: []string{endpoint}, Prefix: "cut-off"})
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	err = persist(ctx, func() (err error) {
		m, err = tenure.Join(ctx, wrap(st), tenure.Options{ID: id, TTL: cutOffTTL})
		return err
	})
	if err != nil {
		return nil, nil, errors.Join(err, st.Close())
	}
	return m, func() error { return errors.Join(m.Close(), st.Close()) }, nil
}

// cutOffLeader cuts off one leader, in an election of its own, and returns whether it still held its
// term when the next one led. phase varies the time since its last renewal.
func cutOffLeader(ctx context.Context, c *etcdtest.Cluster, name string, phase time.Duration,
	wrap func(store.Store) store.Store,
) (held bool, err error) {
	cable, err := testenv.NewProxy(c.Endpoints()[0])
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, cable.Close()) }()
	a, endA, err := member(ctx, name+"-a", cable.Endpoint, wrap)
	if err != nil {
		return false, err
	}
	defer func() { _ = endA() }() // it cannot reach etcd
	b, endB, err := member(ctx, name+"-b", c.Endpoints()[1], wrap)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, endB()) }()
	l, err := a.Campaign(ctx, name, tenure.CampaignOptions{})
	if err != nil {
		return false, err
	}
	type win struct {
		held bool
		err  error
	}
	won := make(chan win, 1)
	go func() {
		_, err := b.Campaign(ctx, name, tenure.CampaignOptions{})
		won <- win{l.Held(), err}
	}()
	time.Sleep(cutOffTTL/3 + phase) // the last renewal was at most that long ago
	cable.Cut()
	w := <-won
	return w.held, w.err
}
