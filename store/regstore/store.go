package regstore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/expiry"
	"github.com/tenure-go/tenure/store/internal/revisions"
)

// Book is the name of the register with the state. The others are those of the leases.
const Book = "book"

// Options describe the registers.
type Options struct {
	// Name is the kind of store, for messages: "kubernetes", "nats".
	Name string
	// PowerLoss says what the registers lose when their host loses power.
	PowerLoss string
	// MinTTL is the shortest TTL of a lease. Default 1 s.
	MinTTL time.Duration
	// VisibleEarly says that Swap waits for replicas, while Load and notifications show a value before
	// that; see store.Capabilities.
	VisibleEarly bool
	// Forgetful says that a failover can lose a Swap unnoticed; see store.Capabilities.
	Forgetful bool
	// WhenFull ends the error of a write that does not fit, after "or". The default names the stores without a limit.
	WhenFull string
}

// Store is a store over registers. It implements store.Store.
type Store struct {
	*revisionStore
	registers Registers
	opts      Options
	expiry    *expiry.Observer
	turn      chan struct{} // full during a change of the book

	// All goroutines and calls of the store end with this context.
	ctx     context.Context
	close   context.CancelCauseFunc
	closing sync.Once
	running sync.WaitGroup

	mu        sync.Mutex
	cached    cached
	news      chan struct{}             // closed and replaced when cached changes, and when one of several renewals succeeds
	doubts    int64                     // counts the failures and refusals
	settled   int64                     // the doubts before the last read of the whole book
	following bool                      // a goroutine reads the book when it changes
	pulses    map[store.LeaseID]Version // after the last renewal of each lease that this handle renews
	renewing  map[store.LeaseID]int     // the number of renewals in flight
}

// cached is the newest book that the handle has seen.
type cached struct {
	book      *book
	version   Version
	order     int64 // counts the books that were cached
	rollbacks int64 // how often the registers have gone back to an older state
}

var _ store.Store = (*Store)(nil)

// revisionStore has the methods of store.Store that callers use. It turns the book's revisions into ones that never
// go back, and calls the methods of type raw.
type revisionStore = revisions.Store

// raw is the store with the book's own revisions.
type raw struct{ *Store }

// New returns a store over registers, which it closes.
func New(registers Registers, opts Options) *Store {
	if opts.MinTTL == 0 {
		opts.MinTTL = time.Second
	}
	s := &Store{registers: registers, opts: opts, news: make(chan struct{}), pulses: map[store.LeaseID]Version{}, renewing: map[store.LeaseID]int{}}
	s.expiry = expiry.New(leases{s}, false)
	s.turn = make(chan struct{}, 1)
	s.cached.book, _ = decode(nil) // an empty book has no error
	s.ctx, s.close = context.WithCancelCause(context.Background())
	s.revisionStore = revisions.New(raw{s}, false)
	return s
}

// Capabilities implements store.Store.
func (s *Store) Capabilities() store.Capabilities {
	return store.Capabilities{
		Name:          s.opts.Name,
		MultiKey:      true,
		ForeignLease:  true,
		ForeignRevoke: true,
		VisibleEarly:  s.opts.VisibleEarly,
		Forgetful:     s.opts.Forgetful,
		MaxOps:        128, // the book must have room for them
		MaxValue:      64 << 10,
		MaxTotal:      s.registers.Limit(),
		MinTTL:        s.opts.MinTTL,
		PowerLoss:     s.opts.PowerLoss,
	}
}

// Close implements store.Store. It closes the registers.
func (s *Store) Close() error {
	var err error
	s.closing.Do(func() {
		s.mu.Lock() // prevents new goroutines
		s.close(store.ErrClosed)
		s.mu.Unlock()
		s.expiry.Close()
		s.running.Wait()
		err = s.registers.Close()
	})
	return err
}

// checkOpen returns an error if the store is closed or ctx has ended.
func (s *Store) checkOpen(ctx context.Context) error {
	if s.ctx.Err() != nil {
		return store.ErrClosed
	}
	return ctx.Err()
}

// fail maps an error of the registers to those of the contract, and notes it.
func (s *Store) fail(ctx context.Context, err error) error {
	if err != nil {
		s.doubt()
	}
	switch stopped := s.checkOpen(ctx); {
	case stopped != nil && err != nil:
		return fmt.Errorf("%w: %w", stopped, err)
	case err == nil, errors.Is(err, ErrRefused):
		return cmp.Or(stopped, err)
	}
	for _, own := range []error{store.ErrUnavailable, store.ErrDenied, store.ErrInvalid, store.ErrTooLarge, store.ErrUnsupported} {
		if errors.Is(err, own) {
			return err
		}
	}
	return fmt.Errorf("%w: %s: %w", store.ErrUnavailable, s.opts.Name, err)
}

// bound returns a context that also ends with the store.
func (s *Store) bound(ctx context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(s.ctx, cancel)
	return ctx, func() { stop(); cancel() }
}

func (s *Store) latest() (cached, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cached, s.news
}

// cache caches b. before is the book that was cached when the request started.
//
// b may have a lower revision than the cached book. If the cache has changed during the request, b is only a
// late reply. Otherwise the registers have gone back.
func (s *Store) cache(b *book, version Version, before cached) cached {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := cached{b, version, s.cached.order + 1, s.cached.rollbacks}
	older := b.revision < s.cached.book.revision
	if older && s.cached.order != before.order {
		return now // a valid but outdated reply: return it without caching it
	}
	if older {
		now.rollbacks++
	}
	for id := range s.cached.book.leases {
		if _, listed := b.leases[id]; !listed {
			delete(s.pulses, id)
			s.expiry.Ended(id)
		}
	}
	for id, ttl := range b.leases {
		if _, known := s.cached.book.leases[id]; !known {
			s.expiry.Saw(store.Lease{ID: id, TTL: ttl})
		}
	}
	s.cached = now
	close(s.news)
	s.news = make(chan struct{})
	return now
}

// errStale makes change read the book, because the cached book may be outdated.
var errStale = errors.New("stale")

// change calls f with a copy of the cached book, and writes the copy if f returns true. If another handle
// has written first, change reads the book and calls f again. fresh is true if the book was read during this call.
func (s *Store) change(ctx context.Context, f func(b *book, fresh bool) (write bool, err error)) error {
	if err := s.checkOpen(ctx); err != nil {
		return err
	}
	answered, done, err := s.takeTurn(ctx)
	if err != nil {
		return err
	}
	defer done()
	at, _ := s.latest()
	fresh := false
	mine := rand.Text()[:16] // 80 bits
	for try := 0; ; try++ {
		next := at.book.clone()
		wanted, err := f(next, fresh)
		if err == nil && !wanted {
			return nil
		}
		if err == nil {
			next.writes = append(next.writes, mine)
			next.writes = next.writes[max(0, len(next.writes)-keepWrites):]
			if err = s.swap(ctx, next, at); err == nil {
				return nil
			}
		}
		if !errors.Is(err, errStale) && !errors.Is(err, ErrRefused) {
			return err
		}
		answered()
		if try > 0 { // other handles are writing, too
			if err := s.pause(ctx, mathrand.N(time.Duration(min(try, 20))*time.Millisecond)); err != nil {
				return err
			}
		}
		if at, err = s.load(ctx); err != nil {
			return err
		}
		answered()
		fresh = true
		// The client of the registers may have repeated a swap whose reply was lost.
		if slices.Contains(at.book.writes, mine) {
			return s.unconfirmed()
		}
	}
}

// unconfirmed returns the result of a write that only a read has shown.
func (s *Store) unconfirmed() error {
	if s.opts.VisibleEarly {
		return fmt.Errorf("%w: %s: a write has taken effect, but its confirmation by the replicas is missing", store.ErrUnavailable, s.opts.Name)
	}
	return nil
}

func (s *Store) swap(ctx context.Context, next *book, at cached) error {
	value, err := s.fit(next)
	if err != nil {
		return err
	}
	version, err := s.swapRegister(ctx, Book, at.version, value)
	if err != nil {
		return err
	}
	s.cache(next, version, at)
	return nil
}

func (s *Store) pause(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	case <-s.ctx.Done():
	}
	return s.checkOpen(ctx)
}

// Commit implements store.Store.
func (s raw) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	if err := tx.Validate(s.Capabilities()); err != nil {
		return store.Result{}, err
	}
	var res store.Result
	err := s.change(ctx, func(b *book, fresh bool) (bool, error) {
		if !b.holds(tx.If) {
			if !fresh {
				return false, errStale // the conditions may hold by now
			}
			res = store.Result{Revision: b.revision, Entries: b.selected(store.Keys(tx.Else...))}
			return false, nil
		}
		before := b.revision
		written, err := s.applyWithin(b, tx.Then)
		if !fresh && (err != nil || b.revision == before) {
			return false, errStale
		}
		res = store.Result{Committed: true, Revision: written}
		return b.revision != before, err
	})
	if err != nil {
		return store.Result{}, err
	}
	return res, nil
}

// List implements store.Store.
func (s raw) List(ctx context.Context, q store.Query) (store.Listing, error) {
	if err := s.checkOpen(ctx); err != nil {
		return store.Listing{}, err
	}
	at, err := s.load(ctx)
	if err != nil {
		return store.Listing{}, err
	}
	l := store.Listing{Revision: at.book.revision, Entries: at.book.selected(q)}
	s.expiry.Offer(ctx)
	s.expiry.Listed(q, l.Entries)
	return l, nil
}

// Reach reads the book, so that a driver's Open fails if the server does not answer or refuses the client. Unlike List, it
// succeeds during the wait after a loss of commits. That wait ends only if a handle stays open for it.
func (s *Store) Reach(ctx context.Context) error {
	_, err := s.load(ctx)
	if errors.Is(err, errCorrupt) { // no outage: a member that starts would wait for ever
		return fmt.Errorf("%w: %s: the store is corrupt, or belongs to another program; restore or delete it, or choose another name",
			store.ErrInvalid, s.opts.Name)
	}
	return err
}

// Compact drops the history for watches.
func (s *Store) Compact(ctx context.Context) error {
	return s.change(ctx, func(b *book, _ bool) (bool, error) {
		b.compact(b.revision)
		return true, nil
	})
}

func notFound(id store.LeaseID) error { return fmt.Errorf("%w: lease %d", store.ErrLeaseNotFound, id) }
