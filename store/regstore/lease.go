package regstore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/store"
)

// ended is the pulse of a lease that can no longer be renewed.
const ended = "ended"

// pulse is the register that each renewal of a lease changes.
func pulse(id store.LeaseID) string { return fmt.Sprintf("lease-%016x", uint64(id)) }

// Grant implements store.Store.
func (s raw) Grant(ctx context.Context, ttl time.Duration) (store.Lease, error) {
	if err := s.checkOpen(ctx); err != nil {
		return store.Lease{}, err
	}
	l := store.Lease{ID: s.expiry.NewID(), TTL: markable(max(ttl, s.opts.MinTTL))}
	// The pulse comes first: a late write of it must not save a lease that has ended.
	value := nextPulse()
	version, err := s.swapPulse(ctx, l.ID, "", []byte(value))
	if errors.Is(err, ErrRefused) { // the ID is new, so a proxy or the server has repeated this write
		return store.Lease{}, fmt.Errorf("%w: the reply to the first write of a lease was lost", store.ErrUnavailable)
	}
	if err == nil {
		err = s.change(ctx, func(b *book) (*book, error) {
			b = b.clone()
			b.leases[l.ID], b.readsFormat2[l.ID] = l.TTL, true
			return b, nil
		})
	}
	if err != nil {
		if ctx.Err() != nil && version != "" {
			s.discardPulse(ctx, l.ID, version)
		}
		return store.Lease{}, err
	}
	s.renewed(l, value, version)
	return l, nil
}

// discardTimeout limits discardPulse, for which Close waits.
const discardTimeout = 500 * time.Millisecond

// discardPulse removes the pulse of a grant whose caller has given up, in the background. No other handle would find it. If the
// book gets the lease after all, that lease expires as usual.
func (s *Store) discardPulse(ctx context.Context, id store.LeaseID, at Version) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return
	}
	s.running.Go(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), discardTimeout)
		defer cancel()
		_, _ = s.registers.Swap(ctx, pulse(id), at, nil) // a leftover pulse only takes room
	})
}

// nextPulse returns a pulse: a random text, "@", and the wall time in milliseconds. A pulse of an older member has no time.
func nextPulse() string {
	return rand.Text()[:12] + "@" + strconv.FormatInt(time.Now().UnixMilli(), 10)
}

// writtenAt returns the wall time in a pulse, or zero.
func writtenAt(pulse string) time.Time {
	_, text, _ := strings.Cut(pulse, "@")
	if ms, err := strconv.ParseInt(text, 10, 64); err == nil {
		return time.UnixMilli(ms)
	}
	return time.Time{}
}

// renewed notes a pulse that this handle has written.
func (s *Store) renewed(l store.Lease, value string, version Version) {
	s.mu.Lock()
	s.pulses[l.ID] = version
	if flight := s.renewing[l.ID]; flight != nil && flight.open > 1 { // see unlessOvertaken
		close(s.news)
		s.news = make(chan struct{})
	}
	s.mu.Unlock()
	s.follow()
	s.expiry.Renewed(newPulse(l, value, version))
}

// swapPulse writes the pulse of a lease if the pulse is still at a version. A nil value removes the pulse.
func (s *Store) swapPulse(ctx context.Context, id store.LeaseID, at Version, value []byte) (Version, error) {
	return s.swapRegister(ctx, pulse(id), at, value)
}

// pulseOf reads the pulse of a lease.
func (s *Store) pulseOf(ctx context.Context, id store.LeaseID) (value string, version Version, err error) {
	bounded, done := s.bound(ctx)
	defer done()
	b, version, err := s.registers.Load(bounded, pulse(id))
	return string(b), version, s.fail(ctx, err)
}

// Renew implements store.Store.
//
// If writes are slow, the next renewal begins before this one has ended, and both swap the same version. So the later one reads
// the pulse first. A pulse that replaces this reading was written after the call began, and serves as its renewal, too.
//
// If reads are slow as well, the earlier renewal succeeds during that read. The later one then drops the read, and swaps the new version.
// A successful swap serves all calls that began before it was sent, so renewals do not pile up.
func (s raw) Renew(ctx context.Context, id store.LeaseID) (time.Duration, error) {
	if err := s.checkOpen(ctx); err != nil {
		return 0, err
	}
	s.mu.Lock()
	at, known := s.pulses[id]
	ttl, listed := s.cached.book.leases[id]
	flight := cmp.Or(s.renewing[id], &renewals{})
	s.renewing[id] = flight
	flight.open++
	call, read := flight.begun.Add(1), !known || !listed || flight.open > 1
	s.mu.Unlock()
	defer s.renewalEnded(id)
	for readBefore := false; ; read = true {
		var err error
		last, _ := s.lastRenewal(id)
		if listed && flight.served.Load() >= call {
			return ttl, nil
		}
		if read {
			var now Version
			err = s.unlessOvertaken(ctx, listed && !readBefore, id, last, last, func(ctx context.Context) (err error) {
				granted, version, err := s.readLease(ctx, id)
				ttl, now = cmp.Or(granted, ttl), version
				return err
			})
			switch {
			case errors.Is(err, errOvertaken):
				now, _ = s.lastRenewal(id)
				if now == "" || flight.served.Load() >= call {
					continue
				}
			case err != nil:
				return 0, err
			case readBefore && now != at && s.acknowledged(id, now):
				return ttl, nil
			default:
				readBefore = true
			}
			at = now
		}
		value, serves := nextPulse(), flight.begun.Load()
		var next Version
		err = s.unlessOvertaken(ctx, read, id, last, at, func(ctx context.Context) (err error) {
			next, err = s.swapPulse(ctx, id, at, []byte(value))
			return err
		})
		if errors.Is(err, ErrRefused) || errors.Is(err, errOvertaken) {
			continue // renewed elsewhere, or by a swap whose reply was lost, or ended
		}
		if err != nil {
			s.forgetRenewal(id)
			return 0, err
		}
		flight.served.Store(serves)
		s.renewed(store.Lease{ID: id, TTL: ttl}, value, next)
		return ttl, nil
	}
}

// renewals are the overlapping calls of Renew for one lease, numbered from 1.
type renewals struct {
	open   int // guarded by Store.mu
	begun  atomic.Int64
	served atomic.Int64 // the calls up to this one began before a successful swap was sent
}

// errOvertaken ends a request whose outcome is unknown and no longer matters.
var errOvertaken = errors.New("another renewal has succeeded")

// unlessOvertaken sends a request. With watch, it gives up when this handle has written a pulse other than last and at. A refusal can take
// much longer than a write: a driver that has sent copies of a slow request must wait for all of them.
func (s *Store) unlessOvertaken(ctx context.Context, watch bool, id store.LeaseID, last, at Version, request func(context.Context) error) error {
	if !watch {
		return request(ctx)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel(nil)
	watching.Go(func() {
		for ctx.Err() == nil {
			now, news := s.lastRenewal(id)
			if now != last && now != at && now != "" {
				cancel(errOvertaken)
			}
			select {
			case <-news:
			case <-ctx.Done():
			}
		}
	})
	err := request(ctx)
	if err != nil && errors.Is(context.Cause(ctx), errOvertaken) {
		return errOvertaken
	}
	return err
}

// lastRenewal returns the version of the last pulse that this handle has written, and a channel that is closed when one of several
// renewals in flight succeeds, or earlier.
func (s *Store) lastRenewal(id store.LeaseID) (Version, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pulses[id], s.news
}

// readLease reads the TTL of a lease that can be renewed, and the version of its pulse.
func (s *Store) readLease(ctx context.Context, id store.LeaseID) (time.Duration, Version, error) {
	now, err := s.load(ctx)
	if err != nil {
		return 0, "", err
	}
	ttl, listed := now.book.leases[id]
	if !listed {
		return 0, "", notFound(id)
	}
	value, version, err := s.pulseOf(ctx, id)
	if err == nil && (version == "" || value == ended) {
		err = notFound(id)
	}
	return ttl, version, err
}

// acknowledged reports whether this handle has written a version of a pulse, and has had the reply.
func (s *Store) acknowledged(id store.LeaseID, at Version) bool {
	last, _ := s.lastRenewal(id)
	return last == at
}

func (s *Store) renewalEnded(id store.LeaseID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.renewing[id].open--
	if s.renewing[id].open == 0 {
		delete(s.renewing, id)
	}
}

// forgetRenewal forgets the version of a pulse, because the reply to a renewal was lost.
func (s *Store) forgetRenewal(id store.LeaseID) {
	s.mu.Lock()
	delete(s.pulses, id)
	s.mu.Unlock()
	s.expiry.Unanswered(id)
}

// Revoke implements store.Store.
func (s raw) Revoke(ctx context.Context, id store.LeaseID) error {
	for {
		if err := s.checkOpen(ctx); err != nil {
			return err
		}
		value, at, err := s.pulseOf(ctx, id)
		if err != nil {
			return err
		}
		s.mu.Lock()
		_, listed := s.cached.book.leases[id]
		s.mu.Unlock()
		// A lease leaves the book only after its pulse was marked. So a live pulse saves the read of the book.
		if !listed || at == "" || value == ended {
			now, err := s.load(ctx)
			if err != nil {
				return err
			}
			if _, listed := now.book.leases[id]; !listed {
				return notFound(id)
			}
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
	err := s.change(ctx, func(b *book) (*book, error) {
		if _, listed := b.leases[id]; listed {
			b = b.clone()
			b.end(id)
		}
		return b, nil
	})
	s.mu.Lock()
	delete(s.pulses, id)
	s.mu.Unlock()
	if err == nil && at != "" {
		_, _ = s.swapPulse(ctx, id, at, nil) // a leftover pulse is harmless
	}
	return err
}
