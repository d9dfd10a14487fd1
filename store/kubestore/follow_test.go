//go:build unix

package kubestore

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/store/regstore"
)

func TestAStreamShowsOneLeaseUntilItIsDeleted(t *testing.T) {
	t.Parallel()
	o := open(t, kubetest.Member, Options{Namespace: namespace(t, allVerbs)}).objects
	var streaming sync.WaitGroup
	defer streaming.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var shown atomic.Value
	var ended atomic.Bool
	streaming.Go(func() {
		o.StreamRegister(ctx, "lease-1", func(value []byte, version regstore.Version) {
			if string(value) != "one" {
				t.Errorf("the stream shows %q", value)
			}
			shown.Store(version)
		})
		ended.Store(true)
	})
	_, err := o.Swap(ctx, "lease-2", "", []byte("two"))
	testenv.Check(t, err)
	var version regstore.Version
	for range 2 {
		version, err = o.Swap(ctx, "lease-1", version, []byte("one"))
		testenv.Check(t, err)
		testenv.Eventually(t, "the stream shows the write", func() bool { return shown.Load() == version })
	}
	_, err = o.Swap(ctx, "lease-1", version, nil)
	testenv.Check(t, err)
	testenv.Eventually(t, "the stream ends", ended.Load)
}

// The store has no connection, so a request would panic.
func TestARoleWithoutWatchAsksForNoStream(t *testing.T) {
	t.Parallel()
	var o objects
	o.denied.Store(true)
	o.StreamRegister(t.Context(), "lease-1", func([]byte, regstore.Version) { t.Error("the stream shows a state") })
}
