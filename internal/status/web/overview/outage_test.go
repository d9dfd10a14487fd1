package overview

import (
	"slices"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/history"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// crashed leaves in the store what stays of a leader that was killed: a term without an end.
func crashed(t *testing.T, st store.Store, election string) {
	t.Helper()
	value, err := (&history.Record{Terms: []history.Term{history.NewTerm(1, "dead", "", time.Now())}}).Encode(history.MaxSize)
	if err == nil {
		_, err = st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(keyspace.HistoryKey(election), value, store.NoLease)}})
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestAnOutageComesFirstUntilItIsCleared(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, st *counting, r *Reader) {
		crashed(t, st, "shard-10")
		crashed(t, st, "shard-9")
		if err := tenure.NewView(st, "a").Pause(t.Context(), tenure.Reason{}); err != nil {
			t.Fatal(err)
		}
		expect := func(want ...string) {
			t.Helper()
			var got []string
			for _, e := range read(t, r).Elections {
				if e.Outage {
					e.Name += " after " + e.Terms[0].Member
				}
				got = append(got, e.Name)
			}
			if !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		for range 3 {
			expect("shard-9 after dead", "shard-10 after dead", "a")
			pass(2 * keepGone)
		}
		m := join(t, st, "m", true)
		defer m.Close()
		lead(m, "shard-9")
		expect("shard-10 after dead", "a", "shard-9")
		if err := tenure.NewView(st, "shard-10").ClearHistory(t.Context()); err != nil {
			t.Fatal(err)
		}
		pass(time.Minute)
		expect("a", "shard-9")
	})
}

// Only a reader that has seen the leader knows of an election whose members record no terms.
func TestMembersThatRecordNothingAreGone(t *testing.T) {
	t.Parallel()
	for _, records := range []bool{false, true} {
		inWorld(t, func(t *testing.T, st *counting, r *Reader) {
			m := join(t, st, "m", records)
			lead(m, "n")
			only(t, r)
			if err := m.Close(); err != nil {
				t.Fatal(err)
			}
			if e := only(t, r); !e.Gone || e.Outage || e.Unrecorded == records {
				t.Errorf("with a history %v: %+v", records, e)
			}
		})
	}
}

// A new reader finds a stopped election in the history, for an hour after its last term. A job between two runs is not one.
func TestNewReaderFindsStoppedElection(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, st *counting, r *Reader) {
		m := join(t, st, "m", true)
		lead(m, "web")
		pass(time.Minute)
		if err := m.Close(); err != nil {
			t.Fatal(err)
		}
		stopped := time.Now()
		do(t, st, "backup", "a", 24*time.Hour, succeed)
		pass(keepGone - time.Minute)
		if e := only(t, r); e.Name != "web" || !e.Gone || e.Outage || e.Unrecorded || len(e.Terms) != 1 || !e.Since.Equal(stopped) {
			t.Errorf("within the hour: %+v", e)
		}
		pass(2 * time.Minute)
		if doc := read(t, r); len(doc.Elections) != 0 {
			t.Errorf("after the hour: %+v", doc.Elections)
		}
	})
}
