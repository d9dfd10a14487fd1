package bench

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

// nodes measures a cluster whose nodes are all in this process, each with its own handle.
func (b *bench) nodes(t *testing.T) *table {
	var jobs []job
	for _, kind := range []storeenv.Kind{storeenv.Etcd, storeenv.SQLite} {
		jobs = append(jobs, job{string(kind), func(t *testing.T) []any {
			return append([]any{titles[kind]}, b.nodesOver(t, b.store(t, kind))...)
		}})
	}
	return newTable(fmt.Sprintf("%s, among %d nodes.", spread(b.samples), b.crowd),
		"store", "all have seen a new node", "all have seen that it left", "all have seen a `Put`", "`GetAll` of one key").fill(t, !b.timed, jobs)
}

func (b *bench) nodesOver(t *testing.T, s *storeenv.Store) []any {
	ctx, cancel := context.WithCancel(t.Context())
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel()
	// All nodes watch the nodes and the key, and report each change that the measurement makes.
	reports := make(chan time.Time, 2*b.crowd)
	report := func(wanted bool) {
		if wanted {
			select {
			case reports <- time.Now():
			case <-ctx.Done():
			}
		}
	}
	lastOf := func(n int) (at time.Time) {
		for range n {
			at = receive(t, reports, "all nodes see the change")
		}
		return at
	}
	var nodes []*cluster.Clustered
	for i := range b.crowd {
		n := newNode(t, open(t, s, addrOf(s)), fmt.Sprint("node-", i))
		testenv.Check(t, n.Start(ctx))
		testenv.Check(t, n.Put(ctx, "key", []byte("first")))
		nodes = append(nodes, n)
	}
	for _, n := range nodes {
		watching.Go(func() {
			for ev, err := range n.WatchNodes(ctx) {
				changed := ev.Kind == cluster.NodeJoined || ev.Kind == cluster.NodeLeft
				report(err == nil && (ev.Kind == cluster.NodesReady || changed && strings.HasPrefix(ev.Node.ID, "extra")))
			}
		})
		watching.Go(func() {
			for ev, err := range n.Watch(ctx, "key") {
				report(err == nil && (ev.Kind == cluster.Ready || ev.Kind == cluster.Modified && string(ev.Value) != "first"))
			}
		})
	}
	lastOf(2 * b.crowd)
	shown := func(into *sample, change func(context.Context) error) {
		drain(ctx, 20*time.Millisecond) // until the store is idle
		began := time.Now()
		testenv.Check(t, change(ctx))
		into.add(lastOf(b.crowd).Sub(began))
	}
	var joined, left, put, read sample
	st := open(t, s, addrOf(s))
	for i := range b.samples {
		extra, n := newNode(t, st, fmt.Sprint("extra-", i)), nodes[i%len(nodes)]
		shown(&joined, extra.Start)
		shown(&left, extra.Stop)
		shown(&put, func(ctx context.Context) error { return n.Put(ctx, "key", fmt.Appendf(nil, "%0100d", i)) })
		began := time.Now()
		all, err := n.GetAll(ctx, "key")
		read.add(time.Since(began))
		if err != nil || len(all) != b.crowd {
			t.Fatalf("GetAll: the values of %d nodes, %v", len(all), err)
		}
	}
	return []any{joined, left, put, read}
}

// newNode makes a node with default options, and with routines that do nothing.
func newNode(t *testing.T, st store.Store, id string) *cluster.Clustered {
	n, err := cluster.New(st, "nodes", id, cluster.Options{
		Leader:   func(context.Context, tenure.Term) error { return nil },
		Follower: func(context.Context) error { return nil },
	})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, n)
	return n
}
