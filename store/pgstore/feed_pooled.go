package pgstore

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/store/pgstore/internal/connpool"
)

// A transaction pooler forwards no notifications, so the feed polls. Reading the log every 50 ms would make an idle member receive 9 GB a
// month, which is more than free hosting plans allow. So the longer a handle has been idle, the less often its feed polls, and it then asks
// only whether the revision has changed. It returns to full speed when the handle commits, a watch starts, or a watched key changes. A feed
// on a logical subscriber polls in the same way.

const (
	// quietShare is the ratio of idle time to polling interval. For example, after 3 s without activity the feed polls every 300 ms.
	quietShare = 10
	// slowestPoll is the longest polling interval. The manual promises a hand-over within 600 ms, and this leaves time for one tick of the
	// feed and a few round trips.
	slowestPoll = 500 * time.Millisecond
)

// activity records when the handle was last active, which decides how often its feed polls through a transaction pooler.
type activity struct {
	latest atomic.Pointer[time.Time]
	polled time.Time // time of the last poll; used only by the feed's goroutine
}

func (a *activity) note() { a.latest.Store(new(time.Now())) }

// gap returns the time between two polls.
func (a *activity) gap() time.Duration {
	latest := a.latest.Load()
	if latest == nil {
		return pollInterval
	}
	return min(max(time.Since(*latest)/quietShare, pollInterval), slowestPoll)
}

// pollPooled is called every pollInterval, and reads the log if a poll is due and may find something.
func (s *Store) pollPooled(f *feedLoop) error {
	gap := f.activity.gap()
	if gap > pollInterval && time.Since(f.activity.polled) < gap {
		return nil
	}
	f.activity.polled = time.Now()
	if gap > pollInterval {
		var changed bool
		read := func(rows pgx.Rows) error {
			changed = rows.Next()
			return rows.Err()
		}
		err := s.silence.Watch(f.ctx, func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, connpool.LongIdle)
			defer cancel()
			return s.look(ctx, read, `SELECT FROM "tenure".state WHERE revision <> $1::bigint`, int64(f.tail.Upto())) // no columns, to keep the reply short
		})
		if err != nil || !changed {
			return err
		}
	}
	return s.catchUp(f)
}
