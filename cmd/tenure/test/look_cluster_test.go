//go:build unix

package test

import (
	"cmp"
	"context"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/store"
)

// node runs a node of the cluster c in this process, until the test ends.
func (w *world) node(id string, opts cluster.Options) *cluster.Clustered {
	w.t.Helper()
	n, _ := w.nodeOf("c", id, opts)
	return n
}

// nodeOf runs a node of any cluster, and returns the node's own handle on the store. The default
// TTL is so long that the node does not expire, however busy the host is.
func (w *world) nodeOf(name, id string, opts cluster.Options) (*cluster.Clustered, store.Store) {
	w.t.Helper()
	opts.TTL = cmp.Or(opts.TTL, 10*time.Minute)
	st, err := stores.OpenToWrite(context.WithoutCancel(w.t.Context()), w.store)
	testenv.Check(w.t, err)
	w.t.Cleanup(func() { _ = st.Close() }) // does nothing if the test has closed it
	n, err := cluster.New(st, name, id, opts)
	testenv.Check(w.t, err)
	w.t.Cleanup(func() { _ = n.Close() }) // a test that needs the error calls Close itself
	testenv.Check(w.t, n.Start(w.t.Context()))
	return n, st
}

// put publishes values of a node. The arguments are keys and values in turn.
func put(t testing.TB, n cluster.Node, keysAndValues ...string) {
	t.Helper()
	for i := 0; i < len(keysAndValues); i += 2 {
		testenv.Check(t, n.Put(t.Context(), keysAndValues[i], []byte(keysAndValues[i+1])))
	}
}

// follower has the options of a node that never leads and has nothing to do.
var follower = cluster.Options{NeverLead: true}

// stop ends a watch with a signal, and expects exit code 0.
func (p *proc) stop(sig syscall.Signal) *proc {
	p.t.Helper()
	p.signal(sig)
	return p.expect(0)
}

func TestClusterOverEtcd(t *testing.T) {
	t.Parallel()
	_, hosts := startEtcd(t, etcdtest.Options{Members: 1})
	w := newWorldOver(t, t.TempDir(), "etcd://"+hosts+"/clusters")
	w.do("nodes", "c").expect(cli.ExitNobody).says("")
	nodes := w.start("nodes", "c", "--watch")
	state := w.start("state", "watch", "c", "--prefix", "")
	nodes.stdout.await(nodes, "ready\n")
	state.stdout.await(state, "ready\n")
	w.node("a", cluster.Options{})
	b, st := w.nodeOf("c", "b", cluster.Options{NeverLead: true, TTL: 2 * lastingTTL})
	nodes.stdout.awaitTimes(nodes, "joined", 2)
	nodes.stdout.await(nodes, "\ta\tleader\t")
	w.do("state", "put", "c", "b", "load", "1").expect(0)
	w.do("state", "put", "c", "b", "load", "2").expect(0)
	w.do("state", "get", "c", "b", "load").expect(0).says("2")
	w.do("state", "get", "c", "a", "load").expect(cli.ExitNoKey).says("")
	w.do("state", "list", "c", "load").expect(0).says("a\nb\tload\t2\n")
	expectOneError(t, w.do("state", "get", "c", "none", "load").expect(cli.ExitFailed), `no such node: "none"`)
	most := strings.Repeat("\xff", cluster.MaxValue)
	p := w.command("state", "put", "c", "a", "big", "-")
	p.cmd.Stdin = strings.NewReader(most)
	p.begin().expect(0)
	if got := w.do("state", "get", "c", "a", "big").expect(0).stdout.String(); got != most {
		t.Errorf("got %d bytes", len(got))
	}
	w.do("state", "delete", "c", "a", "big").expect(0)
	w.do("nodes", "c", "--json").expect(0).matches(`^.*"node":"a","role":"leader".*\n.*"node":"b".*\n$`)
	if got, _, err := b.Get(t.Context(), "load"); string(got) != "2" || err != nil {
		t.Errorf("b has %q, %v", got, err)
	}
	testenv.Check(t, st.Close())
	nodes.stdout.await(nodes, "expired\tb\t")
	state.stdout.await(state, "deleted\tb\tload\t2\n")
	nodes.stop(syscall.SIGINT)
	got := state.stop(syscall.SIGTERM).stdout.String()
	if want := "ready\nadded\tb\tload\t1\nmodified\tb\tload\t2\t1\nadded\ta\tbig\t"; !strings.HasPrefix(got, want) {
		t.Errorf("printed %.100q, want %q first", got, want)
	}
}
