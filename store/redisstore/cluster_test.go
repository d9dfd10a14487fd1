//go:build unix

package redisstore

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
)

// shardsTest is a cluster with TLS, and a user that has only the documented rights.
type shardsTest struct {
	*redistest.Cluster
	t     *testing.T
	ctx   context.Context
	certs *testenv.Certs
}

// The parts share one cluster, because its start takes seconds.
func TestARedisCluster(t *testing.T) {
	round.Only(t, "stores") // it has nine servers; test/faults always has a cluster fail over and move a slot
	t.Parallel()
	certs, err := testenv.NewCerts(t.TempDir())
	testenv.Check(t, err)
	c := shardsTest{t: t, certs: certs, Cluster: redistest.NewCluster(t, redistest.ClusterOptions{
		Replicas: 2, Certs: certs, Config: "user member on >s3cret ~tenure:* " + readCommands + " " + writeCommands + " " + clusterCommands,
	})}
	ctx, cancel := context.WithTimeout(t.Context(), 3*testenv.Patience)
	defer cancel()
	c.ctx = ctx
	c.anyNodeLeadsToTheStore()
	c.wrongURLsSayWhatToDo()
	c.noStoreBeginsInAMovingSlot()
	c.aSlotMoves()
	c.aMasterIsKilled()
}

func (c shardsTest) url(n *redistest.Node, params string) string {
	return fmt.Sprintf("rediss://member:s3cret@%s/?cacert=%s&cert=%s&certkey=%s&accept=data-loss&%s",
		testenv.Address(n.TLSPort), c.certs.CA, c.certs.Client, c.certs.ClientKey, params)
}

// await repeats a call for as long as the store is unavailable.
func (c shardsTest) await(try func(context.Context) error) {
	c.t.Helper()
	testenv.Check(c.t, store.Await(c.ctx, try, nil))
}

func (c shardsTest) open(url string) (st *Store) {
	c.t.Helper()
	c.await(func(ctx context.Context) (err error) {
		st, err = OpenURL(ctx, url)
		return err
	})
	testenv.CloseAtEnd(c.t, st)
	return st
}

func creation(key string) store.Tx {
	return store.Tx{If: []store.Cond{store.Absent(key)}, Then: []store.Op{store.Put(key, nil, store.NoLease)}}
}

func (c shardsTest) create(st *Store, key string) (at store.Revision) {
	c.t.Helper()
	c.await(func(ctx context.Context) error {
		res, err := st.Commit(ctx, creation(key))
		at = res.Revision
		return err
	})
	return at
}

func (c shardsTest) wantKeys(st *Store, want int) {
	c.t.Helper()
	c.await(func(ctx context.Context) error {
		all, err := st.List(ctx, store.Prefix("k"))
		if err == nil && len(all.Entries) != want {
			c.t.Errorf("the store has %d keys, want %d", len(all.Entries), want)
		}
		return err
	})
}

// wantNoAnswer checks that a commit has an unknown outcome.
func (c shardsTest) wantNoAnswer(st *Store, tx store.Tx) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.ctx, 300*time.Millisecond)
	defer cancel()
	if res, err := st.Commit(ctx, tx); !errors.Is(err, store.ErrUnavailable) && !errors.Is(err, context.DeadlineExceeded) {
		c.t.Errorf("got %+v and %v, want no answer", res, err)
	}
}

// feedReplicas lets the replicas of a master have its writes, or keeps the writes from them.
func (c shardsTest) feedReplicas(master *redistest.Node, on bool) {
	if on {
		do(c.t, master.Server, "ACL SETUSER default +@all")
	} else {
		do(c.t, master.Server, "ACL SETUSER default -psync -sync", "CLIENT KILL TYPE replica")
	}
}

func (c shardsTest) anyNodeLeadsToTheStore() {
	for i, n := range c.Nodes[:6] {
		st := c.open(c.url(n, "name=any"))
		c.create(st, fmt.Sprint("k", i))
		c.wantKeys(st, i+1)
		if st.Warning() != "" || !st.Capabilities().VisibleEarly {
			c.t.Errorf("node %d: warning %q, %+v", i, st.Warning(), st.Capabilities())
		}
	}
	st := c.open(c.url(c.Nodes[0], "name=any&replicas=0"))
	if !strings.Contains(st.Warning(), "two members may lead") {
		c.t.Errorf("with replicas=0: warning %q", st.Warning())
	}
}

func (c shardsTest) wrongURLsSayWhatToDo() {
	var other string // a master that lacks the key of the old form
	for _, n := range c.Nodes[:3] {
		if n != c.Master("tenure") {
			other = "redis://" + n.Addr()
		}
	}
	wantError(c.t, use(c.ctx, other+"/?key=tenure"), store.ErrUnsupported, "name=NAME")
	wantError(c.t, use(c.ctx, other+"/?addr="+c.Nodes[0].Addr()), store.ErrInvalid, "name=NAME")
	wantError(c.t, use(c.ctx, address(c.t)+"/?name=a&addr="+server(c.t).Addr()), store.ErrInvalid, "remove addr")
	wantError(c.t, use(c.ctx, other+"/?name=a&addr=host"), store.ErrInvalid, "addr=HOST:PORT")
	wantError(c.t, use(c.ctx, strings.Replace(c.url(c.Nodes[0], "name=a"), "s3cret", "wrong", 1)), store.ErrDenied, "WRONGPASS")
	if err := use(c.ctx, other+"/1?name=a"); !isPermanent(err) || !strings.Contains(err.Error(), "database") {
		c.t.Errorf("database 1: %v", err)
	}
}

func (c shardsTest) noStoreBeginsInAMovingSlot() {
	st := c.open(c.url(c.Nodes[0], "name=empty"))
	move := c.BeginMove("{empty}")
	c.wantNoAnswer(st, creation("k"))
	for _, n := range []*redistest.Node{move.From, move.To} {
		if keys := do(c.t, n.Server, "KEYS *{empty}*"); keys != "*0\r\n" {
			c.t.Errorf("a node has keys: %q", keys)
		}
	}
	move.Finish()
	c.create(st, "k")
	c.wantKeys(st, 1)
}

// watch returns a function that waits until the watch shows a key. Only a timeout may end the watch.
func (c shardsTest) watch(st *Store, after store.Revision) (sees func(key string)) {
	next, stop := iter.Pull2(st.Watch(c.ctx, "k", after))
	c.t.Cleanup(func() { stop() })
	return func(key string) {
		c.t.Helper()
		for {
			changes, err, _ := next()
			if errors.Is(err, context.DeadlineExceeded) || timedOut(err) { // the machine has stood still
				testenv.Check(c.t, c.ctx.Err())
				c.t.Log(err)
				stop()
				next, stop = iter.Pull2(st.Watch(c.ctx, "k", after))
				continue
			}
			testenv.Check(c.t, err)
			if after = changes.Revision; len(changes.Events) > 0 {
				if got := changes.Events[0].Entry.Key; got != key {
					c.t.Fatalf("the watch shows %q, want %q", got, key)
				}
				return
			}
		}
	}
}

func (c shardsTest) aSlotMoves() {
	url := c.url(c.Master("{moves}"), "name=moves")
	writer, reader := c.open(url), c.open(url)
	sees := c.watch(reader, c.create(writer, "k0"))
	move := c.BeginMove("{moves}")
	c.create(writer, "k1")
	sees("k1")
	for range 2 { // of three keys
		move.Step()
		c.wantNoAnswer(writer, creation("k0"))
	}
	move.Step()
	c.create(writer, "k2")
	sees("k2")
	c.wantKeys(c.open(url), 3)

	c.feedReplicas(move.To, false) // the replicas of the old master would confirm a WAIT
	c.wantNoAnswer(writer, creation("unconfirmed"))
	c.feedReplicas(move.To, true)

	move.Finish()
	c.create(writer, "k3")
	sees("k3")
	c.wantKeys(reader, 4)
}

func (c shardsTest) aMasterIsKilled() {
	master := c.Master("{killed}")
	careful, hasty := c.open(c.url(master, "name=killed")), c.open(c.url(master, "name=killed&replicas=0"))
	c.create(careful, "k0")
	c.feedReplicas(master, false)
	lost := c.create(hasty, "k1")
	c.KillMaster("{killed}")
	c.wantKeys(careful, 1)
	c.await(func(ctx context.Context) error { // it notices the loss
		_, err := hasty.List(ctx, store.Prefix("k"))
		return err
	})
	if at := c.create(hasty, "k1"); at <= lost {
		c.t.Errorf("revision %d follows the lost revision %d", at, lost)
	}
	next := c.Master("{killed}")
	late := c.open(c.url(master, "name=killed&addr="+testenv.Address(c.Replicas(next)[0].TLSPort)))
	c.wantKeys(late, 2)
	c.feedReplicas(next, false) // the dead master still counts as a replica
	c.wantNoAnswer(late, creation("unconfirmed"))
}
