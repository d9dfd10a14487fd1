package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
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
func (b *bench) redis(t *testing.T, s *storeenv.Store, tab *table) {
	for _, n := range b.sizes(2, 10) {
		floor, ours := streamed(t, addrOf(s), b.samples, n), b.handOvers(t, s, n)
		lock := polledHandOvers(t, b.samples, 2, lockRetry, func() (field, error) { return enrolLock(t.Context(), addrOf(s), n) })
		tab.row(titles[s.Kind], n, fmt.Sprintf("redislock every %d ms", lockRetry.Milliseconds()), ours, lock, floor)
	}
}

// streamed measures the time from a call of XADD until the blocking XREAD of another client returns.
// Of several such readers, the one in the middle counts.
func streamed(t *testing.T, addr string, rounds, readers int) (s sample) {
	ctx, key := t.Context(), newName()
	client := redis.NewClient(&redis.Options{Addr: addr, ReadTimeout: patience, PoolSize: readers + 1}) // one connection for each call
	defer func() { testenv.Check(t, client.Close()) }()
	for i := range rounds {
		at, errs := make([]time.Time, readers), make([]error, readers)
		var reading sync.WaitGroup
		for r := range readers {
			reading.Go(func() {
				errs[r] = client.XRead(ctx, &redis.XReadArgs{Streams: []string{key, fmt.Sprint(i, "-0")}, Block: patience}).Err()
				at[r] = time.Now()
			})
		}
		drain(ctx, 50*time.Millisecond) // until all block
		began := time.Now()
		err := client.XAdd(ctx, &redis.XAddArgs{Stream: key, ID: fmt.Sprint(i+1, "-0"), Values: []any{"n", i}}).Err()
		reading.Wait()
		testenv.Check(t, errors.Join(err, errors.Join(errs...)))
		slices.SortFunc(at, time.Time.Compare)
		s.add(at[(readers-1)/2].Sub(began))
	}
	return s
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
	drain(life, phase(lockRetry))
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
