package snapshot

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/tenure-go/tenure/internal/keyspace"
	"github.com/tenure-go/tenure/internal/outage"
	"github.com/tenure-go/tenure/store"
)

// SetStandbys counts the waiting candidates of each election with a leader, except for jobs and groups. It needs only the part
// Elections, and costs one request for each 40 leaders.
func SetStandbys(ctx context.Context, st store.Store, entries []Entry) error {
	var owners []string
	for _, e := range entries {
		if e.Leader != nil {
			owners = append(owners, ownerOf(e.Election))
		}
	}
	slices.Sort(owners)
	kinds, err := outage.Kinds(ctx, st, slices.Compact(owners))
	if err != nil && !errors.Is(err, store.ErrDenied) { // a user may have the right to read elections alone
		return err
	}
	for i, e := range entries {
		if e.Leader == nil || kinds[ownerOf(e.Election)] != outage.Plain {
			continue
		}
		waiting := 0
		for _, c := range e.Candidates {
			if StateOf(e.Status, c) == string(keyspace.Waiting) {
				waiting++
			}
		}
		entries[i].Standbys = &waiting
	}
	return nil
}

// ownerOf returns the group for the election of a group's member, and otherwise the election itself.
func ownerOf(election string) string {
	owner, _, _ := strings.Cut(election, keyspace.GroupMembers(""))
	return owner
}
