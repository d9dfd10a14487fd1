package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/test/ported/internal/fleet"
)

func TestMain(m *testing.M) {
	fleet.Main(m, func() {
		now = func() time.Time { return time.Unix(0, 0) } // so that timestamps do not rise by themselves
		main()
	})
}

// Clients send requests all the time while one leader after another is killed.
func TestTimestampsRiseAlthoughLeadersAreKilled(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	etcd := etcdtest.New(t, etcdtest.Options{})
	addresses, processes := testenv.Addresses(t, 3), map[string]*fleet.Process{}
	for _, address := range addresses {
		processes[address] = fleet.Start(t, "-etcd", etcd.Endpoints()[0], "-listen", address, "-ttl", "3s")
	}

	given := account{seen: map[int64]bool{}}
	leaders := make(chan string) // the leader that has given each answer
	var clients sync.WaitGroup
	defer clients.Wait()
	defer cancel()
	for range 4 {
		clients.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				floor := given.highest()
				answer, leader, err := fleet.Get(ctx, "http://"+addresses[i%len(addresses)])
				if err != nil {
					time.Sleep(10 * time.Millisecond) // a client that was refused waits before its next request
					continue
				}
				if err := given.add(answer, floor); err != nil {
					t.Errorf("%s: %v", leader, err)
				}
				select {
				case leaders <- leader:
				case <-ctx.Done():
				}
			}
		})
	}
	for len(processes) > 0 {
		for answers := 0; answers < 100; {
			select {
			case leader := <-leaders:
				if processes[leader] == nil {
					continue // it answered before it was killed
				}
				if answers++; answers == 100 {
					processes[leader].Kill()
					delete(processes, leader)
				}
			case <-ctx.Done():
				t.Fatalf("nobody hands out timestamps, although %d processes live", len(processes))
			}
		}
	}
}

// account has all timestamps that were handed out.
type account struct {
	mu   sync.Mutex
	last int64 // the highest
	seen map[int64]bool
}

func (a *account) highest() int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.last
}

// add takes a timestamp. floor was the highest one when the client sent its request.
func (a *account) add(answer string, floor int64) error {
	timestamp, err := strconv.ParseInt(strings.TrimSpace(answer), 10, 64)
	if err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.seen[timestamp] || timestamp <= floor {
		return fmt.Errorf("handed out %d after %d; it was handed out before: %v", timestamp, floor, a.seen[timestamp])
	}
	a.seen[timestamp], a.last = true, max(a.last, timestamp)
	return nil
}
