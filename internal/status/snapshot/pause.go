package snapshot

import (
	"context"
	"slices"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// SetPauseTimes sets PausedSince in the paused entries. It makes one request, or none if no entry is paused. The times stay zero if that
// request fails, and for pauses that were stored without a time.
func SetPauseTimes(ctx context.Context, st store.Store, entries []Entry) {
	if !slices.ContainsFunc(entries, func(e Entry) bool { return e.Paused != nil }) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, drainsTimeout)
	defer cancel()
	q := store.Prefix(keyspace.PausePrefix)
	if len(entries) == 1 {
		q = store.Keys(keyspace.PauseKey(entries[0].Election))
	}
	l, _ := st.List(ctx, q)
	for i, e := range entries {
		if pause := l.Entry(keyspace.PauseKey(e.Election)); pause != nil && e.Paused != nil {
			order, _ := keyspace.DecodeControl(pause.Value) // Since stays zero if the pause record cannot be decoded
			entries[i].PausedSince = order.Since
		}
	}
}
