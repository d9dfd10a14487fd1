package bench

import (
	"bytes"
	"context"
	"io"
	"iter"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// counting is a store that counts its requests.
type counting struct {
	store.Store
	requests *atomic.Int64
}

// Path implements what store.Path needs from a store that wraps another one.
func (s counting) Path(key string) string { return store.Path(s.Store, key) }

func (s counting) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	s.requests.Add(1)
	return s.Store.Commit(ctx, tx)
}

func (s counting) List(ctx context.Context, q store.Query) (store.Listing, error) {
	s.requests.Add(1)
	return s.Store.List(ctx, q)
}

func (s counting) Grant(ctx context.Context, ttl time.Duration) (store.Lease, error) {
	s.requests.Add(1)
	return s.Store.Grant(ctx, ttl)
}

func (s counting) Renew(ctx context.Context, id store.LeaseID) (time.Duration, error) {
	s.requests.Add(1)
	return s.Store.Renew(ctx, id)
}

func (s counting) Revoke(ctx context.Context, id store.LeaseID) error {
	s.requests.Add(1)
	return s.Store.Revoke(ctx, id)
}

func (s counting) Watch(ctx context.Context, prefix string, after store.Revision) iter.Seq2[store.Changes, error] {
	s.requests.Add(1)
	return s.Store.Watch(ctx, prefix, after)
}

// weighing also counts the bytes of the keys and values in commits.
type weighing struct {
	counting
	bytes *atomic.Int64
}

func (s weighing) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	for _, op := range tx.Then {
		if len(op.Value) > 0 {
			s.bytes.Add(int64(len(op.Key) + len(op.Value)))
		}
	}
	return s.counting.Commit(ctx, tx)
}

// flow counts what is written to it.
type flow struct {
	writes, bytes atomic.Int64
	connections   atomic.Int64 // that are open
	gets, puts    atomic.Int64 // requests of plain HTTP
	messages      atomic.Int64 // that clients send with plain gRPC
}

func (f *flow) Write(b []byte) (int, error) {
	switch {
	case bytes.HasPrefix(b, []byte("GET /")), bytes.HasPrefix(b, []byte("HEAD /")):
		f.gets.Add(1)
	case bytes.HasPrefix(b, []byte("PUT /")):
		f.puts.Add(1)
	}
	f.writes.Add(1)
	f.bytes.Add(int64(len(b)))
	return len(b), nil
}

// carry copies and counts one direction of a connection, until it ends.
func (f *flow) carry(to io.Writer, from io.Reader) {
	f.connections.Add(1)
	defer f.connections.Add(-1)
	_, _ = io.Copy(io.MultiWriter(to, f, &grpcCounter{messages: &f.messages}), from) // the client reports a broken connection
}

// metered returns an address that leads to a server, and counts what its clients send and receive.
func metered(t *testing.T, addr string, sent, received *flow) string {
	ctx, cancel := context.WithCancel(context.Background()) // clients still say goodbye when the test's has ended
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	var running sync.WaitGroup
	t.Cleanup(func() { cancel(); running.Wait() })
	testenv.Check(t, err)
	context.AfterFunc(ctx, func() { _ = l.Close() })
	running.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			server, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
			if err != nil {
				_ = client.Close() // the client reports it
				continue
			}
			hangUp := func() { _, _ = client.Close(), server.Close() }
			context.AfterFunc(ctx, hangUp)
			running.Go(func() { defer hangUp(); sent.carry(server, client) })
			running.Go(func() { defer hangUp(); received.carry(client, server) })
		}
	})
	return l.Addr().String()
}
