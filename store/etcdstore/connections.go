package etcdstore

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
)

// connections carries the requests of a store. gRPC keeps a silent connection for 20 s, and cannot leave one without ending its
// requests. So after retire a new client takes the later requests.
//
// The first client stays open, because the login and the checks of the servers use it. Any other is closed when it is retired and
// its last request has ended.
type connections struct {
	first *clientv3.Client
	dial  func() (*clientv3.Client, error) // nil: the client is the program's, and stays in use

	fallbacks atomic.Int32   // see retire
	probing   sync.WaitGroup // one goroutine for each fallback

	mu      sync.Mutex
	current *clientv3.Client
	asked   time.Time                // when the first renewal since the last answered one began; zero: none has
	users   map[*clientv3.Client]int // of each open client: its requests, and 1 if it is current; nil after close
}

func newConnections(client *clientv3.Client) *connections {
	return &connections{first: client, current: client, users: map[*clientv3.Client]int{client: 1}}
}

// The methods for the requests make a generated client each time, because those of etcd 3.5 take only a *grpc.ClientConn.

func (c *connections) txn(ctx context.Context, req *pb.TxnRequest, opts ...grpc.CallOption) (*pb.TxnResponse, error) {
	client := c.choose(ctx)
	defer c.release(client)
	return pb.NewKVClient(client.ActiveConnection()).Txn(ctx, req, opts...)
}

func (c *connections) grant(ctx context.Context, req *pb.LeaseGrantRequest, opts ...grpc.CallOption) (*pb.LeaseGrantResponse, error) {
	client := c.choose(ctx)
	defer c.release(client)
	return pb.NewLeaseClient(client.ActiveConnection()).LeaseGrant(ctx, req, opts...)
}

func (c *connections) revoke(ctx context.Context, req *pb.LeaseRevokeRequest, opts ...grpc.CallOption) (*pb.LeaseRevokeResponse, error) {
	client := c.choose(ctx)
	defer c.release(client)
	return pb.NewLeaseClient(client.ActiveConnection()).LeaseRevoke(ctx, req, opts...)
}

func (c *connections) timeToLive(ctx context.Context, req *pb.LeaseTimeToLiveRequest, opts ...grpc.CallOption) (*pb.LeaseTimeToLiveResponse, error) {
	client := c.choose(ctx)
	defer c.release(client)
	return pb.NewLeaseClient(client.ActiveConnection()).LeaseTimeToLive(ctx, req, opts...)
}

func (c *connections) keepAlive(ctx context.Context, opts ...grpc.CallOption) (pb.Lease_LeaseKeepAliveClient, error) {
	return pb.NewLeaseClient(c.forStream(ctx)).LeaseKeepAlive(ctx, opts...)
}

// forStream returns a connection that stays open until ctx ends. The store cancels the context of each stream at its end.
func (c *connections) forStream(ctx context.Context) *grpc.ClientConn {
	client := c.choose(ctx)
	context.AfterFunc(ctx, func() { c.release(client) })
	return client.ActiveConnection()
}

func (c *connections) use() *clientv3.Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.users != nil {
		c.users[c.current]++
	}
	return c.current
}

func (c *connections) release(client *clientv3.Client) {
	c.mu.Lock()
	last := c.users[client] == 1
	if last {
		delete(c.users, client)
	} else if c.users != nil {
		c.users[client]--
	}
	c.mu.Unlock()
	if last {
		c.closeUnlessFirst(client)
	}
}

// redialAfter is how long renewals wait for a connection before the next one dials anew.
const redialAfter = 500 * time.Millisecond

// beginRenewal dials anew if earlier renewals still wait for a connection. An attempt that gets no answer and the pause after it take
// over 4 s, which a leader may not have at the end of an outage. Other requests leave the dialing to gRPC.
func (c *connections) beginRenewal() {
	c.replaceIf(func(current *clientv3.Client) bool {
		down := !connected(current)
		c.mu.Lock()
		defer c.mu.Unlock()
		stuck := down && !c.asked.IsZero() && time.Since(c.asked) >= redialAfter
		if stuck || c.asked.IsZero() {
			c.asked = time.Now()
		}
		return stuck
	})
}

// renewed notes the answer to a renewal. So a handshake that takes longer than a heartbeat is not begun again for ever.
func (c *connections) renewed() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.asked = time.Time{}
}

func connected(client *clientv3.Client) bool {
	return client.ActiveConnection().GetState() == connectivity.Ready
}

// replaceIf makes a new client the current one, and reports whether it has.
func (c *connections) replaceIf(unfit func(current *clientv3.Client) bool) bool {
	old := c.use()
	defer c.release(old)
	if c.dial == nil || !unfit(old) {
		return false
	}
	next, err := c.dial()
	if err != nil {
		return false // the old client is still there
	}
	c.mu.Lock()
	needless := c.users == nil || c.current != old
	if !needless {
		c.users[old]--
		c.current, c.users[next] = next, 1
	}
	c.mu.Unlock()
	if needless {
		c.closeUnlessFirst(next)
	}
	return !needless
}

// close closes all clients but the first.
func (c *connections) close() {
	c.mu.Lock()
	open := c.users
	c.users = nil
	c.mu.Unlock()
	for client := range open {
		c.closeUnlessFirst(client)
	}
	c.probing.Wait()
}

func (c *connections) closeUnlessFirst(client *clientv3.Client) {
	if client != c.first {
		_ = client.Close() // no request waits for it
	}
}
