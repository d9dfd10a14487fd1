package mysqlstore

import (
	"context"
	"iter"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// The server has no notifications, so handles poll.
const (
	fastPoll = 25 * time.Millisecond
	slowPoll = 250 * time.Millisecond
)

// Watch implements store.Store. It sees the changes of other handles within 250 ms. Leaders and the first candidates in line watch
// all seats, and their handles poll every 25 ms.
func (s *Store) Watch(ctx context.Context, prefix string, after store.Revision) iter.Seq2[store.Changes, error] {
	changes := s.Store.Watch(ctx, prefix, after)
	if !strings.HasSuffix(prefix, protocol.LeadersPrefix) {
		return changes
	}
	return func(yield func(store.Changes, error) bool) {
		s.registers.seatWatches.Add(1)
		defer s.registers.seatWatches.Add(-1)
		select {
		case s.registers.hurry <- struct{}{}:
		default:
		}
		changes(yield)
	}
}

// Changed implements regstore.Registers. It pauses first, so a store that changes all the time causes no more polls.
func (r *registers) Changed(ctx context.Context, name string, version regstore.Version) error {
	return r.pool.silence.Watch(ctx, func(ctx context.Context) error {
		for {
			pause := slowPoll
			if r.seatWatches.Load() > 0 {
				pause = fastPoll
			}
			select {
			case <-time.After(pause):
			case <-r.hurry:
			case <-ctx.Done():
				return ctx.Err()
			}
			if got, err := r.load(ctx, name, noValue); err != nil || got.version != version {
				return err
			}
		}
	})
}
