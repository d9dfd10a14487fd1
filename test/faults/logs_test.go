//go:build unix

package faults

import (
	"context"
	"database/sql"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/etcdstore"
	"github.com/tenure-go/tenure/store/mysqlstore"
)

// plainEnv has the URL of the store for a program that leaves all loggers as they are.
const plainEnv = "TENURE_FAULTS_PLAIN"

// A dependency may note an outage, but not each attempt. A slow machine makes fewer attempts, so it cannot fail this test.
func TestDependenciesKeepQuietInAnOutage(t *testing.T) {
	round.Also(t, "faults/outages")
	testenv.Slow(t)
	t.Parallel()
	withHandle := []setup{single(storeenv.Etcd, 0), single(storeenv.RedisFull, 0), single(storeenv.MySQL, 0)}
	others, outage := []setup{single(storeenv.Redis, 0)}, round.Size(4*time.Second, time.Minute)
	if round.On() {
		withHandle = append(withHandle, single(storeenv.Postgres, 0), single(storeenv.Kube, 0))
		others = append(others, single(storeenv.NATS, 0), single(storeenv.Consul, 0), single(storeenv.S3, 0))
	}
	var cells sync.WaitGroup
	defer cells.Wait()
	for i, s := range append(withHandle, others...) {
		for _, way := range []string{"url", "handle"} {
			if way == "url" || i < len(withHandle) {
				cells.Go(func() { t.Run(s.name+"/"+way, func(t *testing.T) { countLines(t, s, way == "handle", outage) }) })
			}
		}
	}
}

// countLines gives each kind of outage a program of its own.
func countLines(t *testing.T, s setup, handle bool, outage time.Duration) {
	var programs sync.WaitGroup
	defer programs.Wait()
	for name, begin := range map[string]func(*testenv.Proxy){
		"refused": func(p *testenv.Proxy) { _ = p.Close() }, // it only closes sockets
		"hung-up": func(p *testenv.Proxy) { p.Refuse() },    // a load balancer without a server
		"silent":  func(p *testenv.Proxy) { p.Cut() },
	} {
		programs.Go(func() {
			t.Run(name, func(t *testing.T) {
				link := s.start(t, 0).Link()
				cmd := testenv.Self(t, plainEnv+"="+link.URL)
				cmd.Env = append(cmd.Env, "TENURE_FAULTS_HANDLES="+map[bool]string{true: "1"}[handle])
				var events, log testenv.Output
				cmd.Stdout, cmd.Stderr = &events, &log
				p := testenv.Run(t, cmd)
				events.Await(t, p, "leads", 1)
				begin(link.Proxy)
				time.Sleep(outage) // the test counts the lines of this time
				text := log.String()
				lines, limit := strings.Count(text, "\n"), 2+int(outage/(10*time.Second))
				if s.kind == storeenv.Etcd && handle { // its client logs each request that times out on a connection; etcdstore tests the others
					limit += 12 + int(outage/(3*time.Second))
				}
				t.Logf("%d lines in %v", lines, outage)
				if p.HasEnded() || lines > limit {
					t.Errorf("the program has ended (%v), or its log has more than %d lines:\n%.1500s", p.HasEnded(), limit, text)
				}
			})
		})
	}
}

// actAsPlainProgram leads until it is killed. Its member logs nothing, so only dependencies write to standard error.
func actAsPlainProgram(address string) error {
	ctx := context.Background()
	var st store.Store
	err := store.Await(ctx, func(ctx context.Context) (err error) {
		st, err = openPlainly(ctx, address)
		return err
	}, nil)
	if err != nil {
		return err
	}
	m, err := tenure.Join(ctx, st, tenure.Options{TTL: 3 * time.Second, Logger: slog.New(slog.DiscardHandler)})
	for err == nil {
		err = m.Lead(ctx, "job", func(ctx context.Context, _ tenure.Term) error {
			fmt.Println("leads")
			<-ctx.Done()
			return nil
		}, tenure.LeadOptions{})
	}
	return err
}

// openPlainly is open, but also knows the handles of etcd and MySQL.
func openPlainly(ctx context.Context, address string) (store.Store, error) {
	u, err := url.Parse(address)
	if err != nil || !throughHandles {
		return open(ctx, address)
	}
	name := strings.TrimPrefix(u.Path, "/")
	switch storeenv.Kind(u.Scheme) {
	case storeenv.Etcd:
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{u.Host}})
		if err != nil {
			return nil, err
		}
		return etcdstore.New(ctx, handle(address, client), name)
	case storeenv.MySQL:
		conf := mysql.NewConfig()
		conf.Net, conf.Addr, conf.DBName, conf.User = "tcp", u.Host, name, u.User.Username()
		conf.Passwd, _ = u.User.Password()
		db, err := sql.Open("mysql", conf.FormatDSN())
		if err != nil {
			return nil, err
		}
		return mysqlstore.Open(ctx, handle(address, db), mysqlstore.Options{Name: u.Query().Get("name")})
	}
	return open(ctx, address)
}
