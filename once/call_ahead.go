package once

import (
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// A run needs two commits: one takes the seat, and the next writes "running". Reading the job between them would cost another round trip.
// So a call reads ahead: a standalone call together with its grant, and a Scheduler shortly before the time (scheduler_ahead.go). But
// another host may act between that read and the term. The read therefore only counts if nothing has changed since:
//
//	change                           what shows it
//	-------------------------------  -----------------------------------------------------------------------------------
//	a key that was read has changed  a condition of the commit that writes "running"
//	a run has added a record         if the job has keptRuns records, that run has deleted one of them, so a condition
//	                                   fails. Otherwise the term's token must leave no room for another term
//	the store has lost commits       the token, because revisions jump after a loss
//
// In each of these cases, the turn reads again as the leader.
//
// Invariants:
//
//   - A read ahead serves only the first step of the call's first turn, and only if that step is to begin the first try. So the commit
//     that checks the read is the only one that depends on it, and no call ends because of it.
//   - No condition can cover the keys of a manual run that came in between. The job may then keep one output or archived run too many.

const (
	// commitsOfRun is the least number of commits with which a host adds a record: it takes the seat, writes the record, and loses the seat.
	commitsOfRun = 3
	// maxCommitsAhead is far below the number of revisions that a store skips after a loss of commits.
	maxCommitsAhead = keyspace.FailoverJump / 16
	// quietTrips is how many round trips a call that has read ahead may need to become the leader.
	quietTrips = 5
)

// aheadQuery extends the query for a turn by what the call's first poll and its election need.
func (p *progress) aheadQuery(turn store.Query) store.Query {
	look := protocol.LookQuery(p.job)
	return store.Query{
		Keys:     slices.Concat(turn.Keys, look.Keys, []string{p.key(), keyspace.GroupKey(p.job)}),
		Prefixes: slices.Concat(turn.Prefixes, look.Prefixes),
	}
}

// holdPolls suspends the call's polls for as long as it should take to become the leader, because they would delay those requests.
func (l *loop) holdPolls() time.Duration {
	quiet := min(quietTrips*time.Duration(l.poller.lastRead.Load())+shortestPause, l.poller.heartbeat)
	l.quietUntil = time.Now().Add(quiet)
	return quiet
}

// readAhead returns the job's state from the call's read ahead, with the conditions that keep it valid. It reports false if the turn must
// read for itself. The argument order is nil if no deletion order is cached.
func (t *turn) readAhead(read *memberapi.Read, order *recordOrder) (js jobState, ok bool) {
	if read == nil || t.byHand || t.seen.revision != 0 || t.pending != nil || t.versions != nil {
		return js, false
	}
	q := t.turnQuery(order)
	l, ok := read.Answer(q)
	if !ok || l.Entry(t.key()) != nil {
		return js, false
	}
	js, ok, err := t.observeFor(&l, order)
	if !ok || err != nil || !t.beginsFirstTry(js) {
		return js, false
	}
	isFull, token := order != nil || len(js.scheduled) >= keptRuns, t.term.Token()
	if !isFull && token-l.Revision > commitsOfRun || token-min(l.Revision, t.poller.losses.checkedAt()) > maxCommitsAhead {
		return js, false
	}
	keys := slices.Clone(q.Keys)
	if order == nil {
		keys = append(keys, keyspace.DataPrefix+keyspace.OlderRunsKey(t.job))
	}
	for _, e := range l.Entries {
		keys = append(keys, e.Key)
	}
	slices.Sort(keys)
	checked := append(t.drainKeys(), t.key(), keyspace.SeatKey(t.job)) // every commit that begins a run checks these
	for _, key := range slices.Compact(keys) {
		if !slices.Contains(checked, key) {
			js.asRead = append(js.asRead, unchanged(key, l.Entry(key)))
		}
	}
	limit := t.st.Capabilities().MaxOps
	return js, limit == 0 || len(js.asRead)+len(checked) <= limit*3/4 // the store's handle adds conditions of its own
}

// beginsFirstTry reports whether turn.step would go straight to the first try of a time that has no record. It also rules out a schedule
// that the call is about to replace, because the commit would then fail.
func (t *turn) beginsFirstTry(js jobState) bool {
	if js.seat != nil || js.pause != nil || js.ledger != nil || t.owed || !t.mayRun(js) || t.isLate() || t.wasTrimmed(js) {
		return false
	}
	if js.spec.Format != 0 && (js.spec.hasTimeList() || !js.spec.agrees(t.schedule, t.opts.Clock())) {
		return false
	}
	_, covered := t.rivalRun(js)
	return !covered && t.doubtAfter(js, Record{}).lostAt.IsZero()
}
