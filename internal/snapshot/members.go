package snapshot

import (
	"context"
	"fmt"

	"github.com/tenure-go/tenure/internal/keyspace"
	"github.com/tenure-go/tenure/internal/readiness"
	"github.com/tenure-go/tenure/store"
)

// SetMembers sets Members in all entries. It costs one request.
func SetMembers(ctx context.Context, st store.Store, entries []Entry) error {
	ctx, cancel := context.WithTimeout(ctx, drainsTimeout)
	defer cancel()
	l, err := st.List(ctx, store.Prefix(keyspace.MembersPrefix, keyspace.ReadinessPrefix))
	if err != nil {
		return fmt.Errorf("read the versions and the readiness of the members: %w", err)
	}
	for i, e := range entries {
		entries[i].Members = map[string]readiness.Member{}
		for _, c := range e.Candidates {
			entries[i].Members[c.Session] = readiness.Of(&l, c.Member, c.Session)
		}
	}
	return nil
}
