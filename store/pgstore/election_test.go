//go:build unix

package pgstore

import (
	"context"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/suites/clustertest"
	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
)

func TestElections(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	if err := operatetest.Run(t.Context(), func() store.Store { return open(t, url, Options{}) }, 4*time.Second); err != nil {
		t.Error(err)
	}
}

func TestClusters(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	for _, c := range clustertest.Sample(clustertest.Clustered()) {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			url := newDatabase(t)
			err := c.Run(t.Context(), t, clustertest.Harness{TTL: clustertest.TTL, Open: func() store.Store {
				s, err := Open(context.WithoutCancel(t.Context()), url, Options{})
				if err != nil {
					t.Error(err)
					panic(err) // there is no node without a store
				}
				return s
			}})
			if err != nil {
				t.Error(err)
			}
		})
	}
}

func TestNow(t *testing.T) {
	t.Parallel()
	must(t, operatetest.TellsTime(t.Context(), open(t, newDatabase(t), Options{})))
}
