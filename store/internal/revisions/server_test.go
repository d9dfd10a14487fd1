package revisions_test

import (
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/recheck"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/memstore"
)

// putOnLease creates a key on a new lease.
func putOnLease(t *testing.T, st store.Store, key string) error {
	t.Helper()
	lease, err := st.Grant(t.Context(), ttl)
	testenv.Check(t, err)
	_, err = st.Commit(t.Context(), store.Tx{If: []store.Cond{store.Absent(key)}, Then: []store.Op{store.Put(key, nil, lease.ID)}})
	return err
}

func safety(t *testing.T, st store.Store) failover.Safety {
	t.Helper()
	ctx, answer := failover.AskSafety(t.Context())
	_, err := st.List(ctx, store.Keys("a"))
	testenv.Check(t, err)
	return answer()
}

func TestNewServerStoreBeginsAtTheClockWithoutWait(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		if l := list(t, revisions.NewServer(mem.Open(), revisions.Server{ReadOnly: true})); l.Revision > 1 {
			t.Errorf("a reader has founded the store at revision %d", l.Revision)
		}
		st := revisions.NewServer(mem.Open(), revisions.Server{})
		if l := list(t, st); l.Revision < store.Revision(time.Now().UnixMicro()) {
			t.Errorf("the first revision is %d, want the time in microseconds", l.Revision)
		}
		testenv.Check(t, putOnLease(t, st, keyspace.SeatKey("web")))
	})
}

func TestNewVolatileStoreWaitsOneTTL(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		st := revisions.NewServer(mem.Open(), revisions.Server{Volatile: true})
		err := putOnLease(t, st, keyspace.SeatKey("web"))
		if d := failover.DelayOf(err); d == nil || d.Cause != failover.CauseEmpty {
			t.Fatalf("got %v, want the wait of an empty store", err)
		}
		time.Sleep(ttl + time.Second) // virtual time
		testenv.Check(t, putOnLease(t, st, keyspace.SeatKey("web")))
		if at := safety(t, st).LostAt; !at.IsZero() {
			t.Errorf("a new store has lost data at %v", at)
		}
	})
}

func TestTokensRiseIfTheClockIsBehind(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		st := revisions.NewServer(mem.Open(), revisions.Server{})
		future := store.Revision(time.Now().Add(time.Hour).UnixMicro())
		testenv.Check(t, store.Raise(t.Context(), st, future))
		_, err := st.Grant(t.Context(), ttl)
		testenv.Check(t, err)
		restore := mem.Backup()
		last := put(t, st, "a").Revision
		lose(t, restore, st)
		if next := put(t, st, "a").Revision; next <= last || last <= future {
			t.Errorf("revisions %d, %d and %d do not rise", future, last, next)
		}
	})
}

func TestStoreRemembersWhenItLostCommits(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		st := revisions.NewServer(mem.Open(), revisions.Server{})
		_, err := st.Grant(t.Context(), ttl)
		testenv.Check(t, err)
		want := func(after string, at time.Time) {
			t.Helper()
			time.Sleep(time.Hour) // virtual time
			if got := safety(t, revisions.NewServer(mem.Open(), revisions.Server{})).LostAt; !got.Equal(at) {
				t.Errorf("after %s, LostAt = %v, want %v", after, got, at)
			}
		}
		jump := func(ops func(store.Revision) []store.Op, more ...store.Op) {
			_, err := mem.Commit(t.Context(), store.Tx{Then: append(ops(list(t, mem).Revision), more...)})
			testenv.Check(t, err)
		}
		want("the founding", time.Time{})

		restore, noticed := mem.Backup(), time.Now()
		put(t, st, "a")
		lose(t, restore, st)
		want("a restore", noticed)

		jump(revisions.Jump)
		noticed = time.Now().Add(time.Hour) // the next listing starts the timer
		want("a failover", noticed)

		jump(revisions.JumpWithoutWait)
		want("a failover that lost nothing", noticed)

		started := time.Now()
		jump(revisions.Jump, revisions.PutLost(started))
		want("a restart that the driver has dated", started)
	})
}

func TestRiskKeepsOnlyNewTermsFromBeginning(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		var settings recheck.Settings
		st := revisions.NewServer(mem.Open(), revisions.Server{Settings: &settings})
		settings.Start(recheck.Verdict{Risk: "it evicts keys"}, nil)
		group := keyspace.DataPrefix + keyspace.GroupOf("g")
		for _, seat := range []string{keyspace.SeatKey("web"), group + keyspace.GroupSeats + "0"} {
			if err := putOnLease(t, st, seat); !errors.As(err, new(*failover.RiskError)) || !errors.Is(err, store.ErrUnavailable) {
				t.Errorf("%s: got %v, want a transient refusal", seat, err)
			}
		}
		for _, other := range []string{keyspace.MemberKey("a"), group + keyspace.GroupSessions + "0"} {
			testenv.Check(t, putOnLease(t, st, other))
		}
		settings.Accepted = true
		testenv.Check(t, putOnLease(t, st, keyspace.SeatKey("web")))
		if got := safety(t, st).Risk; got != "it evicts keys" {
			t.Errorf("the accepted risk is %q", got)
		}
	})
}

func TestWatchFromBeforeTheFoundingShowsItsRevisions(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		// The second reader learns of the founding from a listing, and the first only from its watch.
		var readers [2]store.Store
		var got [2]store.Revision
		var watching sync.WaitGroup
		for i := range readers {
			readers[i] = revisions.NewServer(mem.Open(), revisions.Server{Reader: true})
			after := list(t, readers[i]).Revision
			watching.Go(func() {
				for ch, err := range readers[i].Watch(t.Context(), "a", after) {
					if err != nil {
						t.Errorf("watch %d has ended: %v", i, err)
					} else if len(ch.Events) > 0 {
						got[i] = ch.Events[0].Entry.Modified
						return
					}
				}
			})
		}
		synctest.Wait()
		writer := revisions.NewServer(mem.Open(), revisions.Server{})
		list(t, writer)
		list(t, readers[1])
		want := put(t, writer, "a").Revision
		watching.Wait()
		if got != [2]store.Revision{want, want} {
			t.Errorf("the watches show the revisions %d, want %d", got, want)
		}
	})
}
