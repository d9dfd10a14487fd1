package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/consultest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

// storeRow has the figures of one store.
type storeRow struct {
	floor, killed       sample
	handOver, beyondTTL figures
	fits                string // empty if the server is missing
}

// stores measures the same over every store. Each store has the machine to itself for its floor,
// hand-overs and kills. Failed hosts mostly wait, so all stores have them at once.
func (b *bench) stores(t *testing.T) *table {
	rows := map[storeenv.Kind]*storeRow{}
	for _, kind := range kinds {
		rows[kind] = &storeRow{}
	}
	phase := func(name string, together bool, measure func(*testing.T, storeenv.Kind, *storeRow)) func() {
		var all []func()
		for _, kind := range kinds {
			all = append(all, func() { t.Run(name+"-"+string(kind), func(t *testing.T) { measure(t, kind, rows[kind]) }) })
		}
		return func() { runAll(together, all...) }
	}
	runAll(!b.timed,
		phase("times", !b.timed, b.timeStore),
		phase("fits", true, fits), // also starts the shared servers, which would disturb the next phase
		phase("hosts", true, b.failHosts))

	method := fmt.Sprintf("Medians of %d writes, %[1]d hand-overs, %d kills and %d failed hosts.", b.samples, b.few(), b.failOvers)
	tab := newTable(method, "store", "floor", "hand-over", "hand-over, 90th percentile", "takeover after `tenure run` is killed",
		"takeover after a host fails, beyond the TTL", "what fits")
	for _, kind := range kinds {
		if r := rows[kind]; r.fits != "" {
			floor := r.floor.String()
			if isPolled(kind) {
				floor = "depends on the next poll"
			}
			tab.row(titles[kind], floor, r.handOver, r.handOver.tail(), r.killed, r.beyondTTL, r.fits)
		}
	}
	return tab
}

// isPolled reports whether a store sends no notifications. It has no floor then, because a successor polls more often than a watcher.
func isPolled(kind storeenv.Kind) bool { return kind == storeenv.MySQL || kind == storeenv.S3 }

// pollPeriod is a multiple of the longest time between two polls, in each store that polls.
const pollPeriod = time.Second

// timeStore measures the times that other work on the machine would disturb.
func (b *bench) timeStore(t *testing.T, kind storeenv.Kind, r *storeRow) {
	s := b.store(t, kind)
	var period time.Duration
	if isPolled(kind) {
		// The terms of "tenure bench" have a fixed length, so each would end at the same point between two polls.
		period = pollPeriod
		t.Run("hand-overs", func(t *testing.T) { // its clients end here
			stores := []store.Store{open(t, s, addrOf(s)), open(t, s, addrOf(s)), open(t, s, addrOf(s))}
			enrol := func() (field, error) { return enrolOver(t.Context(), stores, len(stores), usualTTL) }
			r.handOver = polledHandOvers(t, b.samples, 1, period, enrol).figures()
		})
	} else {
		t.Run("floor", func(t *testing.T) { r.floor = seen(t, s, b.samples) }) // its clients end here, or they would get each hand-over
		r.handOver = b.handOvers(t, s, 3)
	}
	r.killed = successionsAfter(t, atRest, period, syscall.SIGKILL, b.few(), b.runLine(s))
	t.Logf("floor %v, hand-over %v, killed %v", r.floor, r.handOver, r.killed) // for a run of single stores
}

func (b *bench) failHosts(t *testing.T, kind storeenv.Kind, r *storeRow) {
	if b.timed {
		// Spread the stores over a second, or all would start their processes at the same moment.
		drain(t.Context(), time.Second*time.Duration(slices.Index(kinds, kind))/time.Duration(len(kinds)))
	}
	r.beyondTTL = b.run(t, storeenv.Shared(t, kind), 3, 0, b.failOvers, b.ttl).BeyondTTL
}

// fits asks a store for its size. The tests of regstore show how many elections and jobs the smallest size keeps.
func fits(t *testing.T, kind storeenv.Kind, r *storeRow) {
	s := storeenv.Shared(t, kind)
	r.fits = "no limit"
	if size := open(t, s, addrOf(s)).Capabilities().MaxTotal; size > 0 {
		r.fits = fmt.Sprintf("100 elections or jobs, in %d KiB", size>>10)
	}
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
		if errors.Is(err, store.ErrUnavailable) { // the write may still arrive, and spoil later samples
			t.Logf("left out: %v", err)
			break
		}
		testenv.Check(t, err)
		if at := receive(t, shown, "the watch shows the change"); at.After(began) {
			times.add(at.Sub(began))
		}
	}
	return times
}

// flockLine returns the command line of processes that compete for a new lock file.
func flockLine(t *testing.T, _ *storeenv.Store) []string {
	return []string{testenv.Program(t, "flock", "util-linux"), "-o", filepath.Join(t.TempDir(), "lock"), "sh", "-c", worker}
}

// consulLockLine returns the command line of processes that compete for a new lock in Consul.
func consulLockLine(t *testing.T, s *storeenv.Store) []string {
	binary, err := consultest.Binary()
	testenv.Check(t, err)
	return []string{binary, "lock", "-http-addr=http://" + addrOf(s), newName(), worker}
}

// commands compares "tenure run" with other commands that run a program under a lock.
func (b *bench) commands(t *testing.T) *table {
	compare := func(kind storeenv.Kind, signal string, sig syscall.Signal, name string, other func(*testing.T, *storeenv.Store) []string) job {
		return job{string(kind) + "-" + signal, func(t *testing.T) []any {
			s := b.store(t, kind)
			line := other(t, s)
			ours := successions(t, sig, b.few(), b.runLine(s))
			return []any{titles[kind], signal, name, ours, successions(t, sig, b.few(), always(line))}
		}}
	}
	method := fmt.Sprintf("Median of %d signals.", b.few())
	return newTable(method, "Tenure's store", "signal", "rival", "time of `tenure run`", "time of the rival").fill(t, !b.timed, []job{
		compare(storeenv.SQLite, "TERM", syscall.SIGTERM, "`flock -o`", flockLine),
		compare(storeenv.SQLite, "KILL", syscall.SIGKILL, "`flock -o`", flockLine),
		compare(storeenv.Consul, "TERM", syscall.SIGTERM, "`consul lock`", consulLockLine),
	})
}
