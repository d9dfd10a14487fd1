package protocol

import (
	"slices"
	"strings"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// LookQuery returns what a Look reads: the election's leader record, its candidates and its pause key, and the drain keys of all members.
func LookQuery(election string) store.Query {
	return store.Query{
		Keys:     []string{keyspace.SeatKey(election), keyspace.PauseKey(election)},
		Prefixes: []string{keyspace.CandidatesOf(election), keyspace.DrainPrefix},
	}
}

// EmptyQuery returns the part of LookQuery that must have no entries for Campaign.EmptyAt.
func EmptyQuery(election, member string) store.Query {
	return store.Query{
		Keys:     []string{keyspace.SeatKey(election), keyspace.PauseKey(election), keyspace.DrainKey(member)},
		Prefixes: []string{keyspace.CandidatesOf(election)},
	}
}

// SubListing extracts the result of q from l, which is the result of several merged queries.
func SubListing(l *store.Listing, q store.Query) store.Listing {
	p := store.Listing{Revision: l.Revision}
	for _, key := range q.Keys {
		if e := l.Entry(key); e != nil {
			p.Entries = append(p.Entries, *e)
		}
	}
	for _, prefix := range q.Prefixes {
		i, _ := slices.BinarySearchFunc(l.Entries, prefix, func(e store.Entry, prefix string) int { return strings.Compare(e.Key, prefix) })
		for ; i < len(l.Entries) && strings.HasPrefix(l.Entries[i].Key, prefix); i++ {
			p.Entries = append(p.Entries, l.Entries[i])
		}
	}
	slices.SortFunc(p.Entries, func(a, b store.Entry) int { return strings.Compare(a.Key, b.Key) })
	p.Entries = slices.CompactFunc(p.Entries, func(a, b store.Entry) bool { return a.Key == b.Key })
	return p
}
