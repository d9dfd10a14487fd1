package protocol

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tenure-go/tenure/store"
)

type phase uint8

const (
	outside phase = iota
	leading
	stopping
)

type holder uint8

const (
	free holder = iota
	ours
	others
	vacant // another member was deposed
)

// election is what a session knows and wants of one election. See the package documentation.
type election struct {
	name  string
	place int // in Session.order
	phase phase

	wish struct {
		wanted   bool
		priority int
		yields   time.Duration // after this time the seat goes to a higher priority; 0: never
		barred   error         // why we must not lead; nil: we may
		aside    int64         // Mono: until then we back off
		unless   []string      // keys that must be absent when we enter
		try      bool          // we never enrol
	}
	refusal error // why the campaign ends although the user has not asked for that

	// Facts.
	known bool // the facts below are complete
	seat  struct {
		holder holder
		token  Token
		rev    store.Revision // the revision of these facts
		proof  proof          // of ours
		named  bool           // a seat of ours: a transfer named us
		bare   bool           // a seat of ours: it has no copy at its token
		last   seatState      // as last read; a try names the leader from it
	}
	vacancy vacancy // while the seat is vacant
	paused  bool
	pauseAt store.Revision // the revision of that fact
	cand    struct {
		state    CandidateState
		rev      store.Revision // last known Modified; zero while there is no key
		priority int
	}
	queue    []rival        // waiting candidates of others, first in line first
	asides   []rival        // candidates of others that back off
	lined    bool           // the line is watched, because we have the seat
	line     store.Revision // the revision up to which the watch, or a later look, has shown the line
	far      bool           // our place in line, if any, is not among the first
	witness  witness        // while we are far
	proof    proof          // of the last look or enrolment
	lookedAt int64          // Mono

	// The revision of our copy of the seat, and that of the last round that showed it.
	copyRev, copySeenAt store.Revision
	askedFrom           uint64 // the first round that read the seat; 0: none yet

	order *store.Entry // the last transfer order that came outside a term

	acknowledged proof // the last write of ours that proves a seat; rev is the seat's token
	clearance    clearance

	// Only with Config.VisibleEarly.
	doubt    doubt
	leftOver []store.Cond // that our copy is left from an earlier seat; nil: we know of no such copy

	term struct {
		token  Token
		until  Instant
		begun  int64   // Mono
		warned bool    // the user was warned that the term may end soon
		ended  Token   // no term up to this token ever begins here again
		clean  bool    // it was resigned, so the seat is handed over once the function has stopped
		to     Nominee // the member that gets the seat next
	}
	request struct { // in flight
		id     uint64
		move   Move
		leaves CandidateState // the state of our candidate key after it; "": deleted
		ranks  int            // the priority in our candidate key after it
		asked  store.Revision // the revision of the seat that was known when a look was sent
		heir   string         // the key of the candidate to which it hands the seat
		token  Token          // the token that it confirms
	}

	// The revision of our candidate key that an unanswered enrolment or withdrawal expects.
	// That request may still take effect there, so a place in line at this revision is not
	// safe.
	contested store.Revision

	delayed  bool // a wait of the store has refused a request; we enrol before we take, so that operators see us
	failures int
	due      int64 // Mono; zero when nothing waits for time
}

// election returns the state of an election, and creates it if necessary. A watch or a round
// may show a seat of ours in an election in which we do not campaign.
func (s *Session) election(name string) *election {
	e := s.elections[name]
	if e == nil {
		e = &election{name: name, place: len(s.order), far: true}
		e.term.ended = s.seen
		s.elections[name] = e
		s.order = append(s.order, e)
	}
	return e
}

func (s *Session) remove(e *election) {
	s.setFar(e, true)
	s.unwatchLine(e)
	delete(s.elections, e.name)
	last := len(s.order) - 1
	s.order[e.place] = s.order[last]
	s.order[e.place].place = e.place
	s.order[last] = nil
	s.order = s.order[:last]
}

// askedIn reports whether a round has read the seat.
func (e *election) askedIn(round uint64) bool { return e.askedFrom != 0 && round >= e.askedFrom }

// The user's calls.

func (s *Session) campaign(now Instant, ev Campaign) {
	if ev.Amend {
		if e := s.elections[ev.Election]; e == nil || e.phase == outside && !e.wish.wanted {
			return
		}
	}
	e := s.election(ev.Election)
	e.wish.wanted = e.wish.wanted || !ev.Amend
	e.wish.priority, e.wish.yields, e.wish.barred = ev.Priority, ev.Yield, ev.Barred
	e.wish.unless, e.wish.try = ev.Unless, ev.Try
	if !ev.Amend {
		e.refusal = nil
	}
	if e.wish.aside = max(e.wish.aside, now.Mono+int64(ev.Aside)); ev.Aside < 0 {
		e.wish.aside = 0
	}
	s.reconsider(now, e)
}

func (s *Session) withdraw(now Instant, e *election) {
	if e.phase != outside {
		return // Resign and Stopped end a term
	}
	e.wish.wanted, e.due = false, 0
	s.advance(now, e)
}

func (s *Session) resign(now Instant, e *election, cause error, to Nominee) {
	s.end(e, cause, true)
	e.nominate(to)
	s.advance(now, e) // may read the line while the user's function drains
}

func (s *Session) stopped(now Instant, e *election, ev Stopped) {
	e.phase, e.wish.wanted, e.due = outside, ev.Again, 0
	e.wish.aside = max(e.wish.aside, now.Mono+int64(ev.Aside))
	if !e.term.clean {
		e.known = false
	}
	s.advance(now, e)
}

// Terms.

// begin starts the term of the seat's token. If its evidence has run out, a look or a
// confirmation comes first. A blind session waits for a round, unless it has just written itself.
func (s *Session) begin(now Instant, e *election) {
	written := e.acknowledged.rev == e.seat.token && now.Before(e.acknowledged.sent.Add(s.trust(s.cfg.TTL)))
	if s.blind(now) && !written {
		return
	}
	p := s.evidence(e)
	until := p.sent.Add(s.trust(s.cfg.TTL))
	if p.rev == 0 || !now.Before(until) {
		if s.cfg.VisibleEarly {
			s.confirm(now, e)
			return
		}
		e.known = false
		s.advance(now, e)
		return
	}
	e.phase, e.term.token, e.term.until, e.term.clean, e.failures = leading, e.seat.token, until, false, 0
	e.queue, e.asides = nil, nil
	e.term.begun, e.term.warned, e.term.to = now.Mono, false, Nominee{}
	if e.seat.named {
		e.wish.aside = 0
	}
	s.wake(e, now.Mono+s.steady())
	s.lapse = earlier(s.lapse, until.Add(-s.warning()))
	s.do(Begin{Election: e.name, Token: e.term.token, Until: until, Named: e.seat.named})
	s.setFar(e, false)
	if order := e.order; order != nil {
		e.order = nil
		s.transfer(now, e, order)
	}
}

// extend moves the evidence's deadline, which is always ahead in the leading phase.
func (s *Session) extend(e *election, sent Instant) {
	until := later(e.term.until, sent.Add(s.trust(s.cfg.TTL)))
	if until != e.term.until {
		e.term.until = until
		if e.term.warned {
			e.term.warned = false
			s.lapse = earlier(s.lapse, until.Add(-s.warning()))
		}
		s.do(Extend{Election: e.name, Token: e.term.token, Until: until})
	}
}

func (s *Session) end(e *election, cause error, clean bool) {
	e.phase, e.term.ended, e.term.clean, e.due = stopping, max(e.term.ended, e.term.token), clean, 0
	// If we watch the line, we know the successor. If the line was empty, a candidate may have
	// come since, so look.
	e.known = clean && e.lined && len(e.queue) > 0
	s.do(End{Election: e.name, Token: e.term.token, Cause: cause})
}

func (s *Session) proved(now Instant, e *election, ev Proof) {
	switch {
	case ev.Current && !s.cfg.VisibleEarly:
		s.extend(e, ev.Sent)
	case !ev.Current && ev.Revision > e.term.token:
		s.missing(now, e, ev.Seat, ev.Revision)
	}
}

// News of the seat.

// seatSeen takes the state of the seat as of a revision. A nil entry means that the seat is
// free.
func (s *Session) seatSeen(now Instant, e *election, entry *store.Entry, rev store.Revision) {
	if e.phase != outside {
		if rev > e.term.token && (entry == nil || entry.Modified != e.term.token) {
			s.missing(now, e, entry, rev)
		}
		return
	}
	if rev <= e.seat.rev {
		return
	}
	got := s.decodeSeat(entry) // looks report unreadable seats
	if got.holder == ours && !got.vacated {
		s.ownSeatSeen(now, e, got, s.proofBefore(e, got.token))
		return
	}
	s.seatIs(now, e, got, rev)
	e.beaten(got)
	if got.holder != others {
		e.known = false // a look shows whose turn it is, and which candidate gets a seat of ours
	}
	e.due = 0
	s.advance(now, e)
}

// seatIs stores the state of the seat as a fact.
func (s *Session) seatIs(now Instant, e *election, got seatState, rev store.Revision) {
	e.seat.holder, e.seat.rev, e.seat.bare, e.seat.last = got.holder, rev, got.vacated, got
	s.question(now, e, got)
	switch {
	case got.vacated:
		e.seat.token = got.token
		s.deposed(now, e, got.token)
	case got.holder == ours:
		e.seat.token, e.seat.named = got.token, got.named
	case got.holder == vacant && got.token != e.vacancy.rev:
		e.vacancy = vacancy{rev: got.token, victim: got.victim, ttl: got.ttl, since: now.Mono}
	}
}

// missing handles a seat that no longer shows our token, during a term or its drain. Older news
// that comes later is ignored.
func (s *Session) missing(now Instant, e *election, entry *store.Entry, rev store.Revision) {
	if rev > e.seat.rev && (entry == nil || entry.Modified != e.seat.token) {
		e.seat.rev, e.known = rev, false // to pass the seat on takes another look
	}
	if got := s.decodeSeat(entry); got.vacated {
		s.deposed(now, e, got.token)
	}
	if e.phase == leading {
		s.end(e, LossOf(entry, e.term.token), false)
	}
}

// LossOf returns why the term with the token is lost, from the present state of its seat. A nil
// seat is free.
func LossOf(seat *store.Entry, token Token) error {
	if seat != nil {
		if s, err := DecodeSeat(seat.Value); err == nil && s.Vacancy != nil && s.Vacancy.Token == token {
			return fmt.Errorf("%w%v", ErrDeposed, s.Vacancy.Order)
		}
	}
	return ErrDispossessed
}

// seatState is a decoded seat, from the view of this session.
type seatState struct {
	holder  holder
	token   Token // the seat's Modified revision
	named   bool  // a seat of ours: a transfer named us
	vacated bool  // a seat of ours: we were deposed, and must clear the vacancy
	victim  string
	value   []byte
	ttl     time.Duration // of a vacancy
	err     error
}

// decodeSeat decodes a seat. An unreadable seat counts as taken by an unknown member. It becomes
// free when its lease ends, or, if it has none, after the longest TTL that a session may have.
func (s *Session) decodeSeat(entry *store.Entry) seatState {
	if entry == nil {
		return seatState{holder: free}
	}
	seat, err := DecodeSeat(entry.Value)
	got := seatState{holder: others, token: entry.Modified, named: seat.Transfer, value: entry.Value, err: err}
	mine := err == nil && seat.Session == s.cfg.Session
	switch {
	case err == nil && seat.Vacancy != nil:
		got.holder, got.vacated = vacant, mine
		got.victim, got.ttl = seat.Session, seat.TTL
		if mine {
			got.holder = ours
		}
	case entry.Lease == store.NoLease:
		got.holder = vacant
	case mine:
		got.holder = ours
	}
	if got.ttl <= 0 || got.ttl > s.cfg.Longest {
		got.ttl = s.cfg.Longest
	}
	return got
}

// void reports whether an offer is out of date. The token of a valid offer is above our
// enrolment, above the last known revision of the seat, and above every token that has ended
// here.
func (e *election) void(token Token) bool {
	return token <= e.term.ended || token <= e.cand.rev || token <= e.seat.rev
}

// ownSeatSeen handles a seat that is ours.
func (s *Session) ownSeatSeen(now Instant, e *election, got seatState, p proof) {
	token := got.token
	if e.phase != outside {
		if e.phase == leading && token > e.term.token {
			s.end(e, ErrDispossessed, false)
		}
		return
	}
	if e.void(token) || s.cfg.VisibleEarly && e.taking() { // the reply will save a confirmation
		return
	}
	// The offer has changed our candidate key, so the reply to a request in flight has nothing
	// new to say. Ignore it.
	e.request.id = 0
	s.seatIs(now, e, got, token)
	e.seat.proof = p
	e.cand.state, e.cand.rev = Offered, token
	e.known, e.due = s.mayLead(e), 0 // if not, a look must find a successor
	s.advance(now, e)
}

// looked takes the reply to a look.
func (s *Session) looked(now Instant, e *election, ev Looked) {
	if e.request.id != ev.ID {
		return
	}
	e.request.id = 0
	if ev.Err != nil {
		s.failed(now, e, MoveLook, ev.Err)
		return
	}
	l := &ev.Listing
	if l.Revision < e.request.asked {
		s.failed(now, e, MoveLook, fmt.Errorf("%w: revision %d after %d", ErrWentBack, l.Revision, e.request.asked))
		return
	}
	at := proof{ev.Sent, l.Revision}
	e.proof, e.lookedAt = at, now.Mono
	s.includeSeat(e)
	s.readOwn(e, l)
	if !e.lined || l.Revision >= e.line {
		s.readQueue(e, l)
		e.line = l.Revision
	}
	s.pause(e, l.Entry(PauseKey(e.name)) != nil, l.Revision)
	if e.phase == outside && e.wish.wanted {
		s.place(now, e)
	}
	seat := l.Entry(SeatKey(e.name))
	switch {
	case l.Revision < e.seat.rev:
	case e.phase == leading && (seat == nil || seat.Modified != e.term.token):
		s.missing(now, e, seat, l.Revision)
	default:
		got := s.decodeSeat(seat)
		s.seatIs(now, e, got, l.Revision)
		e.seat.proof, e.known = at, true
		s.readCopy(e, l)
		if got.err != nil {
			s.do(Trouble{Election: e.name, Move: MoveLook, Err: got.err})
		}
		if got.holder == vacant {
			e.vacancy.gone = got.victim != "" && l.Entry(CandidateKey(e.name, got.victim)) == nil
		}
	}
	switch {
	case !e.known:
	case e.phase != outside:
		if e.seat.holder == ours && e.seat.token == e.term.token && now.Before(e.term.until) && !s.cfg.VisibleEarly {
			s.extend(e, ev.Sent)
		}
	case e.open() && (e.enrolled(s.standing(now, e)) || e.wish.try && e.wish.wanted && s.obstacle(e) == nil):
		e.due = max(now.Mono, e.outlived(s.cfg.Drift)) + int64(e.ahead())*int64(s.cfg.Grace)
	}
	s.advance(now, e)
	if e.request.id == 0 {
		e.failures = 0 // not if a request was sent: it may be one that has failed before
	}
}

// readOwn takes our own candidate key from a look.
func (s *Session) readOwn(e *election, l *store.Listing) {
	known := e.cand.rev
	e.cand.rev, e.cand.state = 0, ""
	if entry := l.Entry(CandidateKey(e.name, s.cfg.Session)); entry != nil {
		record, _ := DecodeCandidate(entry.Value) // an unreadable key has no state
		if s.cfg.VisibleEarly && entry.Modified != known {
			e.contested = entry.Modified // no reply has acknowledged it
		}
		e.cand.rev, e.cand.state, e.cand.priority = entry.Modified, record.State, record.Priority
	}
}

// The next step.

// advance makes the next request of an election. The package documentation has the table.
func (s *Session) advance(now Instant, e *election) {
	if e.request.id != 0 {
		return
	}
	if now.Mono < e.due {
		s.due = min(s.due, e.due)
		return
	}
	e.due = 0
	if e.phase == outside && e.known && (e.seat.holder != ours || e.seat.token != e.term.token) {
		s.unwatchLine(e) // only after the seat was passed on: nothing may delay that
	}
	standing := s.standing(now, e)
	enrolled := e.enrolled(standing)
	switch {
	case e.phase == leading:
		s.watchLine(e)
		s.yield(now, e)
	case e.phase == stopping:
		s.prepare(now, e)
	case !e.known:
		s.look(now, e)
	case e.seat.holder == ours && s.mayLead(e) && e.seat.token > e.term.ended:
		s.begin(now, e)
	case e.seat.holder == ours && e.doubt.pending: // a round is under way
	case e.seat.holder == ours:
		e.term.ended = max(e.term.ended, e.seat.token)
		s.passOn(now, e)
	case !e.wish.wanted && !e.marked() && (e.cand.rev != 0 || s.unanswered[e.name] > 0):
		s.send(now, e, MoveWithdraw, s.withdrawTx(e, s.leaving(now, e)))
	case !e.wish.wanted:
		s.remove(e)
		s.do(Done{Election: e.name, Err: e.refusal})
	case e.wish.try:
		s.try(now, e)
	case standing == Waiting && s.mayTake(now, e) && (enrolled || e.ahead() == 0 && !e.delayed):
		s.take(now, e)
	case !enrolled:
		s.send(now, e, MoveEnrol, s.enrolTx(e, standing))
	case standing == Aside:
		s.wake(e, e.wish.aside)
	case standing == Waiting && !s.closed(e) && e.seat.holder == vacant && !e.doubt.pending:
		s.wake(e, e.outlived(s.cfg.Drift)+int64(e.ahead())*int64(s.cfg.Grace))
	}
}

func (s *Session) take(now Instant, e *election) {
	move := MoveTake
	if e.seat.holder == vacant {
		move = MoveOutlive
	}
	s.send(now, e, move, s.takeTx(e))
}

// wake makes attend call advance again at the given time.
func (s *Session) wake(e *election, at int64) {
	e.due = at
	s.due = min(s.due, at)
}

// enrolled reports whether our key has the right state and priority, and no unresolved request
// can change it.
func (e *election) enrolled(standing CandidateState) bool {
	return e.cand.state == standing && e.cand.rev != e.contested && e.cand.priority == e.wish.priority
}

// marked reports whether our key is a mark, and no unresolved request can change it.
func (e *election) marked() bool { return e.cand.state == Withdrawn && e.cand.rev != e.contested }

// prepare keeps the queue up to date while the user's function of a resigned term drains. Then
// the hand-over takes only one commit.
func (s *Session) prepare(now Instant, e *election) {
	if !e.term.clean || e.known && e.lined {
		return
	}
	stale := e.lookedAt + int64(s.cfg.Round)
	if !e.known || now.Mono >= stale {
		s.look(now, e)
		return
	}
	s.wake(e, stale)
}

func (s *Session) passOn(now Instant, e *election) {
	leaves := s.leaving(now, e)
	if to, named, ok := s.successor(e); ok && !s.closed(e) {
		e.request.heir = to.key
		s.send(now, e, MoveHandOver, s.handOverTx(e, to, named, leaves))
	} else {
		s.send(now, e, MoveRelease, s.releaseTx(e, leaves))
	}
}

func (s *Session) look(now Instant, e *election) {
	e.request.id, e.request.move, e.request.asked = s.nextID(), MoveLook, e.seat.rev
	q := store.Query{
		Keys:     []string{SeatKey(e.name), PauseKey(e.name)},
		Prefixes: []string{CandidatesOf(e.name), DrainPrefix},
	}
	if s.cfg.VisibleEarly {
		q.Keys = append(q.Keys, TermKey(s.cfg.Session, e.name))
		// An older look could not replace these facts, so a refused move would be sent again at once.
		e.request.asked = max(e.request.asked, e.pauseAt, s.drainAt, e.line)
	}
	s.do(Look{ID: e.request.id, Election: e.name, Timeout: s.timeout(now), Query: q})
}

func (s *Session) send(now Instant, e *election, move Move, tx store.Tx) {
	e.request.id, e.request.move, e.request.leaves, e.request.ranks = s.nextID(), move, s.leaving(now, e), e.wish.priority
	if e.cand.rev == 0 && (move == MoveTake || move == MoveOutlive || move == MoveEnrol) {
		s.unanswered[e.name]++
		s.guarded[e.request.id] = e.name
	}
	s.do(Commit{ID: e.request.id, Election: e.name, Move: move, Tx: tx, Timeout: s.timeout(now)})
}

// resolve notes that the outcome of a request is known.
func (s *Session) resolve(ev Committed) {
	name, ok := s.guarded[ev.ID]
	if !ok || (ev.Err != nil && !withoutEffect(ev.Err)) {
		return
	}
	delete(s.guarded, ev.ID)
	if s.unanswered[name]--; s.unanswered[name] == 0 {
		delete(s.unanswered, name)
	}
}

// withoutEffect reports whether an error promises that a commit has not taken effect and never
// will. After any other error the outcome is unknown.
func withoutEffect(err error) bool {
	return errors.Is(err, store.ErrConflict) || errors.Is(err, store.ErrLeaseNotFound) || errors.Is(err, store.ErrDenied) || Permanent(err)
}

// Permanent reports whether another attempt at a request to the store cannot succeed.
func Permanent(err error) bool {
	return errors.Is(err, store.ErrInvalid) || errors.Is(err, store.ErrTooLarge) ||
		errors.Is(err, store.ErrUnsupported) || errors.Is(err, store.ErrClosed)
}

// committed takes the reply to one of our own commits.
func (s *Session) committed(now Instant, e *election, ev Committed) {
	if e.clearance.request == ev.ID {
		s.cleared(e, ev)
		return
	}
	if e.request.id != ev.ID {
		// A watch was faster than the reply. The reply may still be the newer proof.
		if e.phase == leading && ev.Err == nil && ev.Result.Committed && ev.Result.Revision == e.term.token {
			s.extend(e, ev.Sent)
		}
		return
	}
	e.request.id = 0
	switch {
	case ev.Err != nil:
		s.failed(now, e, e.request.move, ev.Err)
		return
	case !ev.Result.Committed:
		e.known = false
		e.beaten(s.decodeSeat(ev.Result.Entry(SeatKey(e.name))))
		if slices.ContainsFunc(e.wish.unless, func(key string) bool { return ev.Result.Entry(key) != nil }) {
			e.wish.wanted, e.refusal = false, ErrExcluded // it leaves as after Withdraw
		}
	default:
		e.failures = 0
		s.applied(now, e, proof{ev.Sent, ev.Result.Revision})
	}
	s.advance(now, e)
}

// applied stores the result of our commit as fact, unless a watch has shown a newer state of
// the seat.
func (s *Session) applied(now Instant, e *election, at proof) {
	e.leftOver = nil // the move has deleted or replaced that copy
	switch e.request.move {
	case MoveEnrol:
		e.cand.state, e.cand.rev, e.cand.priority, e.proof = e.request.leaves, at.rev, e.request.ranks, at
		s.place(now, e)
		if e.open() || s.mayBeFar(e) {
			e.known = false // a look shows our place in line
		}
		return
	case MoveConfirm:
		s.confirmed(e, at)
		return
	case MoveTake, MoveOutlive:
		e.cand.state, e.cand.rev, e.acknowledged = Leading, at.rev, at
	default:
		e.cand.state, e.cand.rev, e.cand.priority = e.request.leaves, at.rev, e.request.ranks
		if e.request.leaves == "" {
			e.cand.rev = 0
		}
	}
	switch {
	case e.request.move == MoveWithdraw:
	case at.rev < e.seat.rev:
		e.known = false
	case e.request.move == MoveTake, e.request.move == MoveOutlive:
		s.seatIs(now, e, seatState{holder: ours, token: at.rev}, at.rev)
		e.seat.proof = at
		e.known = s.mayLead(e) // if not, a look must find a successor
	case e.request.move == MoveHandOver:
		e.seat.holder, e.seat.rev, e.proof, e.doubt = others, at.rev, at, doubt{}
		e.unqueue(e.request.heir)
		e.known = true
		if e.wish.wanted {
			s.place(now, e)
		}
	case e.request.move == MoveRelease:
		e.seat.holder, e.seat.rev, e.doubt = free, at.rev, doubt{}
		e.known = !e.wish.wanted // to take the seat again also needs a look
	}
}

// failed handles a failed request. If the error promises that there was no effect, the facts
// stay. Otherwise they are unknown.
func (s *Session) failed(now Instant, e *election, move Move, err error) {
	if Permanent(err) && e.phase == outside {
		s.remove(e)
		s.do(Done{Election: e.name, Err: err})
		return
	}
	if !errors.Is(err, store.ErrConflict) {
		e.known = false
	}
	if (move == MoveWithdraw || move == MoveEnrol) && !withoutEffect(err) {
		e.contested = e.cand.rev
	}
	if errors.Is(err, store.ErrLeaseNotFound) && move != MoveHandOver {
		s.nextRound = now.Mono // our lease may have ended; only a renewal can confirm that
	}
	e.failures++
	pause := s.retryAfter(e.failures)
	if wait, ok := errors.AsType[waitError](err); ok {
		e.delayed = true
		pause = min(pause, wait.RetryAfter())
	}
	s.wake(e, now.Mono+int64(pause))
	s.do(Trouble{Election: e.name, Move: move, Err: err})
}

func (s *Session) retryAfter(failures int) time.Duration {
	return max(min(minRetry<<min(failures-1, 16), s.cfg.Round), minRetry)
}
