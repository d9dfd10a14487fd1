//go:build unix

package storeenv

import (
	"context"
	"fmt"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/consultest"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/internal/testenv/mysqltest"
	"github.com/tenure-go/tenure/internal/testenv/natstest"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/internal/testenv/s3test"
)

// start starts a server of this kind, with its default settings.
func (k Kind) start(ctx context.Context) (Server, error) {
	switch k {
	case Etcd:
		return etcdtest.Start(ctx, etcdtest.Options{})
	case Postgres:
		return pgtest.Start(ctx)
	case Redis, RedisFull:
		return redistest.Start(ctx)
	case MySQL:
		return mysqltest.Start(ctx)
	case S3:
		return s3test.Start(ctx)
	case NATS:
		return natstest.Start(ctx)
	case Consul:
		return consultest.Start(ctx)
	case Kube:
		return kubetest.Start(ctx)
	}
	return nil, fmt.Errorf("%q has no server", k)
}

// run restarts a server after Kill or Erase.
func run(ctx context.Context, s Server) error {
	if s, ok := s.(*pgtest.Server); ok {
		return s.Run(ctx)
	}
	return s.(interface{ Run(context.Context) error }).Run(ctx)
}

// addr returns the server's address or, for SQLite, the path of the database file.
func (s *Store) addr() string {
	switch server := s.Server.(type) {
	case *File:
		return server.Path
	case *etcdtest.Cluster:
		return server.Hosts()
	case *kubetest.Server:
		return strings.TrimPrefix(server.URL, "https://")
	}
	return s.Server.(interface{ Addr() string }).Addr()
}

// acceptDataLoss is in every Redis URL, so that a test's new store elects without waiting one TTL.
const acceptDataLoss = "&accept=data-loss"

// Strict removes accept=data-loss from any store URL in text. Use it to test the defaults, and for release 0.11.0, which rejects
// that parameter.
func Strict(text string) string { return strings.ReplaceAll(text, acceptDataLoss, "") }

// urlAt returns the URL of the store for clients that reach its server at addr.
func (s *Store) urlAt(addr string) string {
	switch s.Kind {
	case SQLite:
		return "sqlite:" + addr
	case Postgres:
		return fmt.Sprintf("postgres://%s:%s@%s/postgres?sslmode=disable&schema=%s", pgtest.User, pgtest.Password, addr, s.Name) + s.params
	case MySQL:
		return mysqltest.URL(mysqltest.User, addr) + "?name=" + s.Name
	case S3:
		return s3test.URL(addr, s.Name)
	case Redis:
		return "redis://" + addr + "/?key=" + s.Name + acceptDataLoss + s.params
	case RedisFull:
		return "redis://" + s.login + addr + "/?name=" + s.Name + acceptDataLoss + s.params
	case Kube:
		return s.kubeURL("https://"+addr, kubetest.Admin)
	}
	return fmt.Sprintf("%s://%s/%s", s.Kind, addr, s.Name)
}

// kubeURL returns a store URL that connects to the API server at the URL server, and authenticates with token.
func (s *Store) kubeURL(server, token string) string {
	config := filepath.Join(s.tb.TempDir(), "kubeconfig")
	testenv.Check(s.tb, s.Server.(*kubetest.Server).ConfigAt(server, config, token))
	return "kube://default/" + s.Name + "?kubeconfig=" + url.QueryEscape(config)
}
