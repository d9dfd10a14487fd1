package embedded_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/embedded"
	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// addresses returns addresses of this host that are not in use.
func addresses(t *testing.T, n int) []string {
	t.Helper()
	ports, err := testenv.FreePorts(n)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, port := range ports {
		all = append(all, fmt.Sprintf("127.0.0.1:%d", port))
	}
	return all
}

// config returns the configuration of a server, with a directory of its own.
func config(t *testing.T, name string) embedded.Config {
	t.Helper()
	a := addresses(t, 1)
	return embedded.Config{
		Name: name, Dir: filepath.Join(memoryDir(t), name), Client: a[0],
		ElectionTimeout: 300 * time.Millisecond,
		Logger:          slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelInfo})),
	}
}

// trio returns the configurations of three servers of one cluster.
func trio(t *testing.T) []embedded.Config {
	t.Helper()
	peers := map[string]string{}
	names := []string{"a", "b", "c"}
	for i, a := range addresses(t, 3) {
		peers[names[i]] = a
	}
	var all []embedded.Config
	for _, name := range names {
		c := config(t, name)
		c.Peers = peers
		all = append(all, c)
	}
	return all
}

func start(t *testing.T, conf embedded.Config) *embedded.Server {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	s, err := embedded.Start(ctx, conf)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// startAll starts servers at the same time, because each waits for the others.
func startAll(t *testing.T, confs []embedded.Config) []*embedded.Server {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	servers, errs := make([]*embedded.Server, len(confs)), make([]error, len(confs))
	var all sync.WaitGroup
	for i, conf := range confs {
		all.Go(func() { servers[i], errs[i] = embedded.Start(ctx, conf) })
	}
	all.Wait()
	t.Cleanup(func() {
		for _, s := range servers {
			if s != nil {
				all.Go(func() {
					if err := s.Close(); err != nil {
						t.Error(err)
					}
				})
			}
		}
		all.Wait()
	})
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	return servers
}

// lead holds one term of an election over a server, and returns its token.
func lead(t *testing.T, s *embedded.Server) tenure.Token {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var token tenure.Token
	err := store.Await(ctx, func(ctx context.Context) error { // on a busy host, etcd may elect at any time
		st, err := s.Store(ctx, "")
		if err != nil {
			return err
		}
		err = tenure.Lead(ctx, st, "nightly", func(_ context.Context, term tenure.Term) error {
			token = term.Token()
			return nil
		})
		return errors.Join(err, st.Close())
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return token
}

func TestStoreTellsTime(t *testing.T) {
	t.Parallel()
	s := start(t, config(t, "a"))
	var st store.Store
	testenv.Check(t, store.Await(t.Context(), func(ctx context.Context) (err error) {
		st, err = s.Store(ctx, "")
		return err
	}, nil))
	testenv.CloseAtEnd(t, st)
	testenv.Check(t, operatetest.TellsTime(t.Context(), st))
}

// Requests may come until the server has stopped. Etcd panics if it answers one from a database that is closed.
func TestCloseWhileRequestsCome(t *testing.T) {
	t.Parallel()
	for range 5 {
		s := start(t, config(t, "a"))
		ctx, cancel := context.WithCancel(t.Context()) // without the server, a request waits
		defer cancel()
		var asking sync.WaitGroup
		for range 8 {
			client, err := clientv3.New(clientv3.Config{Endpoints: []string{s.Endpoint()}, Logger: zap.NewNop()})
			if err != nil {
				t.Fatal(err)
			}
			asking.Go(func() {
				for err := error(nil); err == nil; {
					_, err = client.Status(ctx, s.Endpoint())
				}
				_ = client.Close() // the server has gone
			})
		}
		time.Sleep(20 * time.Millisecond) // until all of them ask
		stop(t, s)
		cancel()
		asking.Wait()
	}
}

// A removed server stops by itself, and closes its database before the program calls Close.
func TestARemovedServerAnswersNoRequest(t *testing.T) {
	t.Parallel()
	servers := startAll(t, trio(t))
	removed := servers[2]
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{servers[0].Endpoint()}, Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = client.Close() }() // all requests have ended
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	lead(t, removed) // which leaves data to read
	status, err := client.Status(ctx, removed.Endpoint())
	if err != nil {
		t.Fatal(err)
	}
	for removed.Err() == nil && ctx.Err() == nil {
		_, err = client.MemberRemove(ctx, status.Header.MemberId)
		select {
		case <-removed.Done():
		case <-time.After(100 * time.Millisecond): // etcd refuses while the cluster is young
		}
	}
	if removed.Err() == nil {
		t.Fatalf("the server still runs: %v", err)
	}
	if got := removed.Err(); !errors.Is(got, embedded.ErrRemoved) {
		t.Errorf("the server ended with %v", got)
	}
	stop(t, servers[0]) // so that the answer cannot come from there
	client.SetEndpoints(removed.Endpoint())
	brief, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if _, err := client.Get(brief, "", clientv3.WithPrefix(), clientv3.WithSerializable()); err == nil {
		t.Error("the removed server has answered")
	}
}

func TestOneServerServesElections(t *testing.T) {
	t.Parallel()
	conf := config(t, "a")
	s := start(t, conf)
	first := lead(t, s)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if err := s.Err(); !errors.Is(err, embedded.ErrStopped) {
		t.Errorf("err after close: %v", err)
	}
	// On the same data, tokens keep rising.
	if second := lead(t, start(t, conf)); second <= first {
		t.Errorf("token %d after %d", second, first)
	}
}

func TestThreeServersServeElections(t *testing.T) {
	t.Parallel()
	servers := startAll(t, trio(t))
	var last tenure.Token
	for _, s := range servers {
		token := lead(t, s)
		if token <= last {
			t.Errorf("token %d after %d", token, last)
		}
		last = token
	}
	for _, s := range servers {
		t.Log(s.Name(), s.Leader(), fmt.Sprintf("%+v", s.Members()))
	}
}
