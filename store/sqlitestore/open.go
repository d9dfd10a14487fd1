package sqlitestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"time"

	"github.com/fsnotify/fsnotify"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/feed"
	"github.com/tenure-go/tenure/store/internal/revisions"
)

// Options configures [Open]. The zero value is ready to use.
type Options struct {
	// History is how many revisions a watch may lag behind before it ends with ErrCompacted.
	// The default is 10 000.
	History int

	// ReadOnly opens the file for reading only. No write permission is needed, and nothing on disk is created or changed. While the file
	// does not exist, the store appears empty. Commit, Grant, Renew, Revoke and Compact fail with store.ErrUnsupported.
	ReadOnly bool

	// EndWithProcess makes the leases that this handle grants end as soon as this process dies, instead of after their TTL. A takeover
	// after a crash then takes milliseconds. It requires Linux.
	//
	// Only the process itself is known to be dead. Requests that it already sent may still take effect, and its children may still be
	// running. Pass [Store.HolderFile] to children to keep the leases from ending early while they run.
	EndWithProcess bool

	// For tests.
	clock      clock
	newWatcher func() (*fsnotify.Watcher, error)
	slowRound  time.Duration
	newClaim   func(*Store) *claim
}

// Store is a store in a file. It implements store.Store.
type Store struct {
	*revisionStore
	path, bell string
	history    int64
	readOnly   bool
	clock      clock
	newWatcher func() (*fsnotify.Watcher, error)
	slowRound  time.Duration

	endWithProcess bool

	claim *claim // nil unless the file is on a network file system

	// Connection pools. A nil element is a connection that hasn't been opened yet. Close drains the pools.
	writer, readers, feeder chan *conn

	// Unbuffered channels on which waiting calls offer their requests to a running transaction; see share.go.
	writes map[durability]chan request
	reads  chan request

	queue *queue // where this handle waits for SQLite's write lock

	done    chan struct{}
	closing sync.Once
	running sync.WaitGroup

	mu        sync.Mutex
	last      fileSet // the most recently opened files; empty if they are gone
	databases int64   // number of distinct database files opened so far
	latest    int64   // highest revision seen in the current database file
	former    int64   // highest revision seen in earlier database files
	feed      feed.Shared[feedLoop]
}

var _ store.Store = (*Store)(nil)

// revisionStore provides the store.Store methods that callers see. It wraps the type database, and keeps revisions increasing after the
// file is replaced or restored.
type revisionStore = revisions.Store

// database is the unwrapped store, which exposes the file's own revisions.
type database struct{ *Store }

// Open opens the store in the file at path, creating the file if necessary. The directory must exist. Any number of processes on one host
// may open the same file. ctx limits how long Open waits for locks held by other processes. On a network file system, allow
// 10 seconds; see "One host" in the package documentation.
func Open(ctx context.Context, path string, opts Options) (*Store, error) {
	if opts.History < 0 {
		return nil, fmt.Errorf("%w: sqlite: Options.History is %d revisions; it cannot be negative", store.ErrInvalid, opts.History)
	}
	s := &Store{
		history:  int64(opts.History),
		readOnly: opts.ReadOnly,

		endWithProcess: opts.EndWithProcess,

		clock:      opts.clock,
		newWatcher: opts.newWatcher,
		slowRound:  cmp.Or(opts.slowRound, slowRound),
		writer:     make(chan *conn, 1),
		readers:    make(chan *conn, 2),
		feeder:     make(chan *conn, 1),
		reads:      make(chan request),
		writes:     map[durability]chan request{synced: make(chan request), ordered: make(chan request)},
		done:       make(chan struct{}),
	}
	s.revisionStore = revisions.New(database{s}, opts.ReadOnly)
	if err := s.fillIn(); err != nil {
		return nil, err
	}
	if opts.newClaim == nil {
		opts.newClaim = newClaim
	}
	if err := s.start(ctx, path, opts.newClaim); err != nil {
		s.discard()
		return nil, err
	}
	return s, nil
}

func (s *Store) fillIn() (err error) {
	if s.history == 0 {
		s.history = defaultHistory
	}
	if s.newWatcher == nil {
		s.newWatcher = fsnotify.NewWatcher
	}
	if s.clock == nil {
		s.clock, err = newClock()
	}
	return err
}

func (s *Store) start(ctx context.Context, path string, newClaim func(*Store) *claim) (err error) {
	if err := ctx.Err(); err != nil {
		return err
	}
	s.path, err = locate(path)
	if err != nil {
		return err
	}
	s.bell = s.path + bellSuffix
	if !s.readOnly {
		s.queue, s.claim = newQueue(s.path), newClaim(s)
	}
	if s.claim != nil {
		if err := s.claim.acquire(ctx); err != nil {
			return err
		}
	}
	for _, pool := range s.pools() {
		for range cap(pool) {
			pool <- nil
		}
	}
	if err := s.read(ctx, s.readers, func(*conn, state) error { return nil }); err != nil || s.readOnly {
		return err
	}
	f, err := s.openOrCreateSide(bellSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // the files were just removed; the next commit or watch recreates -bell
	}
	if err != nil {
		return s.fail(err)
	}
	return s.fail(f.Close())
}

func (s *Store) pools() []chan *conn { return []chan *conn{s.writer, s.readers, s.feeder} }

// settings is the SQL that runs on every writable connection. FULL syncs the WAL on each commit, so that a power failure loses no
// acknowledged commit. On macOS, only fullfsync actually flushes the disk's cache.
const settings = `
PRAGMA synchronous = FULL;
PRAGMA fullfsync = ON;
PRAGMA checkpoint_fullfsync = ON;
PRAGMA journal_size_limit = 16777216;
`

// Capabilities implements store.Store.
func (s *Store) Capabilities() store.Capabilities {
	return store.Capabilities{
		Name:          "sqlite",
		MultiKey:      true,
		ForeignLease:  true,
		ForeignRevoke: true,
		EveryChange:   true,
		MaxOps:        512,
		MaxValue:      1 << 20,
		MinTTL:        minTTL,
		PowerLoss:     "the revocation of a lease, which then expires after its TTL; nothing else that was acknowledged",
	}
}

// Close implements store.Store. It does not delete the database.
func (s *Store) Close() error {
	var errs []error
	s.closing.Do(func() {
		s.mu.Lock() // keeps join from starting a feed goroutine concurrently
		close(s.done)
		if f := s.feed.Reader(); f != nil {
			f.tail.End(store.ErrClosed)
		}
		s.mu.Unlock()
		s.running.Wait()
		for _, pool := range s.pools() {
			for range cap(pool) { // waits for connections in use
				if c := <-pool; c != nil {
					errs = append(errs, s.closeConn(c))
				}
			}
		}
		s.queue.close()
		s.claim.release()
	})
	return s.fail(errors.Join(errs...))
}

// discard closes everything after a failed Open.
func (s *Store) discard() {
	close(s.done)
	s.running.Wait()
	defer s.claim.release()
	s.queue.close()
	for _, pool := range s.pools() {
		for range len(pool) {
			if c := <-pool; c != nil && !s.claim.forbidsClose() {
				_ = c.close()
			}
		}
	}
}
