package etcdstore

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
)

// deaf returns the address of a server that accepts connections, but never answers.
func deaf(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l.Addr().String()
}

// closed is an address at which no server listens. A port that was free a moment ago may belong to
// the server of another test by now, but port 1 is never assigned.
const closed = "127.0.0.1:1"

func TestOpenSaysWhoDoesNotAnswer(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		endpoint string
		says     string
		timeout  time.Duration
	}{
		"nobody there":    {closed, "connection refused", 2 * time.Second}, // the refusal must arrive in time
		"says nothing":    {deaf(t), "", 500 * time.Millisecond},
		"no such address": {"no-such-host.invalid:1", "", 500 * time.Millisecond},
	} {
		for _, user := range []string{"", "root"} {
			t.Run(name+user, func(t *testing.T) {
				t.Parallel()
				conf := Config{Endpoints: []string{tt.endpoint}}
				if user != "" {
					conf.Username, conf.Password = user, password
				}
				ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
				defer cancel()
				testenv.Check(t, testenv.Retry(t, func(scale testenv.Scale) error {
					conf.DialTimeout = scale.Of(tt.timeout)
					_, err := Open(ctx, conf)
					if !errors.Is(err, store.ErrUnavailable) || errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), tt.endpoint) {
						t.Fatalf("got %v; want ErrUnavailable with %q and %q", err, tt.endpoint, tt.says)
					}
					if !strings.Contains(err.Error(), tt.says) {
						return testenv.Latef("no %q within %v: %w", tt.says, conf.DialTimeout, err)
					}
					return nil
				}))
				conf.DialTimeout = testenv.Patience // so that the context ends first
				ctx, cancel = context.WithTimeout(t.Context(), 100*time.Millisecond)
				defer cancel()
				if _, err := Open(ctx, conf); !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, store.ErrUnavailable) {
					t.Errorf("with a deadline: %v", err)
				}
			})
		}
	}
}

// A busy server may accept a connection long before it answers. Then this side hangs up.
func TestASlowServerIsNotTakenForOneThatSpeaksTLS(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	conf := Config{Endpoints: []string{deaf(t)}, DialTimeout: attemptTimeout + time.Second} // long enough for one attempt to fail
	_, err := Open(t.Context(), conf)
	if !errors.Is(err, store.ErrUnavailable) || strings.Contains(err.Error(), "hung up") {
		t.Errorf("got %v", err)
	}
}

func TestOneEndpointThatAnswersIsEnough(t *testing.T) {
	t.Parallel()
	conf := plain.config(t)
	conf.Endpoints = append([]string{closed, deaf(t)}, conf.Endpoints...)
	for i, endpoint := range conf.Endpoints {
		conf.Endpoints[i] = strings.TrimPrefix(endpoint, "http://")
	}
	put(t, opened(t, conf), "a", "1", store.NoLease)
}

func TestWrongCredentialsAreDenied(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*Config){
		"wrong password": func(c *Config) { c.Password = "not " + password },
		"unknown user":   func(c *Config) { c.Username = "nobody" },
		"none":           func(c *Config) { c.Username, c.Password = "", "" },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			conf := authorised.config(t)
			change(&conf)
			_, err := Open(t.Context(), conf)
			if !errors.Is(err, store.ErrDenied) || strings.Contains(err.Error(), password) {
				t.Errorf("got %v", err)
			}
		})
	}
}

// expired returns the address of a server whose certificate has expired.
func expired(t *testing.T) string {
	t.Helper()
	certs := conforming["client certificates"].cluster(t).Certs
	pair, err := tls.LoadX509KeyPair(certs.Expired, certs.ExpiredKey)
	if err != nil {
		t.Fatal(err)
	}
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12, NextProtos: []string{"h2"}})
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	all.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			_ = c.(*tls.Conn).HandshakeContext(t.Context())
			_ = c.Close()
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		all.Wait()
	})
	return l.Addr().String()
}

func TestOpenSaysWhatIsWrongWithTLS(t *testing.T) {
	t.Parallel()
	lab := conforming["client certificates"]
	conf, certs := lab.config(t), lab.cluster(t).Certs
	for name, tt := range map[string]struct {
		change func(*Config)
		says   string
	}{
		"unknown authority": {func(c *Config) { c.TLS = &tls.Config{RootCAs: x509.NewCertPool()} },
			"certificate signed by unknown authority; give the certificate of the authority"},
		"system authorities": {func(c *Config) { c.TLS = nil }, "certificate signed by unknown authority; give"},
		"expired": {func(c *Config) { c.Endpoints = []string{"https://" + expired(t)} },
			"; renew the server's certificate, or correct this host's clock"},
		"another name": {func(c *Config) { *c = named(t, *c) },
			"certificate is valid for localhost, not etcd.test; connect to a name that the server's certificate lists"},
		"expired, of the client": {func(c *Config) {
			pair, err := tls.LoadX509KeyPair(certs.Expired, certs.ExpiredKey)
			if err != nil {
				t.Error(err)
			}
			c.TLS = &tls.Config{RootCAs: c.TLS.RootCAs, Certificates: []tls.Certificate{pair}}
		}, "CN=tenure test of yesterday has expired at "},
		"no certificate": {func(c *Config) { c.TLS = &tls.Config{RootCAs: c.TLS.RootCAs} },
			"the server wants a client certificate, but this client has none that the server accepts: specify one"},
		"of another authority": {func(c *Config) {
			others, err := testenv.NewCerts(t.TempDir())
			if err != nil {
				t.Error(err)
				return
			}
			pair, err := tls.LoadX509KeyPair(others.Client, others.ClientKey)
			if err != nil {
				t.Error(err)
			}
			c.TLS = &tls.Config{RootCAs: c.TLS.RootCAs, GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }}
		}, "the server does not accept the client certificate CN=tenure test client, issued by CN=tenure test authority: use a"},
		"plain text": {func(c *Config) {
			c.TLS, c.Endpoints = nil, []string{strings.Replace(c.Endpoints[0], "https", "http", 1)}
		}, "the server hung up immediately: if it speaks TLS, connect with https"},
		"TLS to plain text": {func(c *Config) {
			c.Endpoints = []string{strings.Replace(plain.cluster(t).Endpoints()[0], "http", "https", 1)}
		}, "if it speaks plain text, connect with http"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			conf := conf
			tt.change(&conf)
			conf.DialTimeout = 3 * time.Second // each case takes all of it, and part of that time goes into reading the system's authorities
			_, err := Open(t.Context(), conf)
			host := strings.TrimPrefix(strings.TrimPrefix(conf.Endpoints[0], "https://"), "http://")
			lasting := slices.Contains([]string{"unknown authority", "system authorities", "expired", "another name"}, name)
			if errors.Is(err, store.ErrInvalid) != lasting || errors.Is(err, store.ErrUnavailable) == lasting ||
				!strings.Contains(err.Error(), tt.says) || !strings.Contains(err.Error(), host) {
				t.Errorf("got %v, want one that says %q", err, tt.says)
			}
		})
	}
}

func TestOneUntrustedServerIsAnOutage(t *testing.T) {
	t.Parallel()
	conf := conforming["client certificates"].config(t)
	conf.Endpoints, conf.DialTimeout = []string{"https://" + expired(t), "https://" + closed}, time.Second
	if _, err := Open(t.Context(), conf); !errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrInvalid) {
		t.Errorf("got %v", err)
	}
}

func TestStoresOfOnePrefixAreOne(t *testing.T) {
	t.Parallel()
	conf := plain.config(t)
	client := newClient(t, conf)
	first, err := New(t.Context(), client, conf.Prefix)
	if err != nil {
		t.Fatal(err)
	}
	rev := put(t, first, "a", "1", store.NoLease)
	for prefix, found := range map[string]bool{conf.Prefix: true, conf.Prefix + "/": true, conf.Prefix + "x": false, conf.Prefix[:8]: false} {
		conf := conf
		conf.Prefix = prefix
		l, err := opened(t, conf).List(t.Context(), store.Keys("a"))
		if err != nil || (l.Entry("a") != nil) != found {
			t.Errorf("under %s: %+v, %v", prefix, l, err)
		}
	}
	// A new handle has not read the store's revision offset yet.
	unchanged := opened(t, conf).Compare(store.ModifiedAt("a", rev))
	res, err := client.Txn(t.Context()).If(unchanged).Then(clientv3.OpGet(conf.Prefix + "/a")).Commit()
	if err != nil || !res.Succeeded || len(res.Responses[0].GetResponseRange().Kvs) != 1 {
		t.Errorf("in etcd: %v, %v", res, err)
	}
}

func TestCloseLeavesTheCallersClientOpen(t *testing.T) {
	t.Parallel()
	client := newClient(t, plain.config(t))
	s, err := New(t.Context(), client, t.Name())
	if err != nil {
		t.Fatal(err)
	}
	other, err := New(t.Context(), client, t.Name())
	if err != nil {
		t.Fatal(err)
	}
	w := watch(t, s, "", 0)
	rev := put(t, s, "a", "1", store.NoLease)
	w.event(t)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if err := w.end(t); !errors.Is(err, store.ErrClosed) {
		t.Errorf("the watch ended with %v", err)
	}
	if _, err := s.List(t.Context(), store.Keys("a")); !errors.Is(err, store.ErrClosed) {
		t.Errorf("List: %v", err)
	}
	if l, err := other.List(t.Context(), store.Keys("a")); err != nil || l.Entry("a").Modified != rev {
		t.Errorf("another store of the client: %+v, %v", l, err)
	}
	if _, err := client.Get(t.Context(), "a"); err != nil {
		t.Errorf("the client: %v", err)
	}
}

// Closing the client before the store is against the rules. But the error must not say that the
// cluster is away.
func TestAClosedClientIsAClosedStore(t *testing.T) {
	t.Parallel()
	client, err := clientv3.New(clientv3.Config{Endpoints: plain.config(t).Endpoints})
	if err != nil {
		t.Fatal(err)
	}
	s, err := New(t.Context(), client, t.Name())
	if err != nil {
		t.Fatal(err)
	}
	w := watch(t, s, "", 0)
	put(t, s, "a", "1", store.NoLease)
	w.event(t)
	if err := client.Close(); err != nil {
		t.Fatal(err)
	}
	if err := w.end(t); !errors.Is(err, store.ErrClosed) {
		t.Errorf("the watch ended with %v", err)
	}
	if _, err := s.List(t.Context(), store.Keys("a")); !errors.Is(err, store.ErrClosed) {
		t.Errorf("List: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// A user that may access only the keys under the prefix can do everything there. Elsewhere every
// request is denied and has no effect.
func TestRightsUnderThePrefixAreEnough(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	for name, server := range map[string]string{"newest": "", "oldest": etcdtest.Oldest, "guarded": etcdtest.Guarded} {
		t.Run(name, func(t *testing.T) {
			testenv.Representative(t, server == "")
			t.Parallel()
			opts := etcdtest.Options{Server: server, Password: password, TLS: server == etcdtest.Guarded} // the client asks this server for its version over HTTP
			conf := configOf(t, etcdtest.New(t, opts), opts)
			root := newClient(t, conf)
			conf.Username, conf.Password = "little", "little"
			addUser(t, root, conf, clientv3.PermissionType(clientv3.PermReadWrite))
			s := opened(t, conf)
			mayDo(t, s, nil)
			if warning := s.Warning(); (warning != "") != (server == etcdtest.Oldest) {
				t.Errorf("it warns: %q", warning)
			}
			sharedClient, err := New(t.Context(), newClient(t, conf), conf.Prefix)
			if err != nil {
				t.Fatal(err)
			}
			mayDo(t, sharedClient, nil)
			conf.Prefix = "elsewhere-" + conf.Prefix
			mayDo(t, opened(t, conf), store.ErrDenied)
			res, err := root.Get(t.Context(), "elsewhere-", clientv3.WithPrefix())
			if err != nil || res.Count != 0 {
				t.Errorf("elsewhere: %v, %v", res, err)
			}
		})
	}
}

// addUser creates the configuration's user, with a right to the keys under its prefix.
func addUser(t *testing.T, root *clientv3.Client, conf Config, right clientv3.PermissionType) {
	t.Helper()
	ctx, user, prefix := t.Context(), conf.Username, conf.Prefix+"/"
	_, err := root.UserAdd(ctx, user, conf.Password)
	for _, then := range []func() error{
		func() error { return second(root.RoleAdd(ctx, user)) },
		func() error {
			return second(root.RoleGrantPermission(ctx, user, prefix, clientv3.GetPrefixRangeEnd(prefix), right))
		},
		func() error { return second(root.UserGrantRole(ctx, user, user)) },
	} {
		if err == nil {
			err = then()
		}
	}
	if err != nil {
		t.Fatal(err)
	}
}

func second[T any](_ T, err error) error { return err }

// mayDo makes every kind of request, and checks that each ends with the error want.
func mayDo(t *testing.T, s *Store, want error) {
	t.Helper()
	lease, err := s.Grant(t.Context(), time.Minute) // a Grant also writes its TTL under the prefix
	if !errors.Is(err, want) {
		t.Fatalf("grant: %v, want %v", err, want)
	}
	for what, f := range map[string]func() error{
		"write": func() error {
			return second(s.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("a", nil, lease.ID)}}))
		},
		"check": func() error { return second(s.Commit(t.Context(), store.Tx{If: []store.Cond{store.Absent("b")}})) },
		"empty": func() error { return second(s.Commit(t.Context(), store.Tx{})) },
		"list":  func() error { return second(s.List(t.Context(), store.Prefix(""))) },
		"rev":   func() error { return second(s.List(t.Context(), store.Query{})) },
		"watch": func() error {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			for ch, err := range s.Watch(ctx, "", 0) {
				if err != nil || len(ch.Events) > 0 {
					return err
				}
				_, _ = s.Commit(ctx, store.Tx{Then: []store.Op{store.Put("a", nil, lease.ID)}})
			}
			return nil
		},
	} {
		if err := f(); !errors.Is(err, want) || (want == nil) != (err == nil) {
			t.Errorf("%s: got %v, want %v", what, err, want)
		}
	}
	if want != nil {
		return // there is no lease
	}
	if _, err := s.Renew(t.Context(), lease.ID); err != nil {
		t.Error(err)
	}
	if err := s.Revoke(t.Context(), lease.ID); err != nil {
		t.Error(err)
	}
}

// A login expires after a while, and when the server that issued it restarts.
func TestLoginsAreRenewed(t *testing.T) {
	t.Parallel()
	opts := etcdtest.Options{Password: password, TokenTTL: tokenTTL}
	c := etcdtest.New(t, opts)
	s := opened(t, configOf(t, c, opts))
	lease, err := s.Grant(t.Context(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	w := watch(t, s, "", 0)
	all := func(when string) {
		t.Helper()
		rev := put(t, s, "a", when, lease.ID)
		if l, err := s.List(t.Context(), store.Keys("a")); err != nil || l.Entry("a").Modified != rev {
			t.Errorf("%s: %+v, %v", when, l, err)
		}
		if _, err := s.Renew(t.Context(), lease.ID); err != nil {
			t.Errorf("%s: renew: %v", when, err)
		}
		watch(t, s, "", rev-1).event(t)
	}
	all("at first")
	w.event(t)
	time.Sleep(2*tokenTTL + time.Second) // no requests, until the token has expired
	all("its token has ended")
	w.event(t)
	c.Members[0].Kill()
	if err := w.end(t); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("the watch ended with %v", err)
	}
	if err := c.Members[0].Start(); err != nil {
		t.Fatal(err)
	}
	if err := c.Await(t.Context(), c.Members[0]); err != nil {
		t.Fatal(err)
	}
	all("the server knows no token any more")
}

func TestShortestTTLIsTheServers(t *testing.T) {
	t.Parallel()
	slow := etcdtest.Options{ElectionTimeout: time.Second}
	for what, tt := range map[string]struct {
		conf Config
		min  time.Duration
	}{
		"500 ms": {plain.config(t), time.Second},
		"1 s":    {configOf(t, etcdtest.New(t, slow), slow), 2 * time.Second},
	} {
		s := opened(t, tt.conf)
		if got := s.Capabilities().MinTTL; got != tt.min {
			t.Errorf("election timeout of %s: MinTTL is %v, want %v", what, got, tt.min)
		}
		for ask, want := range map[time.Duration]time.Duration{
			-1: tt.min, 0: tt.min, 1: tt.min, 2 * time.Second: 2 * time.Second, 2*time.Second + 1: 3 * time.Second, time.Hour: time.Hour,
		} {
			l, err := s.Grant(t.Context(), ask)
			if err != nil || l.TTL != want {
				t.Errorf("asked for %v, granted %v, %v; want %v", ask, l.TTL, err, want)
			}
			if ttl, err := s.Renew(t.Context(), l.ID); err != nil || ttl != want {
				t.Errorf("renewed for %v, %v; want %v", ttl, err, want)
			}
		}
		if _, err := s.Grant(t.Context(), 1<<63-1); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("the longest TTL: %v", err)
		}
	}
}
