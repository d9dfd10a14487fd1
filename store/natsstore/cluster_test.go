package natsstore

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/tenure-go/tenure/internal/etcdtest"
	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/store"
)

// serverEnv makes the test binary a NATS server, with the arguments of nats-server.
const serverEnv = "NATSSTORE_TEST_SERVER"

// serve runs a server until the test that started it has ended.
func serve() error {
	opts, err := server.ConfigureOptions(flag.NewFlagSet("server", flag.ContinueOnError), os.Args[1:], nil, nil, nil)
	if err != nil {
		return err
	}
	s, err := server.NewServer(opts)
	if err != nil {
		return err
	}
	s.Start()
	_, err = io.Copy(io.Discard, os.Stdin)
	return err
}

// cluster starts three servers, and returns their URLs and their processes by name.
func cluster(t *testing.T) (urls []string, servers map[string]*os.Process) {
	t.Helper()
	ports, err := etcdtest.FreePorts(6)
	if err != nil {
		t.Fatal(err)
	}
	for _, port := range ports {
		urls = append(urls, fmt.Sprint("nats://127.0.0.1:", port))
	}
	urls, routes := urls[:3], urls[3:]
	servers = map[string]*os.Process{}
	for i, route := range routes {
		name := fmt.Sprint("s", i)
		cmd := exec.Command(os.Args[0], "-n", name, "-a", "127.0.0.1", "-p", fmt.Sprint(ports[i]), "-js", "-sd", t.TempDir(),
			"-cluster_name", "test", "-cluster", route, "-routes", strings.Join(routes, ","))
		cmd.Env, cmd.Stderr = append(os.Environ(), serverEnv+"=1"), os.Stderr
		if _, err := cmd.StdinPipe(); err != nil {
			t.Fatal(err)
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
		servers[name] = cmd.Process
	}
	return urls, servers
}

// streamLeader returns the name of the server that leads the stream, or "" if it is not known now.
func streamLeader(ctx context.Context, url string) string {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	conn, err := nats.Connect(url)
	if err != nil {
		return ""
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return ""
	}
	stream, err := js.Stream(ctx, "KV_tenure")
	if err != nil {
		return ""
	}
	return stream.CachedInfo().Cluster.Leader
}

// The server that leads the stream is killed while members take turns.
func TestTheStreamGetsAnotherLeader(t *testing.T) {
	t.Parallel()
	urls, servers := cluster(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	open := func() store.Store {
		for {
			s, err := Open(ctx, strings.Join(urls, ","), Options{})
			if err == nil {
				t.Cleanup(func() { _ = s.Close() }) // a server is gone
				return s
			}
			if ctx.Err() != nil {
				t.Fatal(err)
			}
			time.Sleep(100 * time.Millisecond) // until the cluster has a leader
		}
	}
	turns := operatetest.Turns{Open: open, TTL: 5 * time.Second, Terms: 10, Fault: func() {
		for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) { // until the stream has a leader
			if leader := servers[streamLeader(ctx, urls[0])]; leader != nil && leader.Kill() == nil {
				return
			}
		}
		t.Error("no server leads the stream")
	}}
	if err := turns.Run(ctx); err != nil {
		t.Error(err)
	}
}
