package once

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/store"
)

// Each listing says when the store last lost commits, or may have (failover.Safety.LostAt). That time comes from another host's clock,
// which may be wrong. But the loss happened after this process sent its last listing that didn't show it, and before it received the first
// one that did. So the process moves the time into that interval.
//
// A new process is the exception. Only a write notices a restart or a failover, so its first listings can miss one that is hours old, as
// when nothing but a nightly "tenure once" uses the store. If the driver cannot date that failover, the call dates it by its own start:
// it has met no outage and seen no write, so the old primary had failed at least promotionTime before. A call that is on time therefore runs.

const (
	// clockSlack is how long before its scheduled time a run is assumed to be able to begin. A call may start early, and clocks differ.
	clockSlack = 5 * time.Second
	// promotionTime is how long it is assumed to take from a primary's failure until a standby serves in its place, including clockSlack.
	promotionTime = 10*time.Second + clockSlack
	// firstWriteTime is how long after its first listing a call may send its first write.
	firstWriteTime = time.Minute
	// maxLossesKept bounds lossLog.losses. Beyond it, the oldest two are merged.
	maxLossesKept = 16
)

// dataLoss is a loss of commits, or a failover that may have lost some. Its times come from time.Now, so they are unaffected by later
// corrections of the clock.
type dataLoss struct {
	before time.Time // when this process last read the store before the loss; zero if it never did
	at     time.Time // no lost commit was made after this time
	// assumed replaces at for a time without any record. It is earlier if a new call has dated the failover by its own start.
	assumed time.Time
}

// lossLog holds the losses that the listings of a standalone call or of a Scheduler have shown.
type lossLog struct {
	clock      func() time.Time // Options.Clock
	changed    chan<- struct{}  // signaled after each new loss; may be nil
	standalone bool             // the log belongs to one call of Do

	mu       sync.Mutex
	lostAt   time.Time      // LostAt in the newest listing; it identifies the last loss to all hosts
	revision store.Revision // of that listing
	sent     time.Time      // when that listing was requested
	first    time.Time      // when the first listing was answered
	current  bool           // a listing has failed or shown a write since then, so a failover that shows up now is recent
	losses   []dataLoss     // oldest first
}

// list sends one query, and returns the listing's LostAt too.
func (g *lossLog) list(ctx context.Context, st store.Store, q store.Query) (store.Listing, time.Time, error) {
	ctx, safety := failover.AskSafety(ctx)
	sent := time.Now()
	l, err := listWithin(ctx, st, q)
	if err == nil {
		g.note(safety(), l.Revision, sent)
	} else if !errors.Is(err, context.Canceled) {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.current = !g.first.IsZero()
	}
	return l, safety().LostAt, err
}

func (g *lossLog) note(safety failover.Safety, revision store.Revision, sent time.Time) {
	lostAt, at := safety.LostAt, g.realTime(safety.LostAt)
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.first.IsZero() {
		g.first = time.Now()
	}
	if revision < g.revision { // a concurrent listing was newer
		return
	}
	if !lostAt.IsZero() && !lostAt.Equal(g.lostAt) {
		if now := time.Now(); at.After(now) {
			at = now
		}
		isNew := g.standalone && !g.current && time.Since(g.first) < firstWriteTime
		if !isNew {
			at = later(at, g.sent)
		}
		loss := dataLoss{before: g.sent, at: at, assumed: at}
		if failure := g.first.Add(-promotionTime); isNew && safety.Undated && failure.Before(at) {
			loss.assumed = failure
		}
		g.losses = append(g.losses, loss)
		if len(g.losses) > maxLossesKept {
			g.losses[1].before = g.losses[0].before
			g.losses = slices.Delete(g.losses, 0, 1)
		}
		signal(g.changed)
	}
	g.current = g.current || g.revision > 0 && revision > g.revision
	g.lostAt, g.revision, g.sent = lostAt, revision, later(g.sent, sent)
}

// checkedAt returns the revision of the newest listing. The log knows every loss up to there.
func (g *lossLog) checkedAt() store.Revision {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.revision
}

// realTime converts a time on the host's clock into one that can be compared with time.Now.
func (g *lossLog) realTime(t time.Time) time.Time {
	return time.Now().Add(t.Round(0).Sub(g.clock()))
}

// firstSince returns the first loss that may have taken a commit made at the real time t or later. It also returns the LostAt of the last
// loss, or the zero time if there is no such loss. If the scheduled time has a record, the store was still serving then.
func (g *lossLog) firstSince(t time.Time, hasRecord bool) (first dataLoss, lostAt time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, loss := range g.losses {
		if !loss.assumed.Before(t) || hasRecord && !loss.at.Before(t) {
			return loss, g.lostAt
		}
	}
	return dataLoss{}, time.Time{}
}
