package bench

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

// costRow has the loads on one store.
type costRow struct {
	few, crowd load // of an idle member in a minute
	run        load
}

// costs counts the load of idle members and of jobs, on all stores at once.
func (b *bench) costs(t *testing.T) *table {
	rows, clientGo, concurrency := map[storeenv.Kind]*costRow{}, &costRow{}, &costRow{}
	var idlers []func()
	idle := func(name string, kind storeenv.Kind, r *costRow, join func(*testing.T, *watched, int)) {
		idlers = append(idlers,
			func() { t.Run("few-"+name, func(t *testing.T) { r.few = b.idle(t, kind, 3, join) }) },
			func() { t.Run("crowd-"+name, func(t *testing.T) { r.crowd = b.idle(t, kind, b.crowd, join) }) })
	}
	for _, kind := range kinds {
		rows[kind] = &costRow{}
		idle(string(kind), kind, rows[kind], b.joinTenure)
	}
	idle("client-go", storeenv.Kube, clientGo, b.joinClientGo)
	idle("concurrency", storeenv.Etcd, concurrency, b.joinConcurrency)
	b.runCosts(t, rows)
	runAll(true, idlers...)

	w := b.working
	method := fmt.Sprintf("Idle members are counted for %s. A run is the mean of %d runs: %d replicas have %d jobs that are due together.",
		asSetting(b.idling), w.rounds*w.jobs, w.replicas, w.jobs)
	tab := newTable(method, "an idle minute of one member", "requests, among 3 members", fmt.Sprint("requests, among ", b.crowd),
		"traffic, among 3 members", fmt.Sprint("traffic, among ", b.crowd))
	runs := newTable("", "one run of a job", "requests", "written", "read")
	tab.more = []*table{runs}
	for _, kind := range kinds {
		if r := rows[kind]; *r != (costRow{}) { // else the server is missing
			r.addIdle(tab, titles[kind])
			runs.row(titles[kind], whole(r.run.requests), inKilobytes(r.run.sent), r.traffic(r.run.received))
		}
	}
	clientGo.addIdle(tab, "client-go, to compare")
	concurrency.addIdle(tab, concurrencyTitle+", to compare")
	return tab
}

// runCosts gives all stores their past, and only then counts. Their jobs are due in turn, so that they do not compete for the machine.
func (b *bench) runCosts(t *testing.T, rows map[storeenv.Kind]*costRow) {
	var living sync.Mutex
	pasts := map[int]store.Listing{} // by the size of a store
	past := func(t *testing.T, size int) store.Listing {
		living.Lock()
		defer living.Unlock()
		if _, ok := pasts[size]; !ok {
			pasts[size] = b.pastOfReplicas(t, size)
		}
		return pasts[size]
	}
	var ageing sync.WaitGroup
	var all []func()
	for i, kind := range kinds {
		ahead := b.ttl * time.Duration(i) / time.Duration(len(kinds))
		ageing.Add(1)
		ready := sync.OnceFunc(ageing.Done)
		all = append(all, func() {
			defer ready() // the subtest may be skipped
			t.Run("run-"+string(kind), func(t *testing.T) {
				s := aged(t, storeenv.Shared(t, kind), past)
				ready()
				ageing.Wait()
				rows[kind].run = b.runCost(t, s, ahead)
			})
		})
	}
	runAll(true, all...)
}

func (r *costRow) addIdle(tab *table, title string) {
	tab.row(title, whole(r.few.requests), whole(r.crowd.requests), r.traffic(r.few.bytes()), r.traffic(r.crowd.bytes()))
}

func (r *costRow) traffic(bytes float64) string {
	if r.few.received == 0 { // the store is a file
		return "no network"
	}
	return inKilobytes(bytes)
}
