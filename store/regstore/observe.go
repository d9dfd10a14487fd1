package regstore

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/expiry"
)

// AwaitOverdue implements [store.AwaitOverdue].
func (s *Store) AwaitOverdue(ctx context.Context) (dead []store.LeaseID, err error) {
	return s.expiry.AwaitOverdue(ctx)
}

// OnTrouble implements [store.OnTrouble].
func (s *Store) OnTrouble(report func(error)) (stop func()) { return s.expiry.OnTrouble(report) }

// leases adapts Store to the expiry.Driver interface.
type leases struct{ *Store }

// registerStreamer is an optional interface for Registers that can report each change of a lease's register.
type registerStreamer interface {
	// StreamRegister calls each with the register's new states, until ctx ends or the stream breaks. It may omit or delay any of them.
	StreamRegister(ctx context.Context, name string, each func(value []byte, version Version))
}

// streamedLeases is leases for registers that can stream.
type streamedLeases struct {
	leases
	streamer registerStreamer
}

// StreamPulses implements expiry.Streamer.
func (s streamedLeases) StreamPulses(ctx context.Context, l store.Lease, each func(expiry.Pulse)) {
	s.streamer.StreamRegister(ctx, pulse(l.ID), func(value []byte, version Version) { each(newPulse(l, string(value), version)) })
}

func (s *Store) leaseDriver() expiry.Driver {
	if r, ok := s.registers.(registerStreamer); ok {
		return streamedLeases{leases{s}, r}
	}
	return leases{s}
}

// pulsesAtOnce is the maximum number of lease registers that Pulses reads concurrently.
const pulsesAtOnce = 8

// Leases implements expiry.Driver. If followBook is running, the cached state is current and no request is needed. A client that only reads
// and has no watch doesn't run followBook, because with some drivers that would poll several times a second.
func (s leases) Leases(ctx context.Context, _ int64) (all []store.Lease, state int64, err error) {
	s.mu.Lock()
	following := s.following
	s.mu.Unlock()
	if !following && s.expiry.Attends() {
		if _, err := s.read(ctx); err != nil {
			return nil, 0, err
		}
	}
	at, _ := s.latest()
	for id, ttl := range at.book.leases {
		all = append(all, store.Lease{ID: id, TTL: ttl})
	}
	return all, at.order + 1, nil
}

// Pulses implements expiry.Driver. It reads each lease's latest renewal from the server, because notifications may be silent or stale.
func (s leases) Pulses(ctx context.Context, ids []store.LeaseID) ([]expiry.Pulse, error) {
	at, _ := s.latest()
	var all []expiry.Pulse
	for _, id := range ids {
		if ttl, listed := at.book.leases[id]; listed {
			all = append(all, expiry.Pulse{ID: id, TTL: ttl})
		}
	}
	for some := range slices.Chunk(all, pulsesAtOnce) {
		var reading sync.WaitGroup
		errs := make([]error, len(some))
		for i, p := range some {
			reading.Go(func() {
				value, version, err := s.pulseOf(ctx, p.ID)
				some[i], errs[i] = newPulse(p.Lease, value, version), err
				if err == nil {
					some[i].Replica, errs[i] = s.OnReplica(ctx)
				}
			})
		}
		reading.Wait()
		if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
			return nil, errs[i]
		}
	}
	if !slices.ContainsFunc(all, func(p expiry.Pulse) bool { return versionOf(p) == "" }) {
		return all, nil
	}
	at, err := s.load(ctx) // a register is missing, so its lease has probably ended
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(all, func(p expiry.Pulse) bool { return at.book.leases[p.ID] == 0 }), nil
}

// OnReplica implements expiry.Replicated by delegating to the registers, which must answer without contacting the server.
func (s leases) OnReplica(ctx context.Context) (bool, error) {
	if r, ok := s.registers.(expiry.Replicated); ok {
		return r.OnReplica(ctx)
	}
	return false, nil
}

// End implements expiry.Driver.
func (s leases) End(ctx context.Context, p expiry.Pulse) (ended bool, err error) {
	// If the lease is already marked "ended", the client that marked it may have died, so finish removing the lease. With
	// Options.VisibleEarly, a failover could still lose the mark, so write it again first.
	if p.Ending && !s.opts.VisibleEarly {
		err = s.deleteLease(ctx, p.ID, versionOf(p))
	} else {
		err = s.end(ctx, p.ID, versionOf(p))
	}
	if errors.Is(err, ErrRefused) {
		return false, nil
	}
	return err == nil, err
}

// newPulse converts the state of a lease's register to an expiry.Pulse. The field Mark includes the value as well as the version, because
// versions can repeat after a restore.
func newPulse(l store.Lease, value string, version Version) expiry.Pulse {
	return expiry.Pulse{Lease: l, Mark: value + "\x00" + string(version), Written: writtenAt(value), Ending: value == ended}
}

func versionOf(p expiry.Pulse) Version {
	return Version(p.Mark[strings.LastIndexByte(p.Mark, 0)+1:])
}
