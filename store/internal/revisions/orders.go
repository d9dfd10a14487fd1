package revisions

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// A loss can take an operator's pauses and drains with it, and work that was stopped would begin. So a handle remembers the orders that
// its replies show, and writes them back after a loss (rule F16 of package failover). An order is in one of these states:
//
//	in force -> lifted     a reply shows that it is gone, and no loss was noticed; the handle keeps a tombstone
//	in force -> doubtful   the handle notices a loss, or that another handle has
//	doubtful -> lifted     the store has a tombstone for it, or too many newer ones, so the handle has missed the end of the order
//	doubtful -> in force   the store still has it, or the handle has written it back
//
// Invariants:
//
//   - While orders are doubtful, the handle serves no request.
//   - The handle writes its tombstones back together with its orders, so that a handle that returns later finds them.
//   - Listings reread the orders that callers no longer ask for, and an idle handle forgets them. So no order returns from long ago.

const (
	rereadAfter = 2 * time.Second // an order that no reply has shown for this long is added to a listing
	maxReread   = 2               // the most orders that are added to one listing
	minIdle     = 10 * time.Minute
)

// order is a pause or a drain that was in force at a revision.
type order struct {
	store.Entry
	at    store.Revision
	shown time.Time
}

// orderMemory holds what a handle knows of pauses and drains. Store.mu guards it.
type orderMemory struct {
	inForce  map[string]order
	lifted   map[string]keyspace.Lifted // by the prefix that store.Sub has added
	doubtful bool
	restored []string  // the keys that no observer has been told of yet
	active   time.Time // the end of the handle's last request
}

func newOrderMemory() orderMemory {
	return orderMemory{inForce: map[string]order{}, lifted: map[string]keyspace.Lifted{}}
}

func (m *orderMemory) clone() orderMemory {
	return orderMemory{maps.Clone(m.inForce), maps.Clone(m.lifted), m.doubtful, slices.Clone(m.restored), m.active}
}

// touch records a request, answered or not. If there has been none for longer than any member's heartbeat, the orders are forgotten.
func (m *orderMemory) touch(ttl time.Duration) {
	now := time.Now()
	if now.Sub(m.active) > max(ttl, minIdle) {
		clear(m.inForce)
	}
	m.active = now
}

// note records the state of a key at rev. e is nil if the key was absent.
func (m *orderMemory) note(key string, e *store.Entry, rev store.Revision) {
	prefix, name, ok := keyspace.CutOrder(key)
	if !ok {
		return
	}
	old, known := m.inForce[key]
	lifted := m.lifted[prefix]
	switch {
	case rev < old.at, e != nil && lifted.Covers(name, e.Modified): // a late reply
	case known && e != nil && e.Modified == old.Modified:
		m.inForce[key] = order{old.Entry, rev, time.Now()}
	case keyspace.IsOperatorOrder(e):
		m.inForce[key] = order{store.Entry{Key: key, Value: slices.Clone(e.Value), Modified: e.Modified}, rev, time.Now()}
	case known:
		delete(m.inForce, key)
		lifted.Add(name, rev)
		m.lifted[prefix] = lifted
	}
}

func (m *orderMemory) listed(q store.Query, l *store.Listing) {
	for key := range m.inForce {
		if q.Selects(key) && l.Entry(key) == nil {
			m.note(key, nil, l.Revision)
		}
	}
	for i := range l.Entries {
		m.note(l.Entries[i].Key, &l.Entries[i], l.Revision)
	}
}

func (m *orderMemory) committed(tx store.Tx, res *store.Result) {
	if !res.Committed {
		m.listed(store.Query{}, &store.Listing{Revision: res.Revision, Entries: res.Entries})
		return
	}
	for _, op := range tx.Then {
		m.changed(op.Delete, store.Entry{Key: op.Key, Value: op.Value, Lease: op.Lease, Modified: res.Revision})
	}
}

func (m *orderMemory) watched(events []store.Event) {
	for _, ev := range events {
		m.changed(ev.Deleted, ev.Entry)
	}
}

func (m *orderMemory) changed(deleted bool, e store.Entry) {
	if deleted {
		m.note(e.Key, nil, e.Modified)
	} else {
		m.note(e.Key, &e, e.Modified)
	}
}

// stale returns up to n orders that q does not select, and that no reply has shown lately. The oldest come first.
func (m *orderMemory) stale(q store.Query, n int) (keys []string) {
	for key, o := range m.inForce {
		if time.Since(o.shown) >= rereadAfter && !q.Selects(key) {
			keys = append(keys, key)
		}
	}
	slices.SortFunc(keys, func(a, b string) int { return m.inForce[a].shown.Compare(m.inForce[b].shown) })
	return keys[:max(min(len(keys), n, maxReread), 0)]
}

// doubtOrders marks the orders as possibly lost. The caller holds s.mu.
func (s *Store) doubtOrders() {
	m := &s.orders
	m.touch(s.known.TTL)
	m.doubtful = len(m.inForce)+len(m.lifted) > 0
}

// noteOrders calls the function add to merge a reply into s.orders. k is the record that applied to the reply.
func (s *Store) noteOrders(k known, add func(*orderMemory)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.readOnly && !s.orders.doubtful && k.Base == s.known.Base {
		add(&s.orders)
	}
}

// restoreOrders settles all doubtful orders. It returns errReadAgain if it has done so, because the caller's listing may lack them.
func (s *Store) restoreOrders(ctx context.Context, k known) error {
	s.mu.Lock()
	if !s.orders.doubtful {
		s.mu.Unlock()
		return nil
	}
	m, epoch := s.orders.clone(), s.epoch
	s.mu.Unlock()
	byPrefix := map[string][]order{}
	for prefix := range m.lifted {
		byPrefix[prefix] = nil
	}
	for _, key := range slices.Sorted(maps.Keys(m.inForce)) {
		prefix, _, _ := keyspace.CutOrder(key)
		byPrefix[prefix] = append(byPrefix[prefix], m.inForce[key])
	}
	for prefix, orders := range byPrefix {
		for done := false; !done; {
			var err error
			if done, err = s.restoreSome(ctx, k, prefix, orders, m.lifted[prefix]); err != nil {
				return fmt.Errorf("restore pauses and drains after a loss of data: %w", s.failed(err))
			}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.epoch == epoch { // otherwise there has been another loss
		s.orders.doubtful = false
	}
	return errReadAgain
}

// restoreSome writes back as many of the orders and tombstones under a prefix as fit into one commit. It reports whether none was missing.
func (s *Store) restoreSome(ctx context.Context, k known, prefix string, orders []order, own keyspace.Lifted) (done bool, err error) {
	liftedKey := prefix + keyspace.LiftedKey
	q := store.Query{Keys: []string{liftedKey, RecordKey}, Prefixes: []string{prefix + keyspace.PausePrefix, prefix + keyspace.DrainPrefix}}
	l, err := s.raw.List(ctx, q)
	if err != nil {
		return false, err
	}
	if now, err := find(l.Entries); err != nil || now.Base != k.Base {
		return false, errOlder
	}
	tx := store.Tx{If: []store.Cond{asListed(&l, RecordKey), asListed(&l, liftedKey)}}
	lifted := keyspace.DecodeLifted(l.Entry(liftedKey))
	if lifted.Merge(own) {
		tx.Then = append(tx.Then, store.Put(liftedKey, keyspace.Encode(lifted), store.NoLease))
	}
	var ended, written []string
	for _, o := range orders {
		switch {
		case l.Entry(o.Key) != nil:
		case lifted.Covers(o.Key[len(prefix):], o.Modified), lifted.Overflowed(o.at):
			ended = append(ended, o.Key)
		case s.hasRoom(len(tx.If)):
			tx.If, tx.Then = append(tx.If, store.Absent(o.Key)), append(tx.Then, store.Put(o.Key, o.Value, store.NoLease))
			written = append(written, o.Key)
		}
	}
	var res store.Result
	if len(tx.Then) > 0 {
		if res, err = s.raw.Commit(ctx, tx); err != nil && !errors.Is(err, store.ErrConflict) {
			return false, err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, key := range ended {
		delete(s.orders.inForce, key)
	}
	if res.Committed {
		s.orders.restored = append(s.orders.restored, written...)
	}
	return len(tx.Then) == 0, nil
}

func asListed(l *store.Listing, key string) store.Cond {
	if e := l.Entry(key); e != nil {
		return store.ModifiedAt(key, e.Modified)
	}
	return store.Absent(key)
}

// reportRestored tells the caller of List which orders the handle has written back, if it has asked; see failover.OnRestore.
func (s *Store) reportRestored(ctx context.Context) {
	report := failover.RestoreObserver(ctx)
	if report == nil {
		return
	}
	s.mu.Lock()
	keys := s.orders.restored
	s.orders.restored = nil
	s.mu.Unlock()
	for _, key := range keys {
		report(key)
	}
}
