package revisions

import (
	"math"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

func TestTakeOfFindsCommitsThatTrustAnAbsentKey(t *testing.T) {
	const lease store.LeaseID = 1
	session, group := keyspace.SessionID(lease), keyspace.DataPrefix+keyspace.GroupOf("x")
	seat, shard, member := keyspace.SeatKey("x"), group+keyspace.GroupSeats+"1", group+keyspace.GroupSessions+session
	for name, tt := range map[string]struct {
		cond  store.Cond
		write store.Op
		takes bool
	}{
		"a free seat":                  {store.Absent(seat), store.Put(seat, nil, lease), true},
		"a free shard":                 {store.Absent(shard), store.Put(shard, nil, lease), true},
		"a deposed leader's seat":      {store.Absent(keyspace.CandidateKey("x", session)), store.Put(seat, nil, lease), true},
		"another election's candidate": {store.Absent(keyspace.CandidateKey("y", session)), store.Put(seat, nil, lease), false},
		"a hand-over":                  {store.ModifiedAt(seat, 1), store.Put(seat, nil, lease), false},
		"a vacancy":                    {store.Absent(seat), store.Put(seat, nil, store.NoLease), false},
		"a new member of a group":      {store.Absent(member), store.Put(member, nil, lease), false},
	} {
		for _, prefix := range []string{"", "app/"} {
			tx := store.Tx{If: []store.Cond{store.Absent(keyspace.PauseKey("x")), tt.cond}, Then: []store.Op{tt.write}}.Under(prefix)
			if got, ok := TakeOf(&Store{}, tx); ok != tt.takes || ok && got.Stamp != keyspace.TakenKey(prefix+seat) {
				t.Errorf("%s under %q: got %+v, %v", name, prefix, got, ok)
			}
		}
	}
}

func TestTakeOfTrustsOnlyARecordThatTheCommitRequires(t *testing.T) {
	seat := keyspace.SeatKey("x")
	s := &Store{known: known{at: 7, record: record{TTL: time.Hour, Floor: time.Minute}}}
	for at, want := range map[store.Revision]time.Duration{7: time.Minute, 6: math.MaxInt64} {
		tx := store.Tx{If: []store.Cond{store.Absent(seat), store.ModifiedAt(RecordKey, at)}, Then: []store.Op{store.Put(seat, nil, 1)}}
		if got, _ := TakeOf(s, tx); got.Longest != want {
			t.Errorf("with the record of revision %d, the longest TTL is %v, want %v", at, got.Longest, want)
		}
	}
}
