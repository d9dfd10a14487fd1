//go:build unix

package main

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// kills is the number of leaders that the test kills.
var kills = round.Size(3, 9)

// replicas are the processes of the service, and their clients.
type replicas struct {
	t         *testing.T
	url       string
	addresses []string
	processes [3]*testenv.Process
	log       testenv.Output

	mu    sync.Mutex
	acked map[string]string // the number that each name got
	by    [3]int            // how many writes each replica has acknowledged
}

func (r *replicas) start(i int) {
	cmd := testenv.Self(r.t, replicaVariable+"=1")
	cmd.Env = append(cmd.Env, "TENURE_STORE="+r.url, "DATABASE_URL=", "ADDRESS="+r.addresses[i])
	cmd.Stderr = &r.log
	r.processes[i] = testenv.Run(r.t, cmd)
}

func (r *replicas) ask(ctx context.Context, i int, method, path string) testenv.Answer {
	answer, err := testenv.Request{Method: method, URL: "http://" + r.addresses[i] + path}.Do(ctx)
	if err != nil && answer.Status == http.StatusOK {
		return testenv.Answer{} // the body was cut off
	}
	return answer
}

// write sends new names to one replica until ctx ends.
func (r *replicas) write(ctx context.Context, client int) {
	i := client % len(r.addresses)
	pace := time.NewTicker(20 * time.Millisecond)
	defer pace.Stop()
	for n := 0; ctx.Err() == nil; n++ {
		name := fmt.Sprintf("%d-%d", client, n)
		if answer := r.ask(ctx, i, http.MethodPut, "/entries/"+name); answer.Status == http.StatusOK {
			r.mu.Lock()
			r.acked[name] = strings.TrimSpace(answer.Body)
			r.by[i]++
			r.mu.Unlock()
		}
		<-pace.C
	}
}

// awaitWrites waits until each of these replicas has acknowledged more writes.
func (r *replicas) awaitWrites(of ...int) {
	counts := func() [3]int {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.by
	}
	before := counts()
	testenv.Eventually(r.t, fmt.Sprint("writes through the replicas ", of), func() bool {
		now := counts()
		return !slices.ContainsFunc(of, func(i int) bool { return now[i] < before[i]+10 })
	})
}

func (r *replicas) leader() (i int) {
	testenv.Eventually(r.t, "a leader", func() bool {
		i = (i + 1) % 3
		return r.ask(r.t.Context(), i, http.MethodGet, "/tenure/leader/ledger").Status == http.StatusOK
	})
	return i
}

func (r *replicas) stop(i int) {
	testenv.Check(r.t, r.processes[i].Signal(syscall.SIGTERM))
	if err := r.processes[i].Wait(); err != nil {
		r.t.Errorf("replica %d after SIGTERM: %v", i, err)
	}
}

func TestAReplicaWaitsForPostgreSQLAtItsStart(t *testing.T) {
	pg := pgtest.New(t)
	pg.Kill()
	r := &replicas{t: t, url: pg.URL("postgres"), addresses: testenv.Addresses(t, 2)}
	r.start(0)
	r.start(1)
	testenv.Eventually(t, "a log line about the store", func() bool { return strings.Count(r.log.String(), "store: unavailable") >= 2 })
	if strings.Contains(r.log.String(), "the replica has failed") {
		t.Fatal(r.log.String())
	}
	testenv.Check(t, pg.Run(t.Context()))
	for i := range r.addresses {
		testenv.Eventually(t, "a write", func() bool { return r.ask(t.Context(), i, http.MethodPut, "/entries/a").Status == http.StatusOK })
	}
	r.stop(0)
	r.stop(1)
}

func TestNoAcknowledgedWriteIsLost(t *testing.T) {
	round.Also(t, "faults")
	r := &replicas{t: t, url: pgtest.New(t).URL("postgres"), addresses: testenv.Addresses(t, 3), acked: map[string]string{}}
	defer func() {
		if t.Failed() {
			t.Log(r.log.String())
		}
	}()
	for i := range r.processes {
		r.start(i)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer cancel()
	for client := range 6 {
		clients.Go(func() { r.write(ctx, client) })
	}
	r.awaitWrites(0, 1, 2)

	for n := range kills {
		leader := r.leader()
		r.processes[leader].Kill()
		if n%3 == 0 { // it stays away, so the others wait for its TTL
			r.awaitWrites((leader+1)%3, (leader+2)%3)
		}
		r.start(leader)
		r.awaitWrites(0, 1, 2)
	}
	standby := (r.leader() + 1) % 3
	r.processes[standby].Kill()
	r.start(standby)
	r.awaitWrites(0, 1, 2)

	leader := r.leader()
	for path, want := range map[string]string{"/metrics": "tenure_leader_info{", "/tenure/v1/elections/ledger/history": `"token":`} {
		testenv.Eventually(t, want+" at "+path, func() bool { return strings.Contains(r.ask(ctx, leader, http.MethodGet, path).Body, want) })
	}
	if got := r.ask(ctx, leader, http.MethodPut, "/entries/%00"); got.Status != http.StatusBadRequest {
		t.Errorf("an invalid name: %+v", got)
	}
	last := (leader + 2) % 3
	r.stop((leader + 1) % 3)
	r.stop(leader)
	r.awaitWrites(last)
	cancel()
	clients.Wait()
	r.stop(last)
	r.checkTable(kills + 2)
}

// checkTable compares the table with the answers that the clients got.
func (r *replicas) checkTable(leastTerms int) {
	t := r.t
	db, err := pgx.Connect(t.Context(), r.url)
	testenv.Check(t, err)
	defer db.Close(t.Context())
	rows, err := db.Query(t.Context(), "SELECT number, name, token FROM ledger ORDER BY number")
	testenv.Check(t, err)
	var number, token, before int64
	var name string
	terms, lost := 0, maps.Clone(r.acked)
	_, err = pgx.ForEachRow(rows, []any{&number, &name, &token}, func() error {
		if token < before {
			t.Errorf("entry %d has token %d, after token %d", number, token, before)
		}
		if token != before {
			terms++
		}
		if lost[name] == fmt.Sprint(number) {
			delete(lost, name)
		}
		before = token
		return nil
	})
	testenv.Check(t, err)
	if len(lost) > 0 {
		t.Errorf("%d acknowledged writes are lost or changed: %.200s", len(lost), fmt.Sprint(lost))
	}
	if terms < leastTerms {
		t.Errorf("the writes come from %d terms, want at least %d", terms, leastTerms)
	}
	t.Logf("%d acknowledged writes in %d terms, %d lost; %d leaders killed", len(r.acked), terms, len(lost), kills)
}
