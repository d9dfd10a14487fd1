package promtrace_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/promtrace"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

func do(t *testing.T, st store.Store, job string, s once.Schedule, work func() error) {
	t.Helper()
	r, err := once.Do(t.Context(), st, job, s, func(context.Context, once.Run) error { return work() }, once.Options{})
	if r.Ended.IsZero() {
		t.Fatalf("%s has not run: %v", job, err)
	}
}

func put(t *testing.T, st store.Store, key, value string) {
	t.Helper()
	if _, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(key, []byte(value), store.NoLease)}}); err != nil {
		t.Fatal(err)
	}
}

// troubled returns a store with a good job, a failed job, and an election whose leader has crashed.
func troubled(t *testing.T) store.Store {
	t.Helper()
	st := memstore.New()
	t.Cleanup(func() { _ = st.Close() })
	daily, err := once.Parse(fmt.Sprintf("0 %d * * *", (time.Now().UTC().Hour()+12)%24), time.UTC) // not while the test runs
	if err != nil {
		t.Fatal(err)
	}
	do(t, st, "good", daily, func() error { return nil })
	do(t, st, "bad", daily, func() error { return &once.ExitError{Code: 37} })
	put(t, st, "history/payments", `{"v":1,"terms":[{"token":1,"member":"a","from":"2026-12-01T12:00:00Z"}]}`)
	return st
}

func registryOf(st store.Store) *prometheus.Registry {
	reg := prometheus.NewPedanticRegistry()
	reg.MustRegister(promtrace.Jobs(st), promtrace.Outages(st), promtrace.Shards(st))
	return reg
}

func TestAnOutageStaysUntilItIsCleared(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := troubled(t)
		reg := registryOf(st)
		expect(t, reg, `tenure_election_outage{election="payments"} 1`)
		if err := tenure.NewView(st, "payments").ClearHistory(t.Context()); err != nil {
			t.Fatal(err)
		}
		expect(t, reg, `
			!tenure_election_outage
			tenure_store_readable{records="elections"} 1`)
	})
}

func TestAStoreThatCannotBeReadIsAMetric(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := faultstore.New(troubled(t))
		defer st.Close()
		reg := registryOf(st)
		heal, began := st.Inject(faultstore.Fault{Kind: faultstore.Partition}), time.Now()
		expect(t, reg, `
			tenure_store_readable{records="jobs"} 0
			tenure_store_readable{records="elections"} 0
			tenure_store_readable{records="groups"} 0
			!tenure_job_`)
		if took := time.Since(began); took >= 10*time.Second { // the default limit of Prometheus
			t.Errorf("the scrape took %v", took)
		}
		heal()
		expect(t, reg, `tenure_store_readable{records="jobs"} 1`)
		put(t, st, "data/once/good/no-time", "?")
		expect(t, reg, `
			tenure_store_readable{records="jobs"} 0
			tenure_job_failed{job_name="bad"} 1`)
	})
}

func TestOnlyElectionsWithALeaderHaveStandbys(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := troubled(t)
		reg := registryOf(st)
		a := hold(t, st, tenure.Options{ID: "a"}, "orders", shard.Options{Count: 1}, 1)
		b := hold(t, st, tenure.Options{ID: "b"}, "orders", shard.Options{Count: 1}, 0)
		stand := func(m *tenure.Member, election string) {
			go func() { _, _ = m.Campaign(t.Context(), election, tenure.CampaignOptions{}) }() // ends with the test
			pass(time.Second)
		}
		stand(a, "good") // a job
		expect(t, reg, `!tenure_election_standbys`)
		stand(a, "web")
		stand(b, "web")
		expect(t, reg, `tenure_election_standbys{election="web"} 1`)
		if err := tenure.Drain(t.Context(), st, "b", tenure.Reason{}); err != nil {
			t.Fatal(err)
		}
		pass(time.Second)
		expect(t, reg, `tenure_election_standbys{election="web"} 0`)
	})
}
