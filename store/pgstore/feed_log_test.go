//go:build unix

package pgstore

import (
	"errors"
	"testing"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/revisions"
)

func put(t *testing.T, st *Store, key string) store.Revision {
	t.Helper()
	res, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(key, nil, store.NoLease)}})
	if err != nil {
		t.Fatal(err)
	}
	return res.Revision
}

// inTables converts a revision that st has returned to the one that the tables use.
func inTables(st *Store, rev store.Revision) store.Revision {
	return revisions.Own(st.revisionStore, store.ModifiedAt("", rev)).Revision
}

func TestAWatchReadsAllPagesOfTheLog(t *testing.T) {
	t.Parallel()
	st := open(t, newDatabase(t), Options{})
	from := put(t, st, "a")
	var want []store.Revision
	for range 2*pageCommits + 1 {
		want = append(want, put(t, st, "a"))
	}
	for ch, err := range st.Watch(t.Context(), "a", from) {
		if err != nil || ch.Revision != want[0] || len(ch.Events) != 1 {
			t.Fatalf("got %+v, %v; want one event at revision %d", ch, err, want[0])
		}
		if want = want[1:]; len(want) == 0 {
			return
		}
	}
}

func TestACorruptLogMakesWatchesListAgain(t *testing.T) {
	t.Parallel()
	st := open(t, newDatabase(t), Options{})
	from := put(t, st, "a")
	put(t, st, "a")
	if _, err := st.pool.Raw().Exec(t.Context(), "UPDATE tenure.log SET events = 'x'"); err != nil {
		t.Fatal(err)
	}
	for ch, err := range st.Watch(t.Context(), "a", from) {
		if !errors.Is(err, store.ErrCompacted) {
			t.Fatalf("got %+v, %v; want %v", ch, err, store.ErrCompacted)
		}
	}
}
