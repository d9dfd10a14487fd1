package storeurl_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/suites/leftout"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
	"github.com/tenure-go/tenure/store/storetest"
	"github.com/tenure-go/tenure/store/storeurl"
)

const frugalTTL = 10 * time.Second

// server is a server of registers that counts its connections.
type server struct {
	data         atomic.Pointer[regstore.Memory]
	refusal      atomic.Pointer[error]
	open, logins atomic.Int64
	swapTakes    atomic.Int64 // a time.Duration
}

type connection struct {
	regstore.Registers
	server *server
}

func (c connection) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	time.Sleep(time.Duration(c.server.swapTakes.Load())) // of virtual time
	return c.Registers.Swap(ctx, name, old, value)
}

func (c connection) Close() error {
	c.server.open.Add(-1)
	return nil
}

func newServer() *server {
	s := new(server)
	s.data.Store(regstore.NewMemory())
	return s
}

func (s *server) login(context.Context, string, storeurl.Options) (store.Store, error) {
	if err := s.refusal.Load(); err != nil {
		return nil, *err
	}
	s.open.Add(1)
	s.logins.Add(1)
	return regstore.New(connection{s.data.Load(), s}, regstore.Options{Name: "test", PowerLoss: "all"}), nil
}

func (s *server) frugal(ctx context.Context) (store.Store, error) {
	st, _, err := storeurl.Options{Frugal: true}.Open(ctx, "test:", storeurl.Driver{Schemes: []string{"test"}, Open: s.login})
	return st, err
}

// withFrugalStore runs a test in virtual time.
func withFrugalStore(t *testing.T, test func(t *testing.T, s *server, st store.Store)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newServer()
		st := got(s.frugal(t.Context()))(t)
		test(t, s, st)
		if err := st.Close(); err != nil || s.open.Load() != 0 {
			t.Errorf("Close: %v, and %d connections are left", err, s.open.Load())
		}
	})
}

func got[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func (s *server) expect(t *testing.T, after time.Duration, want int64, when string) {
	t.Helper()
	time.Sleep(after) // of virtual time
	synctest.Wait()
	if n := s.open.Load(); n != want {
		t.Errorf("%s: %d connections, want %d", when, n, want)
	}
}

func TestAFrugalStoreConforms(t *testing.T) {
	t.Parallel()
	for _, c := range storetest.Cases() {
		t.Run(c.Name, func(t *testing.T) {
			var err error
			synctest.Test(t, func(t *testing.T) {
				err = c.Run(t.Context(), storetest.Harness{Open: newServer().frugal})
			})
			slices.Concat(leftout.OverRegisters, leftout.WithoutCompaction).Check(t, c.Name, err)
		})
	}
}

func TestAFrugalStoreIsOpenOnlyWhileItIsUsed(t *testing.T) {
	withFrugalStore(t, func(t *testing.T, s *server, st store.Store) {
		ctx := t.Context()
		s.expect(t, 2*time.Second, 0, "never used")
		got(st.List(ctx, store.Keys("a")))(t)
		got(st.List(ctx, store.Keys("b")))(t)
		s.expect(t, time.Second, 0, "after two listings")
		if n := s.logins.Load(); n != 2 {
			t.Errorf("%d logins, want one at the start and one for both listings", n)
		}
		lease := got(st.Grant(ctx, frugalTTL))(t)
		for range 5 {
			s.expect(t, frugalTTL/2, 1, "with a lease")
			got(st.Renew(ctx, lease.ID))(t)
		}
		got(0, st.Revoke(ctx, lease.ID))(t)
		s.expect(t, time.Second, 0, "after the lease")
		got(st.Grant(ctx, frugalTTL))(t)
		s.expect(t, 3*frugalTTL, 0, "after a lease that was abandoned")
		for _, err := range st.Watch(ctx, "", 0) {
			got(0, err)(t)
			s.expect(t, time.Hour, 1, "with a watch")
			break
		}
		s.expect(t, time.Second, 0, "after the watch")
	})
}

func TestAFrugalStoreOutlastsARefusedLogin(t *testing.T) {
	withFrugalStore(t, func(t *testing.T, s *server, st store.Store) {
		s.expect(t, 2*time.Second, 0, "idle")
		for refusal, want := range map[error]error{
			store.ErrUnavailable: store.ErrUnavailable, store.ErrDenied: store.ErrDenied, store.ErrTooLarge: store.ErrUnavailable,
		} {
			s.refusal.Store(&refusal)
			if _, err := st.List(t.Context(), store.Keys("a")); !errors.Is(err, want) || !strings.Contains(err.Error(), refusal.Error()) {
				t.Errorf("after %v: %v, want %v", refusal, err, want)
			}
		}
		s.refusal.Store(nil)
		got(st.List(t.Context(), store.Keys("a")))(t)
	})
}

func TestAFrugalStoreNoticesALossBetweenTwoRequests(t *testing.T) {
	withFrugalStore(t, func(t *testing.T, s *server, st store.Store) {
		lease := got(st.Grant(t.Context(), frugalTTL))(t)
		before := got(st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("seat", nil, lease.ID)}}))(t)
		got(0, st.Revoke(t.Context(), lease.ID))(t)
		s.expect(t, time.Second, 0, "idle")
		s.data.Store(regstore.NewMemory())
		lost := time.Now()
		l, err := st.List(t.Context(), store.Keys("seat"))
		for ; errors.Is(err, store.ErrWentBack) && time.Since(lost) < 3*frugalTTL; l, err = st.List(t.Context(), store.Keys("seat")) {
			time.Sleep(frugalTTL / 3) // of virtual time
		}
		if err != nil || time.Since(lost) < frugalTTL || l.Revision <= before.Revision {
			t.Errorf("%v after the loss: %v, revision %d after %d", time.Since(lost), err, l.Revision, before.Revision)
		}
		s.expect(t, time.Second, 0, "after the hold")
	})
}

// The holder's last renewal looks as if it came from the future, so only a comparison with an earlier check shows its death.
func TestAFrugalStoreEndsTheLeaseOfADeadHolderWithAWrongClock(t *testing.T) {
	t.Parallel()
	s := newServer()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(24 * time.Hour) // of virtual time
		holder := got(s.login(t.Context(), "", storeurl.Options{}))(t)
		lease := got(holder.Grant(t.Context(), frugalTTL))(t)
		got(holder.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("seat", nil, lease.ID)}}))(t)
		got(0, holder.Close())(t)
	})
	synctest.Test(t, func(t *testing.T) {
		st := got(s.frugal(t.Context()))(t)
		defer func() { got(0, st.Close())(t) }()
		began := time.Now()
		for len(got(st.List(t.Context(), store.Keys("seat")))(t).Entries) > 0 {
			if time.Since(began) > 2*frugalTTL {
				t.Fatal("the seat is still taken")
			}
			s.expect(t, frugalTTL/3, 0, "between two checks")
		}
		if time.Since(began) < frugalTTL {
			t.Errorf("the lease has ended after %v", time.Since(began))
		}
	})
}

// A job's poller pauses for the time of two reads before it looks at the effect of a commit.
func TestAFarFrugalStoreStaysOpenForTheReadAfterACommit(t *testing.T) {
	withFrugalStore(t, func(t *testing.T, s *server, st store.Store) {
		const trip = 200 * time.Millisecond
		s.swapTakes.Store(int64(trip))
		got(st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("a", nil, store.NoLease)}}))(t)
		s.expect(t, 2*trip, 1, "after a commit")
		s.expect(t, time.Second, 0, "later")
		got(st.List(t.Context(), store.Keys("a")))(t)
		s.expect(t, trip/4, 0, "after a listing")
	})
}
