package expiry

import (
	"context"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
)

// Polling the pulses of other members costs as many requests as a member's own heartbeats. If the server can stream a lease's renewals, a
// notification replaces each read that would have found a new pulse. A stream can lag or fall silent without an error, so a notification
// only ever shows that a lease is alive. To learn that a pulse has not changed always takes a read.

// Streamer is an optional interface for a Driver whose server can report each renewal of a lease.
type Streamer interface {
	// StreamPulses calls each with the lease's new pulses, until ctx ends or the stream breaks. It may omit or delay any of them.
	StreamPulses(ctx context.Context, l store.Lease, each func(Pulse))
}

const (
	// maxStreams limits the streams of one handle. Further leases are polled.
	maxStreams = 8
	// streamPause is how long a lease is polled after its stream has broken, so that a server in trouble gets few extra requests.
	streamPause = time.Minute
)

// stream holds the notifications for one lease. Observer.mu guards it.
type stream struct {
	last     Pulse
	arrived  time.Time
	interval time.Duration // between the last two renewals, or 0 if unknown
	unused   *time.Timer   // ends the stream when nobody has asked for the lease for a TTL
}

// current reports whether the holder's next renewal is not due yet, so that a read would also return s.last. An older notification may hide
// a later renewal, and the TTL would then start late. The arrival reveals a silent stream, and the timestamp one that lags.
func (s *stream) current() bool {
	age := time.Since(s.last.Written)
	return time.Since(s.arrived) < s.interval && age < s.interval && age >= -renewalSlack
}

// pulses is like Driver.Pulses, but sends no request for a lease whose stream shows a new renewal. The function known returns the timestamp
// of the last pulse that the caller has of a lease, or the zero time. It is called with o.mu held.
func (o *Observer) pulses(ctx context.Context, ids []store.LeaseID, known func(*lease) time.Time) ([]Pulse, error) {
	var streamed []Pulse
	var rest []store.LeaseID
	o.mu.Lock()
	for _, id := range ids {
		var s *stream
		l := o.find(id)
		if l != nil && !l.own && l.TTL > 0 && !known(l).IsZero() {
			s = o.streamOf(l.Lease)
		}
		if s != nil && s.current() && s.last.Written.After(known(l)) {
			streamed = append(streamed, s.last)
		} else {
			rest = append(rest, id)
		}
	}
	o.mu.Unlock()
	if len(rest) == 0 {
		return streamed, nil
	}
	read, err := o.driver.Pulses(ctx, rest)
	return append(read, streamed...), err
}

// streamOf returns the stream of a lease, and starts it if necessary. It returns nil if the lease must be polled. Only a handle that holds a
// lease starts streams. The caller holds o.mu.
func (o *Observer) streamOf(l store.Lease) *stream {
	if s := o.streams[l.ID]; s != nil {
		s.unused.Reset(l.TTL)
		return s
	}
	driver, ok := o.driver.(Streamer)
	if !ok || len(o.streams) == maxStreams || o.ctx.Err() != nil || !slices.ContainsFunc(o.ring, func(l *lease) bool { return l.own }) {
		return nil
	}
	ctx, cancel := context.WithCancel(o.ctx)
	s := &stream{unused: time.AfterFunc(l.TTL, cancel)}
	o.streams[l.ID] = s
	o.running.Go(func() {
		defer cancel()
		driver.StreamPulses(ctx, l, func(p Pulse) {
			o.mu.Lock()
			defer o.mu.Unlock()
			s.interval = 0
			if !s.last.Written.IsZero() {
				s.interval = min(p.Written.Sub(s.last.Written), l.TTL/3) // no heartbeat is rarer, but one may have failed
			}
			s.last, s.arrived = p, time.Now()
		})
		retry.Sleep(ctx, streamPause)
		o.mu.Lock()
		defer o.mu.Unlock()
		s.unused.Stop()
		delete(o.streams, l.ID)
	})
	return s
}
