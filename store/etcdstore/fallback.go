package etcdstore

import (
	"context"
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/connectivity"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
)

// Replacing a hung client can make things worse: the server may have stalled only briefly, while new connections fail because DNS is down
// or the server is at its connection limit. So the replaced client is kept as a fallback until one of these happens:
//
//	the current client connects            the fallback is released
//	the fallback loses its connections     it is released
//	the fallback answers a probe           it becomes the current client again
//	the fallback answers a slow request    the same; the link is slow, and a probe would cost another round trip
//
// The first probe is delayed to give the new client a head start, because a healthy server may answer the probe while another one still
// hangs. While there is a fallback, a request waits until a client is connected before it commits to that client. No request is sent twice.

// fallbackPoll is how often a request that is waiting for a connection checks whether another client has one.
const fallbackPoll = 50 * time.Millisecond

// retire switches later requests to a new client, and keeps the old one as a fallback. It does nothing if the current client is
// disconnected, because gRPC is then already reconnecting. storeCtx must be canceled before c.close is called, which waits for the probes.
func (c *connections) retire(storeCtx context.Context) {
	old := c.use()
	if !c.replaceIf(connected) {
		c.release(old)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.users == nil {
		return // c.close has already dealt with the old client
	}
	c.fallbacks.Add(1)
	c.probing.Go(func() {
		defer c.fallbacks.Add(-1)
		defer c.release(old)
		for retry.Sleep(storeCtx, redialAfter) && connected(old) && !connected(c.peek()) {
			if probe(storeCtx, old) {
				c.restore(old)
				return
			}
		}
	})
}

// probe reports whether any server responds over the client's existing connections.
func probe(ctx context.Context, client *clientv3.Client) bool {
	ctx, cancel := context.WithTimeout(ctx, defaultDialTimeout)
	defer cancel()
	_, err := pb.NewMaintenanceClient(client.ActiveConnection()).Status(ctx, &pb.StatusRequest{}, noRetry(cancel))
	return err == nil || errors.Is(failed(err, "probe"), store.ErrDenied)
}

// answered is called when a request has succeeded. The argument client was the current one when the request was sent. A quick answer shows
// nothing, for the same reason as an early probe.
func (c *connections) answered(client *clientv3.Client, sent time.Time) {
	if c.fallbacks.Load() > 0 && time.Since(sent) >= redialAfter && connected(client) {
		c.restore(client)
	}
}

// restore makes fallback the current client again, unless it was released, or the current client has connected in the meantime.
func (c *connections) restore(fallback *clientv3.Client) {
	c.mu.Lock()
	other := c.current
	needed := c.users[fallback] > 0 && !connected(other)
	if needed {
		c.current = fallback
		c.users[fallback]++
	}
	c.mu.Unlock()
	if needed {
		c.release(other)
	}
}

// peek returns the current client, which may be closed at any time.
func (c *connections) peek() *clientv3.Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current
}

// choose is like connections.use, but while a replaced client is kept as a fallback, it waits until a client is connected, and returns that
// client. It holds a reference to the original client while it waits, so that a slow handshake isn't cut off.
func (c *connections) choose(ctx context.Context) *clientv3.Client {
	waiting := c.fallbacks.Load() > 0
	client := c.use()
	for waiting && ctx.Err() == nil {
		conn := client.ActiveConnection()
		state := conn.GetState()
		if state == connectivity.Ready {
			break
		}
		if state == connectivity.Idle {
			conn.Connect()
		}
		poll, cancel := context.WithTimeout(ctx, fallbackPoll)
		conn.WaitForStateChange(poll, state)
		cancel()
		waiting = c.fallbacks.Load() > 0 // read this before c.peek: a fallback is restored before the count drops
		if connected(c.peek()) {
			defer c.release(client)
			return c.use()
		}
	}
	return client
}
