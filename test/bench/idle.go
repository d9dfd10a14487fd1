package bench

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

// watched is a store whose clients are counted.
type watched struct {
	*storeenv.Store
	addr     string
	requests atomic.Int64
	bytes    byteCount
}

// kubeConfig counts the requests of HTTP, which limit an API server.
func (w *watched) kubeConfig() *rest.Config {
	return guarded(kubeConfig(w.Store, w.addr), func() error { w.requests.Add(1); return nil })
}

func (w *watched) open(t *testing.T, n int) (stores []store.Store) {
	for range n {
		if w.Kind == storeenv.Kube {
			stores = append(stores, openKube(t, w.Store, w.kubeConfig()))
		} else {
			stores = append(stores, counting{open(t, w.Store, w.addr), &w.requests})
		}
	}
	return stores
}

// idle counts the requests and bytes of members while nothing happens.
func (b *bench) idle(t *testing.T) *table {
	var jobs []job
	add := func(kind storeenv.Kind, who string, join func(*testing.T, *watched, int)) {
		for _, n := range []int{3, b.crowd} {
			jobs = append(jobs, job{fmt.Sprint(kind, "-", who, "-", n), func(t *testing.T) []any {
				w := &watched{Store: storeenv.Shared(t, kind)}
				if w.addr = addrOf(w.Store); kind != storeenv.SQLite {
					w.addr = metered(t, w.addr, &w.bytes)
				}
				join(t, w, n)
				return slices.Concat([]any{titles[kind], who, n}, b.idleOf(t, w, n))
			}})
		}
	}
	for _, kind := range storeenv.Kinds {
		add(kind, "Tenure", func(t *testing.T, w *watched, n int) {
			stores := w.open(t, n)
			f, err := enrolOver(t.Context(), stores, n, b.ttl)
			testenv.Check(t, err)
			t.Cleanup(func() { // without goodbye, which takes long if many leave at once
				for _, st := range stores {
					_ = st.Close() // the counts are complete
				}
				_ = f.close() // reports the closed stores
			})
		})
	}
	add(storeenv.Kube, "client-go", func(t *testing.T, w *watched, n int) {
		f, err := b.enrolClientGo(t.Context(), w.kubeConfig(), n)
		testenv.Check(t, err)
		t.Cleanup(func() { testenv.Check(t, f.close()) })
	})
	method := fmt.Sprintf("Counted for %v, with a TTL of %v.", b.window, b.ttl)
	return newTable(method, "store", "election", "members", "requests of a member in a minute", "its bytes in a minute").fill(t, true, jobs)
}

func (b *bench) idleOf(t *testing.T, w *watched, n int) []any {
	drain(t.Context(), b.ttl/3) // until all have found their places
	requests, bytes, began := w.requests.Load(), w.bytes.Load(), time.Now()
	drain(t.Context(), b.window)
	requests, bytes = w.requests.Load()-requests, w.bytes.Load()-bytes
	minutes := time.Since(began).Minutes() * float64(n)
	if requests == 0 {
		t.Fatal("no request was counted")
	}
	moved := ""
	if w.Kind != storeenv.SQLite {
		moved = fmt.Sprintf("%.0f kB", float64(bytes)/1e3/minutes)
	}
	return []any{fmt.Sprintf("%.0f", float64(requests)/minutes), moved}
}
