package bench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// sharing is the number of members that have a candidate in each election.
const sharing = 3

// sessions measures many elections on a few sessions over etcd.
type sessions struct {
	plan
	endpoints []string
}

// many compares the memory of such elections, and their hand-overs a second if each leader steps
// down at once and queues again.
func (b *bench) many(t *testing.T) *table {
	s := &sessions{b.plan, endpointsOf(b.store(t, storeenv.Etcd))}
	tab := newTable(fmt.Sprintf("%d elections. Hand-overs are counted for %v.", b.elections, b.busy),
		"election", "hand-overs a second", "memory of an election that is held", "of one that is waited for")
	for _, c := range []struct {
		name   string
		fill   func(ctx context.Context, base string, n int, held, waited *usage) error
		rotate func(context.Context, *rotation) error
	}{
		{"Tenure", s.fillTenure, s.rotateTenure},
		{"etcd's package", s.fillConcurrency, s.rotateConcurrency},
	} {
		var held, waited usage
		testenv.Check(t, c.fill(t.Context(), newName(), b.elections, &held, &waited))
		rate, err := s.rate(t.Context(), c.rotate)
		testenv.Check(t, err)
		tab.row(c.name, fmt.Sprintf("%.0f", rate), held.per(b.elections), waited.per(b.elections))
	}
	return tab
}

// rotation has candidates that step down as soon as they lead.
type rotation struct {
	count   atomic.Int64 // of terms
	loops   sync.WaitGroup
	closers []func() error
}

// rate returns the number of hand-overs per second. The candidates of start run until its context ends.
func (b *sessions) rate(ctx context.Context, start func(context.Context, *rotation) error) (_ float64, err error) {
	var r rotation
	life, stop := context.WithCancel(ctx)
	defer func() {
		stop()
		r.loops.Wait()
		err = errors.Join(err, closeAll(r.closers))
	}()
	if err := start(life, &r); err != nil {
		return 0, err
	}
	drain(ctx, b.busy) // until all are in line
	before, began := r.count.Load(), time.Now()
	drain(ctx, b.busy)
	return float64(r.count.Load()-before) / time.Since(began).Seconds(), nil
}

func (b *sessions) rotateTenure(ctx context.Context, r *rotation) error {
	stores, err := openStores(ctx, b.endpoints, "", sharing, &r.closers)
	if err != nil {
		return err
	}
	base := newName()
	for i, st := range stores {
		m, err := joinPatiently(ctx, st, tenure.Options{ID: fmt.Sprint(base, "-", i), TTL: handOverTTL})
		if err != nil {
			return err
		}
		r.closers = append(r.closers, m.Close)
		for e := range b.elections {
			r.loops.Go(func() {
				_ = m.Lead(ctx, fmt.Sprint(base, "-", e), func(context.Context, tenure.Term) error {
					r.count.Add(1)
					return nil
				}, tenure.LeadOptions{Requeue: true})
			})
		}
	}
	return nil
}

func (b *sessions) rotateConcurrency(ctx context.Context, r *rotation) error {
	clients, err := openClients(b.endpoints, sharing, &r.closers)
	if err != nil {
		return err
	}
	base := newName()
	for _, client := range clients {
		s, err := concurrency.NewSession(client, concurrency.WithTTL(int(handOverTTL/time.Second)))
		if err != nil {
			return err
		}
		r.closers = append(r.closers, s.Close)
		for e := range b.elections {
			r.loops.Go(func() {
				election := concurrency.NewElection(s, fmt.Sprint("concurrency/", base, "-", e))
				for ctx.Err() == nil {
					if election.Campaign(ctx, "") == nil {
						r.count.Add(1)
						_ = election.Resign(ctx)
					}
				}
			})
		}
	}
	return nil
}
