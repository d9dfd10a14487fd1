package cluster_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestALeaderWithPeersHasTheShortDeadline(t *testing.T) {
	t.Parallel()
	st := memstore.New()
	defer func() { _ = st.Close() }()
	var until atomic.Pointer[time.Time]
	n, err := cluster.New(st, "c", "a", cluster.Options{
		TTL: time.Hour, PeerListen: "127.0.0.1", PeerTimeout: time.Minute,
		Leader: func(_ context.Context, term tenure.Term) error {
			until.Store(new(term.Until()))
			return nil
		},
	})
	testenv.Check(t, err)
	defer func() { _ = n.Close() }()
	testenv.Check(t, n.Start(t.Context()))
	testenv.Eventually(t, "a term", func() bool { return until.Load() != nil })
	if left := time.Until(*until.Load()); left > time.Minute {
		t.Errorf("the term has %v left", left)
	}
}
