//go:build unix

package redisstore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// fill puts n keys under a prefix, and returns the last revision.
func fill(t *testing.T, st store.Store, prefix string, n int, lease store.LeaseID) (last store.Revision) {
	t.Helper()
	var tx store.Tx
	for i := range n {
		if tx.Then = append(tx.Then, store.Put(fmt.Sprintf("%s%06d", prefix, i), []byte("v"), lease)); len(tx.Then) == 100 || i == n-1 {
			last, tx = mustCommit(t, st, tx), store.Tx{}
		}
	}
	return last
}

// firstChange returns the first step of a watch that has events, or its error.
func firstChange(t *testing.T, st store.Store, prefix string, after store.Revision) (ch store.Changes, err error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	for ch, err = range st.Watch(ctx, prefix, after) {
		if err != nil || len(ch.Events) > 0 {
			break
		}
	}
	return ch, err
}

func TestALargeLeaseEndsInOneCommitAndLeavesNothing(t *testing.T) {
	t.Parallel()
	const n = 950
	name, client := rand.Text(), clientOf(t, server(t))
	st := opened(t, address(t)+"?protocol=2", Options{Name: name})
	large, err := st.Grant(t.Context(), time.Hour)
	testenv.Check(t, err)
	other, err := st.Grant(t.Context(), time.Hour)
	testenv.Check(t, err)
	fill(t, st, "\xff\xff", n/2, large.ID)
	before := fill(t, st, "k/", n/2, large.ID)
	testenv.Check(t, st.Revoke(t.Context(), large.ID))
	if l := mustList(t, st, ""); len(l.Entries) != 0 || l.Revision != before+1 {
		t.Fatalf("%d entries are left at revision %d, after %d", len(l.Entries), l.Revision, before)
	}
	// The first commit sweeps the first key, and a later sweep meets the second.
	again := []string{"k/000000", "k/000400"}
	for _, key := range again {
		mustCommit(t, st, store.Tx{If: []store.Cond{store.Absent(key)}, Then: []store.Op{store.Put(key, nil, other.ID)}})
	}
	sweep := func() {
		for range 15 {
			_, err := st.Renew(t.Context(), other.ID)
			testenv.Check(t, err)
		}
	}
	sweep()
	if l := mustList(t, st, ""); len(l.Entries) != len(again) || l.Entries[1].Created != before+3 {
		t.Errorf("after the sweep: %+v", l)
	}
	if ch, err := firstChange(t, st, "", before); err != nil || len(ch.Events) != n || ch.Revision != before+1 || !ch.Events[n-1].Deleted {
		t.Errorf("the watch has %d events at revision %d: %v", len(ch.Events), ch.Revision, err)
	}
	testenv.Check(t, st.Compact(t.Context()))
	sweep()
	if left := contents(t, client, name); strings.Contains(left, formatID(large.ID)) || strings.Contains(left, "k/000001") || !strings.Contains(left, "dying=0") {
		t.Errorf("the lease has left %.500q", left)
	}
}

// Each commit moves a marker from one end of the prefix to the other, and writes both ends.
func TestAListingOfManyPagesHasOneRevision(t *testing.T) {
	t.Parallel()
	st := opened(t, address(t), Options{Name: rand.Text()})
	const n = 900
	fill(t, st, "k/m", n, store.NoLease)
	move := func(i int) store.Tx {
		ends := []string{"k/a", "k/z"}
		return store.Tx{Then: []store.Op{store.Put(ends[i%2], nil, 0), store.Delete(ends[1-i%2]), store.Put("k/b", nil, 0), store.Put("outside", nil, 0)}}
	}
	mustCommit(t, st, move(0))
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	defer func() { cancel(); <-done }()
	go func() {
		defer close(done)
		for i := 1; ctx.Err() == nil; i++ {
			_, _ = st.Commit(ctx, move(i)) // the listings show the outcome
		}
	}()
	for range 10 {
		if l := mustList(t, st, "k/"); len(l.Entries) != n+2 || l.Entry("k/b").Modified != l.Revision {
			t.Fatalf("revision %d has %d entries, with %+v", l.Revision, len(l.Entries), l.Entry("k/b"))
		}
	}
}

func TestTheLogIsCappedByBytes(t *testing.T) {
	t.Parallel()
	name := rand.Text()
	st, value := opened(t, address(t), Options{Name: name}), strings.Repeat("v", 1<<20)
	var last store.Revision
	for range 8 {
		last = mustCommit(t, st, putting("k", value))
	}
	if n := clientOf(t, server(t)).XLen(t.Context(), keysOf(name).log).Val(); n != 2*4 {
		t.Errorf("the log has %d entries for commits of 1 MiB and their notices", n)
	}
	if _, err := firstChange(t, st, "", last-2*5); !errors.Is(err, store.ErrCompacted) {
		t.Errorf("a watch before the log: %v", err)
	}
	if ch, err := firstChange(t, st, "", last-2*4); err != nil || ch.Revision != last-2*3 {
		t.Errorf("a watch at the start of the log: revision %d, %v", ch.Revision, err)
	}
	var tx store.Tx
	for i := range 5 {
		tx.Then = append(tx.Then, store.Put(fmt.Sprint(i), []byte(value), store.NoLease))
	}
	_, err := st.Commit(t.Context(), tx)
	wantError(t, err, store.ErrTooLarge, "split it")
}

func TestRevisionsBeyondFourteenDigits(t *testing.T) {
	t.Parallel()
	name := rand.Text()
	st := opened(t, address(t), Options{Name: name})
	mustCommit(t, st, putting("k", "v"))
	const high = 1_000_000_000_000_000
	testenv.Check(t, clientOf(t, server(t)).HSet(t.Context(), keysOf(name).data, "revision", int64(high-1)).Err())
	put := mustCommit(t, st, putting("k", "v"))
	if rev := mustCommit(t, st, store.Tx{If: []store.Cond{store.ModifiedAt("k", put)}, Then: []store.Op{store.Delete("k")}}); put < high || rev != put+1 {
		t.Errorf("revisions %d and %d", put, rev)
	}
	testenv.Check(t, store.Raise(t.Context(), st, put+high))
	if rev := mustCommit(t, st, putting("k", "v")); rev <= put+high {
		t.Errorf("after Raise: revision %d", rev)
	}
}
