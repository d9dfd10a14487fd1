package protocol

import "github.com/tenure-go/tenure/store"

// The seat of a dead process. An observer that may end its lease may also hand its seat over first. The successor then needs
// neither a look nor a commit of its own.

// OrphanQuery returns the read that HandOverOrphan needs.
func OrphanQuery(name string) store.Query {
	return store.Query{Keys: []string{SeatKey(name)}, Prefixes: []string{CandidatesOf(name), DrainPrefix}}
}

// HandOverOrphan returns the move "hand over" of the session on a lease. Send it only when nothing can work for that session any
// more. It returns false if the session does not hold the seat, or if no candidate waits.
func HandOverOrphan(name string, lease store.LeaseID, l *store.Listing) (store.Tx, bool) {
	seat := l.Entry(SeatKey(name))
	if seat == nil || seat.Lease != lease {
		return store.Tx{}, false
	}
	// With VisibleEarly the move also requires the session's copy, which is right for every store.
	s, e := &Session{cfg: Config{Session: SessionID(lease), VisibleEarly: true}}, &election{name: name}
	e.seat.token = seat.Modified
	s.readQueue(e, l)
	to, _, ok := e.successor()
	if !ok {
		return store.Tx{}, false
	}
	return s.handOverTx(e, to, false, ""), true
}
