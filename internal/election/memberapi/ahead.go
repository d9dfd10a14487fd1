package memberapi

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/store"
)

// A campaign begins with a read of its election, which costs a round trip. A caller that knows the election in advance can make that read
// earlier, together with another request. This is safe at any age, because the commit that takes a seat checks all that matters (P3 in
// package protocol). An old read can only make that commit fail, or let the member overtake a candidate that has just arrived.

// Read is a read that was made ahead of its use.
type Read struct {
	Query   store.Query
	Listing store.Listing
	Sent    time.Time
}

// Answer returns the part of the listing that q selects. It reports false if the read does not cover all of q.
func (r *Read) Answer(q store.Query) (store.Listing, bool) {
	if r == nil || !Covers(r.Query, q) {
		return store.Listing{}, false
	}
	return protocol.SubListing(&r.Listing, q), true
}

// Covers reports whether the query wide selects every key that q selects.
func Covers(wide, q store.Query) bool {
	prefixes := store.Query{Prefixes: wide.Prefixes}
	return !slices.ContainsFunc(q.Prefixes, func(prefix string) bool { return !prefixes.Selects(prefix) }) &&
		!slices.ContainsFunc(q.Keys, func(key string) bool { return !wide.Selects(key) })
}

// EmptyAt returns the read's revision if it shows that the election has no leader, candidate or pause, and that the member is not drained.
// Otherwise it returns 0.
func (r *Read) EmptyAt(election, member string) store.Revision {
	if l, ok := r.Answer(protocol.EmptyQuery(election, member)); ok && len(l.Entries) == 0 {
		return l.Revision
	}
	return 0
}

// ReadAhead returns the context for a tenure.Join that reads q together with its grant; see Join.Ahead. got may be nil.
func ReadAhead(ctx context.Context, q store.Query, got func(Read)) context.Context {
	j := JoinIn(ctx)
	j.Ahead, j.GotAhead = q, got
	return context.WithValue(ctx, joinKey{}, j)
}

// ForElection returns the context for a tenure.Join whose member campaigns in the election immediately afterward.
func ForElection(ctx context.Context, election string) context.Context {
	return ReadAhead(ctx, protocol.LookQuery(election), nil)
}

type lookKey struct{}

// WithLook returns the context for a campaign that may begin with r instead of a read of its own. Only the first campaign uses r.
func WithLook(ctx context.Context, r Read) context.Context {
	look := new(atomic.Pointer[Read])
	look.Store(&r)
	return context.WithValue(ctx, lookKey{}, look)
}

// TakeLook returns the Read from WithLook to its first caller, and otherwise nil.
func TakeLook(ctx context.Context) *Read {
	if look, ok := ctx.Value(lookKey{}).(*atomic.Pointer[Read]); ok {
		return look.Swap(nil)
	}
	return nil
}
