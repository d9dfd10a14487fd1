package tenure

import (
	"context"
	"slices"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/follow"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/storectx/lazywatch"
	"github.com/tenure-go/tenure/store"
)

// These limits cap a session's concurrent commits and reads, and how many looks (reads of one election's state) are batched into one
// request. If a thousand elections lose their leader, a member then sends a few dozen requests at a time, not a thousand. Below the limits,
// requests never wait for each other. Heartbeats are exempt, so nothing delays a renewal.
const (
	maxCommits      = 64
	maxReads        = 4
	maxLooksPerRead = 42 // 3 keys or prefixes per election, plus 1 shared, fit etcd's limit of 128 per transaction
)

func (s *session) commit(one []protocol.Commit) {
	a := one[0]
	ctx, end := s.commitLimit.Begin(s.ctx, a.Timeout)
	if a.Move == protocol.MoveHandOver || a.Move == protocol.MoveRelease || a.Move == protocol.MoveWithdraw {
		ctx = retry.Final(ctx)
	}
	sent := s.clock.Now()
	res, err := s.m.st.Commit(failover.Unaffected(ctx, a.UnaffectedBy), a.Tx)
	end()
	s.inbox.Put(protocol.Committed{ID: a.ID, Election: a.Election, Sent: sent, Result: res, Err: err})
}

// queuedLook is a read of one election.
type queuedLook struct {
	protocol.Look
	final bool // a hand-over waits for it
}

func (s *session) look(looks []queuedLook) {
	ctx, end := s.readLimit.Begin(s.ctx, looks[0].Timeout)
	if slices.ContainsFunc(looks, func(l queuedLook) bool { return l.final }) {
		ctx = retry.Final(ctx)
	}
	var q store.Query
	for _, a := range looks {
		q.Keys = append(q.Keys, a.Query.Keys...)
		q.Prefixes = append(q.Prefixes, a.Query.Prefixes...)
	}
	q.Keys, q.Prefixes = distinct(q.Keys), distinct(q.Prefixes)
	sent := s.clock.Now()
	l, err := s.m.st.List(ctx, q)
	end()
	for _, a := range looks {
		s.inbox.Put(protocol.Looked{ID: a.ID, Election: a.Election, Sent: sent, Listing: protocol.SubListing(&l, a.Query), Err: err})
	}
}

func (s *session) fetch(a protocol.Fetch) {
	ctx, end := s.readLimit.Begin(s.ctx, a.Timeout)
	l, err := s.m.st.List(ctx, store.Keys(a.Keys...))
	end()
	s.inbox.Put(protocol.Fetched{Keys: a.Keys, Listing: l, Err: err})
}

func distinct(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}

// seatWatches returns how many separate watches of leader records a session may open (protocol.Config.Watches). A small store (one with a
// MaxTotal) sends all its keys with every change, so narrower watches would only add requests there.
func seatWatches(c store.Capabilities) int {
	const most = 8 // kept low, because each watch may need its own stream
	if c.MaxTotal > 0 {
		return 0
	}
	return most
}

// watchSeats switches the watches of leader records (seats) to the given prefixes. With no prefixes, it watches only the copies of this
// session's own seats, which are stored under the session's key.
func (s *session) watchSeats(a protocol.WatchSeats) {
	before := s.seats
	s.seats = a.Prefixes
	if len(a.Prefixes) == 0 {
		s.seats = []string{keyspace.TermsOf(keyspace.SessionID(s.lease.ID))}
		s.watch(s.seats[0], nil, s.watched)
	}
	for _, prefix := range a.Prefixes {
		if !slices.Contains(before, prefix) {
			s.watchAfter(prefix, a.After)
		}
	}
	for _, prefix := range before {
		if !slices.Contains(s.seats, prefix) {
			s.unwatch(prefix)
		}
	}
}

func (s *session) watchOrders(a protocol.WatchOrders) {
	if a.On {
		s.watchAfter(keyspace.ControlPrefix, a.After)
	} else {
		s.unwatch(keyspace.ControlPrefix)
	}
}

func (s *session) watchLine(a protocol.WatchLine) {
	prefix := keyspace.CandidatesOf(a.Election)
	if !a.On {
		s.unwatch(prefix)
		return
	}
	s.watch(prefix, nil, func(b store.Batch) {
		s.inbox.Put(protocol.Lined{Election: a.Election, Token: a.Token, Batch: b})
	})
}

// watchAfter watches a prefix for changes after a revision, without listing the existing entries.
func (s *session) watchAfter(prefix string, after store.Revision) {
	s.watch(prefix, &after, func(b store.Batch) {
		if b.Listed {
			s.inbox.Put(protocol.Watching{Prefix: prefix, After: b.Revision})
		} else {
			s.watched(b)
		}
	})
}

func (s *session) watched(b store.Batch) {
	for _, ev := range b.Events {
		s.inbox.Put(protocol.Watched{Event: ev})
	}
}

// watch follows a prefix until unwatch is called. It starts after the given revision, or with a full listing if the revision is nil.
func (s *session) watch(prefix string, after *store.Revision, each func(store.Batch)) {
	ctx, cancel := context.WithCancel(lazywatch.With(s.ctx)) // heartbeats find what a silent watch has missed
	s.watches[prefix] = cancel
	report := func(err error) { s.m.trouble("", string(protocol.MoveWatch), err) }
	batches := store.Follow(ctx, s.m.st, prefix, report)
	if after != nil {
		batches = follow.From(ctx, s.m.st, prefix, store.Listing{Revision: *after}, follow.Skip, report)
	}
	s.wg.Go(func() {
		for batch, err := range batches {
			if err == nil {
				each(batch)
			} else if ctx.Err() == nil {
				report(err) // not fatal, because heartbeats and reads still notice changes
			}
		}
	})
}

func (s *session) unwatch(prefix string) {
	s.watches[prefix]()
	delete(s.watches, prefix)
}
