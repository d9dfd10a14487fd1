package protocol_test

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// member is a process: the clocks of its host, its sessions one after another, and the state that a
// shell and a user would have.
type member struct {
	w    *world
	name string
	host host

	lag      int64 // how far its monotonic clock is behind, because the host has slept
	jump     int64 // how far its wall clock was set
	sleepsTo int64
	pausedTo int64
	cut      bool // whether it is cut off from the store
	stranded bool // whether it talks to the old primary
	handle   handle

	s        *protocol.Session // nil: none, since a crash or a loss
	lease    store.LeaseID
	session  string
	deadline protocol.Instant
	requests []request                 // on their way to the store
	replies  []reply                   // on their way back
	watch    watch                     // of its own terms; without a prefix: it watches seats. If it is stalled, those watches are, too
	seats    []*watch                  // of seats
	orders   watch                     // of the operators' orders; without a prefix: none
	lines    []line                    // by election
	noLines  bool                      // the watches of the lines are stalled
	shown    map[string]store.Revision // the candidates that looks have shown, for a mutation
	emptyAt  []store.Revision          // by election: the last revision at which a read ahead has found it empty
	gone     []store.Revision          // by election: the last revision at which the session has read that the seat is not its own

	terms    []term // by election
	wants    []bool
	attempts []attempt
	priority []int
	yields   []time.Duration
	barred   []bool
	marks    []protocol.Mark // as the shell stores them
	sawMark  []bool          // the process has been shown the mark of a move
}

type request struct {
	by       string
	action   protocol.Action // or userWrite, or userRead
	sent     protocol.Instant
	timeout  time.Duration
	lease    store.LeaseID
	listing  bool // the second half of a round
	overlaps bool // the round's other half is in flight, too
}

type reply struct {
	event protocol.Event
	query store.Query   // the query of a listing
	timer store.LeaseID // of the wait that a listing has shown
	then  []request     // the requests that the shell sends next
	next  *reply        // the reply to a read that was sent together with this renewal
}

// Requests that a user sends under the guard of a term.
type (
	userWrite struct {
		protocol.Action
		election int
		token    keyspace.Token
		tx       store.Tx
	}
	userRead struct {
		protocol.Action
		election int
		token    keyspace.Token
	}
)

// watch follows a prefix.
type watch struct {
	prefix  string
	queue   []store.Event
	known   map[string]store.Revision
	stalled bool
	broken  bool // it must list before it continues

	// Watches of seats and orders never list. If one is broken, it skips to the present.
	unlisted bool
	fresh    bool           // it has not reported its beginning yet
	after    store.Revision // its beginning
}

// term is the user's view of a term, from its beginning until its function has returned.
type term struct {
	token    keyspace.Token // 0: none
	lease    store.LeaseID
	until    protocol.Instant
	ended    bool
	clean    bool
	cause    error
	released bool  // a mutation has released the seat while the function runs
	lostAt   int64 // the true time at which the seat was lost
}

// Clocks.

// sleep stops the monotonic clock for the time that the host has slept since then.
func (m *member) sleep(since int64) {
	if slept := min(m.w.now, m.sleepsTo) - since; slept > 0 {
		m.lag += int64(float64(slept) * m.host.rate)
	}
}

func (m *member) instant() protocol.Instant {
	local := int64(float64(m.w.now) * m.host.rate)
	return protocol.Instant{Mono: local - m.lag, Wall: local + m.jump}
}

func (m *member) trust() time.Duration { return protocol.Trust(m.host.ttl, simDrift, m.w.margin) }

func (m *member) running() bool { return m.s != nil && m.w.now >= m.pausedTo }

// Start and end of a process.

// join starts a session. An older session of the same process may still be alive in the store.
func (m *member) join() {
	w := m.w
	m.stranded = false // the old primary acknowledges no lease
	m.handle = handle{}
	m.lease = w.grant(m.host.ttl)
	m.session = keyspace.SessionID(m.lease)
	var firstRound time.Duration
	if w.readsAhead {
		firstRound = m.host.ttl / 3
	}
	m.s = protocol.NewSession(protocol.Config{
		Member: m.name, Session: m.session, Lease: m.lease, TTL: m.host.ttl, Granted: m.instant(),
		Drift: simDrift, Margin: w.margin, Round: m.host.ttl / 3, Grace: m.host.ttl / 50, Near: w.near, Watches: w.watches, Longest: simLongest,
		VisibleEarly: w.failover && !w.visibleLate && !w.mutation.unconfirmed, FirstRound: firstRound,
	})
	m.deadline = m.s.Deadline()
	m.watch, m.noLines = newWatch(keyspace.TermsOf(m.session)), false
	m.orders, m.seats = watch{}, nil
	m.lines = make([]line, len(w.elections))
	m.emptyAt = make([]store.Revision, len(w.elections))
	m.readAhead()
	m.shown = map[string]store.Revision{}
	m.gone = make([]store.Revision, len(w.elections))
	w.tale.logf("%s joins with lease %d", m.name, m.lease)
	for i, mark := range m.marks {
		if mark.Seen != 0 && !w.mutation.marksEndWithSession {
			m.step(protocol.Moved{Election: w.elections[i], Mark: mark})
		}
	}
	for i := range m.wants {
		if m.wants[i] && m.terms[i].token == 0 {
			m.campaign(i)
		}
	}
}

// crash ends the process. Only its keys in the store, and its requests on their way there, remain.
func (m *member) crash() {
	m.w.tale.crashed(m)
	m.w.happenedAll(hapSessionEnd)
	m.drop()
	clear(m.marks)
	clear(m.sawMark)
	for i := range m.terms {
		m.terms[i] = term{}
	}
}

func (m *member) drop() {
	for _, req := range m.requests {
		m.w.neverKnown(req)
	}
	m.s, m.requests, m.replies, m.watch, m.orders, m.lines = nil, m.requests[:0], m.replies[:0], watch{}, watch{}, nil
	m.seats = nil
	for i := range m.attempts {
		m.attempts[i].open = false
	}
}

// The session.

func (m *member) step(ev protocol.Event) {
	if m.s == nil {
		return
	}
	before := m.seesMarks(ev)
	m.seesRivals(ev)
	m.handle.note(ev)
	actions := m.s.Step(m.instant(), m.w.mutation.marksIn(m, m.w.mutation.triesIn(ev)))
	if m.w.onStep != nil {
		m.w.onStep(m, ev, actions)
	}
	for _, a := range actions {
		m.judgeMoved(a)
		m.judgeTry(a)
		m.do(a)
	}
	if m.s == nil {
		m.sawMark = before // the session had ended before the event
	}
	m.w.check()
}

func (m *member) do(a protocol.Action) {
	w := m.w
	switch a := a.(type) {
	case protocol.Round:
		m.send(a, a.Timeout)
	case protocol.Commit:
		m.send(a, a.Timeout)
	case protocol.Look:
		m.send(a, a.Timeout)
	case protocol.Fetch:
		m.send(a, a.Timeout)
	case protocol.WatchSeats:
		m.watchSeats(a)
	case protocol.WatchOrders:
		stalled := m.orders.stalled
		m.orders = watch{}
		if a.On {
			m.orders = m.watchAfter(keyspace.ControlPrefix, a.After)
		}
		m.orders.stalled = stalled
	case protocol.WatchLine:
		l := &m.lines[w.index(a.Election)]
		*l = line{}
		if a.On {
			*l = line{token: a.Token, watch: newWatch(keyspace.CandidatesOf(a.Election))}
		}
	case protocol.Remember:
		w.tale.logf("%s remembers the move of %s; ended: %v", m.name, a.Election, a.Mark.Ended)
		m.marks[w.index(a.Election)] = a.Mark
	case protocol.MarkRestored:
		w.coverage.restored++
	case protocol.Done:
		if i := w.index(a.Election); errors.Is(a.Err, protocol.ErrExcluded) {
			m.wants[i] = false
			w.tale.wants(m, i)
			w.coverage.excluded++
		}
	case protocol.Trusted:
		m.deadline = a.Until
	case protocol.Begin:
		i := w.index(a.Election)
		w.tale.began(m, i, a.Token)
		w.judgeBegin(m, i, a.Token)
		m.terms[i] = term{token: a.Token, lease: m.lease, until: a.Until}
		if e := w.kv.get(w.seats[i]); e == nil || e.Modified != a.Token {
			m.terms[i].lostAt = w.now
		}
		w.coverage.begins++
	case protocol.Extend:
		if t := &m.terms[w.index(a.Election)]; t.token == a.Token {
			t.until = a.Until
		}
	case protocol.End:
		i := w.index(a.Election)
		w.tale.ended(m, i, a.Token, a.Cause)
		t := &m.terms[i]
		if t.token != a.Token || t.ended || a.Cause == nil {
			w.fail(ruleTerms, "%s ends %s at %d for %v; its present term is %d, ended: %v", m.name, a.Election, a.Token, a.Cause, t.token, t.ended)
		}
		t.ended, t.cause, t.clean = true, a.Cause, !errors.Is(a.Cause, protocol.ErrLost)
		w.coverage.ended(a.Cause)
	case protocol.Over:
		w.tale.logf("%s: session over: %v", m.name, a.Cause)
		m.drop()
	}
}

func (m *member) watchSeats(a protocol.WatchSeats) {
	if len(a.Prefixes) > max(m.w.watches, 1) {
		m.w.fail(ruleWatch, "%s watches %q, and may have %d watches", m.name, a.Prefixes, m.w.watches)
	}
	stalled, before := m.watch.stalled, m.seats
	m.watch, m.seats = watch{}, nil
	if len(a.Prefixes) == 0 {
		m.watch = newWatch(keyspace.TermsOf(m.session))
	}
	m.watch.stalled = stalled
	for _, prefix := range a.Prefixes {
		if i := slices.IndexFunc(before, func(wt *watch) bool { return wt.prefix == prefix }); i >= 0 {
			m.seats = append(m.seats, before[i])
		} else {
			m.seats = append(m.seats, new(m.watchAfter(prefix, a.After)))
		}
	}
}

// watchAfter returns a watch that has the changes after a revision in its queue.
func (m *member) watchAfter(prefix string, after store.Revision) watch {
	wt := watch{prefix: prefix, known: map[string]store.Revision{}, unlisted: true, fresh: true, after: after}
	for _, ev := range m.server().history {
		if ev.Entry.Modified > after && strings.HasPrefix(ev.Entry.Key, prefix) {
			wt.queue = append(wt.queue, ev)
		}
	}
	return wt
}

func (m *member) send(a protocol.Action, timeout time.Duration) {
	m.requests = append(m.requests, request{by: m.name, action: a, sent: m.instant(), timeout: timeout, lease: m.lease})
}

// held returns the value of Term.Held.
func (m *member) held(i int) bool {
	t := &m.terms[i]
	if t.token == 0 || t.ended || m.s == nil {
		return false
	}
	now := m.instant()
	return now.Before(m.deadline) && (m.w.mutation.noEvidence || now.Before(t.until))
}

func (m *member) leads() bool {
	for i := range m.terms {
		if m.held(i) {
			return true
		}
	}
	return false
}

// Requests and replies.

// serve lets the i-th request reach the store. Its reply is then on its way.
func (m *member) serve(i int) { m.reply(m.take(i)) }

func (m *member) take(i int) request {
	req := m.requests[i]
	m.requests = slices.Delete(m.requests, i, i+1)
	return req
}

func (m *member) reply(req request) { m.replies = append(m.replies, m.w.handle(m, req, nil)) }

// giveUp answers a request with an error. The request may still take effect.
func (m *member) giveUp(req request) {
	m.replies = append(m.replies, m.w.handle(m, req, errLost))
	m.w.neverKnown(req)
}

// neverKnown keeps a request that may still take effect, but whose sender gets no result.
func (w *world) neverKnown(req request) {
	const enough = 64
	switch req.action.(type) {
	case protocol.Look, protocol.Fetch, userRead:
		return
	}
	if len(w.late) < enough && !req.listing {
		w.late = append(w.late, req)
	}
}

// timeOut gives up the requests that have taken too long.
func (m *member) timeOut() {
	now := m.instant().Mono
	for i, req := range slices.Backward(m.requests) {
		if now-req.sent.Mono > int64(req.timeout) {
			m.take(i)
			m.w.tale.logf("%s: no answer in time", m.name)
			m.giveUp(req)
		}
	}
}

// handle is the store's part of a request. If err is not nil, the request has not reached the
// store.
func (w *world) handle(m *member, req request, err error) reply {
	if err == nil && !m.admits(req) {
		err = errLost
	}
	switch a := req.action.(type) {
	case protocol.Round:
		return w.round(m, a, req, err)
	case protocol.Look:
		ev := protocol.Looked{ID: a.ID, Election: a.Election, Sent: req.sent, Err: err}
		if err == nil {
			ev.Listing = m.server().list(a.Query)
			w.mutation.show(m, ev.Listing)
		}
		return reply{event: ev, query: a.Query, timer: m.shownTimer(err)}
	case protocol.Fetch:
		ev := protocol.Fetched{Keys: a.Keys, Err: err}
		if err == nil {
			ev.Listing = m.server().list(store.Keys(a.Keys...))
		}
		return reply{event: ev}
	case protocol.Commit:
		ev := protocol.Committed{ID: a.ID, Election: a.Election, Sent: req.sent, Err: err}
		if err == nil {
			ev.Result, ev.Err = w.commitOf(m, a.Move, w.mutation.tx(a))
			w.noteClearance(a, ev.Result)
			w.tale.logf("%s: %s: %v at %d %v", m.name, a.Move, ev.Result.Committed, ev.Result.Revision, ev.Err)
		}
		return reply{event: ev}
	case userWrite:
		if err == nil {
			var res store.Result
			if res, err = w.commitOf(m, "", a.tx); err == nil {
				w.coverage.write(res.Committed)
				return reply{event: protocol.Proof{Election: w.elections[a.election], Token: a.token, Sent: req.sent, Revision: res.Revision, Current: res.Committed, Seat: m.seat(a.election)}}
			}
		}
	case userRead:
		if err == nil {
			l := m.server().list(store.Keys(w.seats[a.election]))
			e := l.Entry(w.seats[a.election])
			return reply{event: protocol.Proof{Election: w.elections[a.election], Token: a.token, Sent: req.sent, Revision: l.Revision, Current: e != nil && e.Modified == a.token, Seat: e}}
		}
	}
	return reply{event: protocol.Tick{}} // the user gets an error, and the session gets nothing
}

func (w *world) round(m *member, a protocol.Round, req request, err error) reply {
	if req.listing {
		ev := protocol.Listed{Round: a.ID, Sent: req.sent, Err: err}
		if err == nil {
			ev.Listing = w.mutation.listing(m, a.Query, m.server().list(a.Query))
		}
		return reply{event: ev, query: a.Query, timer: m.shownTimer(err)}
	}
	read := req
	read.listing = true
	if err == nil && !req.overlaps && w.letsOverlap(a) {
		req.overlaps = true
		return reply{event: protocol.Overlapping{Round: a.ID}, then: []request{read, req}}
	}
	if m.stranded {
		err = errLost
	}
	if err == nil {
		err = w.renew(req.lease)
	}
	ev := protocol.Renewed{Round: a.ID, Sent: req.sent, TTL: w.kv.leases[req.lease-1].ttl, Err: err}
	if err != nil || req.overlaps {
		return reply{event: ev}
	}
	if w.carries && a.ID%3 != 0 {
		return reply{event: ev, next: new(w.round(m, a, read, nil))}
	}
	return reply{event: ev, then: []request{read}}
}

// letsOverlap reports whether the store rejects the first attempt of a round's renewal as busy. The shell then sends the read together
// with the second attempt, unless the store can fail over.
func (w *world) letsOverlap(a protocol.Round) bool {
	if w.failover {
		return w.mutation.overlapInFailover
	}
	return w.overlaps && a.ID%2 == 0
}

// answer delivers the i-th reply that is on its way to the member.
func (m *member) answer(i int) {
	r := m.replies[i]
	m.replies = slices.Delete(m.replies, i, i+1)
	for _, req := range r.then {
		req.sent = m.instant()
		m.requests = append(m.requests, req)
	}
	if r.next != nil {
		m.w.coverage.carried++
		m.replies = append(m.replies, *r.next)
		m.step(protocol.Hasten{At: m.instant().Add(m.host.ttl / 10)})
	}
	if _, ok := r.event.(protocol.Overlapping); ok {
		m.w.coverage.overlaps++
	}
	m.reads(r)
	m.sawTimer(r.timer)
	m.step(m.w.mutation.event(m, r.event))
	m.w.mutation.after(m, r.event)
}

// reads notes which seats a listing shows as not the member's own.
func (m *member) reads(r reply) {
	if m.w.failover {
		return // a read may show a commit that is lost
	}
	var l store.Listing
	switch ev := r.event.(type) {
	case protocol.Looked:
		l = ev.Listing
	case protocol.Listed:
		l = ev.Listing
	}
	for i, key := range m.w.seats {
		if !slices.Contains(r.query.Keys, key) || m.w.moving && slices.Contains(r.query.Keys, keyspace.ReceiptKey(m.w.elections[i])) {
			continue // the check of a mark reads the seat only for its own commit
		}
		var seat keyspace.Seat
		if e := l.Entry(key); e != nil {
			seat = m.w.read(e)
		}
		if seat.Session != m.session || seat.Vacancy != nil {
			m.gone[i] = max(m.gone[i], l.Revision)
		}
	}
}

func (m *member) watchesSeat(i int) bool {
	return slices.ContainsFunc(m.seats, func(wt *watch) bool { return strings.HasPrefix(m.w.seats[i], wt.prefix) })
}

// watches returns all watches but those of the lines.
func (m *member) watches() []*watch { return append([]*watch{&m.watch, &m.orders}, m.seats...) }

func (m *member) watchesOrders() bool { return m.orders.prefix == keyspace.ControlPrefix }

// breakWatches makes all watches list before they continue.
func (m *member) breakWatches() {
	for _, wt := range m.watches() {
		wt.broken = true
	}
	for i := range m.lines {
		m.lines[i].broken = true
	}
}

// deliverSeat delivers the next event of the watch of the copies, or of a watch of seats. It tries them from the given one on.
func (m *member) deliverSeat(from int) bool {
	for i := range m.seats {
		if m.deliver(m.seats[(from+i)%len(m.seats)]) {
			return true
		}
	}
	return m.deliver(&m.watch)
}

// deliver delivers the next event of a watch.
func (m *member) deliver(wt *watch) bool {
	if wt.prefix == "" || !m.mayRead() {
		return false
	}
	switch {
	case wt.broken && wt.unlisted:
		wt.broken, wt.fresh, wt.after, wt.queue = false, true, m.server().rev, nil
	case wt.broken:
		wt.list(m.server())
	}
	if wt.fresh {
		wt.fresh = false
		m.step(protocol.Watching{Prefix: wt.prefix, After: wt.after})
		return true
	}
	if len(wt.queue) == 0 {
		return false
	}
	ev := wt.queue[0]
	wt.queue = wt.queue[1:]
	wt.saw(ev)
	m.step(m.w.mutation.event(m, protocol.Watched{Event: ev}))
	return true
}

// line is the watch of an election's candidates during a term.
type line struct {
	watch
	token keyspace.Token // 0: no watch
}

// follow delivers the next change of a line. The first batch has the whole line.
func (m *member) follow(i int) bool {
	l := &m.lines[i]
	if l.token == 0 || !m.mayRead() {
		return false
	}
	batch := store.Batch{Listed: l.broken}
	switch {
	case l.broken:
		l.list(m.server())
		batch.Events, batch.Revision = l.queue, m.server().rev
		l.queue = nil
	case len(l.queue) > 0:
		batch.Events, batch.Revision = l.queue[:1], l.queue[0].Entry.Modified
		l.queue = l.queue[1:]
	default:
		return false
	}
	for _, ev := range batch.Events {
		l.saw(ev)
	}
	m.step(protocol.Lined{Election: m.w.elections[i], Token: l.token, Batch: batch})
	return true
}

func (m *member) followAny() bool {
	for i := range m.lines {
		if m.follow(i) {
			return true
		}
	}
	return false
}

func (wt *watch) saw(ev store.Event) {
	if ev.Deleted {
		delete(wt.known, ev.Entry.Key)
	} else {
		wt.known[ev.Entry.Key] = ev.Entry.Modified
	}
}

// newWatch returns a watch that lists before it continues.
func newWatch(prefix string) watch {
	return watch{prefix: prefix, known: map[string]store.Revision{}, broken: true}
}

// list puts the differences from the last known state into the queue. store.Follow does the same if
// the history in between is gone.
func (wt *watch) list(k *kv) {
	wt.broken, wt.queue = false, nil
	l := k.list(store.Prefix(wt.prefix))
	for _, e := range l.Entries {
		if wt.known[e.Key] != e.Modified {
			wt.queue = append(wt.queue, store.Event{Entry: e})
		}
	}
	for key := range wt.known {
		if l.Entry(key) == nil {
			wt.queue = append(wt.queue, store.Event{Deleted: true, Entry: store.Entry{Key: key, Modified: l.Revision}})
		}
	}
	slices.SortFunc(wt.queue, func(a, b store.Event) int { return strings.Compare(a.Entry.Key, b.Entry.Key) })
}

// flow serves all requests of a member, and delivers all its replies and events. It reports whether
// there were any.
func (m *member) flow() (busy bool) {
	const atOnce = 1000
	for n := 0; m.running() && !m.cut; n++ {
		switch {
		case n == atOnce:
			m.w.fail(ruleProgress, "%s does not come to rest", m.name)
			return false // a recorded schedule goes on
		case len(m.requests) > 0:
			m.serve(0)
		case len(m.replies) > 0:
			m.answer(0)
		case !m.watch.stalled && m.deliverSeat(0):
		case m.s != nil && !m.orders.stalled && m.deliver(&m.orders):
		case m.s != nil && !m.noLines && m.followAny():
		default:
			return busy
		}
		busy = true
	}
	return busy
}

// recover does what a process does when there are no faults.
func (m *member) recover() {
	if m.s == nil {
		m.join()
	}
	for i := range m.terms {
		m.drained(i, 0)
	}
}

// The user.

var errResigned = errors.New("resigned")

func (m *member) campaign(i int) {
	m.wants[i] = true
	m.attempts[i] = attempt{try: m.attempts[i].try, open: true}
	m.w.tale.wants(m, i)
	ev := m.wish(i)
	ev.EmptyAt = m.emptyAt[i]
	m.step(ev)
	m.readAhead()
}

// readAhead notes which elections are empty now. The member's next campaign in each begins with that result, however late it comes.
func (m *member) readAhead() {
	if !m.w.readsAhead {
		return
	}
	for i, name := range m.w.elections {
		if l := m.server().list(protocol.EmptyQuery(name, m.name)); len(l.Entries) == 0 {
			m.emptyAt[i] = l.Revision
		}
	}
}

func (m *member) wish(i int) protocol.Campaign {
	ev := protocol.Campaign{Election: m.w.elections[i], Priority: m.priority[i], Yield: m.yields[i], Try: m.attempts[i].try}
	if m.barred[i] {
		ev.Barred = protocol.ErrIneligible
	}
	if m.w.moving && m != m.w.members[0] {
		ev.Unless = []string{keyspace.GroupKey(ev.Election)}
	}
	return ev
}

// leave withdraws or, during a term, resigns.
func (m *member) leave(i int, forGood bool) { m.leaveTo(i, forGood, protocol.Nominee{}) }

func (m *member) leaveTo(i int, forGood bool, to protocol.Nominee) {
	if forGood {
		m.wants[i] = false
		m.w.tale.wants(m, i)
	}
	if t := &m.terms[i]; t.token != 0 {
		cause, what := errResigned, hapResign
		if to.Member != "" {
			cause, what = protocol.ErrTransferred, hapTransfer
		}
		m.w.happened(i, what)
		m.step(protocol.Resign{Election: m.w.elections[i], Token: t.token, Cause: cause, To: to})
	} else if forGood {
		m.step(protocol.Withdraw{Election: m.w.elections[i]})
	}
}

// drained reports to the session that the function of an ended term has returned.
func (m *member) drained(i int, aside time.Duration) {
	t := m.terms[i]
	if !t.ended {
		return
	}
	m.w.tale.returned(m, i, t.token)
	m.terms[i] = term{}
	if t.lease == m.lease {
		m.step(protocol.Stopped{Election: m.w.elections[i], Token: t.token, Again: m.wants[i], Aside: aside})
	} else if m.wants[i] {
		m.campaign(i) // on the session that has replaced the term's session
	}
}

// bar changes whether the member may lead.
func (m *member) bar(i int) {
	m.barred[i] = !m.barred[i]
	if m.barred[i] {
		m.w.happened(i, hapPolicy)
	}
	m.w.tale.logf("%s must not lead %s: %v", m.name, m.w.elections[i], m.barred[i])
	if t := &m.terms[i]; m.wants[i] && (t.token == 0 || t.lease == m.lease) {
		ev := m.wish(i)
		ev.Amend = true
		m.step(ev) // otherwise a later Campaign reports it
	}
}

// announce writes an announcement of the present term.
func (m *member) announce(i int) {
	t := &m.terms[i]
	if t.token == 0 || t.ended || m.s == nil {
		return
	}
	m.requests = append(m.requests, request{by: m.name, sent: m.instant(), timeout: simTTL / 3, action: userWrite{
		election: i, token: t.token,
		tx: store.Tx{
			If:   []store.Cond{store.ModifiedAt(m.w.seats[i], t.token)},
			Then: []store.Op{store.Put(keyspace.AnnounceKey(m.w.elections[i]), nil, m.lease)},
		},
	}})
}

// ask does what Term.Held does: if a term's time has run out, it notifies the session.
func (m *member) ask(i int) {
	if t := &m.terms[i]; t.token != 0 && !t.ended && !m.held(i) {
		m.step(protocol.Lapsed{Election: m.w.elections[i], Token: t.token})
	}
}

// write sends a write under the guard of the present term, whether the term is held or not.
func (m *member) write(i int) {
	t := &m.terms[i]
	if t.token == 0 || m.s == nil {
		return
	}
	value := []byte(strconv.FormatInt(int64(t.token), 10))
	m.requests = append(m.requests, request{by: m.name, sent: m.instant(), timeout: simTTL / 3, action: userWrite{
		election: i, token: t.token,
		tx: store.Tx{
			If:   []store.Cond{store.ModifiedAt(m.w.seats[i], t.token)},
			Then: []store.Op{store.Put(keyspace.DataPrefix+m.w.elections[i], value, store.NoLease)},
		},
	}})
}

func (m *member) verify(i int) {
	if t := &m.terms[i]; t.token != 0 && m.s != nil {
		m.requests = append(m.requests, request{by: m.name, sent: m.instant(), timeout: simTTL / 3, action: userRead{election: i, token: t.token}})
	}
}

func tokenOf(value []byte) keyspace.Token {
	n, err := strconv.ParseInt(string(value), 10, 64)
	if err != nil {
		panic(err)
	}
	return keyspace.Token(n)
}

// seat returns a copy of the seat's present entry.
func (m *member) seat(i int) *store.Entry {
	l := m.server().list(store.Keys(m.w.seats[i]))
	return l.Entry(m.w.seats[i])
}

func (w *world) index(election string) int { return slices.Index(w.elections, election) }
