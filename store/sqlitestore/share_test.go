package sqlitestore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// together lets calls wait for a pool, in their order, and then gives them one connection.
func together(t *testing.T, s *Store, pool chan *conn, calls ...func()) {
	var held []*conn
	for range cap(pool) {
		held = append(held, hold(t, s, pool))
	}
	var running sync.WaitGroup
	for _, call := range calls {
		running.Go(call)
		synctest.Wait()
	}
	time.Sleep(time.Millisecond) // virtual: the transaction begins after the calls
	pool <- held[0]
	running.Wait()
	for _, c := range held[1:] {
		pool <- c
	}
}

// sharing runs a test in virtual time, with a handle that has read its record.
func sharing(t *testing.T, test func(t *testing.T, s *Store)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newFile(t).open(t, Options{})
		put(t, s, "first", "v", store.NoLease)
		test(t, s)
	})
}

func TestWaitingWritesShareACommit(t *testing.T) {
	sharing(t, func(t *testing.T, s *Store) {
		pages := func() int64 {
			info, err := os.Stat(s.path + "-wal")
			testenv.Check(t, err)
			return info.Size() / 4096
		}
		const n = 2 * maxWrites
		before, results := pages(), make([]store.Result, n)
		var calls []func()
		for i := range results {
			calls = append(calls, func() {
				var err error
				if results[i], err = s.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(fmt.Sprint(i), nil, store.NoLease)}}); err != nil {
					t.Error(err)
				}
			})
		}
		together(t, s, s.writer, calls...)
		if written := pages() - before; written >= n/4 {
			t.Errorf("%d writes have added %d pages to the log; each commit adds at least one", n, written)
		}
		l := list(t, s, store.Prefix(""))
		for i, res := range results {
			if e := l.Entry(fmt.Sprint(i)); e == nil || e.Modified != res.Revision || res.Revision != results[0].Revision+store.Revision(i) {
				t.Fatalf("write %d has the result %+v and the entry %+v", i, res, e)
			}
		}
	})
}

func TestWritesOfOneCommitHaveTheirOwnResults(t *testing.T) {
	sharing(t, func(t *testing.T, s *Store) {
		var got [5]string
		take := func(ctx context.Context, i int, lease store.LeaseID) func() {
			return func() {
				res, err := s.Commit(ctx, store.Tx{
					If: []store.Cond{store.Absent("seat")}, Then: []store.Op{store.Put("seat", fmt.Append(nil, i), lease)}, Else: []string{"seat"},
				})
				switch {
				case errors.Is(err, store.ErrLeaseNotFound):
					got[i] = "no lease"
				case err != nil:
					got[i] = err.Error()
				case res.Committed:
					got[i] = "taken"
				default:
					got[i] = "held by " + string(res.Entry("seat").Value)
				}
			}
		}
		impatient, cancel := context.WithTimeout(t.Context(), time.Microsecond)
		defer cancel()
		const unknown = 7
		ctx := t.Context()
		together(t, s, s.writer,
			take(ctx, 0, unknown), take(impatient, 1, store.NoLease), take(ctx, 2, unknown), take(ctx, 3, store.NoLease), take(ctx, 4, store.NoLease))
		if want := [5]string{"no lease", context.DeadlineExceeded.Error(), "no lease", "taken", "held by 3"}; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if e := list(t, s, store.Keys("seat")).Entries; len(e) != 1 || string(e[0].Value) != "3" {
			t.Errorf("the seat is %+v", e)
		}
	})
}

func TestAFailedCommitFailsAllItsWrites(t *testing.T) {
	sharing(t, func(t *testing.T, s *Store) {
		c := hold(t, s, s.writer)
		_, err := c.number("PRAGMA max_page_count = 50")
		s.writer <- c
		testenv.Check(t, err)
		write := func(key string, size int) func() {
			return func() {
				res, err := s.Commit(t.Context(), store.Tx{If: []store.Cond{store.Absent(key)}, Then: []store.Op{store.Put(key, make([]byte, size), store.NoLease)}})
				if !errors.Is(err, ErrFile) {
					t.Errorf("%s: got %+v, %v", key, res, err)
				}
			}
		}
		together(t, s, s.writer, write("a", 1), write("b", 1), write("b", 1), write("large", 1<<20))
		if l := list(t, s, store.Prefix("")); len(l.Entries) != 1 {
			t.Errorf("the store has %d keys", len(l.Entries))
		}
	})
}

func TestACommitDoesNotJoinTheEndOfALease(t *testing.T) {
	sharing(t, func(t *testing.T, s *Store) {
		lease := grant(t, s, time.Hour)
		var with durability
		together(t, s, s.writer, func() {
			if err := s.Revoke(t.Context(), lease); err != nil {
				t.Error(err)
			}
		}, func() {
			if err := s.write(t.Context(), func(t *txn) error { with = t.durability; return nil }); err != nil {
				t.Error(err)
			}
		})
		if with != synced {
			t.Errorf("the write ran with synchronous = %s", with)
		}
	})
}

func TestWaitingReadsShareASnapshot(t *testing.T) {
	sharing(t, func(t *testing.T, s *Store) {
		read := func() {
			l, err := s.List(t.Context(), store.Prefix("f"))
			if err != nil || len(l.Entries) != 1 || string(l.Entries[0].Value) != "v" {
				t.Errorf("got %+v, %v", l, err)
				return
			}
			l.Entries[0].Value[0] = '!'
		}
		together(t, s, s.readers, read, read, read, func() {
			err := s.read(t.Context(), s.readers, func(c *conn, _ state) error {
				synctest.Wait() // the listings have been changed
				if e := c.ranges["f"]; len(e) != 1 || string(e[0].Value) != "v" {
					t.Errorf("the last read finds %+v of the earlier ones", e)
				}
				return nil
			})
			if err != nil {
				t.Error(err)
			}
		})
	})
}

func TestAReadJoinsNoOlderSnapshot(t *testing.T) {
	sharing(t, func(t *testing.T, s *Store) {
		other := hold(t, s, s.readers)
		defer func() { s.readers <- other }()
		var late sync.WaitGroup
		defer late.Wait()
		testenv.Check(t, s.read(t.Context(), s.readers, func(*conn, state) error {
			rev := put(t, s, "k", "v", store.NoLease)
			late.Go(func() {
				if l, err := (database{s}).List(t.Context(), store.Keys("k")); err != nil || l.Revision != rev {
					t.Errorf("after revision %d a listing has %+v, %v", rev, l, err)
				}
			})
			synctest.Wait()
			return nil
		}))
	})
}
