package etcdstore

import (
	"context"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/store"
)

// door returns a proxy in front of a cluster of one server, and a configuration that connects
// through it.
func door(t *testing.T, conf Config) (*testenv.Proxy, Config) {
	t.Helper()
	p, err := testenv.NewProxy(conf.Endpoints[0])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
	conf.Endpoints = []string{p.Endpoint}
	return p, conf
}

// Attempts to connect must stay frequent, so that the store is found again soon after an outage of
// any length. With gRPC's own back-off, the twelfth attempt would come after some minutes.
func TestAttemptsToConnectStayFrequent(t *testing.T) {
	t.Parallel()
	opts := etcdtest.Options{}
	c := etcdtest.New(t, opts)
	p, conf := door(t, configOf(t, c, opts))
	s := opened(t, conf)
	c.Members[0].Kill()
	before := p.Clients()
	testenv.Eventually(t, "12 attempts to connect", func() bool { return p.Clients()-before >= 12 })
	if err := c.Members[0].Start(); err != nil {
		t.Fatal(err)
	}
	put(t, s, "a", "1", store.NoLease)
}

// named changes a configuration, so that the name of its one endpoint has several addresses.
func named(t *testing.T, conf Config, others ...string) Config {
	t.Helper()
	u, err := url.Parse(conf.Endpoints[0])
	if err != nil {
		t.Fatal(err)
	}
	conf.lookup = func(_ context.Context, host string) ([]string, error) {
		if host != "etcd.test" {
			t.Errorf("looked up %q", host)
		}
		return append([]string{u.Hostname()}, others...), nil
	}
	conf.Endpoints = []string{u.Scheme + "://etcd.test:" + u.Port()}
	return conf
}

// A dead address must not delay the others, whichever the name lists first.
func TestADeadAddressBehindANameIsPassedBy(t *testing.T) {
	t.Parallel()
	conf := plain.config(t)
	conf = named(t, conf, silent(t, conf), "127.0.0.3") // no server listens there
	conf.DialTimeout = 0                                // the default
	for range 5 {                                       // each time in another order
		put(t, opened(t, conf), "a", "1", store.NoLease)
	}
}

func TestEveryDeadAddressIsNamed(t *testing.T) {
	t.Parallel()
	conf := named(t, Config{Endpoints: []string{"http://" + closed}, DialTimeout: 500 * time.Millisecond}, "127.0.0.3")
	_, err := Open(t.Context(), conf)
	for _, address := range []string{"etcd.test:1", "127.0.0.1:1: ", "127.0.0.3:1: "} {
		if err == nil || !strings.Contains(err.Error(), address) {
			t.Errorf("got %v, which does not name %s", err, address)
		}
	}
}
