package regstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/expiry"
	"github.com/tenure-go/tenure/store/internal/revisions"
)

// # How it works
//
// The state of the store is one value, the book: the revision, the leases, the entries, and the recent
// deletions. A commit swaps the book for the next one. It needs one request if the book that the handle knows
// is the present one, which the watch makes likely. The commits that wait in a handle share one swap, and its reads share
// one request. Each commit still has its own conditions, revision and result. [Options.Format] compresses the book.
//
// Each lease has a register of its own, its pulse, so that renewals do not compete with commits. A renewal
// swaps the pulse for a new one. No clock of the registers is used: a handle that reads the same pulse for the
// whole TTL, on its own clock, ends the lease. First it marks the pulse, after which no renewal can succeed.
// Then one commit deletes the lease and its entries. If the handle dies in between, another one that sees
// the mark does the second step. The handles with a lease or a watch share out the leases among themselves,
// so each one reads about two pulses, three or four times in a TTL.
//
// # Idle cost
//
// The cost of an idle member depends neither on the number of members nor on the size of the book, if the driver notifies of
// the book alone and implements [Refresher]; [BookMirror] helps with both. A read then asks only for the version of the book.
// Versions can repeat after a restore, so a handle reads the whole book:
//
//   - while it does not follow the book, because it would not notice a reconnect;
//   - after any request has failed or was refused, until a read that began later has succeeded;
//   - with a BookMirror, unless notifications arrive and show the same version.
//
// # Lost replies
//
// A swap without a reply may have taken effect, and so may one that was refused, if the client library has
// repeated it. So each book names its latest writes, and a handle looks there for its own.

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
	// Format 2 compresses the book, and keeps fewer runs of frequent jobs. Releases without this field cannot read it, so a
	// store is converted only while none of their members is alive. It then stays in format 2, whatever this field says.
	// Zero and 1 convert nothing. With zero, a new store has format 2, and [Store.Warning] suggests it for an old one when it would pay.
	Format int
}

// Store is a store over registers. It implements store.Store.
type Store struct {
	*filteredStore
	registers Registers
	opts      Options
	expiry    *expiry.Observer
	pace      pace

	// All goroutines and calls of the store end with this context.
	ctx     context.Context
	close   context.CancelCauseFunc
	closing sync.Once
	running sync.WaitGroup

	mu        sync.Mutex
	reads     queue
	changes   queue
	format    formatState
	cached    cached
	news      chan struct{}               // closed and replaced when cached changes, and when one of several renewals succeeds
	doubts    int64                       // counts the failures and refusals
	settled   int64                       // the doubts before the last read of the whole book
	following bool                        // a goroutine reads the book when it changes
	pulses    map[store.LeaseID]Version   // after the last renewal of each lease that this handle renews
	renewing  map[store.LeaseID]*renewals // in flight
}

// cached is the newest book that the handle has seen.
type cached struct {
	book      *book
	version   Version
	order     int64 // counts the books that were cached
	rollbacks int64 // how often the registers have gone back to an older state
}

var _ store.Store = (*Store)(nil)

// filteredStore has the methods of store.Store that callers use. It turns the book's revisions into ones that never
// go back, hides dead members from readers, and calls the methods of type raw.
type filteredStore = expiry.Filter

// raw is the store with the book's own revisions.
type raw struct{ *Store }

// New returns a store over registers, which it closes.
func New(registers Registers, opts Options) *Store {
	if opts.MinTTL == 0 {
		opts.MinTTL = time.Second
	}
	s := &Store{registers: registers, opts: opts, news: make(chan struct{}), pulses: map[store.LeaseID]Version{}, renewing: map[store.LeaseID]*renewals{}}
	s.expiry = expiry.New(leases{s}, false)
	s.reads, s.changes = queue{store: s, serve: s.serveReads}, queue{store: s, serve: s.serveChanges}
	s.cached.book, _ = decode(nil) // an empty book has no error
	s.ctx, s.close = context.WithCancelCause(context.Background())
	s.filteredStore = expiry.NewFilter(revisions.New(raw{s}, false), s.expiry)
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
	if (older || b.precedes(s.cached.book)) && s.cached.order != before.order {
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
	if version != s.cached.version {
		s.format.saw(s.cached.book, b, older)
	}
	s.cached = now
	close(s.news)
	s.news = make(chan struct{})
	return now
}

// Commit implements store.Store.
func (s raw) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	if err := tx.Validate(s.Capabilities()); err != nil {
		return store.Result{}, err
	}
	tx = cloneTx(tx) // a caller that has given up may reuse its buffers
	var res store.Result
	err := s.change(ctx, func(b *book) (*book, error) {
		if !b.holds(tx.If) {
			res = store.Result{Revision: b.revision, Entries: b.selected(store.Keys(tx.Else...))}
			return b, nil
		}
		next := b.clone()
		written, err := s.applyWithin(next, tx.Then)
		res = store.Result{Committed: true, Revision: written}
		if next.revision == b.revision {
			return b, err
		}
		return next, err
	})
	if err != nil {
		return store.Result{}, err
	}
	return res, nil
}

func cloneTx(tx store.Tx) store.Tx {
	tx.If, tx.Then, tx.Else = slices.Clone(tx.If), slices.Clone(tx.Then), slices.Clone(tx.Else)
	for i, op := range tx.Then {
		tx.Then[i].Value = slices.Clone(op.Value)
	}
	return tx
}

// List implements store.Store.
func (s raw) List(ctx context.Context, q store.Query) (store.Listing, error) {
	at, err := s.read(ctx)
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
	if err := s.opts.checkFormat(); err != nil {
		return err
	}
	_, err := s.load(ctx)
	if bad, ok := errors.AsType[bookError](err); ok { // no outage: a member that starts would wait for ever
		return fmt.Errorf("%w: %s: %s", store.ErrInvalid, s.opts.Name, string(bad))
	}
	return err
}

// Compact drops the history for watches.
func (s *Store) Compact(ctx context.Context) error {
	return s.change(ctx, func(b *book) (*book, error) {
		b = b.clone()
		b.compact(b.revision)
		return b, nil
	})
}

func notFound(id store.LeaseID) error { return fmt.Errorf("%w: lease %d", store.ErrLeaseNotFound, id) }
