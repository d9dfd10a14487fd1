// Package consultest runs real Consul servers for tests. They listen on loopback.
package consultest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// Server is one Consul server.
type Server struct {
	*testenv.Server

	http, rpc, gossip int // ports
	command           []string
}

// Cluster is a set of servers that form one Consul cluster.
type Cluster []*Server

// Binary returns the path of the server from "make consul", or else that from "make consul-old".
func Binary() (string, error) {
	path, err := testenv.Built{Target: "consul", Program: "consul", Tool: "consul", Module: "github.com/hashicorp/consul"}.Path()
	if old, missing := testenv.InBin("consul-old/bin/consul", "consul-old"); err != nil && missing == nil {
		return old, nil
	}
	return path, err
}

// New starts a cluster for one test.
func New(tb testing.TB, size int, options ...string) Cluster {
	tb.Helper()
	return testenv.Own(tb, func(ctx context.Context) (Cluster, error) { return StartCluster(ctx, size, options...) })
}

// Start starts a single server and waits until it is ready.
func Start(ctx context.Context) (*Server, error) {
	all, err := StartCluster(ctx, 1)
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

// StartCluster starts size servers and waits until all are ready. options are passed to "consul agent", for example "-hcl", "acl { enabled
// = true }".
func StartCluster(ctx context.Context, size int, options ...string) (all Cluster, err error) {
	binary, err := Binary()
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			all, err = nil, errors.Join(err, all.Close())
		}
	}()
	for i := range size {
		s := &Server{}
		s.Server, err = testenv.NewServer("consul")
		if err != nil {
			return all, err
		}
		all = append(all, s)
		if err := s.configure(size, i, all[0]); err != nil {
			return all, err
		}
		s.command = append([]string{binary, "agent", "-config-file", s.File("consul.hcl")}, options...)
		if err := s.Launch(testenv.Command(s.command...)); err != nil {
			return all, err
		}
	}
	for _, s := range all {
		if err := s.Await(ctx, s.ready); err != nil {
			return all, err
		}
	}
	return all, nil
}

// Close kills all servers and removes their files.
func (c Cluster) Close() (err error) {
	for _, s := range c {
		err = errors.Join(err, s.Close())
	}
	return err
}

// configure writes the configuration file for server number i. All servers join the cluster through first.
func (s *Server) configure(size, i int, first *Server) error {
	ports, err := testenv.FreePorts(3)
	if err != nil {
		return err
	}
	s.http, s.rpc, s.gossip = ports[0], ports[1], ports[2]
	return os.WriteFile(s.File("consul.hcl"), fmt.Appendf(nil, `
		server = true
		bootstrap_expect = %d
		node_name = "s%d"
		data_dir = %q
		bind_addr = "127.0.0.1"
		retry_join = ["127.0.0.1:%d"]
		retry_interval = "100ms"
		disable_update_check = true
		performance { raft_multiplier = 1 }
		ports { http = %d, server = %d, serf_lan = %d, serf_wan = -1, dns = -1, grpc = -1 }
	`, size, i, s.Data(), first.gossip, s.http, s.rpc, s.gossip), 0o600)
}

// Run restarts the server after Kill, and waits until it is ready.
func (s *Server) Run(ctx context.Context) error {
	if err := s.Launch(testenv.Command(s.command...)); err != nil {
		return err
	}
	return s.Await(ctx, s.ready)
}

// ready returns an error until the server can serve a linearizable read, which requires a leader. With ACLs enabled, it also waits for the
// anonymous token to exist, because Consul creates that token last.
func (s *Server) ready(ctx context.Context) error {
	answer, err := testenv.Request{URL: "http://" + s.Addr() + "/v1/kv/absent?consistent"}.Do(ctx)
	if answer.Status == http.StatusNotFound || answer.Status == http.StatusForbidden && answer.Body != "ACL not found" {
		return nil
	}
	return err
}

// Addr returns the address of the HTTP API.
func (s *Server) Addr() string { return testenv.Address(s.http) }

// Leads reports whether this server leads its cluster.
func (s *Server) Leads(ctx context.Context) (bool, error) {
	leader, err := testenv.Request{URL: "http://" + s.Addr() + "/v1/status/leader"}.Do(ctx)
	return strings.TrimSpace(leader.Body) == `"`+testenv.Address(s.rpc)+`"`, err
}
