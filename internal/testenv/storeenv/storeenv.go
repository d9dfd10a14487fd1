//go:build unix

// Package storeenv lets one test run against any kind of store. It starts a real server, and provides the same methods for injecting faults
// into each kind:
//
//	s := storeenv.Own(t, storeenv.Redis)
//	start("tenure", "run", "--store", s.URL, ...)
//	s.Stop()
//
// A package that calls Shared must run its tests with testenv.Main.
package storeenv

import (
	"context"
	"crypto/rand"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/nettest"
)

// Kind is a kind of store. Except for RedisFull, its value is the scheme of its URLs.
type Kind string

// The stores.
const (
	SQLite   Kind = "sqlite"
	Etcd     Kind = "etcd"
	Postgres Kind = "postgres"
	Redis    Kind = "redis"
	NATS     Kind = "nats"
	Consul   Kind = "consul"
	Kube     Kind = "kube"
	MySQL    Kind = "mysql"
	S3       Kind = "s3"
)

// RedisFull is the full Redis store, selected by name=NAME in a redis:// URL. In contrast, the kind Redis is the small store that keeps all
// elections in one value.
const RedisFull Kind = "redis-full"

// Kinds lists every Kind except RedisFull, MySQL and S3.
var Kinds = []Kind{SQLite, Etcd, Postgres, Redis, NATS, Consul, Kube}

// Server is a store's server, which a test can kill or wipe. Its concrete type depends on the Kind, for example *pgtest.Server or
// *etcdtest.Cluster.
type Server interface {
	Kill()
	Erase() error
	Close() error
}

// Store is an initially empty store for one test. Its methods fail the test on error.
type Store struct {
	Kind   Kind
	Name   string // identifies the store on its server, as a prefix, schema, key or object name
	Server Server
	// URL is the value for the --store flag. It connects directly to the server. Use Link for a connection that can be cut.
	URL string
	// Replicas is set only by Replicated. In that case, Server is the original primary.
	Replicas *Replicas

	tb     testing.TB
	login  string // "USER:PASSWORD@" to insert in RedisFull URLs
	params string // extra query parameters for PostgreSQL and Redis URLs
	shared bool
}

// Own returns a store named "tenure" on a dedicated server, which runs until the test ends.
func Own(tb testing.TB, kind Kind) *Store {
	tb.Helper()
	s := &Store{Kind: kind, Name: "tenure", tb: tb}
	if kind == SQLite {
		s.Server = newFile(tb) // needs no server, so it also works with -short
	} else {
		s.Server = testenv.Own(tb, kind.start)
	}
	s.URL = s.urlAt(s.addr())
	return s
}

// Shared returns a uniquely named store on a server that all tests in the package share. The test may cut its own Links, but must not stop
// or empty the server.
func Shared(tb testing.TB, kind Kind) *Store {
	tb.Helper()
	if kind == SQLite {
		return Own(tb, kind)
	}
	return onServer(tb, kind, sharedServers[kind](tb))
}

// Neighbour returns another uniquely named store on the same server as s, with the same restrictions as Shared. It does not support SQLite.
func (s *Store) Neighbour(tb testing.TB) *Store {
	tb.Helper()
	return onServer(tb, s.Kind, s.Server)
}

func onServer(tb testing.TB, kind Kind, server Server) *Store {
	tb.Helper()
	s := &Store{Kind: kind, Name: "t" + strings.ToLower(rand.Text()[:12]), Server: server, tb: tb, shared: true}
	s.URL = s.urlAt(s.addr())
	return s
}

var sharedServers = func() map[Kind]func(testing.TB) Server {
	all := map[Kind]func(testing.TB) Server{}
	for _, kind := range Kinds {
		all[kind] = testenv.Shared(kind.start)
	}
	all[RedisFull] = all[Redis]
	all[MySQL] = testenv.Shared(MySQL.start)
	all[S3] = testenv.Shared(S3.start)
	return all
}()

// Stop kills the server but keeps its data. For SQLite, which has no server, Stop blocks all writers, like a process that hangs in a
// transaction.
func (s *Store) Stop() {
	s.tb.Helper()
	s.owned().Kill()
}

// Restart kills the server if it is running, starts it at the same address, and waits until it is ready.
func (s *Store) Restart() {
	s.tb.Helper()
	s.Stop()
	testenv.Check(s.tb, run(s.tb.Context(), s.Server))
}

// Empty is like Restart, but erases the server's data. For SQLite, it deletes the database file.
func (s *Store) Empty() {
	s.tb.Helper()
	testenv.Check(s.tb, s.owned().Erase())
	testenv.Check(s.tb, run(s.tb.Context(), s.Server))
}

func (s *Store) owned() Server {
	s.tb.Helper()
	if s.shared {
		s.tb.Fatalf("other tests share this server of %s; use storeenv.Own", s.Kind)
	}
	return s.Server
}

// Link is a network path to a store that a test can cut and heal.
type Link struct {
	URL string
	// Proxy can also cut one direction, delay messages and break connections. It is nil for SQLite.
	Proxy *testenv.Proxy

	store *Store
}

// Link returns a new Link to the store. Its proxy runs until the test ends.
func (s *Store) Link() *Link {
	s.tb.Helper()
	if s.Kind == SQLite {
		return &Link{URL: s.URL, store: s}
	}
	proxy := testenv.Own(s.tb, func(context.Context) (*testenv.Proxy, error) { return testenv.NewProxy("tcp://" + s.addr()) })
	return &Link{URL: s.urlAt(proxy.Addr), Proxy: proxy, store: s}
}

// URLThrough returns a store URL that the hosts of a nettest network can reach. It starts a proxy on h, which acts like a load balancer.
// For Kubernetes, h must be the network's first host, to match the server's certificate.
func (s *Store) URLThrough(h *nettest.Host) string {
	s.tb.Helper()
	return s.urlAt(testenv.Own(s.tb, func(context.Context) (p *testenv.Proxy, err error) {
		h.Do(func() { p, err = testenv.NewProxyAt(h.Address, "tcp://"+s.addr()) })
		return p, err
	}).Addr)
}

// Cut blocks all traffic without closing any connections, like a pulled cable. For SQLite it calls Stop, so it affects all Links.
func (l *Link) Cut() {
	if l.Proxy == nil {
		l.store.Stop()
		return
	}
	l.Proxy.Cut()
}

// Heal undoes Cut.
func (l *Link) Heal() {
	if l.Proxy == nil {
		l.store.Restart()
		return
	}
	l.Proxy.Heal()
}
