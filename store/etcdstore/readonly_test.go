package etcdstore

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/store"
)

// reasons keeps the errors with which Config.Stale was called.
type reasons struct {
	mu  sync.Mutex
	all []error
}

func (r *reasons) add(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.all = append(r.all, err)
}

func (r *reasons) take() []error {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := r.all
	r.all = nil
	return all
}

// readOnly returns a configuration that can only read, and the reasons that it reports for old
// answers.
func readOnly(conf Config) (Config, *reasons) {
	var old reasons
	conf.ReadOnly, conf.Stale = true, old.add
	return conf, &old
}

// mayRead lists and watches one key, and checks that all other requests are refused.
func mayRead(t *testing.T, s *Store, key string, rev store.Revision) {
	t.Helper()
	l, err := s.List(t.Context(), store.Prefix(""))
	if e := l.Entry(key); err != nil || e == nil || e.Modified != rev {
		t.Errorf("List: %+v, %v; want %s at %d", l, err, key, rev)
	}
	if ch := watch(t, s, "", rev-1).event(t); ch.Revision != rev || ch.Events[0].Entry.Key != key {
		t.Errorf("Watch: %+v, want %s at %d", ch, key, rev)
	}
	_, grant := s.Grant(t.Context(), time.Minute)
	_, renew := s.Renew(t.Context(), 1)
	_, commit := s.Commit(t.Context(), store.Tx{Then: []store.Op{store.Delete(key)}})
	for what, err := range map[string]error{"Commit": commit, "Grant": grant, "Renew": renew, "Revoke": s.Revoke(t.Context(), 1)} {
		if !errors.Is(err, store.ErrUnsupported) || !strings.Contains(err.Error(), "Config.ReadOnly") {
			t.Errorf("%s: %v", what, err)
		}
	}
}

func leases(t *testing.T, client *clientv3.Client) []clientv3.LeaseStatus {
	t.Helper()
	res, err := client.Leases(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return res.Leases
}

func TestTheRightToReadIsEnoughForReading(t *testing.T) {
	t.Parallel()
	opts := etcdtest.Options{Password: password}
	conf := configOf(t, etcdtest.New(t, opts), opts)
	writer, root := opened(t, conf), newClient(t, conf)
	rev := put(t, writer, "a", "1", store.NoLease)
	conf.Username, conf.Password = "reader", "little"
	addUser(t, root, conf, clientv3.PermissionType(clientv3.PermRead))
	// The writer's leases end by themselves. They must not hide a lease of the reader.
	testenv.Eventually(t, "no lease is left", func() bool { return len(leases(t, root)) == 0 })
	conf, old := readOnly(conf)
	mayRead(t, opened(t, conf), "a", rev)
	if left := leases(t, root); len(left) > 0 {
		t.Errorf("it left leases: %v", left)
	}
	if all := old.take(); len(all) > 0 {
		t.Errorf("answers were called old: %v", all)
	}
}

func TestAFullDatabaseCanBeRead(t *testing.T) {
	t.Parallel()
	opts := etcdtest.Options{Quota: 1 << 20}
	conf := configOf(t, etcdtest.New(t, opts), opts)
	writer := opened(t, conf)
	rev := put(t, writer, "a", "1", store.NoLease)
	full := fill(t, writer)
	_, opening := Open(t.Context(), conf)
	if errors.Is(opening, store.ErrUnavailable) {
		t.Errorf("Open reports an outage: %v", opening)
	}
	for is, err := range map[error]error{store.ErrUnavailable: full, store.ErrTooLarge: opening} {
		if !errors.Is(err, is) || !strings.Contains(err.Error(), "disarm its alarm") {
			t.Errorf("got %v, want %v", err, is)
		}
	}
	conf, old := readOnly(conf)
	s := opened(t, conf)
	l, err := s.List(t.Context(), store.Keys("a"))
	if e := l.Entry("a"); err != nil || e == nil || e.Modified != rev {
		t.Errorf("List: %+v, %v", l, err)
	}
	if all := old.take(); len(all) > 0 {
		t.Errorf("answers were called old: %v", all)
	}
}

// If a cluster has lost its majority, it has no leader. An operator may still want to know which
// member led.
func TestWithoutALeaderOneServerAnswers(t *testing.T) {
	t.Parallel()
	opts := etcdtest.Options{Members: 2}
	c := etcdtest.New(t, opts)
	conf := configOf(t, c, opts)
	writer := opened(t, conf)
	rev := put(t, writer, "a", "1", store.NoLease)
	open, early := readOnly(conf)
	before := opened(t, open)
	mayRead(t, before, "a", rev)
	testenv.Check(t, c.Await(t.Context(), c.Members[0])) // a follower learns of a commit later
	c.Members[1].Kill()

	conf, old := readOnly(conf)
	for what, s := range map[string]*Store{"opened before": before, "opened now": opened(t, conf)} {
		l, err := s.List(t.Context(), store.Prefix(""))
		if e := l.Entry("a"); err != nil || e == nil || e.Modified != rev {
			t.Errorf("%s: List: %+v, %v", what, l, err)
		}
	}
	for _, err := range slices.Concat(early.take(), old.take()) {
		if !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), "may be old") {
			t.Errorf("Stale: %v", err)
		}
	}
	if _, err := Open(t.Context(), Config{Endpoints: conf.Endpoints, DialTimeout: time.Second}); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("a store that writes: %v", err)
	}

	if err := c.Members[1].Start(); err != nil {
		t.Fatal(err)
	}
	if err := c.Await(t.Context(), c.Members...); err != nil {
		t.Fatal(err)
	}
	testenv.Eventually(t, "answers are new again", func() bool {
		l, err := before.List(t.Context(), store.Keys("a"))
		return err == nil && l.Entry("a") != nil && len(early.take()) == 0
	})
}

// Without a leader no client can log in, but a client that has logged in before can still read.
func TestWithoutALeaderALoginStillCounts(t *testing.T) {
	t.Parallel()
	opts := etcdtest.Options{Members: 2, Password: password}
	c := etcdtest.New(t, opts)
	conf := configOf(t, c, opts)
	rev := put(t, opened(t, conf), "a", "1", store.NoLease)
	conf, old := readOnly(conf)
	s := opened(t, conf)
	mayRead(t, s, "a", rev)
	testenv.Check(t, c.Await(t.Context(), c.Members[0])) // a follower learns of a commit later
	c.Members[1].Kill()
	l, err := s.List(t.Context(), store.Keys("a"))
	if e := l.Entry("a"); err != nil || e == nil || e.Modified != rev || len(old.take()) != 1 {
		t.Errorf("List: %+v, %v", l, err)
	}
	if _, err := Open(t.Context(), conf); !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), "has no leader") {
		t.Errorf("Open: %v", err)
	}
}
