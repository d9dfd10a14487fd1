//go:build unix

package redisstore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/store"
)

func TestManyCommitsToADistantServerShareRoundTrips(t *testing.T) {
	t.Parallel()
	s := redistest.New(t)
	far := testenv.ProxyTo(t, s.Addr())
	st := opened(t, "redis://"+far.Addr+"?pool_size=4", Options{Name: "app"})
	first := mustCommit(t, st, putting("taken", ""))
	do(t, s, "CONFIG RESETSTAT")
	far.Delay(50 * time.Millisecond)

	const commits = 400
	var running sync.WaitGroup
	for i := range commits {
		running.Go(func() {
			tx, refused := putting(fmt.Sprint("key/", i), "v"), i%2 == 0
			if refused {
				tx.If = []store.Cond{store.Absent("taken")}
			}
			if res, err := st.Commit(t.Context(), tx); err != nil || res.Committed == refused {
				t.Errorf("commit %d: got %+v, %v", i, res, err)
			}
		})
	}
	running.Wait()
	var pipelines int // each ends with ROLE
	_, err := fmt.Sscanf(clientOf(t, s).InfoMap(t.Context(), "commandstats").Item("Commandstats", "cmdstat_role"), "calls=%d", &pipelines)
	testenv.Check(t, err)
	if pipelines > commits/2 {
		t.Errorf("%d commits have taken %d round trips", commits, pipelines)
	}
	if l := mustList(t, st, "key/"); len(l.Entries) != commits/2 || l.Revision != first+commits/2 {
		t.Errorf("%d keys after %d revisions, want %d of each", len(l.Entries), l.Revision-first, commits/2)
	}
}

func TestEachCommitOfABatchHasItsOwnOutcome(t *testing.T) {
	t.Parallel()
	s, nw := redistest.New(t), new(network)
	defer nw.names.Close()
	m, err := dial(t.Context(), redis.Options{Addr: s.Addr()}, nw)
	testenv.Check(t, err)
	defer func() { _ = m.Close() }()
	send := func(replicas int) []commitResult {
		ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
		defer cancel()
		q := newQuorum(Options{Replicas: replicas}, false)
		results, err := m.sendBatch(ctx, []queuedCommit{{[]any{"EVALSHA", scriptHash, 0}, q}, {[]any{"ECHO", "second"}, q}})
		testenv.Check(t, err)
		return results
	}

	// A caller that gets NOSCRIPT sends its commit again, so the error must not reach a commit that has run.
	if r := send(0); !answered(r[0].err, "NOSCRIPT") || r[1].err != nil || r[1].reply.value != "second" || r[1].reply.unconfirmed != nil {
		t.Errorf("on a master: got %+v", r)
	}
	if r := send(1); !errors.Is(r[1].reply.unconfirmed, store.ErrUnavailable) {
		t.Errorf("without the replica that must confirm: got %+v", r)
	}
	expired, cancel := context.WithDeadline(t.Context(), time.Time{})
	defer cancel()
	if r, err := m.sendBatch(expired, []queuedCommit{{[]any{"ECHO", "late"}, newQuorum(Options{}, false)}}); err == nil {
		t.Errorf("a batch that has timed out counts as answered: got %+v", r)
	}
	do(t, s, fmt.Sprint("REPLICAOF 127.0.0.1 ", redistest.New(t).Port))
	if r := send(0); !errors.Is(r[1].err, errReplica) {
		t.Errorf("on a replica: got %+v", r)
	}
}
