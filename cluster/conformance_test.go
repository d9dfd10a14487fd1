package cluster_test

import (
	"testing"
	"testing/synctest"

	"github.com/tenure-go/tenure/internal/suites/clustertest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

// Here the cases run in virtual time. The tests of the real stores run them in real time.

func TestStandaloneConforms(t *testing.T) {
	t.Parallel()
	for _, c := range clustertest.Standalone() {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				if err := c.Run(t.Context(), t, clustertest.Harness{}); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

func TestClusteredConformsOverMemory(t *testing.T) {
	t.Parallel()
	for _, c := range clustertest.Clustered() {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				st := memstore.New()
				open := func() store.Store { return faultstore.New(store.Sub(st, "shared/")) } // it can be closed alone
				if err := c.Run(t.Context(), t, clustertest.Harness{Open: open, TTL: clustertest.TTL}); err != nil {
					t.Error(err)
				}
				_ = st.Close()
			})
		})
	}
}
