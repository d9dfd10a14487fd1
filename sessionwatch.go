package tenure

import (
	"context"
	"slices"

	"github.com/tenure-go/tenure/internal/election/follow"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/storectx/lazywatch"
	"github.com/tenure-go/tenure/store"
)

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
