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
		rotate func(context.Context, *atomic.Int64) error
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

// rate returns the number of hand-overs per second, once all candidates are in line.
func (b *sessions) rate(ctx context.Context, run func(context.Context, *atomic.Int64) error) (float64, error) {
	var count atomic.Int64
	life, stop := context.WithCancel(ctx)
	defer stop()
	done := make(chan error, 1)
	go func() { done <- run(life, &count) }()
	drain(ctx, b.busy) // until all are in line
	before, began := count.Load(), time.Now()
	drain(ctx, b.busy)
	n, took := count.Load()-before, time.Since(began)
	stop()
	return float64(n) / took.Seconds(), <-done
}

func (b *sessions) rotateTenure(ctx context.Context, count *atomic.Int64) (err error) {
	var closers []func() error
	var loops sync.WaitGroup
	defer func() {
		loops.Wait()
		err = errors.Join(err, closeAll(closers))
	}()
	stores, err := openStores(ctx, b.endpoints, "", sharing, &closers)
	if err != nil {
		return err
	}
	base := newName()
	for i, st := range stores {
		m, err := tenure.Join(ctx, st, tenure.Options{ID: fmt.Sprint(base, "-", i), TTL: handOverTTL})
		if err != nil {
			return err
		}
		closers = append(closers, m.Close)
		for e := range b.elections {
			loops.Go(func() {
				_ = m.Lead(ctx, fmt.Sprint(base, "-", e), func(context.Context, tenure.Term) error {
					count.Add(1)
					return nil
				}, tenure.LeadOptions{Requeue: true})
			})
		}
	}
	return nil
}

func (b *sessions) rotateConcurrency(ctx context.Context, count *atomic.Int64) (err error) {
	var closers []func() error
	var loops sync.WaitGroup
	defer func() {
		loops.Wait()
		err = errors.Join(err, closeAll(closers))
	}()
	clients, err := openClients(b.endpoints, sharing, &closers)
	if err != nil {
		return err
	}
	base := newName()
	for _, client := range clients {
		s, err := concurrency.NewSession(client, concurrency.WithTTL(int(handOverTTL/time.Second)))
		if err != nil {
			return err
		}
		closers = append(closers, s.Close)
		for e := range b.elections {
			loops.Go(func() {
				election := concurrency.NewElection(s, fmt.Sprint("concurrency/", base, "-", e))
				for ctx.Err() == nil {
					if election.Campaign(ctx, "") == nil {
						count.Add(1)
						_ = election.Resign(ctx)
					}
				}
			})
		}
	}
	return nil
}
