package etcdstore

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/store"
)

// everyRequest makes requests of every kind at the same time, and repeats each as often as times
// says.
func everyRequest(ctx context.Context, s *Store, lease store.LeaseID, times int) error {
	var mu sync.Mutex
	var errs error
	var all sync.WaitGroup
	for range times {
		for _, f := range []func() error{
			func() error { return second(s.Renew(ctx, lease)) },
			func() error { return second(s.List(ctx, store.Keys("a"))) },
			func() error {
				return second(s.Commit(ctx, store.Tx{Then: []store.Op{store.Put("a", nil, lease)}}))
			},
			func() error {
				for _, err := range s.Watch(ctx, "", 0) {
					return err // the first answer is enough
				}
				return nil
			},
		} {
			all.Go(func() {
				err := f()
				mu.Lock()
				defer mu.Unlock()
				errs = errors.Join(errs, err)
			})
		}
	}
	all.Wait()
	return errs
}

// A login costs a server much more than a request. So a handle logs in once, and again only if etcd
// refuses the login's token. Then, too, one login is enough, however many requests were refused.
func TestOneLoginServesAllRequests(t *testing.T) {
	t.Parallel()
	opts := etcdtest.Options{Password: password}
	c := etcdtest.New(t, opts)
	conf := configOf(t, c, opts)
	root := newClient(t, conf)
	var current atomic.Value
	current.Store(password)
	conf.Password, conf.PasswordFunc = "", func(context.Context) (string, error) { return current.Load().(string), nil }
	before := c.Members[0].Logins(t.Context())
	s := opened(t, conf)
	lease, err := s.Grant(t.Context(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	put(t, s, "a", "1", lease.ID)
	for i, next := range []string{"", "another " + password} {
		if next != "" {
			current.Store(next)
			if _, err := root.UserChangePassword(t.Context(), conf.Username, next); err != nil {
				t.Fatal(err)
			}
		}
		for range 3 {
			if err := everyRequest(t.Context(), s, lease.ID, 8); err != nil {
				t.Error(err)
			}
		}
		if n := c.Members[0].Logins(t.Context()) - before; n != i+1 {
			t.Errorf("%d logins with %d passwords", n, i+1)
		}
	}
}

// Each member tries to open the store until that succeeds. A server that checks all their passwords
// needs longer than one attempt to connect may take.
func TestMembersThatStartTogetherLogInOnceEach(t *testing.T) {
	t.Parallel()
	opts := etcdtest.Options{Password: password, PasswordCost: 10}
	c := etcdtest.New(t, opts)
	conf := configOf(t, c, opts)
	conf.DialTimeout = 0
	conf, err := conf.complete()
	if err != nil {
		t.Fatal(err)
	}
	conf.DialTimeout = 300 * time.Millisecond // replaces the default
	before := c.Members[0].Logins(t.Context())
	const members = 20
	var all sync.WaitGroup
	for range members {
		all.Go(func() {
			conf := conf
			s, err := Open(t.Context(), conf)
			for errors.Is(err, store.ErrUnavailable) && conf.DialTimeout < testenv.Patience {
				conf.DialTimeout *= 2 // or the attempts keep a busy machine too busy to connect
				s, err = Open(t.Context(), conf)
			}
			if err == nil {
				err = s.Close()
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if n := c.Members[0].Logins(t.Context()) - before; n != members {
		t.Errorf("%d logins of %d members", n, members)
	}
}

// If etcd refuses its password, a handle reports that. It works again once the password is right.
func TestARefusedLoginIsTriedAgain(t *testing.T) {
	t.Parallel()
	opts := etcdtest.Options{Password: password}
	c := etcdtest.New(t, opts)
	conf := configOf(t, c, opts)
	s, root := opened(t, conf), newClient(t, conf)
	lease, err := s.Grant(t.Context(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := root.UserChangePassword(t.Context(), conf.Username, "another "+password); err != nil {
		t.Fatal(err)
	}
	before := c.Members[0].Logins(t.Context())
	for range 10 {
		_, err := s.Renew(t.Context(), lease.ID)
		if !errors.Is(err, store.ErrDenied) || !strings.Contains(err.Error(), `log in as "root"`) || strings.Contains(err.Error(), password) {
			t.Fatalf("with the old password: %v", err)
		}
	}
	if n := c.Members[0].Logins(t.Context()) - before; n >= 10 {
		t.Errorf("%d logins for 10 requests with a password that was refused", n)
	}
	root = newClient(t, func() Config { c := conf; c.Password = "another " + password; return c }())
	if _, err := root.UserChangePassword(t.Context(), conf.Username, password); err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, "a renewal", func() bool { return second(s.Renew(t.Context(), lease.ID)) == nil })
}

// If a token is newer than its data, etcd delays the request for as long as the caller waits.
func TestATokenFromBeforeARestoreIsGivenUp(t *testing.T) {
	t.Parallel()
	opts := etcdtest.Options{Password: password}
	c := etcdtest.New(t, opts)
	conf := configOf(t, c, opts)
	early := opened(t, conf)
	for range 100 { // the new cluster does not have these revisions
		put(t, early, "a", "1", store.NoLease)
	}
	s := opened(t, conf)
	if err := c.StartOver(t.Context()); err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, "a listing", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		return second(s.List(ctx, store.Keys("a"))) == nil
	})
}

// Config.PasswordFunc may fail now and succeed later.
func TestAPasswordThatCannotBeRead(t *testing.T) {
	t.Parallel()
	conf := authorised.config(t)
	conf.Password, conf.PasswordFunc = "", func(context.Context) (string, error) { return "", errors.New("the file is gone") }
	_, err := Open(t.Context(), conf)
	if !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), `no password for user "root": the file is gone`) {
		t.Errorf("got %v", err)
	}
}
