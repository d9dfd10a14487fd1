package regstore

import (
	"context"
	"errors"
	"time"

	"github.com/tenure-go/tenure/internal/retry"
	"github.com/tenure-go/tenure/store"
)

// checksPerTTL is how often the pulse of a lease is read in its TTL.
const checksPerTTL = 4

// observed is a lease that this handle watches, because its user has read an entry on it.
type observed struct {
	ttl   time.Duration
	until time.Time // the observation ends then, unless the user reads such an entry again
	next  time.Time // the time of the next check

	// Owned by checkLeases.
	version  Version
	since    time.Time // when this version of the pulse was first received
	peeked   Version   // the version that notifications have shown last
	peekedAt time.Time // when they first showed it
}

// observe watches the leases of entries that were read.
func (s *Store) observe(b *book, entries []store.Entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return
	}
	now := time.Now()
	more := false
	for _, e := range entries {
		ttl, alive := b.leases[e.Lease]
		if !alive {
			continue
		}
		o := s.observed[e.Lease]
		if o == nil {
			o = &observed{ttl: ttl, next: now}
			s.observed[e.Lease] = o
			more = true
		}
		o.until = now.Add(2 * ttl)
	}
	if !more {
		return
	}
	if len(s.observed) == 1 || !s.following {
		s.follow()
	}
	s.wakeChecker()
}

// wakeChecker wakes checkLeases, because a check is due earlier than planned.
func (s *Store) wakeChecker() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// follow starts the two goroutines of a handle: one reads the book when it changes, and one checks
// the leases. Store.mu is held.
func (s *Store) follow() {
	if s.following || s.ctx.Err() != nil {
		return
	}
	s.following = true
	s.running.Go(s.followBook)
	s.running.Go(s.checkLeases)
}

const (
	failPause    = 50 * time.Millisecond // the first pause after a failure
	longestPause = 2 * time.Second       // the pause doubles up to this limit
)

func (s *Store) followBook() {
	pauses := retry.Backoff{Min: failPause, Max: longestPause}
	for s.ctx.Err() == nil {
		err := s.next()
		if err == nil {
			pauses.Reset()
			continue
		}
		retry.Sleep(s.ctx, pauses.Next())
	}
}

// next waits for a newer book than the cached one, and caches it.
func (s *Store) next() error {
	at, _ := s.latest()
	n, ok := s.registers.(Notifier)
	if !ok {
		if err := s.registers.Changed(s.ctx, Book, at.version); err != nil {
			return err
		}
		_, err := s.load(s.ctx)
		return err
	}
	value, version, err := n.Next(s.ctx, Book, at.version)
	if err != nil {
		return err
	}
	b, err := decode(value)
	if err == nil {
		s.cache(b, version, at)
	}
	return err
}

func (s *Store) checkLeases() {
	for s.ctx.Err() == nil {
		id, o, wait := s.nextCheck()
		if wait > 0 {
			timer := time.NewTimer(wait)
			select {
			case <-timer.C:
			case <-s.wake:
			case <-s.ctx.Done():
			}
			timer.Stop()
			continue
		}
		checking, cancel := context.WithTimeout(s.ctx, o.ttl) // to end a lease takes two writes, which may be slow
		s.checkLease(checking, id, o)
		cancel()
	}
}

// nextCheck returns the lease to check, or how long to wait.
func (s *Store) nextCheck() (id store.LeaseID, first *observed, wait time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	for lease, o := range s.observed {
		if _, alive := s.cached.book.leases[lease]; !alive || now.After(o.until) {
			delete(s.observed, lease)
			continue
		}
		if own, ok := s.pulses[lease]; ok && own.at.Add(o.ttl).After(o.next) {
			o.next = own.at.Add(o.ttl) // until then no check is needed
		}
		if first == nil || o.next.Before(first.next) {
			id, first = lease, o
		}
	}
	if first == nil {
		return 0, nil, time.Hour
	}
	if wait = time.Until(first.next); wait <= 0 {
		first.next = now.Add(first.ttl / checksPerTTL)
	}
	return id, first, wait
}

// readPulse returns a pulse, which may be outdated. That is safe: a lease ends only if its pulse is unchanged.
//
// Notifications save a request for as long as they show the pulse changing. If it stands still for half the TTL, they may be
// silent or stale, so the server is asked.
func (s *Store) readPulse(ctx context.Context, id store.LeaseID, o *observed) (value string, version Version, err error) {
	if n, ok := s.registers.(Notifier); ok {
		if value, version, ok := n.Peek(pulse(id)); ok {
			if version != o.peeked || o.peekedAt.IsZero() {
				o.peeked, o.peekedAt = version, time.Now()
			}
			if time.Since(o.peekedAt) < o.ttl/2 {
				return string(value), version, nil
			}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, o.ttl/checksPerTTL)
	defer cancel()
	return s.pulseOf(ctx, id)
}

// checkLease reads the pulse of a lease, and ends the lease if the pulse has not changed for the TTL.
func (s *Store) checkLease(ctx context.Context, id store.LeaseID, o *observed) {
	value, version, err := s.readPulse(ctx, id, o)
	arrived := time.Now()
	switch {
	case err != nil:
		return // the next check tries again
	case value == ended:
		_ = s.deleteLease(ctx, id, version) // the handle that has marked it may be dead
		return
	case version != o.version || o.since.IsZero():
		o.version, o.since = version, arrived
		s.mu.Lock()
		if own := s.pulses[id]; own.version == version {
			o.since = own.at // this handle made the last renewal
		}
		s.mu.Unlock()
	case arrived.Sub(o.since) >= o.ttl:
		err := s.end(ctx, id, version)
		if errors.Is(err, ErrRefused) {
			o.since = time.Time{} // the lease was renewed
		}
		if err != nil { // the pulse may be marked already, so check again soon
			s.mu.Lock()
			o.next = arrived.Add(o.ttl / (5 * checksPerTTL))
			s.mu.Unlock()
		}
		return
	}
	// If the lease expires before the next check, check at that moment.
	s.mu.Lock()
	defer s.mu.Unlock()
	if over := o.since.Add(o.ttl); over.Before(o.next) {
		o.next = over
	}
}
