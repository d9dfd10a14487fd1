package protocol_test

import (
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestTheSeatOfADeadProcessGoesToTheFirstInLine(t *testing.T) {
	t.Parallel()
	put := func(key string) []store.Op { return []store.Op{store.Put(key, nil, store.NoLease)} }
	for name, c := range map[string]struct {
		dead          string
		before, after []store.Op // the read
		next          string     // empty: the seat stays as it is
	}{
		"a leader":               {dead: "a", next: "b"},
		"a candidate":            {dead: "c"},
		"the first is drained":   {dead: "a", before: put(protocol.DrainKey("b")), next: "c"},
		"all are drained":        {dead: "a", before: append(put(protocol.DrainKey("b")), put(protocol.DrainKey("c"))...)},
		"a pause":                {dead: "a", before: put(protocol.PauseKey("n"))},
		"a vacancy":              {dead: "a", before: put(protocol.SeatKey("n"))},
		"a drain after the read": {dead: "a", after: put(protocol.DrainKey("b"))},
		"a seat after the read":  {dead: "a", after: put(protocol.SeatKey("n"))},
	} {
		t.Run(name, func(t *testing.T) {
			st, ctx := memstore.New(), t.Context()
			defer st.Close()
			commit := func(tx store.Tx) bool {
				res, err := st.Commit(ctx, tx)
				if err != nil {
					t.Fatal(err)
				}
				return res.Committed
			}
			read := func() *store.Listing {
				l, err := st.List(ctx, protocol.OrphanQuery("n"))
				if err != nil {
					t.Fatal(err)
				}
				return &l
			}
			leases := map[string]store.LeaseID{}
			for _, id := range []string{"a", "b", "c"} {
				lease, err := st.Grant(ctx, time.Hour)
				if err != nil {
					t.Fatal(err)
				}
				leases[id] = lease.ID
				session := protocol.SessionID(lease.ID)
				record := protocol.Candidate{Seat: protocol.NewSeat(session, id, "", time.Hour), State: protocol.Waiting}
				var ops []store.Op
				if seat := protocol.Encode(record.Seat); id == "a" {
					record.State = protocol.Leading
					ops = append(ops, store.Put(protocol.SeatKey("n"), seat, lease.ID), store.Put(protocol.TermKey(session, "n"), seat, lease.ID))
				}
				commit(store.Tx{Then: append(ops, store.Put(protocol.CandidateKey("n", session), protocol.Encode(record), lease.ID))})
			}
			commit(store.Tx{Then: c.before})
			tx, ok := protocol.HandOverOrphan("n", leases[c.dead], read())
			commit(store.Tx{Then: c.after})
			handed := ok && commit(tx)
			if seat := read().Entry(protocol.SeatKey("n")); handed != (c.next != "") || handed && seat.Lease != leases[c.next] {
				t.Errorf("handed over: %v; the seat is %s; want %q", handed, seat.Value, c.next)
			}
		})
	}
}
