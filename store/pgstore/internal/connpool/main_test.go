//go:build unix

package connpool

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
)

var server = testenv.Shared(func(ctx context.Context) (*pgtest.Server, error) { return pgtest.Start(ctx) })

func TestMain(m *testing.M) { os.Exit(testenv.Main(m, 8)) }

// configAt returns the settings for the shared server, reached through these hosts.
func configAt(t *testing.T, hosts string) *pgxpool.Config {
	t.Helper()
	conf, err := pgxpool.ParseConfig(strings.Replace(server(t).URL("postgres"), server(t).Addr(), hosts, 1))
	testenv.Check(t, err)
	return conf
}

// open returns a pool with one connection.
func open(t *testing.T, conf *pgxpool.Config) *Pool {
	t.Helper()
	p, err := New(t.Context(), conf, Options{})
	testenv.Check(t, err)
	t.Cleanup(p.Close)
	backendOf(t, p)
	return p
}

// behindProxy opens a pool whose logins have no time limit that a test could reach.
func behindProxy(t *testing.T) (*Pool, *testenv.Proxy) {
	t.Helper()
	proxy := testenv.ProxyTo(t, server(t).Addr())
	conf := configAt(t, proxy.Addr)
	conf.ConnConfig.ConnectTimeout = time.Hour
	return open(t, conf), proxy
}

// call uses the pool as a store does: its statement runs on until the connection is replaced.
func call(ctx context.Context, p *Pool) error {
	conn, release, err := p.Acquire(ctx)
	if err != nil {
		return err
	}
	answer := make(chan error, 1)
	p.Go(func() {
		err := conn.Ping(WhileCurrent(conn))
		release()
		answer <- err
	})
	select {
	case err := <-answer:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// expire makes a call that must get no answer, and reports it as overdue.
func expire(t *testing.T, p *Pool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if call(ctx, p) == nil {
		t.Fatal("the call was answered")
	}
	p.Doubt()
}

func backendOf(t *testing.T, p *Pool) uint32 {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	conn, release, err := p.Acquire(ctx)
	testenv.Check(t, err)
	defer release()
	testenv.Check(t, conn.Ping(ctx))
	return conn.PgConn().PID()
}
