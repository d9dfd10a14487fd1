//go:build unix

package faults

import (
	"context"
	"iter"
	"strings"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/tenuretest"
)

// The defects of workers.
const (
	alwaysHeld  = "always-held"  // it reports a term as held after its end
	unguarded   = "unguarded"    // it writes without its guard
	longLease   = "long-lease"   // it takes its lease for twice as long
	lossyWatch  = "lossy-watch"  // it misses some changes of the cluster's state
	repeatedPut = "repeated-put" // it commits its values again, later and without conditions
)

// controls has a fault that shows each defect, and the rule that must then be broken.
var controls = []struct{ defect, fault, rule string }{
	{alwaysHeld, "worker paused", string(tenuretest.OneHolder)},
	{unguarded, "worker paused", string(tenuretest.FencedWrites)},
	{longLease, "worker cut off", string(tenuretest.OneHolder)},
	{lossyWatch, "worker cut off", ruleWatch},
	{repeatedPut, "worker cut off", ruleOrder},
}

// defectiveStore has the defects that lie below the library.
type defectiveStore struct {
	store.Store
	defect  string
	batches atomic.Int64
}

func (s *defectiveStore) Watch(ctx context.Context, prefix string, after store.Revision) iter.Seq2[store.Changes, error] {
	return func(yield func(store.Changes, error) bool) {
		for changes, err := range s.Store.Watch(ctx, prefix, after) {
			if s.defect == lossyWatch && strings.HasPrefix(prefix, stateWatch) && s.batches.Add(1)%10 == 0 {
				changes.Events = nil
			}
			if !yield(changes, err) {
				return
			}
		}
	}
}

func (s *defectiveStore) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	if s.defect == repeatedPut && len(tx.Then) == 1 && strings.HasPrefix(tx.Then[0].Key, stateWatch) {
		time.AfterFunc(shortTTL, func() {
			_, _ = s.Store.Commit(context.WithoutCancel(ctx), store.Tx{Then: tx.Then}) // its lease may have ended
		})
	}
	return s.Store.Commit(ctx, tx)
}

func (s *defectiveStore) Grant(ctx context.Context, ttl time.Duration) (store.Lease, error) {
	l, err := s.Store.Grant(ctx, ttl)
	if s.defect == longLease {
		l.TTL *= 2
	}
	return l, err
}

func (s *defectiveStore) Renew(ctx context.Context, id store.LeaseID) (time.Duration, error) {
	ttl, err := s.Store.Renew(ctx, id)
	if s.defect == longLease {
		ttl *= 2
	}
	return ttl, err
}
