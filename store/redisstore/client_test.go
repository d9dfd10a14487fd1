//go:build unix

package redisstore

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/store"
)

func fromClient(t *testing.T, client redis.UniversalClient, opts Options) *Store {
	t.Helper()
	opts.AcceptDataLoss = true
	s, err := FromClient(t.Context(), client, opts)
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, s)
	return s
}

func writeWithin(ctx context.Context, s *Store, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_, err := s.Commit(ctx, store.Tx{Then: []store.Op{store.Put("k", nil, store.NoLease)}})
	return err
}

type closedLimiter struct{}

func (closedLimiter) Allow() error       { return errors.New("over the limit") }
func (closedLimiter) ReportResult(error) {}

func TestThePoolAndTheLimiterOfAClientDoNotApply(t *testing.T) {
	t.Parallel()
	limited := redis.NewClient(&redis.Options{Addr: server(t).Addr(), Limiter: closedLimiter{}})
	testenv.CloseAtEnd(t, limited)
	testenv.Check(t, writeWithin(t.Context(), fromClient(t, limited, Options{Name: rand.Text()}), testenv.Patience))

	client := redis.NewClient(&redis.Options{
		Addr: redistest.New(t, "--requirepass", "right").Addr(), DB: 3, PoolSize: 1, MaxActiveConns: 1,
		CredentialsProvider: func() (string, string) { return "", "right" },
	})
	testenv.CloseAtEnd(t, client)
	busy := client.Conn()
	testenv.Check(t, busy.Ping(t.Context()).Err())
	s := fromClient(t, client, Options{Name: "a"})
	testenv.Check(t, errors.Join(writeWithin(t.Context(), s, testenv.Patience), s.Close(), busy.Close()))
	if n, err := client.Exists(t.Context(), "tenure:{a}:data").Result(); n != 1 {
		t.Errorf("after Close, the client does not find the store in its database: %v", err)
	}
}

func TestASentinelClientHasTheMajorityOfTheURL(t *testing.T) {
	t.Parallel()
	master := redistest.New(t, "--repl-diskless-sync-delay", "0")
	sentinel := watchedBy(t, master)
	replicas := []*redistest.Server{testenv.Own(t, master.Replicate), testenv.Own(t, master.Replicate)}
	monitor(t, sentinel, master, 2)
	client := func(conf redis.FailoverOptions) *redis.Client {
		conf.MasterName, conf.SentinelAddrs = "main", []string{sentinel.Addr()}
		c := redis.NewFailoverClient(&conf)
		testenv.CloseAtEnd(t, c)
		return c
	}
	fromOptions := func(c *redis.Client) *Store {
		s, err := New(t.Context(), c.Options(), Options{Name: rand.Text(), AcceptDataLoss: true})
		testenv.Check(t, err)
		testenv.CloseAtEnd(t, s)
		return s
	}
	tunnelled := client(redis.FailoverOptions{Dialer: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return struct{ net.Conn }{conn}, err
	}})
	if _, err := FromClient(t.Context(), tunnelled, Options{Name: "a"}); !errors.Is(err, store.ErrInvalid) || !strings.Contains(err.Error(), "Options.Replicas") {
		t.Errorf("without a way to the sentinels: %v", err)
	}
	stores := map[string]*Store{
		"a reader of replicas":  fromClient(t, client(redis.FailoverOptions{ReplicaOnly: true}), Options{Name: "b"}),
		"a tunnel and a number": fromClient(t, tunnelled, Options{Name: "c", Replicas: 1}),
		"New with a tunnel":     fromOptions(tunnelled),
	}
	for name, s := range stores {
		testenv.Check(t, writeWithin(t.Context(), s, testenv.Patience))
		if (s.Warning() != "") != (name == "New with a tunnel") {
			t.Errorf("%s has the warning %q", name, s.Warning())
		}
	}
	for _, replica := range replicas {
		replica.Kill()
	}
	stores["New after the master has lost its replicas"] = fromOptions(client(redis.FailoverOptions{}))
	for name, s := range stores {
		if writeWithin(t.Context(), s, 300*time.Millisecond) == nil {
			t.Errorf("%s has written without a replica", name)
		}
	}
}

func TestTheSentinelsOfAClientMayHaveAPasswordAndNewAddresses(t *testing.T) {
	t.Parallel()
	old, promoted := redistest.New(t), redistest.New(t)
	first, second := watchedBy(t, old), watchedBy(t, promoted)
	for _, s := range []*redistest.Server{old, promoted, first, second} {
		command(t, s, "ACL", "SETUSER", "app", "on", ">right", "allchannels", "allkeys", "+@all")
	}
	for _, s := range []*redistest.Server{first, second} {
		command(t, s, "ACL", "SETUSER", "default", ">other")
	}
	client := redis.NewFailoverClient(&redis.FailoverOptions{
		MasterName: "main", SentinelAddrs: []string{"127.0.0.1:0"}, Username: "app", Password: "right", SentinelUsername: "app", SentinelPassword: "right",
		Dialer: func(ctx context.Context, network, address string) (net.Conn, error) {
			if address == "127.0.0.1:0" { // as a name in the DNS
				if conn, err := new(net.Dialer).DialContext(ctx, network, first.Addr()); err == nil {
					return conn, nil
				}
				address = second.Addr()
			}
			return new(net.Dialer).DialContext(ctx, network, address)
		},
	})
	testenv.CloseAtEnd(t, client)
	s := fromClient(t, client, Options{Name: "a"})
	first.Kill()
	old.Kill()
	testenv.Eventually(t, "the store reaches the new master", func() bool { return s.Reach(t.Context()) == nil })
}

func TestAClientThatCannotBeUsedIsRefused(t *testing.T) {
	t.Parallel()
	at := server(t).Addr()
	ring := redis.NewRing(&redis.RingOptions{Addrs: map[string]string{"a": at}})
	routed := redis.NewFailoverClusterClient(&redis.FailoverOptions{MasterName: "main", SentinelAddrs: []string{at}, RouteRandomly: true})
	plain := redis.NewClient(&redis.Options{Addr: at})
	defer func() { testenv.Check(t, errors.Join(ring.Close(), routed.Close(), plain.Close())) }()
	for client, remedy := range map[redis.UniversalClient]string{
		nil: "pass a *redis.Client", (*redis.Client)(nil): "pass a *redis.Client", struct{ redis.UniversalClient }{plain}: "pass a *redis.Client",
		ring: "pass redis.NewClient", routed: "pass redis.NewFailoverClient", plain: "set Options.Name",
	} {
		if _, err := FromClient(t.Context(), client, Options{}); !errors.Is(err, store.ErrInvalid) || !strings.Contains(err.Error(), remedy) {
			t.Errorf("%T: got %v, want a refusal that says %q", client, err, remedy)
		}
	}
}

// The server answers WAIT after 4 s, and go-redis before 9.22 gives up a read after 3 s. tools/lowest tests such a version.
func TestAMissingReplicaIsNamedWithAnyReadTimeout(t *testing.T) {
	t.Parallel()
	opts := func() Options { return Options{Name: rand.Text(), Replicas: 1} }
	addr := redistest.New(t).Addr()
	client := redis.NewClient(&redis.Options{Addr: addr})
	testenv.CloseAtEnd(t, client)
	fromOptions, err := New(t.Context(), client.Options(), opts())
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, fromOptions)
	stores := map[string]*Store{
		"a client": fromClient(t, client, opts()), "its options": fromOptions,
		"a URL": opened(t, "redis://"+addr, opts()), "read_timeout": opened(t, "redis://"+addr+"?read_timeout=3500ms", opts()),
	}
	for name, s := range stores {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testenv.Check(t, testenv.Retry(t, func(testenv.Scale) error {
				err := writeWithin(t.Context(), s, testenv.Patience)
				if err == nil {
					return errors.New("a write has succeeded that no replica has confirmed")
				}
				if strings.Contains(err.Error(), "0 replicas confirmed a write") {
					return nil
				}
				return testenv.Latef("the server's answer has not come before the client gave up: %v", err)
			}))
		})
	}
}

func TestAFailedDialKeepsItsError(t *testing.T) {
	t.Parallel()
	addr := testenv.Addresses(t, 1)[0]
	_, err := Open(t.Context(), "redis://"+addr, Options{Name: "app"})
	if op, ok := errors.AsType[*net.OpError](err); !ok || op.Op != "dial" || !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), addr) {
		t.Errorf("got %v", err)
	}
}
