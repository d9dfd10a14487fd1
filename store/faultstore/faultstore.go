// Package faultstore injects faults into a store, for tests. It can delay requests, fail them before
// or after they take effect, apply them late, and silence watches. Without a fault, it passes each
// call on to the store that it wraps. It also counts the calls.
//
// It works inside a bubble of testing/synctest, where its delays pass in
// virtual time.
package faultstore

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure/store"
)

// Store wraps another store. All methods may be called from many goroutines.
type Store struct {
	st     store.Store
	closed chan struct{}
	once   sync.Once
	err    error          // the result of closing st
	late   sync.WaitGroup // Late calls not yet completed; added to only while the field ending is false

	mu      sync.Mutex
	ending  bool
	faults  []*fault // in the order of injection
	seq     int      // sequence number of the newest fault
	watches map[*watch]struct{}
	calls   Calls
	hits    map[string]int
}

var _ store.Store = (*Store)(nil)

// fault is an injected Fault. Store.mu guards the field named used.
type fault struct {
	Fault
	seq     int
	used    int
	removed chan struct{}
}

// New wraps st. The Store closes st when it is closed.
func New(st store.Store) *Store {
	return &Store{
		st:      st,
		closed:  make(chan struct{}),
		watches: map[*watch]struct{}{},
		hits:    map[string]int{},
	}
}

// Inject adds a fault, and returns a function that removes it. That function may be called more than once. A call goes through the matching
// faults in the order in which they were injected. Each Delay and Partition holds it back, and the first fault that returns an error is the
// last to apply.
func (s *Store) Inject(f Fault) (remove func()) {
	in := &fault{Fault: f, removed: make(chan struct{})}
	in.Err = cmp.Or(in.Err, store.ErrUnavailable)
	s.mu.Lock()
	s.seq++
	in.seq = s.seq
	s.faults = append(s.faults, in)
	var broken []*watch
	if f.Kind == Break {
		for w := range s.watches {
			if s.claim(in, w.call) {
				broken = append(broken, w)
			}
		}
	}
	s.mu.Unlock()
	for _, w := range broken {
		w.stop(in.Err)
	}
	return sync.OnceFunc(func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.faults = slices.DeleteFunc(s.faults, func(other *fault) bool { return other == in })
		close(in.removed)
	})
}

// Calls returns how many calls were made, including those that failed.
func (s *Store) Calls() Calls {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.calls
}

// Hits returns how many calls were affected by faults with that name, including faults that have been removed.
func (s *Store) Hits(name string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hits[name]
}

// claim reports whether f affects c, and if so counts the hit. The caller holds s.mu.
func (s *Store) claim(f *fault, c Call) bool {
	if f.Count > 0 && f.used >= f.Count || !f.appliesTo(c) {
		return false
	}
	f.used++
	s.hits[f.Name]++
	if f.OnHit != nil {
		f.OnHit(c)
	}
	return true
}

// next returns the first fault that affects c and has a sequence number above seq, and counts the hit. If there is no such fault, it calls
// the function admit while it still holds the lock, so that a watch can register itself without missing a concurrent Inject.
func (s *Store) next(c Call, seq int, admit func()) *fault {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.faults {
		if f.seq > seq && s.claim(f, c) {
			return f
		}
	}
	admit()
	return nil
}

// applyFaults waits out the faults that hold c back, and returns the first fault that makes it fail, or nil. It returns an error if ctx
// ends or the store is closed meanwhile.
func (s *Store) applyFaults(ctx context.Context, c Call, admit func()) (*fault, error) {
	if s.count(c) {
		return nil, store.ErrClosed
	}
	for seq := 0; ; {
		f := s.next(c, seq, admit)
		if f == nil {
			return nil, nil
		}
		var err error
		switch f.Kind {
		case Delay:
			err = s.pause(ctx, f.Delay)
		case Partition, Stall:
			err = s.wait(ctx, f)
		default:
			return f, ctx.Err()
		}
		if err != nil {
			return nil, err
		}
		seq = f.seq
	}
}

func (s *Store) count(c Call) (closed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls.add(c.Op)
	return s.ending
}

func (s *Store) pause(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-s.closed:
		return store.ErrClosed
	}
}

// wait waits until f is removed.
func (s *Store) wait(ctx context.Context, f *fault) error {
	select {
	case <-f.removed:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-s.closed:
		return store.ErrClosed
	}
}

// do runs a call with its faults applied. send makes the call on the wrapped store.
func (s *Store) do(ctx context.Context, c Call, send func(context.Context) error) error {
	f, err := s.applyFaults(ctx, c, func() {})
	if err != nil {
		return err
	}
	if f == nil {
		return send(ctx)
	}
	switch f.Kind {
	case LoseReply:
		_ = send(ctx) // the reply is deliberately lost
		if err := ctx.Err(); err != nil {
			return err
		}
	case Late:
		s.sendLater(ctx, f.Delay, send)
		if f.Hang {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-s.closed:
				return store.ErrClosed
			}
		}
	}
	return f.Err
}

// sendLater calls send after d, when the caller may already have returned. Close waits for it.
func (s *Store) sendLater(ctx context.Context, d time.Duration, send func(context.Context) error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ending {
		return // Close is already waiting for s.late
	}
	s.late.Add(1)
	time.AfterFunc(d, func() {
		defer s.late.Done()
		_ = send(context.WithoutCancel(ctx))
	})
}

// Commit implements store.Store, with faults applied.
func (s *Store) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	return answer(ctx, s, Call{Op: OpCommit, Tx: tx}, func(ctx context.Context) (store.Result, error) {
		return s.st.Commit(ctx, tx)
	})
}

// List implements store.Store, with faults applied.
func (s *Store) List(ctx context.Context, q store.Query) (store.Listing, error) {
	return answer(ctx, s, Call{Op: OpList, Query: q}, func(ctx context.Context) (store.Listing, error) {
		return s.st.List(ctx, q)
	})
}

// Grant implements store.Store, with faults applied.
func (s *Store) Grant(ctx context.Context, ttl time.Duration) (store.Lease, error) {
	return answer(ctx, s, Call{Op: OpGrant, TTL: ttl}, func(ctx context.Context) (store.Lease, error) {
		return s.st.Grant(ctx, ttl)
	})
}

// Renew implements store.Store, with faults applied.
func (s *Store) Renew(ctx context.Context, id store.LeaseID) (time.Duration, error) {
	return answer(ctx, s, Call{Op: OpRenew, Lease: id}, func(ctx context.Context) (time.Duration, error) {
		return s.st.Renew(ctx, id)
	})
}

// Revoke implements store.Store, with faults applied.
func (s *Store) Revoke(ctx context.Context, id store.LeaseID) error {
	return s.do(ctx, Call{Op: OpRevoke, Lease: id}, func(ctx context.Context) error {
		return s.st.Revoke(ctx, id)
	})
}

// answer is like Store.do, for a call with a result. After an error, the result is the zero value.
func answer[T any](ctx context.Context, s *Store, c Call, send func(context.Context) (T, error)) (T, error) {
	replies := make(chan T, 1) // buffered, because a Late call may finish after answer has returned
	err := s.do(ctx, c, func(ctx context.Context) error {
		reply, err := send(ctx)
		replies <- reply
		return err
	})
	var reply T
	if err == nil {
		reply = <-replies
	}
	return reply, err
}

// Capabilities returns the capabilities of the wrapped store.
func (s *Store) Capabilities() store.Capabilities { return s.st.Capabilities() }

// Close ends the calls and watches that a fault is holding back, waits until all Late calls have completed, and closes the wrapped store.
func (s *Store) Close() error {
	first := false
	s.once.Do(func() {
		first = true
		s.mu.Lock()
		s.ending = true
		s.mu.Unlock()
		close(s.closed)
		s.late.Wait()
		s.err = s.st.Close()
	})
	if !first {
		return nil
	}
	return s.err
}

// Path returns the full name of key in the wrapped store; see store.Path.
func (s *Store) Path(key string) string { return store.Path(s.st, key) }

// Warning returns the wrapped store's warning; see [store.Warning].
func (s *Store) Warning() string { return store.Warning(s.st) }

// AwaitOverdue asks the wrapped store, without faults; see [store.AwaitOverdue].
func (s *Store) AwaitOverdue(ctx context.Context) (dead []store.LeaseID, err error) {
	return store.AwaitOverdue(ctx, s.st)
}

// OnTrouble reports the wrapped store's background errors; see [store.OnTrouble].
func (s *Store) OnTrouble(report func(error)) (stop func()) { return store.OnTrouble(s.st, report) }

// Raise raises the revisions of the wrapped store, without faults; see [store.Raise].
func (s *Store) Raise(ctx context.Context, above store.Revision) error {
	return store.Raise(ctx, s.st, above)
}

// Now reads the clock of the wrapped store, without faults; see [store.Now].
func (s *Store) Now(ctx context.Context) (time.Time, error) { return store.Now(ctx, s.st) }
