package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/bsm/redislock"
	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/redisstore"
)

const redisPart = "redis"

// lockRetry is the time between two attempts in redislock's own examples.
const lockRetry = 100 * time.Millisecond

// redis measures hand-overs over one Redis server that writes each change to its disk.
func (b *bench) redis(ctx context.Context) error {
	return b.besideFloor(ctx, "Redis", 10, b.redisOf) // a store over registers suits some dozens of members
}

func (b *bench) redisOf(ctx context.Context, n int) (_ []*sample, err error) {
	srv, err := redistest.Start(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, srv.Close()) }()
	floor := &sample{what: "floor: a value set and published, to its subscriber"}
	if err := published(ctx, srv.Addr(), b.plan.handOvers, floor); err != nil {
		return nil, err
	}
	ours := func(ctx context.Context) (store.Store, error) {
		return redisstore.Open(ctx, "redis://"+srv.Addr(), redisstore.Options{})
	}
	samples := []*sample{floor}
	for _, c := range []struct {
		what   string
		rounds int
		enrol  func() (field, error)
	}{
		{"Tenure", b.plan.handOvers, func() (field, error) { return enrolOver(ctx, ours, n) }},
		{"redislock, a try every " + lockRetry.String(), max(b.plan.handOvers/2, 2), func() (field, error) { return enrolLock(ctx, srv.Addr(), n) }},
	} {
		s := &sample{what: c.what}
		samples = append(samples, s)
		f, err := c.enrol()
		if err == nil {
			err = errors.Join(handOver(ctx, f, c.rounds, s), f.close())
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", c.what, err)
		}
	}
	return samples, nil
}

// published measures the time from a call that sets a value and publishes it until another client receives it.
func published(ctx context.Context, addr string, rounds int, s *sample) (err error) {
	writer, reader := redis.NewClient(&redis.Options{Addr: addr}), redis.NewClient(&redis.Options{Addr: addr})
	defer func() { err = errors.Join(err, writer.Close(), reader.Close()) }()
	news := reader.Subscribe(ctx, "floor")
	defer func() { _ = news.Close() }() // the connection ends with its client
	if _, err := news.Receive(ctx); err != nil {
		return err
	}
	for i := range rounds {
		drain(ctx, term)
		began := time.Now()
		sent := make(chan error, 1)
		go func() {
			_, err := writer.TxPipelined(ctx, func(p redis.Pipeliner) error {
				p.Set(ctx, "floor", i, 0)
				p.Publish(ctx, "floor", i)
				return nil
			})
			sent <- err
		}()
		if _, err := news.ReceiveMessage(ctx); err != nil {
			return err
		}
		s.add(time.Since(began))
		if err := <-sent; err != nil {
			return err
		}
	}
	return nil
}

// enrolLock makes candidates that wait for a lock of redislock.
func enrolLock(ctx context.Context, addr string, n int) (field, error) {
	f, life := newLoops(n)
	for i := range n {
		client := redis.NewClient(&redis.Options{Addr: addr})
		f.closers = append(f.closers, client.Close)
		f.running.Go(func() { f.fail(life, f.waitForLock(life, redislock.New(client), i)) })
	}
	if _, err := f.next(ctx); err != nil {
		return nil, errors.Join(err, f.close())
	}
	return f, nil
}

func (f *loops) waitForLock(life context.Context, locks *redislock.Client, who int) error {
	for {
		lock, err := locks.Obtain(life, "nightly", time.Minute, &redislock.Options{RetryStrategy: redislock.LinearBackoff(lockRetry)})
		if errors.Is(err, redislock.ErrNotObtained) {
			continue
		}
		if err != nil {
			return err
		}
		ended, err := f.hold(life, who)
		if err != nil {
			return err
		}
		drain(life, work)
		ended <- time.Now()
		if err := lock.Release(life); err != nil {
			return err
		}
		drain(life, lockRetry) // so that another one gets it
	}
}
