package regstore

import (
	"context"
	"errors"
	"time"

	"github.com/tenure-go/tenure/internal/retry"
	"github.com/tenure-go/tenure/store"
)

// looks is how often the pulse of a lease is read in its TTL.
const looks = 4

// observed is a lease that this handle watches, because its user has read an entry on it.
type observed struct {
	ttl   time.Duration
	until time.Time // when nobody has read such an entry for a while
	next  time.Time // look

	// Of the goroutine that looks.
	version Version
	since   time.Time // the version was received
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
	s.observeAgain()
}

// observeAgain wakes followPulses, because a look is due earlier than it knows.
func (s *Store) observeAgain() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// follow starts what a handle does in the background: it reads the book when that changes, and looks at
// pulses. Store.mu is held.
func (s *Store) follow() {
	if s.following || s.ctx.Err() != nil {
		return
	}
	s.following = true
	s.running.Go(s.followBook)
	s.running.Go(s.followPulses)
}

const (
	failPause    = 50 * time.Millisecond // after a failure, doubled ...
	longestPause = 2 * time.Second       // ... up to this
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

// next waits for a book after the known one, and adopts it.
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
		s.adopt(b, version, at)
	}
	return err
}

func (s *Store) followPulses() {
	for s.ctx.Err() == nil {
		id, o, wait := s.nextLook()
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
		looking, cancel := context.WithTimeout(s.ctx, o.ttl/looks)
		s.look(looking, id, o)
		cancel()
	}
}

// nextLook returns the lease to look at, or how long to wait.
func (s *Store) nextLook() (id store.LeaseID, first *observed, wait time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	for lease, o := range s.observed {
		if _, alive := s.seen.book.leases[lease]; !alive || now.After(o.until) {
			delete(s.observed, lease)
			continue
		}
		if own, ok := s.pulses[lease]; ok && own.at.Add(o.ttl).After(o.next) {
			o.next = own.at.Add(o.ttl) // until then no look is needed
		}
		if first == nil || o.next.Before(first.next) {
			id, first = lease, o
		}
	}
	if first == nil {
		return 0, nil, time.Hour
	}
	if wait = time.Until(first.next); wait <= 0 {
		first.next = now.Add(first.ttl / looks)
	}
	return id, first, wait
}

// glance returns a pulse, which may be old: the lease ends only if the pulse is still the same.
func (s *Store) glance(ctx context.Context, id store.LeaseID) (value string, version Version, err error) {
	if n, ok := s.registers.(Notifier); ok {
		if value, version, ok := n.Peek(pulse(id)); ok {
			return string(value), version, nil
		}
	}
	return s.pulseOf(ctx, id)
}

// look reads the pulse of a lease, and ends the lease if that has not changed for the TTL.
func (s *Store) look(ctx context.Context, id store.LeaseID, o *observed) {
	value, version, err := s.glance(ctx, id)
	arrived := time.Now()
	switch {
	case err != nil:
		return // the next look tries again
	case value == ended:
		_ = s.bury(ctx, id, version) // the handle that has marked it may be dead
		return
	case version != o.version || o.since.IsZero():
		o.version, o.since = version, arrived
		s.mu.Lock()
		if own := s.pulses[id]; own.version == version {
			o.since = own.at // nobody has renewed it since this handle has
		}
		s.mu.Unlock()
	case arrived.Sub(o.since) >= o.ttl:
		err := s.end(ctx, id, version)
		if errors.Is(err, ErrRefused) {
			o.since = time.Time{} // it was renewed
		}
		if err != nil { // it may be marked, so look again soon
			s.mu.Lock()
			o.next = arrived.Add(o.ttl / (5 * looks))
			s.mu.Unlock()
		}
		return
	}
	// Look again at the moment when the lease is over, if that comes first.
	s.mu.Lock()
	defer s.mu.Unlock()
	if over := o.since.Add(o.ttl); over.Before(o.next) {
		o.next = over
	}
}
