package bench

import (
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

// load is what clients cause: requests, and bytes in each direction.
type load struct{ requests, sent, received float64 }

func (l load) bytes() float64 { return l.sent + l.received }

func (l load) times(f float64) load { return load{l.requests * f, l.sent * f, l.received * f} }

func (l load) plus(o load) load { return l.minus(o.times(-1)) }

func (l load) minus(o load) load {
	return load{l.requests - o.requests, l.sent - o.sent, l.received - o.received}
}

// watched is a store whose clients are counted.
type watched struct {
	*storeenv.Store
	addr           string
	calls          atomic.Int64 // of the store, or of HTTP over Kubernetes
	committed      atomic.Int64
	sent, received flow
}

func watch(t *testing.T, s *storeenv.Store) *watched { return watchAt(t, s, addrOf(s)) }

// watchAt counts the clients that reach a store at an address, such as that of a pooler.
func watchAt(t *testing.T, s *storeenv.Store, addr string) *watched {
	w := &watched{Store: s, addr: addr}
	if s.Kind != storeenv.SQLite {
		w.addr = metered(t, w.addr, &w.sent, &w.received)
	}
	return w
}

// requests returns the number of requests so far. Most clients send each request with one write. Those of HTTP/2 also write
// acknowledgements, so their messages or HTTP requests count instead. SQLite has no connection, so its calls count.
func (w *watched) requests() int64 {
	switch w.Kind {
	case storeenv.SQLite, storeenv.Kube:
		return w.calls.Load()
	case storeenv.Etcd:
		return w.sent.messages.Load()
	default:
		return w.sent.writes.Load()
	}
}

// total returns the load so far. SQLite has no connection, so the keys and values of its commits count as sent.
func (w *watched) total() load {
	if w.Kind == storeenv.SQLite {
		return load{requests: float64(w.requests()), sent: float64(w.committed.Load())}
	}
	return load{float64(w.requests()), float64(w.sent.bytes.Load()), float64(w.received.bytes.Load())}
}

// during waits, and returns the load of that time.
func (w *watched) during(t *testing.T, d time.Duration) load {
	before := w.total()
	drain(t.Context(), d)
	testenv.Eventually(t, "a request is counted", func() bool { return w.total().requests > before.requests })
	return w.total().minus(before)
}

// kubeConfig counts the requests of HTTP, which limit an API server.
func (w *watched) kubeConfig() *rest.Config {
	return guarded(kubeConfig(w.Store, w.addr), func() error { w.calls.Add(1); return nil })
}

func (w *watched) open(t *testing.T, n int) (stores []store.Store) {
	for range n {
		if w.Kind == storeenv.Kube {
			stores = append(stores, openKube(t, w.Store, w.kubeConfig()))
		} else {
			stores = append(stores, weighing{counting{open(t, w.Store, w.addr), &w.calls}, &w.committed})
		}
	}
	return stores
}

func (b *bench) joinTenure(t *testing.T, w *watched, n int) {
	stores := w.open(t, n)
	f, err := enrolOver(t.Context(), stores, n, b.ttl)
	testenv.Check(t, err)
	t.Cleanup(func() { // without goodbye, which takes long if many leave at once
		for _, st := range stores {
			_ = st.Close() // the counts are complete
		}
		_ = f.close() // reports the closed stores
	})
}

func (b *bench) joinClientGo(t *testing.T, w *watched, n int) {
	f, err := b.enrolClientGo(t.Context(), w.kubeConfig(), n)
	testenv.Check(t, err)
	t.Cleanup(func() { testenv.Check(t, f.close()) })
}

func (b *bench) joinConcurrency(t *testing.T, w *watched, n int) {
	f, err := concurrencyPackage{[]string{"http://" + w.addr}, b.ttl}.enrol(t.Context(), n)
	testenv.Check(t, err)
	t.Cleanup(func() { _ = f.close() }) // the counts are complete
}

// idle returns the load of one among n members in a minute in which nothing happens.
func (b *bench) idle(t *testing.T, kind storeenv.Kind, n int, join func(*testing.T, *watched, int)) load {
	w := watch(t, storeenv.Shared(t, kind))
	join(t, w, n)
	drain(t.Context(), b.settle) // for two TTLs after its start, a member checks the leases that it has listed
	return w.during(t, b.idling).times(1 / b.idling.Minutes() / float64(n))
}
