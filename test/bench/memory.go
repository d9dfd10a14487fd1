package bench

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"time"

	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store/etcdstore"
)

// usage is the increase in what a process uses.
type usage struct{ goroutines, bytes float64 }

func measure() usage {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return usage{float64(runtime.NumGoroutine()), float64(m.HeapAlloc + m.StackInuse)}
}

func (u *usage) since(before usage) {
	now := measure()
	u.goroutines, u.bytes = now.goroutines-before.goroutines, now.bytes-before.bytes
}

func (u *usage) per(n int) string {
	return fmt.Sprintf("%.1f kB, %.1f goroutines", u.bytes/1e3/float64(n), u.goroutines/float64(n))
}

// enrolAtOnce is how many campaigns begin at the same time.
const enrolAtOnce = 64

// each calls f for the numbers below n, up to enrolAtOnce at a time.
func each(n int, f func(i int) error) error {
	next := make(chan int)
	errs := make(chan error, enrolAtOnce)
	for range enrolAtOnce {
		go func() {
			var err error
			for i := range next {
				if e := f(i); err == nil {
					err = e
				}
			}
			errs <- err
		}()
	}
	for i := range n {
		next <- i
	}
	close(next)
	var all []error
	for range enrolAtOnce {
		all = append(all, <-errs)
	}
	return errors.Join(all...)
}

func (b *sessions) fillTenure(ctx context.Context, base string, n int, held, waited *usage) (err error) {
	var closers []func() error
	life, stop := context.WithCancel(ctx)
	var waiting sync.WaitGroup
	defer func() {
		stop()
		waiting.Wait()
		err = errors.Join(err, closeAll(closers))
	}()
	stores, err := openStores(ctx, b.endpoints, "", 2, &closers)
	if err != nil {
		return err
	}
	var members []*tenure.Member
	for i, st := range stores {
		m, err := joinPatiently(ctx, st, tenure.Options{ID: fmt.Sprint(base, "-", i), TTL: handOverTTL})
		if err != nil {
			return err
		}
		closers = append(closers, m.Close)
		members = append(members, m)
	}
	name := func(i int) string { return fmt.Sprint(base, "-", i) }
	before := measure()
	terms := make([]*tenure.Leadership, n)
	err = each(n, func(i int) (err error) {
		terms[i], err = members[0].Campaign(ctx, name(i), tenure.CampaignOptions{})
		return err
	})
	if err != nil {
		return err
	}
	held.since(before)
	before = measure()
	for i := range n {
		waiting.Go(func() { _, _ = members[1].Campaign(life, name(i), tenure.CampaignOptions{}) })
	}
	if err := awaitKeys(ctx, b.endpoints, etcdstore.DefaultPrefix+"candidates/"+base+"-", 2*n); err != nil {
		return err
	}
	drain(ctx, time.Second)
	waited.since(before)
	runtime.KeepAlive(terms)
	return nil
}

func (b *sessions) fillConcurrency(ctx context.Context, base string, n int, held, waited *usage) (err error) {
	var closers []func() error
	life, stop := context.WithCancel(ctx)
	var waiting sync.WaitGroup
	defer func() {
		stop()
		waiting.Wait()
		err = errors.Join(err, closeAll(closers))
	}()
	clients, err := openClients(b.endpoints, 2, &closers)
	if err != nil {
		return err
	}
	var sessions []*concurrency.Session
	for _, c := range clients {
		s, err := concurrency.NewSession(c, concurrency.WithTTL(int(handOverTTL/time.Second)))
		if err != nil {
			return err
		}
		closers = append(closers, s.Close)
		sessions = append(sessions, s)
	}
	prefix := "concurrency/" + base + "/"
	name := func(i int) string { return fmt.Sprint(prefix, i) }
	before := measure()
	terms := make([]*concurrency.Election, n)
	err = each(n, func(i int) error {
		terms[i] = concurrency.NewElection(sessions[0], name(i))
		return terms[i].Campaign(ctx, "")
	})
	if err != nil {
		return err
	}
	held.since(before)
	before = measure()
	for i := range n {
		waiting.Go(func() { _ = concurrency.NewElection(sessions[1], name(i)).Campaign(life, "") })
	}
	if err := awaitKeys(ctx, b.endpoints, prefix, 2*n); err != nil {
		return err
	}
	drain(ctx, time.Second)
	waited.since(before)
	runtime.KeepAlive(terms)
	return nil
}
