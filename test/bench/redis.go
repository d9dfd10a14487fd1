package bench

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/bsm/redislock"
	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// lockRetry is the time between two attempts in redislock's own examples.
const lockRetry = 100 * time.Millisecond

// redis compares hand-overs with those of redislock.
func (b *bench) redis(t *testing.T) *table {
	ctx, s := t.Context(), b.store(t, storeenv.Redis)
	tab := newTable(fmt.Sprintf("%s, and of %d for redislock.", spread(b.samples), b.few()),
		"candidates", "floor", "Tenure", "times the floor", "redislock, which tries every 100 ms")
	var floor sample
	testenv.Check(t, published(ctx, addrOf(s), b.samples, &floor))
	for _, n := range b.sizes(2, 10) { // the store suits some dozens of members
		ours := b.handOvers(t, s, n)
		tab.row(n, floor, ours, ours.times(floor), handOvers(t, b.few(), func() (field, error) { return enrolLock(ctx, addrOf(s), n) }))
	}
	return tab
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
	key := newName() // the last leader keeps its lock
	for i := range n {
		client := redis.NewClient(&redis.Options{Addr: addr})
		f.closers = append(f.closers, client.Close)
		f.running.Go(func() { f.fail(life, f.waitForLock(life, redislock.New(client), key, i)) })
	}
	if _, err := f.next(ctx); err != nil {
		return nil, errors.Join(err, f.close())
	}
	return f, nil
}

func (f *loops) waitForLock(life context.Context, locks *redislock.Client, key string, who int) error {
	for {
		lock, err := locks.Obtain(life, key, time.Minute, &redislock.Options{RetryStrategy: redislock.LinearBackoff(lockRetry)})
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
