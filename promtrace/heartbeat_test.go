package promtrace_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/promtrace"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestALeaderWithoutItsStoreShowsTheAgeOfItsRenewal(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		reg := prometheus.NewRegistry()
		st := faultstore.New(memstore.New())
		defer st.Close()
		trace := newMetrics(t, reg, "a", promtrace.Options{}).Trace()
		m, err := tenure.Join(t.Context(), st, tenure.Options{TTL: 2 * time.Minute, Heartbeat: 3 * time.Second, Trace: trace})
		if err != nil {
			t.Fatal(err)
		}
		defer m.Close()
		if _, err := m.Campaign(t.Context(), "n", tenure.CampaignOptions{}); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		heal := st.Inject(faultstore.Fault{Kind: faultstore.Partition})
		time.Sleep(100 * time.Second) // virtual time
		expect(t, reg, `
			tenure_is_leader{election="n",member="a"} 1
			tenure_session_heartbeat_seconds{member="a"} 3
			tenure_renewal_age_seconds{member="a"} 100`)
		heal()
		synctest.Wait()
		expect(t, reg, `tenure_renewal_age_seconds{member="a"} 0`)
	})
}
