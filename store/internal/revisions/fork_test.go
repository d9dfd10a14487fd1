package revisions_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/memstore"
)

func write(t testing.TB, st store.Store, ops ...store.Op) store.Revision {
	t.Helper()
	res, err := st.Commit(t.Context(), store.Tx{Then: ops})
	if err != nil {
		t.Fatal(err)
	}
	return res.Revision
}

// busy makes n commits.
func busy(t *testing.T, st store.Store, n int) {
	t.Helper()
	for range n {
		put(t, st, "other")
	}
}

// many returns the writes of n keys.
func many(prefix string, n int) []store.Op {
	ops := make([]store.Op, n)
	for i := range ops {
		ops[i] = store.Put(fmt.Sprint(prefix, i), []byte("value"), store.NoLease)
	}
	return ops
}

func TestARestoreIsNoticedAfterNewCommitsHavePassedIt(t *testing.T) {
	t.Parallel()
	lists := func(q store.Query) func(context.Context, store.Store, store.Revision) error {
		return func(ctx context.Context, st store.Store, _ store.Revision) error {
			_, err := st.List(ctx, q)
			return err
		}
	}
	for name, c := range map[string]struct {
		before int // commits of the new history before that of the seat; the old one had 5
		away   time.Duration
		next   func(ctx context.Context, st store.Store, token store.Revision) error
	}{
		"a lower token":                {1, 0, lists(store.Keys("seat"))},
		"the same token":               {5, 0, lists(store.Keys("seat"))},
		"a long listing":               {1, 0, lists(store.Prefix(""))},
		"a listing of other elections": {1, ttl, lists(store.Keys("elsewhere"))},
		"a commit under the same token": {5, ttl, func(ctx context.Context, st store.Store, token store.Revision) error {
			_, err := st.Commit(ctx, store.Tx{If: []store.Cond{store.ModifiedAt("seat", token)}, Then: []store.Op{store.Delete("seat")}})
			return err
		}},
		"a refused commit": {1, 0, func(ctx context.Context, st store.Store, _ store.Revision) error {
			_, err := st.Commit(ctx, store.Tx{If: []store.Cond{store.Absent("seat")}, Else: []string{"seat"}})
			return err
		}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, mem *memstore.Store) {
				a := revisions.New(mem.Open(), false)
				lease, err := a.Grant(t.Context(), ttl)
				if err != nil {
					t.Fatal(err)
				}
				write(t, mem, many("key", 3000)...)
				restore := mem.Backup()
				busy(t, mem, 5)
				token := write(t, a, store.Put("seat", []byte("a"), lease.ID))
				for i := range 3000 { // more than a handle remembers
					if _, err := a.List(t.Context(), store.Keys(fmt.Sprint("key", i))); err != nil {
						t.Fatal(err)
					}
				}

				restore()
				b := revisions.New(mem.Open(), false)
				busy(t, b, c.before)
				write(t, b, store.Put("seat", []byte("b"), store.NoLease))
				busy(t, b, 20)
				time.Sleep(c.away) // virtual
				if err := c.next(t.Context(), a, token); !errors.Is(err, store.ErrWentBack) {
					t.Fatalf("the first request after the restore: %v", err)
				}
				time.Sleep(ttl) // virtual
				synctest.Wait()
				l := list(t, b)
				if e := l.Entry("seat"); e == nil || e.Modified <= token {
					t.Errorf("after token %d the seat is %+v", token, e)
				}
			})
		})
	}
}

func TestALeaderWithALowTokenGivesWayWhenAMemberRemembersAHigherOne(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		token := func() store.Revision {
			time.Sleep(4 * ttl) // virtual
			leader, err := tenure.NewView(revisions.New(mem.Open(), true), "x").Wait(ctx, 0)
			if err != nil {
				t.Fatal(err)
			}
			return leader.Token
		}
		start := func(st store.Store, id string) {
			running.Go(func() { (&seat{t: t}).compete(ctx, revisions.New(st, false), tenure.Options{ID: id, TTL: ttl}) })
		}
		if _, err := revisions.New(mem.Open(), false).Grant(ctx, ttl); err != nil {
			t.Fatal(err)
		}
		restore := mem.Backup()
		busy(t, mem, 20)
		link := faultstore.New(mem.Open())
		start(link, "a")
		first := token()
		heal := link.Inject(faultstore.Fault{Kind: faultstore.Partition})
		restore()
		start(mem.Open(), "b")
		if low := token(); low >= first {
			t.Fatalf("the test needs a token below %d, and has %d", first, low)
		}
		busy(t, mem, 100)
		heal()
		if now := token(); now <= first {
			t.Errorf("token %d after %d", now, first)
		}
	})
}

// laggard delays requests, replies and the steps of watches at random, and loses some replies.
type laggard struct {
	store.Store
	random func(n int) int
}

func (l laggard) lag() {
	time.Sleep(time.Duration(l.random(30)*l.random(30)*l.random(5)) * time.Millisecond) // virtual
}

func (l laggard) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	l.lag()
	defer l.lag()
	res, err := l.Store.Commit(ctx, tx)
	if l.random(20) == 0 {
		return store.Result{}, store.ErrUnavailable
	}
	return res, err
}

func (l laggard) List(ctx context.Context, q store.Query) (store.Listing, error) {
	l.lag()
	defer l.lag()
	return l.Store.List(ctx, q)
}

func (l laggard) Watch(ctx context.Context, prefix string, after store.Revision) iter.Seq2[store.Changes, error] {
	return func(yield func(store.Changes, error) bool) {
		for ch, err := range l.Store.Watch(ctx, prefix, after) {
			l.lag()
			if !yield(ch, err) {
				return
			}
		}
	}
}

// A false alarm would cost every leader its term.
func TestLateRepliesAndLaggingWatchesAreNoLoss(t *testing.T) {
	round.Also(t, "simulations")
	seeds.Each(t, seeds.Count(round.Size(10, 125)), func(t *testing.T, seed uint64) {
		bubble(t, func(t *testing.T, mem *memstore.Store) {
			var mu sync.Mutex
			r := rand.New(rand.NewPCG(seed, 0))
			random := func(n int) int {
				mu.Lock()
				defer mu.Unlock()
				return r.IntN(n)
			}
			open := func() store.Store { return revisions.New(laggard{mem.Open(), random}, false) }
			ctx, stop := context.WithTimeout(t.Context(), 30*time.Second) // virtual
			defer stop()
			var running sync.WaitGroup
			for range 2 {
				st := open()
				defer st.Close()
				for range 4 {
					running.Go(func() { use(ctx, t, st, random) })
				}
				running.Go(func() {
					for _, err := range store.Follow(ctx, st, "k", nil) {
						if err != nil {
							return
						}
					}
				})
			}
			running.Wait()
			st := open()
			defer st.Close()
			if l := list(t, st); l.Revision == 0 || l.Revision > 10000 {
				t.Errorf("the store is at revision %d", l.Revision)
			}
		})
	})
}

// use sends random requests until ctx ends.
func use(ctx context.Context, t *testing.T, st store.Store, random func(int) int) {
	key := func() string { return fmt.Sprint("k", random(4)) }
	var lease store.Lease
	for ctx.Err() == nil {
		var err error
		switch tx := (store.Tx{Else: []string{key()}}); random(8) {
		case 0:
			lease, err = st.Grant(ctx, 3*time.Second)
		case 1:
			_, err = st.List(ctx, store.Prefix("k"))
		case 2, 3:
			var l store.Listing
			asked := key()
			if l, err = st.List(ctx, store.Keys(asked)); len(l.Entries) > 0 && l.Entries[len(l.Entries)-1].Key != asked || len(l.Entries) > 1 {
				t.Errorf("a listing of %s has %+v", asked, l.Entries)
			}
		case 4:
			tx.Then = []store.Op{store.Delete(key())}
			_, err = st.Commit(ctx, tx)
		case 5:
			tx.If = []store.Cond{store.Absent(key())}
			fallthrough
		default:
			tx.Then = []store.Op{store.Put(key(), []byte{byte(random(3))}, lease.ID*store.LeaseID(random(2)))}
			_, err = st.Commit(ctx, tx)
		}
		if errors.Is(err, store.ErrWentBack) {
			t.Error(err)
			return
		}
		time.Sleep(time.Duration(1+random(300)) * time.Millisecond) // virtual
	}
}

// BenchmarkMemory shows what a handle adds to the requests of a store in memory.
func BenchmarkMemory(b *testing.B) {
	mem := memstore.New()
	write(b, mem, many("key", 10000)...)
	handle := revisions.New(mem.Open(), false)
	for i := range 1000 {
		write(b, handle, store.Put(fmt.Sprint("key", i), nil, store.NoLease))
	}
	for name, st := range map[string]store.Store{"bare": mem, "rising": handle} {
		b.Run("list/"+name, func(b *testing.B) {
			for b.Loop() {
				if _, err := st.List(b.Context(), store.Prefix("key")); err != nil {
					b.Fatal(err)
				}
			}
		})
		b.Run("commit/"+name, func(b *testing.B) {
			ops := many("key", 7)
			for b.Loop() {
				write(b, st, ops...)
			}
		})
	}
}
