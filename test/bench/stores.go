package bench

import (
	"context"
	"fmt"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/consultest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

// stores measures the same over every store.
func (b *bench) stores(t *testing.T) *table {
	ttl := b.ttl // long enough for a busy machine
	if b.timed {
		ttl = 0 // the shortest, because the time beyond the TTL counts
	}
	var jobs []job
	for _, kind := range storeenv.Kinds {
		jobs = append(jobs, job{string(kind), func(t *testing.T) []any {
			s := b.store(t, kind)
			floor := seen(t, s, b.samples)
			found := b.run(t, s, 3, b.samples, b.failOvers, ttl)
			killed := successions(t, syscall.SIGKILL, b.few(), b.runLine(s))
			return []any{titles[kind], floor, found.HandOver, killed, fmt.Sprintf("TTL + %.0f ms", 1000*found.BeyondTTL.P50)}
		}})
	}
	method := fmt.Sprintf("%s changes and hand-overs, and of %d kills. Median of %d failed hosts.", spread(b.samples), b.few(), b.failOvers)
	return newTable(method, "store", "floor", "hand-over", "`tenure run` is killed", "its host fails").fill(t, !b.timed, jobs)
}

// seen measures the time from a call that writes a key until a watch of another client shows it.
func seen(t *testing.T, s *storeenv.Store, rounds int) (times sample) {
	writer, reader := open(t, s, addrOf(s)), open(t, s, addrOf(s))
	shown := make(chan time.Time, rounds+1)
	ctx, cancel := context.WithCancel(t.Context())
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel()
	watching.Go(func() {
		for batch, err := range store.Follow(ctx, reader, "floor", nil) {
			if err == nil && (len(batch.Events) > 0 || batch.Listed) {
				select {
				case shown <- time.Now():
				case <-ctx.Done():
				}
			}
		}
	})
	receive(t, shown, "the watch begins")
	for i := range rounds {
		drain(ctx, 50*time.Millisecond) // until the store is idle
		began := time.Now()
		_, err := writer.Commit(ctx, store.Tx{Then: []store.Op{store.Put("floor", fmt.Append(nil, i), store.NoLease)}})
		testenv.Check(t, err)
		times.add(receive(t, shown, "the watch shows the change").Sub(began))
	}
	return times
}

// commands compares "tenure run" with other commands that run a program under a lock.
func (b *bench) commands(t *testing.T) *table {
	compare := func(kind storeenv.Kind, signal string, sig syscall.Signal, name string, other func(*testing.T, *storeenv.Store) []string) job {
		return job{string(kind) + "-" + signal, func(t *testing.T) []any {
			s := b.store(t, kind)
			line := other(t, s)
			ours := successions(t, sig, b.few(), b.runLine(s))
			return []any{titles[kind], signal, ours, name, successions(t, sig, b.few(), func() []string { return line })}
		}}
	}
	flock := func(t *testing.T, _ *storeenv.Store) []string {
		return []string{testenv.Program(t, "flock", "util-linux"), "-o", filepath.Join(t.TempDir(), "lock"), "sh", "-c", worker}
	}
	consulLock := func(t *testing.T, s *storeenv.Store) []string {
		binary, err := consultest.Binary()
		testenv.Check(t, err)
		return []string{binary, "lock", "-http-addr=http://" + addrOf(s), newName(), worker}
	}
	return newTable(spread(b.few())+".", "store", "signal", "`tenure run`", "other command", "its time").fill(t, !b.timed, []job{
		compare(storeenv.SQLite, "KILL", syscall.SIGKILL, "`flock -o`", flock),
		compare(storeenv.SQLite, "TERM", syscall.SIGTERM, "`flock -o`", flock),
		compare(storeenv.Consul, "TERM", syscall.SIGTERM, "`consul lock`", consulLock),
	})
}
