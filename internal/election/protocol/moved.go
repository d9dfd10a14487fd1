package protocol

import (
	"errors"
	"maps"
	"slices"
	"strconv"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// After an election has moved to another store, the old store can forget the move, for example when it is restored from a backup. Members
// still using the old store would then elect a second leader. So each member that has seen the move remembers it (invariant P4 in doc.go).
//
// Package move writes a "mark", which is a special pause, and a "receipt" in the same commit. An operator, or a move back, deletes only the
// mark, whereas data loss removes both. That tells the session what to do:
//
//	mark      receipt          the session
//	is there  any              waits; writes the receipt if the mark has none
//	is gone   is there         forgets the move, and may lead
//	is gone   gone, or older   writes both again, and asks a leader to stop
//
// While a session remembers a move, it takes no seat in that election, hands none over and begins no term. It keeps checking the mark even
// after its campaign has ended.

// Mark is a member's record that an election has moved to another store. It survives the session; see Remember and Moved.
type Mark struct {
	Control keyspace.Control // the value of the pause key; Control.Left is 0 until a receipt exists
	Seen    store.Revision   // revision of the mark's last write, or of the read that showed it was deleted
	Ended   bool             // an operator, or a move back to this store, deleted the mark
}

// Newer reports whether m replaces old. Every mark replaces the zero Mark.
func (m Mark) Newer(old Mark) bool {
	if m.Seen != old.Seen {
		return m.Seen > old.Seen
	}
	return !old.Ended && (m.Ended || m.Control.Left > old.Control.Left)
}

// markState is a Mark, with the ID of any request in flight that reads or writes it.
type markState struct {
	Mark
	readID, writeID uint64
	receipted       *Mark // the new Mark if the write in flight only adds a receipt; nil if it restores the mark
}

// moved reports whether the session remembers that the election has moved to another store.
func (s *Session) moved(election string) bool {
	m := s.marks[election]
	return m != nil && !m.Ended
}

// closed reports whether no member may become the leader, because the election is paused or has moved.
func (s *Session) closed(e *election) bool { return e.paused || s.moved(e.name) }

// movedElections returns the sorted names of the elections that the session knows have moved to another store.
func (s *Session) movedElections() []string {
	if len(s.marks) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.marks)), func(name string) bool { return !s.moved(name) })
}

// setMark records an election's move to another store, unless we already have this mark or a newer one. It reports whether the mark was
// stored.
func (s *Session) setMark(election string, mark Mark) bool {
	m := s.marks[election]
	if m == nil {
		m = &markState{}
		s.marks[election] = m
	}
	if !mark.Newer(m.Mark) {
		return false
	}
	m.Mark, m.readID = mark, 0 // a read in flight may be older than this mark
	return true
}

// remember stores a mark. If it is new, remember also asks the caller to keep it for later sessions.
func (s *Session) remember(election string, mark Mark) {
	if s.setMark(election, mark) {
		s.do(Remember{Election: election, Mark: mark})
	}
}

// noteMark remembers a pause that marks an election as moved to another store. It does so only if this session takes part in that election,
// or already knows of a move. It ignores a pause that has a lease, because that move is still in progress and may fail.
func (s *Session) noteMark(election string, pause *store.Entry) {
	permanent := pause != nil && pause.Lease == store.NoLease
	concernsUs := s.elections[election] != nil || s.moved(election)
	if !permanent || !concernsUs {
		return
	}
	if c, err := keyspace.DecodeControl(pause.Value); err == nil && c.Move == "out" {
		s.remember(election, Mark{Control: c, Seen: pause.Modified})
	}
}

// checkMark handles an election's pause key, which is nil if absent. If we remember that the election has moved, but the store is missing
// the move's mark or receipt (see the top of this file), checkMark reads the keys needed for a repair. Every heartbeat calls it, so a
// failed repair is retried.
func (s *Session) checkMark(now Instant, election string, pause *store.Entry) {
	s.noteMark(election, pause)
	if !s.moved(election) {
		return
	}
	m := s.marks[election]
	inFlight := m.readID != 0 || m.writeID != 0
	intact := pause != nil && m.Control.Left != 0
	if inFlight || intact {
		return
	}
	m.readID = s.nextID()
	s.do(Look{ID: m.readID, Election: election, Timeout: s.timeout(now), Query: store.Query{
		Keys:     []string{keyspace.SeatKey(election), keyspace.PauseKey(election), keyspace.ReceiptKey(election)},
		Prefixes: []string{keyspace.DrainPrefix}, // every Looked reply also updates our drain state
	}})
}

// lookedAtMark handles the reply to any Look. If checkMark sent that Look, it acts as in the table at the top of this file.
func (s *Session) lookedAtMark(now Instant, ev Looked) {
	name, l := ev.Election, &ev.Listing
	m, pause := s.marks[name], l.Entry(keyspace.PauseKey(name))
	if m == nil || m.readID != ev.ID {
		if ev.Err == nil {
			s.checkMark(now, name, pause)
		}
		return
	}
	m.readID = 0
	if ev.Err != nil {
		s.do(Trouble{Election: name, Move: MoveKeepMark, Err: ev.Err})
		return
	}
	s.noteMark(name, pause)
	switch {
	case pause != nil && m.Control.Left == 0: // the move left no receipt, as in a full store
		receipted := m.Mark
		receipted.Control.Left = pause.Modified
		s.writeMark(now, name, &receipted, store.Tx{
			If:   []store.Cond{asRead(l, pause.Key)},
			Then: []store.Op{keyspace.PutReceipt(name, pause.Modified)},
		})
	case pause != nil:
	case receiptOf(l, name) >= m.Control.Left:
		s.remember(name, Mark{Seen: max(l.Revision, m.Seen), Ended: true})
		s.with(name, func(e *election) { s.reconsider(now, e) })
	default:
		s.writeMark(now, name, nil, restoreTx(name, m.Control, l))
	}
}

// restoreTx returns a transaction that rewrites the lost records of a move (its mark and receipt). The transaction also stops any current
// leader, which can't have seen the move.
func restoreTx(election string, mark keyspace.Control, l *store.Listing) store.Tx {
	tx := store.Tx{
		If:   []store.Cond{store.Absent(keyspace.PauseKey(election)), asRead(l, keyspace.ReceiptKey(election)), asRead(l, keyspace.SeatKey(election))},
		Then: []store.Op{store.Put(keyspace.PauseKey(election), keyspace.Encode(mark), store.NoLease), keyspace.PutReceipt(election, mark.Left)},
	}
	if seat := l.Entry(keyspace.SeatKey(election)); seat != nil && seat.Lease != store.NoLease {
		tx.Then = append(tx.Then, StopLeader(election, seat, mark.Order))
	}
	return tx
}

func (s *Session) writeMark(now Instant, election string, receipted *Mark, tx store.Tx) {
	m := s.marks[election]
	m.writeID, m.receipted = s.nextID(), receipted
	s.do(Commit{ID: m.writeID, Election: election, Move: MoveKeepMark, Tx: tx, Timeout: s.timeout(now)})
}

// markWritten handles the reply to writeMark's commit, and ignores other replies.
func (s *Session) markWritten(ev Committed) {
	m := s.marks[ev.Election]
	if m == nil || m.writeID != ev.ID {
		return
	}
	m.writeID = 0
	switch {
	case m.receipted != nil && errors.Is(ev.Err, store.ErrTooLarge): // the store is full; retry with the next heartbeat
	case ev.Err != nil:
		s.do(Trouble{Election: ev.Election, Move: MoveKeepMark, Err: ev.Err})
	case !ev.Result.Committed:
	case m.receipted != nil:
		s.remember(ev.Election, *m.receipted)
	default:
		s.do(MarkRestored{Election: ev.Election})
	}
}

// asRead returns a condition that holds if key has not changed since l was read.
func asRead(l *store.Listing, key string) store.Cond {
	if e := l.Entry(key); e != nil {
		return store.ModifiedAt(key, e.Modified)
	}
	return store.Absent(key)
}

// receiptOf returns the revision stored in the receipt of an election's move. It returns 0 if the receipt is missing from l or is
// unreadable.
func receiptOf(l *store.Listing, election string) store.Revision {
	var left int64
	if e := l.Entry(keyspace.ReceiptKey(election)); e != nil {
		left, _ = strconv.ParseInt(string(e.Value), 10, 64)
	}
	return store.Revision(left)
}

// StopLeader returns a write that orders the leader to step down. If the election is paused, nobody succeeds it.
func StopLeader(election string, seat *store.Entry, order keyspace.Order) store.Op {
	c := keyspace.NewControl(order)
	c.Token, c.To = seat.Modified, "another store"
	if leader, err := keyspace.DecodeSeat(seat.Value); err == nil && leader.Member == c.To {
		c.To = "a store" // a leader ignores an order to hand over to itself
	}
	return store.Put(keyspace.TransferKey(election), keyspace.Encode(c), seat.Lease)
}
