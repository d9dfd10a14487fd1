package protocol_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// Settings of every schedule.
const (
	simTTL   = 3 * time.Second // the TTL of most sessions
	simDrift = 0.01

	simLongest = 2 * simTTL // the longest TTL of any session
)

// setting has the initial state of a schedule. The seed determines all of it.
type setting struct {
	abuse       bool // others break the assumptions of the guarantees
	failover    bool // the store fails over
	visibleLate bool // it shows no commit early, and its old primary is stopped
	carries     bool // two rounds in three send their read together with the renewal, and candidates hasten their rounds
	overlaps    bool // the store is busy, so the read of every other round does not wait for its renewal
	readsAhead  bool // members begin campaigns with reads of any age, and send their first heartbeat a round after the grant
	moving      bool // elections move to another store, and groups take their names
	members     int
	elections   int
	watches     int // Config.Watches
	margin      time.Duration
	near        int           // the number of candidates in line that watch the seats
	lag         time.Duration // how late the store ends leases
	rate        float64       // the rate of the store's clock
	hosts       []host
	mutation    mutation
	crossing    bool // whether to count which happenings overlap
}

// host is the machine of one member.
type host struct {
	ttl    time.Duration // of its sessions
	rate   float64       // of its clocks; 1 is true time
	sleeps bool          // it may be suspended; otherwise its wall clock may be set
}

// world runs several sessions over one store, one step at a time. The schedule decides when each
// reply, watch event and late effect happens.
type world struct {
	setting
	kv      kv
	old     *kv // the old primary during a failover
	laggard laggard
	now     int64 // true time, in nanoseconds
	members []*member
	late    []request // requests that their senders have given up; they may still take effect

	elections []string
	seats     []string // the keys of the seats
	moves     []moveState
	begun     []keyspace.Token
	wrote     []keyspace.Token // the highest token with a successful guarded write
	deposed   map[keyspace.Token]bool
	readings  map[store.Revision]keyspace.Seat

	calmed bool // the faults are over

	coverage *coverage
	tale     *tale                                            // nil: the schedule is not recorded
	onStep   func(*member, protocol.Event, []protocol.Action) // for transcripts; may be nil
	found    *violation
}

func newWorld(s setting, c *coverage, tale *tale) *world {
	w := &world{setting: s, coverage: c, tale: tale, now: int64(time.Hour), deposed: map[keyspace.Token]bool{}, readings: map[store.Revision]keyspace.Seat{}}
	w.kv.restarting, w.kv.versions = s.mutation.tokensRestart, map[string]store.Revision{}
	for i := range s.elections {
		name := string(rune('x' + i))
		w.elections = append(w.elections, name)
		w.seats = append(w.seats, keyspace.SeatKey(name))
	}
	tale.start(w)
	w.moves = make([]moveState, s.elections)
	w.begun = make([]keyspace.Token, s.elections)
	w.wrote = make([]keyspace.Token, s.elections)
	for i := range s.members {
		m := &member{
			w: w, name: fmt.Sprintf("m%d", i), host: s.hosts[i],
			terms: make([]term, s.elections), wants: make([]bool, s.elections), priority: make([]int, s.elections),
			yields: make([]time.Duration, s.elections), barred: make([]bool, s.elections),
			marks: make([]protocol.Mark, s.elections), sawMark: make([]bool, s.elections), attempts: make([]attempt, s.elections),
		}
		w.members = append(w.members, m)
		m.join()
	}
	return w
}

// The store.

// storeNow returns the time on the store's clock.
func (w *world) storeNow() int64 { return int64(float64(w.now) * w.rate) }

// grant returns a new lease. Its time, like that of a renewal, counts from now.
func (w *world) grant(ttl time.Duration) store.LeaseID {
	id := w.kv.grant(ttl)
	w.prolong(id)
	return id
}

func (w *world) renew(id store.LeaseID) error {
	if !w.kv.alive(id) {
		return store.ErrLeaseNotFound
	}
	w.prolong(id)
	return nil
}

func (w *world) prolong(id store.LeaseID) {
	l := &w.kv.leases[id-1]
	ttl := l.ttl
	if w.mutation.earlyLeases {
		ttl = ttl * 2 / 3
	}
	l.end = w.storeNow() + int64(ttl+w.lag)
}

// commit applies a transaction if its conditions hold, and queues its events for the watches.
func (w *world) commit(by string, move protocol.Move, tx store.Tx) (store.Result, error) {
	if w.mustWait(tx) {
		return store.Result{}, store.ErrUnavailable
	}
	if cond, refused := w.kv.refuses(tx); refused {
		w.coverage.refused(move, cond.Key)
		return store.Result{Revision: w.kv.rev, Entries: w.kv.list(store.Keys(tx.Else...)).Entries}, nil
	}
	if move == protocol.MoveClear {
		return store.Result{Committed: true, Revision: w.kv.rev}, nil
	}
	if w.mutation.splitCommits && move != "" {
		w.kv.rev++
		w.late = append(w.late, request{action: protocol.Commit{Tx: store.Tx{Then: tx.Then}}})
		return store.Result{Committed: true, Revision: w.kv.rev}, nil
	}
	events, err := w.kv.write(tx.Then)
	if err != nil {
		w.coverage.refused(move, "lease")
		return store.Result{}, err
	}
	w.crosses(move, tx)
	w.coverage.took(move, tx)
	w.publish(events, false)
	w.judgeWrites(by, events)
	if len(events) > 0 && !events[0].Deleted {
		return store.Result{Committed: true, Revision: events[0].Entry.Modified}, nil
	}
	return store.Result{Committed: true, Revision: w.kv.rev}, nil
}

func (w *world) expire(id store.LeaseID) {
	w.tale.logf("lease %d ends", id)
	w.happenedAll(hapSessionEnd)
	w.publish(w.kv.expire(id), true)
}

// publish queues events for the watches, and notes which terms have lost their seat.
func (w *world) publish(events []store.Event, expired bool) {
	for _, ev := range events {
		for i, seat := range w.seats {
			if ev.Entry.Key == seat {
				w.moved(i, ev, expired)
			}
		}
	}
	w.notify(events, false)
}

// notify queues events for the watches of the stranded members, or for those of the others.
func (w *world) notify(events []store.Event, stranded bool) {
	for _, ev := range events {
		for _, m := range w.members {
			if m.s == nil || m.stranded != stranded {
				continue
			}
			for _, wt := range m.watches() {
				if wt.prefix != "" && strings.HasPrefix(ev.Entry.Key, wt.prefix) {
					wt.queue = append(wt.queue, ev)
				}
			}
			for i := range m.lines {
				if l := &m.lines[i]; l.token != 0 && strings.HasPrefix(ev.Entry.Key, l.prefix) {
					l.queue = append(l.queue, ev)
				}
			}
		}
	}
}

func (w *world) moved(election int, ev store.Event, expired bool) {
	if ev.Deleted {
		w.tale.freed(election, ev.Entry.Modified, expired)
	} else {
		w.tale.seated(election, &ev.Entry)
		if token := w.deposedBy(&ev.Entry); token != 0 {
			w.deposed[token] = true
		} else {
			w.judgeSeated(election, w.read(&ev.Entry).Member)
		}
	}
	for _, m := range w.members {
		t := &m.terms[election]
		if t.token != 0 && t.lostAt == 0 && (ev.Deleted || ev.Entry.Modified != t.token) {
			t.lostAt = w.now
		}
	}
}

// read returns the decoded value of a seat, or the zero Seat if it cannot be read. It keeps the
// result, because each value is read often.
func (w *world) read(seat *store.Entry) keyspace.Seat {
	if s, ok := w.readings[seat.Modified]; ok {
		return s
	}
	s, err := keyspace.DecodeSeat(seat.Value)
	if err != nil {
		s = keyspace.Seat{}
	}
	if !w.mutation.tokensRestart {
		w.readings[seat.Modified] = s
	}
	return s
}

// deposedBy returns the token of the term that a vacancy has ended, or 0 for any other seat.
func (w *world) deposedBy(seat *store.Entry) keyspace.Token {
	if s := w.read(seat); s.Vacancy != nil {
		return s.Vacancy.Token
	}
	return 0
}

// crosses counts the happenings that were in progress when a commit came.
func (w *world) crosses(move protocol.Move, tx store.Tx) {
	what := map[protocol.Move]happening{
		protocol.MoveHandOver: hapHandOver, protocol.MoveDepose: hapDepose, protocol.MoveWithdraw: hapWithdraw,
	}
	if h, ok := what[move]; ok {
		w.happened(w.electionOf(tx.Then[0].Key), h)
	}
}

func (w *world) electionOf(key string) int {
	return slices.IndexFunc(w.elections, func(name string) bool {
		return key == keyspace.SeatKey(name) || strings.HasPrefix(key, keyspace.CandidatesOf(name))
	})
}

// restart restarts the store. Leases get their full time again, as in etcd, and requests in flight
// have lost their callers.
func (w *world) restart() {
	for i, l := range w.kv.leases {
		if l.end != 0 {
			w.prolong(store.LeaseID(i + 1))
		}
	}
	for _, m := range w.members {
		for _, req := range m.requests {
			m.giveUp(req)
		}
		m.requests = m.requests[:0]
	}
}

// takeEffect lets a request that was given up reach the store after all.
func (w *world) takeEffect(i int) {
	req := w.late[i]
	w.late = slices.Delete(w.late, i, i+1)
	switch a := req.action.(type) {
	case protocol.Round:
		err := w.renew(req.lease)
		w.tale.logf("late renewal of lease %d: %v", req.lease, err)
	case protocol.Commit:
		if len(a.Tx.If) == 0 { // from a store that splits commits
			if events, err := w.kv.write(a.Tx.Then); err == nil {
				w.publish(events, false)
			}
			return
		}
		res, err := w.commit(req.by, a.Move, w.mutation.tx(a))
		w.noteClearance(a, res)
		w.tale.logf("late %s: %v %v", a.Move, res.Committed, err)
		if res.Committed {
			w.coverage.lateEffects[a.Move]++
		}
	case userWrite:
		res, err := w.commit(req.by, "", a.tx)
		w.tale.logf("late write: %v %v", res.Committed, err)
	}
}

// Time.

// pass lets time pass. Leases end, requests time out, and running members get a Tick.
func (w *world) pass(d time.Duration) {
	began := w.now
	w.now += int64(d)
	for i, l := range w.kv.leases {
		if l.end != 0 && l.end <= w.storeNow() {
			w.expire(store.LeaseID(i + 1))
		}
	}
	w.expireOld()
	for _, m := range w.members {
		m.sleep(began)
		if m.running() {
			m.timeOut()
			m.step(protocol.Tick{})
		}
	}
	w.check()
}

// run lets time pass without faults, from one event that is due to the next.
func (w *world) run(d time.Duration) {
	for end := w.now + int64(d); ; {
		w.settle()
		left := time.Duration(end - w.now)
		if left <= 0 {
			return
		}
		w.pass(min(left, max(w.next(), time.Millisecond)))
	}
}

// next returns the time until the next event is due, at the latest.
func (w *world) next() time.Duration {
	next := simTTL
	for _, m := range w.members {
		if m.s != nil {
			next = min(next, time.Duration(float64(m.s.Next(m.instant()))/m.host.rate)+time.Microsecond)
		}
	}
	for _, l := range w.kv.leases {
		if l.end != 0 {
			next = min(next, time.Duration(float64(l.end-w.storeNow())/w.rate)+time.Microsecond)
		}
	}
	return next
}

// settle serves all requests and delivers all events, without faults, until nothing is left to do
// now.
func (w *world) settle() {
	for range 1000 {
		busy := false
		for _, m := range w.members {
			if w.calmed {
				m.recover()
			}
			busy = m.flow() || busy
		}
		if !busy {
			return
		}
	}
	w.fail(ruleProgress, "the members do not come to rest")
}

// Rules.

// rule names something that must hold in every schedule.
type rule string

const (
	ruleOneHolder  rule = "one holder"
	ruleHeld       rule = "who holds has the seat"
	ruleGone       rule = "no term begins that was read to be gone"
	ruleTokens     rule = "tokens rise"
	ruleTerms      rule = "a term begins once and ends once, with a cause"
	ruleWrites     rule = "no write of an older token after a newer one"
	ruleOrders     rule = "nobody is seated who must not be"
	ruleDrain      rule = "drain before release"
	ruleStepDown   rule = "a term that was taken away is not held for long"
	ruleProgress   rule = "progress after the faults"
	ruleInLine     rule = "who waits is in line"
	ruleWatch      rule = "the leader and the first in line watch the seat"
	ruleNothing    rule = "nothing is left behind"
	ruleMoved      rule = "no leader in a store that the election has left"
	ruleMarked     rule = "a forgotten move is written again"
	ruleGroup      rule = "only the planner campaigns for the name of a group"
	ruleTryLine    rule = "a try never gets in line"
	ruleTryBeaten  rule = "a try that has seen another leader begins no term"
	ruleTryEnds    rule = "a try leads, or ends with a reason"
	ruleCleared    rule = "an unbroken term clears its election"
	ruleStory      rule = "a story ends as promised"
	ruleReplayable rule = "a seed replays"
)

// violation is the result of a failed check.
type violation struct {
	rule rule
	text string
}

// fail ends the schedule. If the schedule is recorded, it goes on, so that the record shows what
// follows.
func (w *world) fail(r rule, format string, args ...any) {
	v := violation{r, fmt.Sprintf(format, args...)}
	if w.tale == nil {
		panic(v)
	}
	if w.found == nil {
		w.found = &v
		w.tale.logf("VIOLATION: %s: %s", v.rule, v.text)
	}
}

// check checks which members hold which terms now. A seat that is held must be the holder's, so
// only one member can hold it. If assumptions are broken, a term may outlast its seat for a limited
// time.
func (w *world) check() {
	for i, election := range w.elections {
		var holder *member
		for _, m := range w.members {
			t := &m.terms[i]
			if t.token == 0 {
				continue
			}
			held := m.held(i)
			w.tale.held(m, i, held)
			if !held {
				continue
			}
			if w.abuse {
				if gone := w.now - t.lostAt; t.lostAt != 0 && gone > int64(m.trust())*3/2 {
					w.fail(ruleStepDown, "%s still holds %s at %d, %v after that was taken away", m.name, election, t.token, time.Duration(gone))
				}
				continue
			}
			if holder != nil {
				w.fail(ruleOneHolder, "%s and %s both hold %s, at %d and %d", holder.name, m.name, election, holder.terms[i].token, t.token)
			}
			holder = m
			if e := w.kv.get(w.seats[i]); (w.mutation == mutation{} || w.mutation.unguardedClear) && !w.waits(w.seats[i]) && (e == nil || e.Modified != t.token && w.deposedBy(e) != t.token) {
				w.fail(ruleHeld, "%s holds %s at %d, and the seat is not at it", m.name, election, t.token)
			}
		}
	}
}

func (w *world) judgeWrites(by string, events []store.Event) {
	for _, ev := range events {
		w.judgeGroups(ev.Entry.Key)
		name, ok := strings.CutPrefix(ev.Entry.Key, keyspace.DataPrefix)
		if !ok {
			continue
		}
		i := slices.Index(w.elections, name)
		token := tokenOf(ev.Entry.Value)
		w.tale.wrote(i, by, token, ev.Entry.Modified)
		if token < w.wrote[i] {
			w.fail(ruleWrites, "a write to %s under token %d took effect after one under %d", name, token, w.wrote[i])
		}
		w.wrote[i] = token
	}
}

// judgeSeated checks that the member that has got a seat was allowed to get it.
func (w *world) judgeSeated(i int, member string) {
	if w.abuse {
		return
	}
	for _, key := range []string{keyspace.PauseKey(w.elections[i]), keyspace.DrainKey(member)} {
		if w.kv.get(key) != nil {
			w.fail(ruleOrders, "%s has got the seat of %s, and there is %s", member, w.elections[i], key)
		}
	}
}

// judgeBegin checks a term that begins.
func (w *world) judgeBegin(m *member, i int, token keyspace.Token) {
	election := w.elections[i]
	if t := m.terms[i]; t.token != 0 {
		w.fail(ruleTerms, "%s begins %s at %d, and its term %d has not drained", m.name, election, token, t.token)
	}
	if token <= m.gone[i] {
		w.fail(ruleGone, "%s begins %s at %d, and has read at %d that the seat is not its own", m.name, election, token, m.gone[i])
	}
	if w.abuse {
		return // a member may learn late that it lost its seat before the term began
	}
	if token <= w.begun[i] {
		w.fail(ruleTokens, "%s begins %s at %d after %d", m.name, election, token, w.begun[i])
	}
	w.begun[i] = token
	for _, other := range w.members {
		if t := &other.terms[i]; t.token > w.laggard.lostTo && t.clean && !w.deposed[t.token] && t.lease == other.lease && other.s != nil && w.kv.alive(t.lease) {
			w.fail(ruleDrain, "%s begins %s at %d while the function of %s, which ended term %d cleanly, still runs", m.name, election, token, other.name, t.token)
		}
	}
}

// mustLead fails if an election has no leader although a member wants to lead, if a waiting member
// is not in line, or if a member that has left is still in the store as a candidate.
func (w *world) mustLead() {
	for i, election := range w.elections {
		wanted, held := false, false
		for _, m := range w.members {
			wanted = wanted || m.wants[i]
			held = held || m.held(i)
		}
		if wanted != held {
			w.fail(ruleProgress, "%s: somebody wants to lead: %v; somebody does: %v", election, wanted, held)
		}
		for _, m := range w.members {
			var c keyspace.Candidate
			if e := w.kv.get(keyspace.CandidateKey(election, m.session)); e != nil {
				c, _ = keyspace.DecodeCandidate(e.Value) // an unreadable key has no state
			}
			inLine := c.State == keyspace.Waiting && c.Priority == m.priority[i]
			switch state := c.State; {
			case w.abuse: // others may have deleted candidate keys
			case m.wants[i] && !m.held(i) && !inLine:
				w.fail(ruleInLine, "%s waits for %s with priority %d, and its candidate key says %q with %d", m.name, election, m.priority[i], state, c.Priority)
			case w.failover: // the key of a lost withdrawal stays until it is offered the seat, or its session ends
			case !m.wants[i] && state != "" && state != keyspace.Withdrawn:
				w.fail(ruleNothing, "%s has left %s, and its candidate key says %q", m.name, election, state)
			}
		}
	}
}

// mustWatch fails if the leader of an election, or the first in line, does not watch its seat. Call
// it after rounds without faults.
func (w *world) mustWatch() {
	if w.abuse {
		return // others may have deleted candidate keys
	}
	for i, election := range w.elections {
		var first *member
		var best keyspace.Candidate
		var since store.Revision
		for _, m := range w.members {
			if m.held(i) && !m.watchesSeat(i) {
				w.fail(ruleWatch, "%s leads %s, and does not watch its seat", m.name, election)
			}
			if m.held(i) && !m.watchesOrders() {
				w.fail(ruleWatch, "%s leads %s, and does not watch what is ordered of it", m.name, election)
			}
			e := w.kv.get(keyspace.CandidateKey(election, m.session))
			if e == nil {
				continue
			}
			c, err := keyspace.DecodeCandidate(e.Value)
			if err != nil || c.State != keyspace.Waiting {
				continue
			}
			if first == nil || c.Priority > best.Priority || c.Priority == best.Priority && e.Modified < since {
				first, best, since = m, c, e.Modified
			}
		}
		if first != nil && w.failover && !first.wants[i] {
			continue // the key of a lost withdrawal
		}
		if first != nil && (!first.watchesSeat(i) || !first.watchesOrders()) {
			w.fail(ruleWatch, "%s is the first in line for %s, and does not watch its seat and what operators want", first.name, election)
		}
	}
}

// mustBeEmpty fails if a seat is taken although no member wants to lead.
func (w *world) mustBeEmpty() {
	for i, seat := range w.seats {
		e := w.kv.get(seat)
		if e == nil {
			continue
		}
		s, err := keyspace.DecodeSeat(e.Value)
		if e.Lease == store.NoLease && (err != nil || w.gone(s.Session)) {
			continue // no member is left to clear it; the next candidate will outlive it
		}
		w.fail(ruleNothing, "nobody wants to lead %s, and its seat is taken", w.elections[i])
	}
	for _, e := range w.kv.entries {
		litter := strings.HasPrefix(e.Key, keyspace.AnnouncePrefix) || strings.HasPrefix(e.Key, keyspace.TransferPrefix) ||
			strings.HasPrefix(e.Key, "sessions/")
		if litter && !w.abuse { // otherwise it ends with the session
			w.fail(ruleNothing, "nobody leads, and there is %s", e.Key)
		}
	}
}

// gone reports whether no running member has the session.
func (w *world) gone(session string) bool {
	return !slices.ContainsFunc(w.members, func(m *member) bool { return m.s != nil && m.session == session })
}

var errLost = errors.Join(store.ErrUnavailable, errors.New("reply lost"))
