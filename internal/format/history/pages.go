package history

import (
	"errors"
	"slices"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// Every run of a job is a term, so a job would rewrite a history of MaxTerms terms on every run. To keep those writes small, a job's
// history record holds only the newest terms. Older terms move to "pages": separate keys in the same format as the record.
//
// Invariants:
//   - A page is never modified. A commit that adds or deletes pages also writes or deletes the record.
//   - The record repeats the last term of the last page. If that term is missing from the record, the pages are stale and are ignored.
//     So a history whose record alone was deleted does not come back.
//   - If a term is stored twice, the record's copy wins, and otherwise the later page's.

const (
	// pageTerms is the maximum number of terms in a page. When the history record has more terms, TurnPage must move the older ones to
	// pages.
	pageTerms = 10
	// pageOps is an upper bound on the number of writes that TurnPage returns.
	pageOps = 64
)

// HasPages reports whether job histories are split into pages in a store with capabilities c. A small store does not use pages: it rewrites
// all keys on every commit anyway, and trims the records itself.
func HasPages(c store.Capabilities) bool {
	return c.MaxTotal == 0 && (c.MaxOps == 0 || c.MaxOps >= pageOps)
}

// Keys selects the record and the pages of an election.
func Keys(election string) store.Query {
	return store.Query{Keys: []string{keyspace.HistoryKey(election)}, Prefixes: []string{keyspace.HistoryPagesOf(election)}}
}

// Read returns the last MaxTerms terms of an election. l must cover the query that Keys returns. If a page cannot be decoded, Read returns
// the remaining terms along with the error.
func Read(l *store.Listing, election string) (Record, error) {
	e := l.Entry(keyspace.HistoryKey(election))
	if e == nil {
		return Record{}, nil
	}
	r, err := Decode(e.Value)
	if err != nil {
		return Record{}, err
	}
	pages, err := pagesIn(l, election)
	return r.after(pages), err
}

// page is a decoded page.
type page struct {
	Record
	key string
}

// pagesIn returns an election's pages in the order in which they were written. A page that cannot be decoded is returned without terms.
func pagesIn(l *store.Listing, election string) (pages []page, err error) {
	ofElection := store.Prefix(keyspace.HistoryPagesOf(election))
	for _, e := range l.Entries {
		if ofElection.Selects(e.Key) {
			r, unreadable := Decode(e.Value)
			pages, err = append(pages, page{r, e.Key}), errors.Join(err, unreadable)
		}
	}
	return pages, err
}

// follows reports whether r continues these pages, that is, whether it contains their last term. If not, the pages are stale.
func (r *Record) follows(pages []page) bool {
	for _, p := range slices.Backward(pages) {
		if n := len(p.Terms); n > 0 {
			return slices.ContainsFunc(r.Terms, func(t Term) bool { return t.Token == p.Terms[n-1].Token })
		}
	}
	return false
}

// The method after returns a record that combines r's terms with the older terms in pages. It ignores stale pages.
func (r *Record) after(pages []page) Record {
	if !r.follows(pages) {
		return *r
	}
	all := Record{Format: format}
	for _, p := range append(slices.Clone(pages), page{Record: *r}) {
		for _, t := range p.Terms {
			all.Put(t)
		}
	}
	return all
}

// NeedsPage reports whether the record has grown enough that TurnPage should be called.
func (r *Record) NeedsPage() bool { return len(r.Terms) > pageTerms }

// TurnPage shrinks r to its last two terms. It returns the writes that save all but the newest term in new pages, and that delete obsolete
// pages. The caller must commit them together with r, on condition that the stored record is still at the given revision. l must contain
// the election's pages.
//
// The term that links r to the last page is deliberately not the newest one. If the history were deleted, the current leader would write
// the newest term again, which would make the stale pages look valid.
func (r *Record) TurnPage(l *store.Listing, election string, modified store.Revision, limit int) (ops []store.Op, err error) {
	pages, err := pagesIn(l, election)
	if err != nil {
		return nil, err
	}
	follows, oldest := r.follows(pages), r.after(pages).Terms[0].Token
	for _, p := range pages {
		if n := len(p.Terms); !follows || n == 0 || p.Terms[n-1].Token < oldest {
			ops = append(ops, store.Delete(p.key))
		}
	}
	newest := len(r.Terms) - 1
	for i, terms := range slices.Collect(slices.Chunk(r.Terms[:newest], pageTerms)) {
		value, err := (&Record{Terms: terms}).Encode(limit)
		if err != nil {
			return nil, err
		}
		ops = append(ops, store.Put(keyspace.HistoryPageKey(election, modified, i), value, store.NoLease))
	}
	r.Terms = r.Terms[newest-1:]
	return ops, nil
}
