package regstore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"time"

	"github.com/tenure-go/tenure/store"
)

// ended is the pulse of a lease that can no longer be renewed.
const ended = "ended"

// renewed is the pulse of a lease after its last renewal by this handle.
type renewed struct {
	version Version
	at      time.Time
}

// pulse is the register that each renewal of a lease changes.
func pulse(id store.LeaseID) string { return fmt.Sprintf("lease-%016x", uint64(id)) }

// Grant implements store.Store.
func (s raw) Grant(ctx context.Context, ttl time.Duration) (store.Lease, error) {
	if err := s.checkOpen(ctx); err != nil {
		return store.Lease{}, err
	}
	ttl = max(ttl, s.opts.MinTTL)
	id := store.LeaseID(1 + mathrand.Int64N(1<<62)) // random, so that no ID is used twice
	// The pulse comes first: a late write of it must not save a lease that has ended.
	version, err := s.renewPulse(ctx, id, "")
	if err != nil {
		return store.Lease{}, err
	}
	err = s.change(ctx, func(b *book, _ bool) (bool, error) {
		b.leases[id] = ttl
		return true, nil
	})
	if err != nil {
		return store.Lease{}, err
	}
	s.mu.Lock()
	s.pulses[id] = renewed{version, time.Now()}
	s.mu.Unlock()
	return store.Lease{ID: id, TTL: ttl}, nil
}

// renewPulse changes the pulse of a lease.
func (s *Store) renewPulse(ctx context.Context, id store.LeaseID, at Version) (Version, error) {
	return s.swapPulse(ctx, id, at, []byte(rand.Text()))
}

// swapPulse writes the pulse of a lease if the pulse is still at a version. A nil value removes the pulse.
func (s *Store) swapPulse(ctx context.Context, id store.LeaseID, at Version, value []byte) (Version, error) {
	bounded, done := s.bound(ctx)
	defer done()
	version, err := s.registers.Swap(bounded, pulse(id), at, value)
	return version, s.fail(ctx, err)
}

// pulseOf reads the pulse of a lease.
func (s *Store) pulseOf(ctx context.Context, id store.LeaseID) (value string, version Version, err error) {
	bounded, done := s.bound(ctx)
	defer done()
	b, version, err := s.registers.Load(bounded, pulse(id))
	return string(b), version, s.fail(ctx, err)
}

// Renew implements store.Store.
func (s raw) Renew(ctx context.Context, id store.LeaseID) (time.Duration, error) {
	if err := s.checkOpen(ctx); err != nil {
		return 0, err
	}
	s.mu.Lock()
	last, known := s.pulses[id]
	ttl, listed := s.cached.book.leases[id]
	s.mu.Unlock()
	for at := last.version; ; {
		if !known || !listed {
			now, err := s.load(ctx)
			if err != nil {
				return 0, err
			}
			if ttl, listed = now.book.leases[id]; !listed {
				return 0, notFound(id)
			}
			value, version, err := s.pulseOf(ctx, id)
			if err != nil {
				return 0, err
			}
			if version == "" || value == ended {
				return 0, notFound(id)
			}
			at = version
		}
		next, err := s.renewPulse(ctx, id, at)
		if errors.Is(err, ErrRefused) {
			known = false // renewed elsewhere, or by a swap whose reply was lost, or ended
			continue
		}
		if err != nil {
			s.forgetRenewal(id)
			return 0, err
		}
		s.mu.Lock()
		s.pulses[id] = renewed{next, time.Now()}
		s.mu.Unlock()
		return ttl, nil
	}
}

// forgetRenewal forgets when this handle has renewed a lease, because a reply was lost. From now on the
// handle checks the pulse like any other handle, because it may be the only one that watches the lease.
func (s *Store) forgetRenewal(id store.LeaseID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.pulses, id)
	if o := s.observed[id]; o != nil {
		o.next = time.Now()
		s.wakeChecker()
	}
}

// Revoke implements store.Store.
func (s raw) Revoke(ctx context.Context, id store.LeaseID) error {
	for {
		if err := s.checkOpen(ctx); err != nil {
			return err
		}
		now, err := s.load(ctx)
		if err != nil {
			return err
		}
		if _, listed := now.book.leases[id]; !listed {
			return notFound(id)
		}
		_, at, err := s.pulseOf(ctx, id)
		if err != nil {
			return err
		}
		if err := s.end(ctx, id, at); !errors.Is(err, ErrRefused) {
			return err
		}
	}
}

// end ends a lease whose pulse is still at a version. It returns ErrRefused if the lease was renewed.
func (s *Store) end(ctx context.Context, id store.LeaseID, at Version) error {
	at, err := s.swapPulse(ctx, id, at, []byte(ended))
	if err != nil {
		return err
	}
	return s.deleteLease(ctx, id, at)
}

// deleteLease deletes a lease whose pulse is marked, and the entries on it.
func (s *Store) deleteLease(ctx context.Context, id store.LeaseID, at Version) error {
	err := s.change(ctx, func(b *book, fresh bool) (bool, error) {
		if _, listed := b.leases[id]; !listed {
			if !fresh {
				return false, errStale
			}
			return false, nil
		}
		b.end(id)
		return true, nil
	})
	s.mu.Lock()
	delete(s.pulses, id)
	delete(s.observed, id)
	s.mu.Unlock()
	if err == nil && at != "" {
		_, _ = s.swapPulse(ctx, id, at, nil) // a leftover pulse is harmless
	}
	return err
}
