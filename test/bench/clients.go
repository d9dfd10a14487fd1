package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
)

func newClient(endpoints []string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{
		Endpoints: endpoints, DialTimeout: 5 * time.Second, Logger: zap.NewNop(),
	})
}

// openClients opens the clients that n candidates share.
func openClients(endpoints []string, n int, closers *[]func() error) ([]*clientv3.Client, error) {
	var clients []*clientv3.Client
	for i := range connections(n) {
		c, err := newClient(pinned(endpoints, i))
		if err != nil {
			return nil, err
		}
		*closers = append(*closers, c.Close)
		clients = append(clients, c)
	}
	return clients, nil
}

// joinPatiently retries while the store is unavailable, as a program does. On a busy machine the first request can time out.
func joinPatiently(ctx context.Context, st store.Store, opts tenure.Options) (m *tenure.Member, err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	err = store.Await(ctx, func(ctx context.Context) (err error) {
		m, err = tenure.Join(ctx, st, opts)
		return err
	}, nil)
	return m, err
}

// connections returns how many connections n candidates share. Up to ten candidates have one each.
func connections(n int) int { return min(n, 10) }

// pinned returns one endpoint for each connection, in turn.
func pinned(endpoints []string, i int) []string {
	return endpoints[i%len(endpoints) : i%len(endpoints)+1]
}

// awaitKeys waits until there are enough keys under a prefix. It uses its own client, whose
// requests are not counted.
func awaitKeys(ctx context.Context, endpoints []string, prefix string, want int) (err error) {
	client, err := newClient(endpoints)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, client.Close()) }()
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		res, err := client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
		if err != nil {
			return err
		}
		n := int(res.Count)
		if n >= want {
			return nil
		}
		select {
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("%d of %d candidates are in line: %w", n, want, ctx.Err())
		}
	}
}
