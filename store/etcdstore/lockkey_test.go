package etcdstore

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// shift records which member works, and fails the test if two work at the same time.
type shift struct {
	t       *testing.T
	mu      sync.Mutex
	working string
	history []string
	idle    time.Time // since when no member works
	longest time.Duration
	changed chan struct{} // one value for each begin
}

func (s *shift) begin(who string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.working != "" {
		s.t.Errorf("%s begins while %s works", who, s.working)
	}
	if !s.idle.IsZero() {
		s.longest = max(s.longest, time.Since(s.idle))
	}
	s.working = who
	s.history = append(s.history, who)
	s.changed <- struct{}{}
}

func (s *shift) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.working, s.idle = "", time.Now()
}

// oldMember campaigns as the servers of PD and HoraeMeta do. The member that has put its key, on
// its own lease, leads. All others watch or poll the key.
func (s *shift) oldMember(ctx context.Context, client *clientv3.Client, key, name string, polls bool) {
	for ctx.Err() == nil {
		lease, err := client.Grant(ctx, 60)
		if err != nil {
			return
		}
		res, err := client.Txn(ctx).If(clientv3.Compare(clientv3.CreateRevision(key), "=", 0)).
			Then(clientv3.OpPut(key, name, clientv3.WithLease(lease.ID))).Commit()
		if err == nil && res.Succeeded {
			s.begin(name)
			<-ctx.Done()
			s.end()
		}
		if _, err := client.Revoke(context.WithoutCancel(ctx), lease.ID); err != nil { // needed after a lost reply, too
			s.t.Error(err)
		}
		if err != nil {
			return
		}
		if polls {
			select {
			case <-time.After(200 * time.Millisecond): // as HoraeMeta does
			case <-ctx.Done():
			}
			continue
		}
		watch, cancel := context.WithCancel(ctx)
		for res := range client.Watch(watch, key, clientv3.WithRev(res.Header.Revision+1), clientv3.WithFilterPut()) {
			if len(res.Events) > 0 {
				break
			}
		}
		cancel()
	}
}

// newMember is a member of Tenure that also holds the key of the old election.
func (s *shift) newMember(ctx context.Context, client *clientv3.Client, prefix, key, name string) {
	st, err := New(ctx, client, prefix)
	if err != nil {
		s.t.Error(err)
		return
	}
	defer func() { _ = st.Close() }()
	m, err := tenure.Join(ctx, st, tenure.Options{ID: name})
	if err != nil {
		s.t.Error(err)
		return
	}
	defer func() { _ = m.Close() }()
	err = m.Lead(ctx, election, func(ctx context.Context, _ tenure.Term) error {
		session, err := m.Session(ctx)
		if err != nil {
			return err
		}
		lock, err := LockKey(ctx, client, key, name, session.Lease())
		if err != nil {
			return err
		}
		s.begin(name)
		<-lock.Context().Done()
		s.end()
		return lock.Unlock()
	}, tenure.LeadOptions{Retry: true})
	if err != nil && ctx.Err() == nil {
		s.t.Error(err)
	}
}

// A rolling update replaces the members of an older election one by one, starting with its leader.
// Two members must never lead at the same time, and the seat must be taken at once.
func TestARollingUpdateFromAnOlderElection(t *testing.T) {
	t.Parallel()
	for name, polls := range map[string]bool{"that watches its key": false, "that polls": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			conf := plain.config(t)
			client := newClient(t, conf)
			key := "old-" + conf.Prefix + "/leader"
			s := &shift{t: t, changed: make(chan struct{}, 100)}
			var wg sync.WaitGroup
			run := func(member func(context.Context)) (stop func()) {
				ctx, cancel := context.WithCancel(t.Context())
				done := make(chan struct{})
				wg.Go(func() { defer close(done); member(ctx) })
				return func() { cancel(); <-done }
			}
			var stops []func()
			for _, name := range []string{"old 1", "old 2", "old 3"} {
				stops = append(stops, run(func(ctx context.Context) { s.oldMember(ctx, client, key, name, polls) }))
				if len(stops) == 1 {
					<-s.changed
				}
			}
			for i, name := range []string{"new 1", "new 2", "new 3"} {
				stops[i]() // the leader first
				stops = append(stops, run(func(ctx context.Context) { s.newMember(ctx, client, conf.Prefix, key, name) }))
			}
			for range 2 { // by now only new members are left, and they hand over among themselves
				testenv.Eventually(t, "a new leader", func() bool {
					s.mu.Lock()
					defer s.mu.Unlock()
					return s.working != "" && s.working[:3] == "new"
				})
				s.mu.Lock()
				leader := map[string]int{"new 1": 3, "new 2": 4, "new 3": 5}[s.working]
				s.mu.Unlock()
				stops[leader]()
			}
			testenv.Eventually(t, "the last leader", func() bool { s.mu.Lock(); defer s.mu.Unlock(); return s.working != "" })
			for _, stop := range stops {
				stop()
			}
			wg.Wait()
			t.Logf("%q; nobody worked for %v at most", s.history, s.longest)
		})
	}
}

func TestALockedKeyThatIsLostEndsItsContext(t *testing.T) {
	t.Parallel()
	conf := plain.config(t)
	client := newClient(t, conf)
	lease, err := client.Grant(t.Context(), 60)
	if err != nil {
		t.Fatal(err)
	}
	for name, op := range map[string]func(key string) clientv3.Op{
		"deleted":     func(key string) clientv3.Op { return clientv3.OpDelete(key) },
		"overwritten": func(key string) clientv3.Op { return clientv3.OpPut(key, "another's") },
	} {
		key := "old-" + conf.Prefix + "/" + name
		lock, err := LockKey(t.Context(), client, key, "mine", store.LeaseID(lease.ID))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := client.Do(t.Context(), op(key)); err != nil {
			t.Fatal(err)
		}
		select {
		case <-lock.Context().Done():
		case <-time.After(patience):
			t.Fatalf("%s: the lock goes on", name)
		}
		if cause := context.Cause(lock.Context()); !errors.Is(cause, ErrKeyLost) {
			t.Errorf("%s: ended with %v", name, cause)
		}
		if err := lock.Unlock(); err != nil {
			t.Error(err)
		}
		res, err := client.Get(t.Context(), key)
		if err != nil || name == "overwritten" && len(res.Kvs) != 1 {
			t.Errorf("%s: Unlock has deleted another's key: %v, %v", name, res, err)
		}
	}
}

func TestLockKeySaysWhyItCannot(t *testing.T) {
	t.Parallel()
	conf := plain.config(t)
	client := newClient(t, conf)
	key := "old-" + conf.Prefix + "/leader"
	if _, err := LockKey(t.Context(), client, key, "mine", 12345); !errors.Is(err, store.ErrLeaseNotFound) {
		t.Errorf("without a lease: %v", err)
	}
	if _, err := LockKey(t.Context(), client, key, "mine", store.NoLease); !errors.Is(err, store.ErrInvalid) {
		t.Errorf("with no lease: %v", err)
	}
	if _, err := client.Put(t.Context(), key, "another's"); err != nil {
		t.Fatal(err)
	}
	late := errors.New("late")
	ctx, cancel := context.WithTimeoutCause(t.Context(), 100*time.Millisecond, late)
	defer cancel()
	if _, err := LockKey(ctx, client, key, "mine", 12345); !errors.Is(err, late) {
		t.Errorf("while another has it: %v", err)
	}
}
