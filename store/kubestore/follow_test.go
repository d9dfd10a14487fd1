//go:build unix

package kubestore

import (
	"context"
	"net/http/httptrace"
	"path/filepath"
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

// HTTP/2 would put the stream on the heartbeat's connection, where a delayed event holds up every reply behind it.
func TestAStreamHasItsOwnConnection(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "config")
	testenv.Check(t, apiServer(t).Config(file, kubetest.Member))
	fromURL, err := OpenURL(t.Context(), "kube://"+namespace(t, allVerbs)+"?kubeconfig="+file)
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, fromURL)
	for name, s := range map[string]*Store{"OpenURL": fromURL, "Open": open(t, kubetest.Member, Options{Namespace: namespace(t, allVerbs)})} {
		var used atomic.Value // the local address of the last request
		ctx, cancel := context.WithCancel(httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{
			GotConn: func(c httptrace.GotConnInfo) { used.Store(c.Conn.LocalAddr().String()) },
		}))
		_, err := s.objects.Swap(ctx, "lease-1", "", []byte("one"))
		testenv.Check(t, err)
		write := used.Load()
		s.objects.StreamRegister(ctx, "lease-1", func([]byte, regstore.Version) { cancel() })
		cancel()
		if used.Load() == write {
			t.Errorf("%s: the stream and the write both used the connection %v", name, write)
		}
	}
}
