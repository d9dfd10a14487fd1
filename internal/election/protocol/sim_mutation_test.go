package protocol_test

import (
	"strings"

	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// mutation breaks one thing that the protocol's safety depends on, around the protocol or in the
// store. The checks must find it. The zero value breaks nothing.
type mutation struct {
	sentAtReply       bool // deadlines count from the reply
	noEvidence        bool // only the session's deadline counts, whatever the rounds show
	readRenews        bool // a round's read also extends the session's deadline
	releaseEarly      bool // a seat is passed on while the user's function still runs
	staleOffers       bool // an old offer counts as a new one
	endedAgain        bool // a lost term is held again if the seat still has its token
	unguardedWithdraw bool // withdrawals have no condition on the candidate key
	unmarkedWithdraw  bool // withdrawals delete the key instead of leaving a mark
	unguardedTake     bool // takes do not require that the seat is free
	unguardedTakes    bool // no move has a condition on the operators' orders
	unguardedDepose   bool // a deposition has no condition on the seat
	shortVacancies    bool // vacancies have only a third of the victim's TTL
	midpointForEver   bool // rounds show candidates that are gone
	tokensRestart     bool // a key that was deleted starts again at token 1
	earlyLeases       bool // the store ends leases early
	splitCommits      bool // the store writes later than it checks the conditions

	// In a failover. F2, F4 and F7 are rules of package failover.
	unconfirmed       bool          // members do not know that the store shows commits early
	overlapInFailover bool          // the read of a round does not wait for its renewal
	noWait            bool          // a promoted laggard takes commits at once
	noJump            bool          // a promoted laggard gives out the lost revisions again
	unguardedClear    bool          // F2: a clearance has no condition
	seatClears        bool          // F2: a member clears because the seat is its own, without a term
	noClearance       bool          // F2: members do not learn of the timer
	clearedForEver    bool          // F4: a clearance outlasts the next failover
	neverBlind        bool          // F7: a failed read counts as a read
	uncopied          protocol.Move // this move identifies the seat by its revision alone

	// With moves and groups.
	marksUnread         bool // the mark of a move is an ordinary pause
	marksEndWithSession bool // a new session is not told of the marks
	lossIsUnpause       bool // a missing receipt counts as one that is there
	marksNotRestored    bool // a lost mark is not written again
	unguardedEntry      bool // no move has a condition on the group

	// With tries.
	triesEnrol    bool // a try is an ordinary campaign
	blindRefusals bool // a refused take does not show the seat
}

// triesIn returns an event of a try as it reaches the session.
func (mut mutation) triesIn(ev protocol.Event) protocol.Event {
	if c, ok := ev.(protocol.Campaign); ok && mut.triesEnrol {
		c.Try = false
		return c
	}
	if c, ok := ev.(protocol.Committed); ok && mut.blindRefusals {
		c.Result.Entries = nil
		return c
	}
	return ev
}

// marksIn returns an event with the marks and receipts as they reach the session.
func (mut mutation) marksIn(m *member, ev protocol.Event) protocol.Event {
	if !mut.marksUnread && !mut.lossIsUnpause {
		return ev
	}
	entry := func(e store.Entry) store.Entry {
		if mut.marksUnread && isMark(&e) {
			e.Value = keyspace.Encode(keyspace.NewControl(keyspace.Order{}))
		}
		return e
	}
	listing := func(l store.Listing) store.Listing {
		shown := kv{rev: l.Revision}
		for _, e := range l.Entries {
			shown.entries = append(shown.entries, entry(e))
		}
		if mut.lossIsUnpause {
			for _, name := range m.w.elections {
				_, _ = shown.write([]store.Op{keyspace.PutReceipt(name, l.Revision)}) // only a lease can make it fail
			}
		}
		return store.Listing{Revision: l.Revision, Entries: shown.entries}
	}
	switch ev := ev.(type) {
	case protocol.Looked:
		ev.Listing = listing(ev.Listing)
		return ev
	case protocol.Listed:
		ev.Listing = listing(ev.Listing)
		return ev
	case protocol.Fetched:
		ev.Listing = listing(ev.Listing)
		return ev
	case protocol.Watched:
		ev.Event.Entry = entry(ev.Event.Entry)
		return ev
	}
	return ev
}

// tx returns a transaction as it reaches the store.
func (mut mutation) tx(a protocol.Commit) store.Tx {
	tx := a.Tx
	drop := func(prefix string) {
		var remaining []store.Cond
		for _, c := range tx.If {
			if !strings.HasPrefix(c.Key, prefix) {
				remaining = append(remaining, c)
			}
		}
		tx.If = remaining
	}
	if mut.uncopied != "" && a.Move == mut.uncopied {
		drop("sessions/")
		drop(keyspace.CandidatesPrefix)
	}
	switch a.Move {
	case protocol.MoveWithdraw:
		if mut.unguardedWithdraw {
			drop(keyspace.CandidatesPrefix)
		}
		if mut.unmarkedWithdraw {
			tx.Then = []store.Op{store.Delete(tx.Then[0].Key)}
		}
	case protocol.MoveTake:
		if mut.unguardedTake {
			drop(keyspace.LeadersPrefix)
		}
	case protocol.MoveClear:
		if mut.unguardedClear {
			tx.If = nil
		}
	case protocol.MoveDepose:
		return mut.deposeTx(tx)
	case protocol.MoveKeepMark:
		if mut.marksNotRestored {
			tx.If = []store.Cond{store.Exists("nothing")}
		}
	}
	if mut.unguardedEntry {
		drop(keyspace.DataPrefix)
	}
	if mut.unguardedTakes {
		drop(keyspace.ControlPrefix)
	}
	return tx
}

// deposeTx returns a deposition as it reaches the store.
func (mut mutation) deposeTx(tx store.Tx) store.Tx {
	seat, err := keyspace.DecodeSeat(tx.Then[0].Value)
	if err != nil {
		panic(err)
	}
	if mut.shortVacancies {
		seat.TTL /= 3
		tx.Then[0].Value = keyspace.Encode(seat)
	}
	if mut.unguardedDepose {
		tx.If = nil
	}
	return tx
}

// show records the candidates that a look has shown.
func (mut mutation) show(m *member, l store.Listing) {
	for _, e := range l.Entries {
		if mut.midpointForEver {
			m.shown[e.Key] = e.Modified
		}
	}
}

// listing returns the listing of a round as it reaches the member.
func (mut mutation) listing(m *member, q store.Query, l store.Listing) store.Listing {
	show := func(key string, token keyspace.Token) {
		if e := l.Entry(key); e != nil {
			e.Modified = token
			return
		}
		believed := kv{entries: l.Entries}
		i, _ := believed.find(key)
		l.Entries = append(l.Entries[:i:i], append([]store.Entry{{Key: key, Modified: token, Lease: m.lease}}, l.Entries[i:]...)...)
	}
	if mut.midpointForEver {
		for _, key := range q.Keys {
			if strings.HasPrefix(key, keyspace.CandidatesPrefix) {
				show(key, m.shown[key])
			}
		}
	}
	if !mut.noEvidence {
		return l
	}
	for i, t := range m.terms {
		if t.token != 0 && !t.ended {
			show(m.w.seats[i], t.token)
			show(keyspace.TermKey(m.session, m.w.elections[i]), t.token)
		}
	}
	return l
}

// event returns an event as it reaches the session.
func (mut mutation) event(m *member, ev protocol.Event) protocol.Event {
	if mut.sentAtReply {
		ev = sentNow(ev, m.instant())
	}
	if listed, ok := ev.(protocol.Listed); ok && mut.neverBlind {
		listed.Err = nil
		return listed
	}
	if watched, ok := ev.(protocol.Watched); ok && mut.staleOffers {
		entry := &watched.Event.Entry
		present := m.w.kv.get(entry.Key)
		stale := present == nil || present.Modified != entry.Modified
		if seat, err := keyspace.DecodeSeat(entry.Value); stale && err == nil && seat.Session == m.session {
			entry.Modified = m.w.kv.rev
		}
		return watched
	}
	return ev
}

func sentNow(ev protocol.Event, now protocol.Instant) protocol.Event {
	switch ev := ev.(type) {
	case protocol.Renewed:
		ev.Sent = now
		return ev
	case protocol.Listed:
		ev.Sent = now
		return ev
	case protocol.Looked:
		ev.Sent = now
		return ev
	case protocol.Committed:
		ev.Sent = now
		return ev
	}
	return ev
}

// after does what a mutation adds after an event.
func (mut mutation) after(m *member, ev protocol.Event) {
	if m.s == nil {
		return
	}
	if listed, ok := ev.(protocol.Listed); ok && mut.readRenews && listed.Err == nil {
		m.step(protocol.Renewed{Sent: listed.Sent, TTL: m.host.ttl})
	}
	for i := range m.terms {
		t := &m.terms[i]
		if !t.ended {
			continue
		}
		if mut.releaseEarly && t.clean && !t.released {
			t.released = true
			m.step(protocol.Stopped{Election: m.w.elections[i], Token: t.token})
		}
		if !mut.endedAgain || t.clean {
			continue
		}
		var l store.Listing
		switch ev := ev.(type) {
		case protocol.Looked:
			l = ev.Listing
		case protocol.Listed:
			l = ev.Listing
		}
		if e := l.Entry(m.w.seats[i]); e != nil && e.Modified == t.token {
			token := t.token
			*t = term{}
			m.do(protocol.Begin{Election: m.w.elections[i], Token: token, Until: m.deadline})
		}
	}
}
