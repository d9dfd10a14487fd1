package revisions_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/memstore"
)

const ttl = 10 * time.Second

// bubble runs a test over a store in memory, in virtual time.
func bubble(t *testing.T, f func(*testing.T, *memstore.Store)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		mem := memstore.New()
		f(t, mem)
	})
}

func put(t *testing.T, st store.Store, key string, conds ...store.Cond) store.Result {
	t.Helper()
	res, err := st.Commit(t.Context(), store.Tx{If: conds, Then: []store.Op{store.Put(key, nil, store.NoLease)}, Else: []string{key}})
	if err != nil {
		t.Fatal(err)
	}
	return res
}

func list(t *testing.T, st store.Store) store.Listing {
	t.Helper()
	l, err := st.List(t.Context(), store.Prefix(""))
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// lose makes the store go back, and returns when elections may go on.
func lose(t *testing.T, restore func(), notices store.Store) {
	t.Helper()
	restore()
	if _, err := notices.List(t.Context(), store.Keys("a")); !errors.Is(err, store.ErrWentBack) || !errors.Is(err, store.ErrUnavailable) {
		t.Fatalf("after a loss: %v", err)
	}
	time.Sleep(ttl) // virtual
	synctest.Wait()
}

func TestARevisionNeverGoesBack(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		a, b := revisions.New(mem.Open(), false), revisions.New(mem.Open(), false)
		if _, err := a.Grant(t.Context(), ttl); err != nil {
			t.Fatal(err)
		}
		old := put(t, a, "a").Revision
		restore := mem.Backup()
		last := put(t, b, "a").Revision // the backup does not have it
		lose(t, restore, b)
		for _, st := range []store.Store{a, b, revisions.New(mem.Open(), false)} {
			l := list(t, st)
			if l.Revision <= last || len(l.Entries) != 1 || l.Entries[0].Modified <= last {
				t.Errorf("after revision %d the store shows %+v", last, l)
			}
			for _, rev := range []store.Revision{old, last} {
				if put(t, st, "a", store.ModifiedAt("a", rev)).Committed {
					t.Errorf("a condition from before the loss holds: modified at %d", rev)
				}
			}
			last = l.Entries[0].Modified
			if !put(t, st, "a", store.ModifiedAt("a", last)).Committed {
				t.Errorf("a condition on the present revision %d does not hold", last)
			}
		}
	})
}

func TestNobodyCommitsBeforeTheLongestTTLHasPassed(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		empty := mem.Backup()
		a, b := revisions.New(mem.Open(), false), revisions.New(mem.Open(), false)
		for st, ttl := range map[store.Store]time.Duration{a: ttl, b: ttl / 2} {
			if _, err := st.Grant(t.Context(), ttl); err != nil {
				t.Fatal(err)
			}
		}
		put(t, b, "a")
		empty()
		begin := time.Now()
		tx := store.Tx{Then: []store.Op{store.Put("a", nil, store.NoLease)}}
		for _, st := range []store.Store{b, revisions.New(mem.Open(), false), a} {
			for {
				_, err := st.Commit(t.Context(), tx)
				if err == nil {
					break
				}
				if !errors.Is(err, store.ErrWentBack) {
					t.Fatal(err)
				}
				time.Sleep(time.Millisecond) // virtual
			}
			if d := time.Since(begin); d < ttl {
				t.Errorf("committed %v after the loss; the longest TTL is %v", d, ttl)
			}
		}
	})
}

func TestAWatchFromBeforeALossBeginsAnew(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		empty := mem.Backup()
		a := revisions.New(mem.Open(), false)
		put(t, a, "a")
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		seen := make(chan store.Batch, 10)
		go func() {
			defer close(seen)
			for b, err := range store.Follow(ctx, a, "", nil) {
				if err == nil && len(b.Events) > 0 {
					seen <- b
				}
			}
		}()
		before := <-seen
		synctest.Wait() // until the watch runs
		empty()
		time.Sleep(time.Minute) // virtual
		put(t, a, "b")
		for after := range seen {
			if after.Revision <= before.Revision {
				t.Errorf("revision %d after %d", after.Revision, before.Revision)
			}
			if last := after.Events[len(after.Events)-1]; last.Entry.Key == "b" {
				break
			}
		}
		cancel()
		for range seen {
			t.Error("more than one event for one change")
		}
	})
}

// A read-only handle shows the store as it is, whatever it showed before.
func TestAReaderFollowsALoss(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		empty := mem.Backup()
		writer, reader := revisions.New(mem.Open(), false), revisions.New(mem.Open(), true)
		put(t, writer, "a")
		put(t, writer, "a")
		high := list(t, reader).Revision
		empty()
		if l := list(t, reader); len(l.Entries) > 0 || l.Revision >= high {
			t.Errorf("an empty store shows %+v", l)
		}
		for _, err := range reader.Watch(t.Context(), "", high) {
			if !errors.Is(err, store.ErrCompacted) {
				t.Errorf("a watch from before the loss: %v", err)
			}
		}
		if _, err := writer.List(t.Context(), store.Keys("a")); !errors.Is(err, store.ErrWentBack) {
			t.Errorf("the writer does not notice the loss: %v", err)
		}
		if l := list(t, reader); l.Revision <= high {
			t.Errorf("revision %d after the base was raised above %d", l.Revision, high)
		}
	})
}

// stale answers reads with an older revision.
type stale struct {
	store.Store
	back store.Revision
}

func (s *stale) List(ctx context.Context, q store.Query) (store.Listing, error) {
	l, err := s.Store.List(ctx, q)
	l.Revision -= s.back
	return l, err
}

func TestAStaleReadIsNoLoss(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		raw := &stale{Store: mem.Open()}
		st := revisions.New(raw, false)
		if _, err := st.Grant(t.Context(), ttl); err != nil {
			t.Fatal(err)
		}
		last := put(t, st, "a").Revision
		raw.back = 1
		if _, err := st.List(t.Context(), store.Keys("a")); !errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrWentBack) {
			t.Errorf("a stale read: %v", err)
		}
		raw.back = 0
		if rev := put(t, st, "a").Revision; rev != last+1 {
			t.Errorf("revision %d after %d: the base was raised for nothing", rev, last)
		}
	})
}

// Transactions of the largest size that the store allows have no room for the condition.
func TestAFullTransaction(t *testing.T) {
	bubble(t, func(t *testing.T, _ *memstore.Store) {
		mem := memstore.NewWith(memstore.Options{MaxOps: 4})
		empty := mem.Backup()
		st := revisions.New(mem.Open(), false)
		if _, err := st.Grant(t.Context(), ttl); err != nil {
			t.Fatal(err)
		}
		put(t, st, "a")
		full := store.Tx{Then: []store.Op{store.Put("a", nil, store.NoLease)}}
		for i := range 4 {
			key := fmt.Sprint("absent", i)
			full.If, full.Else = append(full.If, store.Absent(key)), append(full.Else, key)
		}
		if res, err := st.Commit(t.Context(), full); err != nil || !res.Committed {
			t.Errorf("a full transaction: %+v, %v", res, err)
		}
		full.If[0] = store.Exists("absent0")
		if res, err := st.Commit(t.Context(), full); err != nil || res.Committed {
			t.Errorf("a full transaction that is refused: %+v, %v", res, err)
		}
		full.If[0] = store.Absent("absent0")
		empty()
		if _, err := st.Commit(t.Context(), full); !errors.Is(err, store.ErrWentBack) {
			t.Errorf("a full transaction after a loss: %v", err)
		}
	})
}

func TestKeysOfThisPackageAreOutOfReach(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		st := revisions.New(mem.Open(), false)
		if _, err := st.Grant(t.Context(), ttl); err != nil {
			t.Fatal(err)
		}
		if l := list(t, st); len(l.Entries) > 0 {
			t.Errorf("an empty store shows %+v", l.Entries)
		}
		for _, op := range []store.Op{store.Put(revisions.RecordKey, nil, store.NoLease), store.Delete(revisions.HoldKey)} {
			if _, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{op}}); !errors.Is(err, store.ErrInvalid) {
				t.Errorf("a write of %s: %v", op.Key, err)
			}
		}
	})
}

func TestARecordThatCannotBeReadIsNotIgnored(t *testing.T) {
	for value, want := range map[string]error{
		``: store.ErrUnavailable, `{}`: store.ErrUnavailable, `{"v":1,"base":-1}`: store.ErrUnavailable,
		`{"v":2}`: store.ErrUnsupported, `{"base":"1","v":2}`: store.ErrUnsupported,
	} {
		mem := memstore.New()
		if _, err := mem.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(revisions.RecordKey, []byte(value), store.NoLease)}}); err != nil {
			t.Fatal(err)
		}
		_, err := revisions.New(mem, false).List(t.Context(), store.Keys("a"))
		if !errors.Is(err, want) || !strings.Contains(err.Error(), revisions.RecordKey) {
			t.Errorf("record %q: %v", value, err)
		}
	}
}

func TestCallsShareTheFirstReadOfTheRecordUnlessItHangs(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		put(t, revisions.New(mem.Open(), false), "a")
		for delay, want := range map[time.Duration]int{100 * time.Millisecond: 1, time.Minute: 4} {
			far := faultstore.New(mem.Open())
			far.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: delay, Ops: faultstore.OpList, Name: "reads"})
			st := revisions.New(far, false)
			var calls sync.WaitGroup
			for range 4 {
				calls.Go(func() { put(t, st, "a") })
			}
			calls.Wait()
			if got := far.Hits("reads"); got != want {
				t.Errorf("%d reads of %v each, want %d", got, delay, want)
			}
		}
	})
}
