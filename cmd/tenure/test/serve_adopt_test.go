//go:build unix

package test

import (
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
)

func TestServeAdoptsTheDataOfEtcd(t *testing.T) {
	t.Parallel()
	cluster := etcdtest.New(t, etcdtest.Options{})
	etcd := cluster.Members[0]
	w := newWorldOver(t, t.TempDir(), "etcd://"+cluster.Hosts())
	w.do("run", "web", "--id", "earlier", "--", "true").expect(0)
	etcd.Kill()

	line := []string{"serve", "--name", etcd.Name, "--data", etcd.Data(), "--client", etcd.Endpoint}
	refused := w.do(line...).expect(cli.ExitFailed)
	refused.stderr.await(refused, "--adopt")
	refused = w.do(append(line, "--adopt", "--retention", "1s")...).expect(cli.ExitUsage)
	refused.stderr.await(refused, "the shortest is 1m")
	server := w.start(append(line, "--adopt", "--retention", "1h")...)
	server.stdout.await(server, etcd.Name+" serves")
	w.do("history", "web").expect(0).prints("earlier")
}
