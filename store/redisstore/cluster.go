package redisstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/redial"
)

const (
	// maxHops limits consecutive redirections. Nodes that disagree about a slot can redirect a client in a loop.
	maxHops = 4
	// nodesPerDial is how many nodes one dial tries, unless the URL lists more than that.
	nodesPerDial = 3
)

var errNoCluster = fmt.Errorf("%w: redis: addr= lists additional Redis Cluster nodes, but the server is not part of a cluster: "+
	"remove addr, or add master_name=NAME if the addresses are sentinels", store.ErrInvalid)

// cluster is the connection to the Redis Cluster node that owns the store's hash slot. Only that node has a persistent connection (the
// link). A command that is redirected to another node uses a temporary one.
//
// While the slot migrates, the store's keys are in one of three states:
//
//	all on the old node    that node runs the script
//	on both nodes          the old node answers TRYAGAIN, or ASK; the new node answers TRYAGAIN
//	all on the new node    the old node answers ASK; the new node runs the script after ASKING
//
// Invariants:
//
//   - Every script call declares all of the store's keys, and once a store exists, none of its keys is ever missing. So during a migration
//     no node runs the script on a partial store, or on one that only appears empty.
//   - ASKING is sent only to the node that an ASK has just named, and only for that command.
//   - A command is retried only after MOVED, ASK, TRYAGAIN or CLUSTERDOWN, all of which mean that it did not run.
//
// go-redis's cluster client can't be used here: it sends WAIT to an arbitrary node, and retries a command whose reply was lost.
type cluster struct {
	*standalone
	conf  redis.Options
	seeds []string // the addresses in the URL
	key   string   // one of the store's keys, used to find its slot

	mu    sync.Mutex
	owner string   // address of the slot's last known owner
	peers []string // addresses of the other nodes, as reported by the owner
}

// connection connects to the master that holds key. It detects whether the server is part of a Redis Cluster.
func (t target) connection(ctx context.Context, opts Options, key string) (connection, error) {
	if len(t.nodes) > 0 {
		return t.reachCluster(ctx, opts, key)
	}
	s, err := t.reach(ctx, opts)
	switch {
	case errors.Is(err, errReplica) && t.sentinels == nil: // in a cluster, a replica redirects us to its master
		if c, failed := t.reachCluster(ctx, opts, key); !errors.Is(failed, errNoCluster) {
			return c, failed
		}
		return nil, err
	case err != nil:
		return nil, err
	case t.sentinels != nil:
		return s, nil
	}
	clustered, err := redial.Do(ctx, s.link, func(ctx context.Context, m *master) (bool, error) { return m.inCluster(ctx) })
	if err == nil && !clustered {
		return s, nil
	}
	s.close()
	if err != nil {
		return nil, err
	}
	return t.reachCluster(ctx, opts, key)
}

func (t target) reachCluster(ctx context.Context, opts Options, key string) (_ connection, err error) {
	c := &cluster{standalone: &standalone{replicas: newQuorum(opts, true), nw: new(network)}, conf: *t.server, key: key}
	c.seeds, c.replicas.inCluster = append([]string{c.conf.Addr}, t.nodes...), true
	c.conf.Dialer = t.dialer(&c.nw.names)
	c.link, err = redial.Open(ctx, c.dial)
	if err != nil {
		c.nw.names.Close()
		return nil, err
	}
	return c, nil
}

// options returns the options for a node.
func (c *cluster) options(address string) redis.Options {
	conf := c.conf
	if address != conf.Addr {
		conf.Network, conf.Addr, conf.TLSConfig = "tcp", address, tlsFor(conf.TLSConfig, address)
	}
	return conf
}

// dial connects to the node that owns the slot. Each attempt starts with a different node, in case one is unresponsive.
func (c *cluster) dial(ctx context.Context, try int) (*master, error) {
	c.mu.Lock()
	known := slices.Concat([]string{c.owner}, c.seeds, c.peers)
	c.mu.Unlock()
	if known[0] == "" {
		known = known[1:]
	}
	var failures []error
	for i := range min(len(known), max(nodesPerDial, len(c.seeds))) {
		m, err := c.locate(ctx, known[(try+i)%len(known)])
		if err == nil {
			return m, nil
		}
		failures = append(failures, err)
	}
	return nil, combineErrors(failures)
}

// locate starts at address and follows redirections to the node that owns the slot.
func (c *cluster) locate(ctx context.Context, address string) (m *master, err error) {
	for range maxHops {
		m, err = dialIf(ctx, c.options(address), c.nw, c.hasSlot)
		if !answered(err, moved) {
			return m, explainCluster(err)
		}
		address = redirection(err, address)
	}
	return nil, explainCluster(err)
}

// hasSlot returns a MOVED error unless the node owns the slot. On success it also records the other nodes and counts the replicas.
func (c *cluster) hasSlot(ctx context.Context, m *master) error {
	switch clustered, err := m.inCluster(ctx); {
	case err != nil:
		return err
	case !clustered:
		return errNoCluster
	case c.conf.DB != 0: // Valkey clusters allow other databases, but migration tools may skip them
		return fmt.Errorf("%w: redis: %s", store.ErrInvalid, onlyDatabase0)
	}
	if err := m.Exists(ctx, c.key).Err(); err != nil && !answered(err, ask) {
		return fail(err)
	}
	text, err := m.ClusterNodes(ctx).Result()
	if err != nil && answerIn(err) == "" { // if the command is denied, make do with the nodes in the URL
		return fail(err)
	}
	peers, replicas := parseNodes(text)
	c.replicas.learn(m.conf.Addr, replicas)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.owner = m.conf.Addr
	if len(peers) > 0 {
		c.peers = peers
	}
	return nil
}

func (c *cluster) do(ctx context.Context, request func(context.Context, sender) (any, error)) (any, error) {
	return c.standalone.do(ctx, func(ctx context.Context, send sender) (any, error) {
		return request(ctx, func(ctx context.Context, cmd invocation) (reply, error) {
			ctx, cancel := context.WithTimeout(ctx, 2*requestTime) // a redirected command has no other timeout
			defer cancel()
			return c.following(send)(ctx, cmd)
		})
	})
}

// listen calls the function follow, and calls it again if it fails because the slot migrated or the connection moved to another node.
// follow resumes where it left off.
func (c *cluster) listen(ctx context.Context, follow func(context.Context, sender) error) error {
	for {
		_, replaced := c.link.Current()
		err := c.standalone.listen(ctx, func(ctx context.Context, send sender) error { return follow(ctx, c.following(send)) })
		if ctx.Err() != nil || errors.Is(err, store.ErrCompacted) || replaced.Err() == nil && !errors.Is(err, errMoving) {
			return err
		}
	}
}

// following wraps the sender first so that it follows redirections, and retries while the slot is migrating or the cluster is down. It
// gives up after requestTime, or shortly before ctx's deadline so that the caller gets the real reason instead of a timeout.
func (c *cluster) following(first sender) sender {
	return func(ctx context.Context, cmd invocation) (reply, error) {
		limit := time.Now().Add(requestTime)
		if deadline, ok := ctx.Deadline(); ok && deadline.Before(limit) {
			limit = deadline
		}
		send, pauses := first, retry.Backoff{Min: 5 * time.Millisecond, Max: 200 * time.Millisecond}
		for {
			r, err := send(ctx, cmd)
			for hop := 0; hop < maxHops && (answered(err, moved) || answered(err, ask)); hop++ {
				address := redirection(err, c.address())
				redirected := cmd
				redirected.asking = answered(err, ask)
				if !redirected.asking && hop == 0 { // trust only the first MOVED; later ones may be a loop
					c.movedTo(address)
					send = c.visit(address)
				}
				r, err = c.visit(address)(ctx, redirected)
			}
			pause := pauses.Next()
			if !isClusterRetry(err) || ctx.Err() != nil || time.Until(limit) < 2*pause {
				return r, explainCluster(err)
			}
			retry.Sleep(ctx, pause)
			if answered(err, clusterDown) { // this node may be partitioned and already replaced
				c.link.Redial()
				send = c.visit(c.address())
			}
		}
	}
}

// address returns the address of the node that the link is connected to.
func (c *cluster) address() string {
	m, _ := c.link.Current()
	return m.conf.Addr
}

// movedTo records the slot's new owner, and reconnects the link to it.
func (c *cluster) movedTo(address string) {
	c.mu.Lock()
	c.owner = address
	c.mu.Unlock()
	if address != c.address() {
		c.link.Redial()
	}
}

// visit returns a sender that opens a temporary connection to address for each command.
func (c *cluster) visit(address string) sender {
	return func(ctx context.Context, cmd invocation) (r reply, err error) {
		node := master{conf: c.options(address), nw: c.nw}
		err = node.withDedicatedClient(ctx, func(m *master) error {
			r, err = m.sender(c.replicas)(ctx, cmd)
			return err
		})
		return r, err
	}
}
