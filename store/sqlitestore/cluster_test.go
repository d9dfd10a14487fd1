package sqlitestore

import (
	"context"
	"testing"

	"github.com/tenure-go/tenure/internal/suites/clustertest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
)

func TestClusters(t *testing.T) {
	round.Also(t, "stores/breadth")
	testenv.Slow(t)
	t.Parallel()
	for _, c := range clustertest.Sample(clustertest.Clustered()) {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			f := newFile(t)
			err := c.Run(t.Context(), t, clustertest.Harness{TTL: clustertest.TTL, Open: func() store.Store {
				s, err := Open(context.WithoutCancel(t.Context()), string(f), Options{})
				if err != nil {
					t.Error(err)
					panic(err) // a node needs a store
				}
				return s
			}})
			if err != nil {
				t.Error(err)
			}
		})
	}
}
