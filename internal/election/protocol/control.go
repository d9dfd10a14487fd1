package protocol

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// This file handles what can stop a member from leading: operators' orders (pauses, drains and transfers, stored under ControlPrefix), and
// the member's own policy (Campaign.Barred). A session learns of an order from a watch, from a round, or from the read that follows a
// failed condition. Every transaction that gives a member a seat is conditional on there being no pause or drain, so these also bind
// members that have not seen them yet.

// desiredState returns the state that our candidate key must have while we are not the leader.
func (s *Session) desiredState(now Instant, e *election) keyspace.CandidateState {
	switch {
	case s.drain != nil:
		return keyspace.Draining
	case e.intent.barred != nil:
		return keyspace.Ineligible
	case now.Mono < e.intent.aside:
		return keyspace.Aside
	default:
		return keyspace.Waiting
	}
}

// mayLead reports whether we would begin a term if we were elected. Backing off doesn't prevent that: during a backoff we are elected only
// if a transfer names us.
func (s *Session) mayLead(e *election) bool {
	eligible := e.intent.barred == nil && s.drain == nil
	return e.intent.wanted && eligible && !s.moved(e.name)
}

// reconsider reacts to a change in whether we want to lead, or are allowed to.
func (s *Session) reconsider(now Instant, e *election) {
	barred := cmp.Or(s.drain, e.intent.barred)
	switch {
	case e.phase == leading && barred != nil:
		s.resign(now, e, barred, Nominee{})
		return
	case e.phase == outside:
		e.due = 0
		if e.open() {
			e.known = false // read the election again to see who is next
		}
	}
	s.advance(now, e)
}

// applyOrder handles the state of a pause, transfer or drain key. entry is nil if the key does not exist.
func (s *Session) applyOrder(now Instant, key string, entry *store.Entry, rev store.Revision) {
	if name, ok := strings.CutPrefix(key, keyspace.PausePrefix); ok {
		s.with(keyspace.Unescape(name), func(e *election) {
			if s.pause(e, entry != nil, rev) {
				s.reconsider(now, e)
			}
		})
	} else if name, ok := strings.CutPrefix(key, keyspace.TransferPrefix); ok && entry != nil {
		s.with(keyspace.Unescape(name), func(e *election) { s.transfer(now, e, entry) })
	} else if key == keyspace.DrainKey(s.cfg.Member) {
		s.setDrain(now, entry, rev)
	}
}

// closedElections returns the elections that are known to be paused, or to have moved.
func (s *Session) closedElections() []string {
	names := s.movedElections()
	for _, e := range s.order {
		if e.paused && !s.moved(e.name) {
			names = append(names, e.name)
		}
	}
	return names
}

// pause records whether the election is paused as of rev, and reports whether that is a change.
func (s *Session) pause(e *election, paused bool, rev store.Revision) bool {
	if rev < e.pauseAt {
		return false
	}
	e.pauseAt = rev
	changed := e.paused != paused
	e.paused = paused
	return changed
}

// setDrain records whether this member is drained as of rev. A drain key that cannot be decoded still counts as a drain.
func (s *Session) setDrain(now Instant, entry *store.Entry, rev store.Revision) {
	if rev < s.drainAt {
		return
	}
	s.drainAt = rev
	was := s.drain
	s.drain = nil
	if entry != nil {
		c, _ := keyspace.DecodeControl(entry.Value)
		s.drain = fmt.Errorf("%w%v", ErrDrained, c.Order)
	}
	if (was == nil) == (s.drain == nil) {
		return
	}
	for _, e := range slices.Backward(s.order) { // backward, because reconsider may remove the election
		s.reconsider(now, e)
	}
}

// transfer handles an operator's order to hand over leadership. It ignores an order for another term.
func (s *Session) transfer(now Instant, e *election, entry *store.Entry) {
	c, err := keyspace.DecodeControl(entry.Value)
	if err == nil && e.phase == outside && c.Token > e.term.ended {
		e.earlyTransfer = entry // the order may be for a term of ours that is about to begin
	}
	if err != nil || e.phase == outside || c.Token != e.term.token {
		return
	}
	switch {
	case c.To == s.cfg.Member:
	case e.phase == leading && c.Stop:
		s.resign(now, e, fmt.Errorf("%w%v", ErrStopped, c.Order), Nominee{})
	case e.phase == leading:
		s.resign(now, e, fmt.Errorf("%w to %s%v", ErrTransferred, c.To, c.Order), Nominee{c.To, c.Session})
	case e.term.clean && e.term.to.Member == "":
		e.nominate(Nominee{c.To, c.Session})
	}
}

// yield hands over to a candidate with a higher priority, once the term has lasted for Campaign.Yield. If we aren't watching the queue, it
// polls the queue once per heartbeat.
func (s *Session) yield(now Instant, e *election) {
	if e.phase != leading || e.intent.yieldAfter == 0 {
		return
	}
	due := e.term.begun + int64(e.intent.yieldAfter)
	switch next, ok := s.next(e); {
	case now.Mono < due:
		s.wake(e, due)
	case ok && next.record.Priority > e.intent.priority:
		s.resign(now, e, ErrPreempted, Nominee{})
	case e.lineWatched:
	case now.Mono < e.lookedAt+int64(s.cfg.Round):
		s.wake(e, e.lookedAt+int64(s.cfg.Round))
	default:
		s.look(now, e)
	}
}
