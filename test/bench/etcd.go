package bench

import (
	"errors"
	"fmt"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// etcd compares hand-overs with those of etcd's own election package.
func (b *bench) etcd(t *testing.T, s *storeenv.Store, tab *table) {
	floor := put(t, endpointsOf(s), b.samples)
	for _, n := range b.sizes(2, 100) {
		ours := b.handOvers(t, s, n)
		tab.row(titles[s.Kind], n, concurrencyTitle, ours, handOvers(t, b.samples, func() (field, error) {
			return concurrencyPackage{endpointsOf(s), usualTTL}.enrol(t.Context(), n)
		}), floor)
	}
}

// put measures the time from a call that writes a key until a watch through another server shows
// it. It uses the servers in turn, because some are nearer to etcd's leader.
func put(t *testing.T, endpoints []string, rounds int) (s sample) {
	ctx, key := t.Context(), newName()
	var closers []func() error
	defer func() { testenv.Check(t, closeAll(closers)) }()
	clients, err := openClients(endpoints, 3, &closers)
	testenv.Check(t, err)
	var watches []clientv3.WatchChan
	for i, c := range clients {
		watches = append(watches, c.Watch(ctx, fmt.Sprint(key, i), clientv3.WithCreatedNotify()))
		receive(t, watches[i], "the watch begins")
	}
	for i := range rounds {
		drain(ctx, term)
		from, to := i%len(clients), (i+1)%len(clients)
		began, replied := time.Now(), make(chan error, 1)
		go func() {
			_, err := clients[from].Put(ctx, fmt.Sprint(key, to), "x")
			replied <- err
		}()
		shown := receive(t, watches[to], "the watch shows the put")
		s.add(time.Since(began))
		testenv.Check(t, errors.Join(shown.Err(), <-replied))
	}
	return s
}
