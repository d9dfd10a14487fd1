package bench

import (
	"context"
	"net"
	"strings"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/consulstore"
	"github.com/tenure-go/tenure/store/etcdstore"
	"github.com/tenure-go/tenure/store/kubestore"
	"github.com/tenure-go/tenure/store/mysqlstore"
	"github.com/tenure-go/tenure/store/natsstore"
	"github.com/tenure-go/tenure/store/pgstore"
	"github.com/tenure-go/tenure/store/redisstore"
	"github.com/tenure-go/tenure/store/s3store"
	"github.com/tenure-go/tenure/store/sqlitestore"
	"github.com/tenure-go/tenure/store/storeurl"
)

// kinds has the stores in the order of their rows.
var kinds = []storeenv.Kind{
	storeenv.SQLite, storeenv.Etcd, storeenv.Postgres, storeenv.RedisFull, storeenv.Redis, storeenv.NATS, storeenv.Consul, storeenv.Kube,
	storeenv.MySQL, storeenv.S3,
}

var titles = map[storeenv.Kind]string{
	storeenv.SQLite: "SQLite", storeenv.Etcd: "etcd", storeenv.Postgres: "PostgreSQL", storeenv.RedisFull: "Redis",
	storeenv.Redis: "Redis with `key=`", storeenv.NATS: "NATS", storeenv.Consul: "Consul", storeenv.Kube: "Kubernetes",
	storeenv.MySQL: "MySQL (MariaDB)", storeenv.S3: "S3 (versitygw)",
}

// store returns an empty store to measure times on.
func (b *bench) store(t *testing.T, kind storeenv.Kind) *storeenv.Store {
	switch {
	case !b.timed:
		return storeenv.Shared(t, kind)
	case kind == storeenv.Etcd:
		c := testenv.Own(t, func(ctx context.Context) (*etcdtest.Cluster, error) {
			return etcdtest.Start(ctx, etcdtest.Options{Members: 3})
		})
		return &storeenv.Store{Kind: kind, Name: "tenure", Server: c, URL: "etcd://" + c.Hosts()}
	case kind == storeenv.Postgres:
		srv := pgtest.New(t, "-c", "fsync=on")
		return &storeenv.Store{Kind: kind, Name: "tenure", Server: srv, URL: srv.URL("postgres")}
	}
	return storeenv.Own(t, kind)
}

// addrOf returns the addresses of a store's servers, with commas between them, or the path of its file.
func addrOf(s *storeenv.Store) string {
	switch server := s.Server.(type) {
	case *storeenv.File:
		return server.Path
	case *etcdtest.Cluster:
		return server.Hosts()
	case *kubetest.Server:
		return strings.TrimPrefix(server.URL, "https://")
	}
	return s.Server.(interface{ Addr() string }).Addr()
}

func endpointsOf(s *storeenv.Store) []string { return s.Server.(*etcdtest.Cluster).Endpoints() }

// open opens a store at an address, with connections of its own, until the end of the test.
func open(t *testing.T, s *storeenv.Store, addr string) (st store.Store) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	testenv.Check(t, store.Await(ctx, func(ctx context.Context) (err error) {
		st, err = dial(ctx, s, addr)
		return err
	}, nil))
	testenv.CloseAtEnd(t, st)
	return st
}

func dial(ctx context.Context, s *storeenv.Store, addr string) (st store.Store, err error) {
	switch s.Kind {
	case storeenv.SQLite:
		st, err = sqlitestore.Open(ctx, addr, sqlitestore.Options{})
	case storeenv.Etcd:
		st, err = etcdstore.Open(ctx, etcdstore.Config{Endpoints: strings.Split(addr, ","), Prefix: s.Name + "/"})
	case storeenv.Postgres:
		url := strings.Replace(s.Server.(*pgtest.Server).URL("postgres"), addrOf(s), addr, 1)
		st, err = pgstore.Open(ctx, url, pgstore.Options{Schema: s.Name})
	case storeenv.RedisFull:
		st, err = storeurl.Open(ctx, "redis://"+addr+"/?accept=data-loss&name="+s.Name, redisstore.Driver())
	case storeenv.Redis:
		st, err = redisstore.Open(ctx, "redis://"+addr, redisstore.Options{Key: s.Name, AcceptDataLoss: true})
	case storeenv.NATS:
		st, err = natsstore.Open(ctx, "nats://"+addr, natsstore.Options{Name: s.Name})
	case storeenv.Consul:
		st, err = consulstore.Open(ctx, addr, consulstore.Options{Name: s.Name})
	case storeenv.MySQL, storeenv.S3:
		st, err = storeurl.Open(ctx, strings.Replace(s.URL, addrOf(s), addr, 1), mysqlstore.Driver(), s3store.Driver())
	case storeenv.Kube:
		st, err = kubestore.Open(ctx, kubeConfig(s, addr), kubestore.Options{Namespace: "default", Name: s.Name})
	}
	return st, err
}

func openKube(t *testing.T, s *storeenv.Store, conf *rest.Config) store.Store {
	st, err := kubestore.Open(t.Context(), conf, kubestore.Options{Namespace: "default", Name: s.Name})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, st)
	return st
}

func kubeConfig(s *storeenv.Store, addr string) *rest.Config {
	return &rest.Config{
		Host: "https://" + addr, BearerToken: kubetest.Admin, CAFile: s.Server.(*kubetest.Server).CA,
		Dial: new(net.Dialer).DialContext, // or all clients share one connection
	}
}
