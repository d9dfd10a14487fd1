package revisions

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/handlestate"
	"github.com/tenure-go/tenure/store"
)

// Store is a store whose revisions never go back. It implements store.Store.
type Store struct {
	raw       store.Store
	readOnly  bool
	repairing chan struct{} // holds one token while a handle checks and repairs a loss
	extending chan struct{} // holds one token while a handle writes a longer TTL

	state *handlestate.State // of the members that use this handle

	startingTimer atomic.Bool // a call runs startTimer

	mu             sync.Mutex
	known          known
	fresh          bool           // known can be used without another read
	from           store.Revision // the revision at which known was read; 0: never
	high           store.Revision // the highest revision seen
	highBeforeLoss store.Revision // read-only handles: the highest revision from before a loss
	requestFailed  bool           // a request has failed since the last reply
	epoch          context.Context
	endEpoch       context.CancelCauseFunc // ends the epoch, and so all watches

	memory    memory
	forked    store.Revision // a base below this belongs to a history that contradicts the memory
	heard     time.Time      // when the last listing or commit began
	gap       bool           // the store may have been restored since then
	unaudited []string       // keys that no listing has read since the last gap
}

var _ store.Store = (*Store)(nil)

// New returns a store that wraps raw and closes it. A read-only store adopts the bases that
// others raise, never raises one itself, and answers requests during a hold.
func New(raw store.Store, readOnly bool) *Store {
	s := &Store{raw: raw, readOnly: readOnly, memory: memory{}, state: &handlestate.State{}}
	s.repairing, s.extending = make(chan struct{}, 1), make(chan struct{}, 1)
	s.epoch, s.endEpoch = context.WithCancelCause(context.Background())
	return s
}

// Commit implements store.Store.
func (s *Store) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	if err := s.validate(tx); err != nil {
		return store.Result{}, err
	}
	if r := handlestate.RequestOf(ctx); r != nil {
		r.Answer(s.state, tx)
	}
	if err := s.checkConditions(ctx, tx); err != nil {
		return store.Result{}, err
	}
	for {
		k, err := s.steady(ctx)
		if err != nil {
			return store.Result{}, err
		}
		if k.failover.at != 0 && len(tx.Then) > 0 && !s.readOnly {
			if err := s.checkFailover(ctx); err != nil {
				return store.Result{}, err
			}
			continue
		}
		high := s.highest()
		res, err := s.raw.Commit(ctx, s.translate(k, tx))
		if err != nil {
			return store.Result{}, s.failed(err)
		}
		if !res.Committed {
			same, err := s.same(ctx, k, res)
			if err != nil {
				return store.Result{}, err
			}
			if !same {
				continue // refused because the record changed, so nothing of tx took effect
			}
		}
		res.Revision += k.Base
		res.Entries = k.visible(res.Entries)
		if !s.noteRevision(res.Revision, high) || !s.agrees(k, func(m memory) bool { return m.committed(tx, &res) }) {
			return store.Result{}, s.repair(ctx)
		}
		return res, nil
	}
}

// validate refuses a transaction that writes the keys of this package.
func (s *Store) validate(tx store.Tx) error {
	if err := tx.Validate(s.raw.Capabilities()); err != nil {
		return err
	}
	for _, op := range tx.Then {
		if isReserved(op.Key) {
			return fmt.Errorf("%w: key %q is reserved; choose one that does not begin with %q", store.ErrInvalid, op.Key, reserved)
		}
	}
	return nil
}

// translate translates tx into the store's own revisions, and adds the condition that the record has
// not changed. If the transaction has no room for one more condition, it is sent without. Then
// only the revision of its result can show a loss.
func (s *Store) translate(k known, tx store.Tx) store.Tx {
	own := store.Tx{Then: tx.Then, Else: slices.Clip(tx.Else)}
	for _, c := range tx.If {
		c.Revision = k.own(c.Revision)
		own.If = append(own.If, c)
	}
	if s.hasRoom(len(tx.If)) {
		own.If = append(own.If, k.unchanged())
	}
	if s.hasRoom(len(tx.Else)) {
		own.Else = append(own.Else, RecordKey)
	}
	return own
}

// hasRoom reports whether a transaction with n operations of one kind can have one more.
func (s *Store) hasRoom(n int) bool {
	most := s.raw.Capabilities().MaxOps
	return most == 0 || n < most
}

// same reports whether the record was still k when a transaction was refused. If it was not, the
// handle knows the new record afterwards.
func (s *Store) same(ctx context.Context, k known, res store.Result) (bool, error) {
	now, err := find(res.Entries)
	if err != nil || now.at == k.at && now.Life == k.Life {
		return err == nil, err
	}
	if err := s.read(ctx); err != nil {
		return false, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.known.at == k.at && s.known.Life == k.Life, nil // true if tx had no room to read RecordKey
}

// List implements store.Store.
func (s *Store) List(ctx context.Context, q store.Query) (l store.Listing, err error) {
	err = s.againIfOvertaken(func() error {
		l, err = s.list(ctx, q)
		return err
	})
	return l, err
}

func (s *Store) list(ctx context.Context, q store.Query) (store.Listing, error) {
	high := s.highest()
	q.Prefixes = append(slices.Clip(q.Prefixes), reserved)
	audited := s.audit(q)
	q.Keys = append(slices.Clip(q.Keys), audited...)
	l, err := s.raw.List(ctx, q)
	if err != nil {
		s.postpone(audited)
		return store.Listing{}, s.failed(err)
	}
	k, err := s.learn(ctx, &l, high)
	if err != nil {
		s.postpone(audited)
		return store.Listing{}, err
	}
	l.Revision += k.Base
	l.Entries = k.visible(l.Entries)
	if !s.agrees(k, func(m memory) bool { return m.listed(q.Keys, &l) }) {
		return store.Listing{}, s.repair(ctx)
	}
	s.tryTimer(ctx, k)
	if len(audited) > 0 {
		slices.Sort(audited)
		l.Entries = slices.DeleteFunc(l.Entries, func(e store.Entry) bool {
			_, found := slices.BinarySearch(audited, e.Key)
			return found
		})
	}
	return l, nil
}

// Grant implements store.Store. It returns the lease only once the record has the lease's TTL or
// a longer one. So the record knows the longest TTL before a caller can put a key on the lease.
func (s *Store) Grant(ctx context.Context, ttl time.Duration) (store.Lease, error) {
	if _, err := s.steady(ctx); err != nil {
		return store.Lease{}, err
	}
	lease, err := s.raw.Grant(ctx, ttl)
	if err != nil {
		return store.Lease{}, s.failed(err)
	}
	for {
		k, err := s.steady(ctx)
		if err != nil {
			return store.Lease{}, err // the lease expires by itself
		}
		if k.TTL >= lease.TTL {
			return lease, nil
		}
		if err := s.extend(ctx, k, lease.TTL); err != nil {
			return store.Lease{}, err
		}
	}
}

// extend writes a longer TTL into the record k, unless another call was first. Otherwise all members
// that start together would write it, and each write would make all of them read it again.
func (s *Store) extend(ctx context.Context, k known, ttl time.Duration) error {
	select {
	case s.extending <- struct{}{}:
		defer func() { <-s.extending }()
	case <-ctx.Done():
		return ctx.Err()
	}
	s.mu.Lock()
	current := s.fresh && s.known.at == k.at
	s.mu.Unlock()
	if !current {
		return nil
	}
	next := k.record
	next.TTL = ttl
	return s.write(ctx, k, next)
}

// Renew implements store.Store.
func (s *Store) Renew(ctx context.Context, id store.LeaseID) (time.Duration, error) {
	if _, err := s.steady(ctx); err != nil {
		return 0, err
	}
	ttl, err := s.raw.Renew(ctx, id)
	return ttl, s.failed(err)
}

// Revoke implements store.Store. It also works during a hold, because it only removes entries.
func (s *Store) Revoke(ctx context.Context, id store.LeaseID) error {
	return s.failed(s.raw.Revoke(ctx, id))
}

// Capabilities implements store.Store.
func (s *Store) Capabilities() store.Capabilities { return s.raw.Capabilities() }

// Close implements store.Store.
func (s *Store) Close() error {
	err := s.raw.Close() // first, because it ends the watches with the right error
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endEpoch(store.ErrClosed)
	return err
}

// Own translates a condition into the revisions of the store under s, for transactions that do
// not go through s. A condition from before a loss that s knows of never holds. Own is not a
// method, because drivers embed Store.
func Own(s *Store, c store.Cond) store.Cond {
	s.mu.Lock()
	defer s.mu.Unlock()
	c.Revision = s.known.own(c.Revision)
	return c
}
