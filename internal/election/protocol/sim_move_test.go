package protocol_test

import (
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// Elections that move to another store (invariant P4 in doc.go), and names that belong to a group of shards (P5).
//
// The new store is not simulated: it may have a leader from the move until an operator ends the
// move. The old store forgets only the mark and its receipt. Sessions go on and nobody notices a
// loss, which is the worst case. The first member is the planner of every group.

// moveState is how far an election has moved. It moves once.
type moveState uint8

const (
	notMoved       moveState = iota
	moved                    // with a receipt, so every member that sees the mark must remember it
	movedNoReceipt           // a loss before a member has added the receipt ends it
	moveEnded
)

// makeMove makes the schedule of a seed, with moves, losses of their marks, and groups.
func makeMove(seed uint64, mut mutation) schedule {
	s := makeSchedule(seed, false, mut)
	s.moving, s.crossing = true, false
	r := rand.New(rand.NewPCG(seed, 3))
	for _, kind := range []opKind{opMove, opMove, opMove, opForget, opForget, opForget, opForget, opGroup, opGroup, opGroup} {
		at, v := r.IntN(len(s.ops)), r.Uint32()
		if kind != opForget {
			at = r.IntN(at + 1) // early
		}
		s.ops = slices.Insert(s.ops, at, op{kind, uint8(v), uint8(v >> 8), uint16(v >> 16)})
	}
	return s
}

// moveOut does what package move does: it stops the leader, and writes the mark once the seat is free.
func (w *world) moveOut(i int, receipt bool) {
	name := w.elections[i]
	if w.moves[i] != notMoved || w.kv.get(keyspace.PauseKey(name)) != nil {
		return
	}
	mark := keyspace.NewControl(keyspace.Order{By: "eve"})
	w.toggle(keyspace.PauseKey(name))
	if seat := w.kv.get(w.seats[i]); seat != nil && seat.Lease != store.NoLease {
		w.third(protocol.StopLeader(name, seat, mark.Order))
	}
	w.settle()
	for _, m := range w.members {
		if m.running() {
			m.drained(i, 0)
		}
	}
	w.settle()
	if w.kv.get(w.seats[i]) != nil {
		w.toggle(keyspace.PauseKey(name)) // the move gives up
		return
	}
	var ops []store.Op
	mark.Move, w.moves[i] = "out", movedNoReceipt
	if receipt {
		mark.Left, w.moves[i] = w.kv.rev, moved
		ops = append(ops, keyspace.PutReceipt(name, mark.Left))
	}
	w.tale.logf("eve moves %s to another store; with a receipt: %v", name, receipt)
	w.third(append(ops, store.Put(keyspace.PauseKey(name), keyspace.Encode(mark), store.NoLease))...)
}

// forget loses the mark and the receipt of a move. No watch shows that.
func (w *world) forget(i int) {
	name := w.elections[i]
	if w.moves[i] == notMoved {
		return
	}
	w.tale.logf("the store forgets that %s has moved", name)
	_, _ = w.kv.write([]store.Op{store.Delete(keyspace.PauseKey(name)), store.Delete(keyspace.ReceiptKey(name))}) // deletions do not fail
	for _, m := range w.members {
		m.breakWatches()
	}
}

// togglePause pauses an election, or ends its pause. The end of a mark ends the move.
func (w *world) togglePause(i int) {
	if isMark(w.kv.get(keyspace.PauseKey(w.elections[i]))) {
		w.moves[i] = moveEnded
	}
	w.toggle(keyspace.PauseKey(w.elections[i]))
}

func isMark(pause *store.Entry) bool {
	if pause == nil {
		return false
	}
	c, _ := keyspace.DecodeControl(pause.Value) // an unreadable pause is no mark
	return c.Move == "out"
}

// seesMarks notes the marks that an event shows to a campaigning member. It returns the earlier state.
func (m *member) seesMarks(ev protocol.Event) (before []bool) {
	if !m.w.moving {
		return m.sawMark
	}
	before = slices.Clone(m.sawMark)
	var l store.Listing
	switch ev := ev.(type) {
	case protocol.Looked:
		l = ev.Listing
	case protocol.Listed:
		l = ev.Listing
	case protocol.Fetched:
		l = ev.Listing
	case protocol.Watched:
		l.Entries = []store.Entry{ev.Event.Entry}
	}
	for i, name := range m.w.elections {
		if m.wants[i] && m.terms[i].token == 0 && isMark(l.Entry(keyspace.PauseKey(name))) {
			m.sawMark[i] = true
		}
	}
	return before
}

func (m *member) knowsMove(i int) bool { return m.sawMark[i] && m.w.moves[i] == moved }

// judgeMoved checks that a member that knows of a move neither leads nor gives out the seat.
func (m *member) judgeMoved(action protocol.Action) {
	switch a := action.(type) {
	case protocol.Begin:
		if m.knowsMove(m.w.index(a.Election)) {
			m.w.fail(ruleMoved, "%s begins %s at %d, and has seen that it has moved", m.name, a.Election, a.Token)
		}
	case protocol.Commit:
		seats := a.Move == protocol.MoveTake || a.Move == protocol.MoveOutlive || a.Move == protocol.MoveHandOver
		if seats && m.knowsMove(m.w.index(a.Election)) {
			m.w.fail(ruleMoved, "%s sends %q for %s, and has seen that it has moved", m.name, a.Move, a.Election)
		}
	}
}

// endMoves checks after the faults that each known move has its mark. Then it moves the elections back.
func (w *world) endMoves() {
	w.run(boundOf(w.setting))
	for i, name := range w.elections {
		for _, m := range w.members {
			if m.knowsMove(i) && !isMark(w.kv.get(keyspace.PauseKey(name))) {
				w.fail(ruleMarked, "%s has seen that %s has moved, and the store has no mark", m.name, name)
			}
		}
		w.moves[i] = moveEnded
		w.tale.logf("eve moves %s back", name)
		w.third(keyspace.PutReceipt(name, w.kv.rev), store.Delete(keyspace.PauseKey(name)))
	}
}

// toggleGroup deletes the group with the name of an election, or makes it if only the planner is in that election.
func (w *world) toggleGroup(i int) {
	if key := keyspace.GroupKey(w.elections[i]); w.kv.get(key) != nil || w.outsider(i) == "" {
		w.toggle(key)
	}
}

// outsider returns a candidate of an election that is not the planner, or "".
func (w *world) outsider(i int) string {
	for _, e := range w.kv.list(store.Prefix(keyspace.CandidatesOf(w.elections[i]))).Entries {
		if c, _ := keyspace.DecodeCandidate(e.Value); c.State != keyspace.Withdrawn && c.Member != w.members[0].name {
			return c.Member
		}
	}
	return ""
}

// judgeGroups checks after a write of a candidate key that no group has a candidate but its planner.
func (w *world) judgeGroups(key string) {
	if !w.moving || !strings.HasPrefix(key, keyspace.CandidatesPrefix) {
		return
	}
	i := w.electionOf(key)
	if w.kv.get(keyspace.GroupKey(w.elections[i])) != nil && w.outsider(i) != "" {
		w.fail(ruleGroup, "%s has entered %s, which is the name of a group", w.outsider(i), w.elections[i])
	}
}
