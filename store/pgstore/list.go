package pgstore

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/selection"
)

// entries are entries as the SQL functions return them: one array for each field.
type entries struct {
	keys, values              [][]byte
	created, modified, leases []int64
}

func (e entries) list() []store.Entry {
	var all []store.Entry
	for i := range e.keys {
		all = append(all, store.Entry{
			Key: string(e.keys[i]), Value: e.values[i],
			Created: store.Revision(e.created[i]), Modified: store.Revision(e.modified[i]), Lease: store.LeaseID(e.leases[i]),
		})
	}
	return all
}

// List implements store.Store.
func (s database) List(ctx context.Context, q store.Query) (store.Listing, error) {
	for {
		l, same, err := s.list(ctx, q)
		switch {
		case err != nil:
			return store.Listing{}, err
		case !same:
			if err := s.prepareAgain(ctx, "promoted", nil); err != nil {
				return store.Listing{}, err
			}
			continue
		case !s.observer.anyDue(time.Now()):
			return l, nil
		}
		if !s.endDue(ctx) {
			return l, nil // also correct if a lease could not be ended: it may end later
		}
	}
}

// list reads the entries. same is false if another server made the last write, as after a failover.
func (s database) list(ctx context.Context, q store.Query) (l store.Listing, same bool, err error) {
	low, high := spans(q)
	check := s.expectRevision()
	var seen []leaseState
	err = s.call(ctx, func(rows pgx.Rows) error {
		l, seen = store.Listing{}, nil
		for rows.Next() {
			var key, value []byte
			var created, modified, lease, pulse, ttl *int64
			if err := rows.Scan((*int64)(&l.Revision), &same, &key, &value, &created, &modified, &lease, &pulse, &ttl); err != nil {
				return err
			}
			if created == nil {
				continue // a row without an entry
			}
			l.Entries = append(l.Entries, store.Entry{
				Key: string(key), Value: value,
				Created: store.Revision(*created), Modified: store.Revision(*modified), Lease: store.LeaseID(*lease),
			})
			if pulse != nil {
				seen = append(seen, leaseState{store.LeaseID(*lease), *pulse, time.Duration(*ttl)})
			}
		}
		return rows.Err()
	}, `SELECT * FROM "tenure".list_1($1, $2, $3)`, low, high, s.readOnly)
	if err != nil {
		return l, false, err
	}
	if !s.readOnly { // a reader cannot end leases
		s.observer.record(time.Now(), seen) // the reply has arrived
	}
	check(l.Revision)
	s.hint(l.Revision)
	slices.SortFunc(l.Entries, func(a, b store.Entry) int { return strings.Compare(a.Key, b.Key) })
	return l, same, nil
}

// spans returns the ranges of keys that q selects. None overlaps another.
func spans(q store.Query) (low, high [][]byte) {
	low, high = [][]byte{}, [][]byte{}
	keys, prefixes := selection.Reduce(q)
	for _, key := range keys {
		low, high = append(low, []byte(key)), append(high, append([]byte(key), 0)) // no key has a NUL byte
	}
	for _, p := range prefixes {
		low, high = append(low, []byte(p)), append(high, after(p))
	}
	return low, high
}

// after returns a value above all keys that begin with prefix.
func after(prefix string) []byte {
	if end := selection.Successor(prefix); end != "" {
		return []byte(end)
	}
	return bytes.Repeat([]byte{0xff}, store.MaxKey+1)
}
