package tenure

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// This file implements ExitIfLate. Work that ignores its context could overlap with the next leader's, and the only way to stop it is to
// exit the process. After a term ends, the process moves through these states:
//
//	state      next       event
//	stopping   over       the work has stopped
//	stopping   unsafe     the lease no longer keeps other members from leading
//	stopping   vacating   the DrainTimeout has passed
//	unsafe     over       the work has stopped
//	unsafe     exiting    half the margin has passed
//	vacating   exiting    the store has answered, half the vacancy has passed, or the lease no longer keeps others from leading
//	exiting    dead       the reason has been logged, or a quarter of the margin has passed
//
// While vacating, the member deposes itself. It replaces its seat with a vacancy, a record that makes the successor wait briefly.
//
// Invariants:
//
//   - L1. Unless the process is frozen, it exits before another member may lead. Every wait for the store or the log is limited
//     accordingly.
//   - L2. The seat is never released while the work runs. The successor times the vacancy from when it sees it, and this process from
//     before sending it, so the process exits first.

// exitVacancy is how long the successor waits for a process that has announced its exit.
const exitVacancy = time.Second

// exitIfLate waits until the work of an ended term has stopped, or until done is closed. If that takes too long, it exits the process.
func (l *Leadership) exitIfLate(drain time.Duration, done <-chan struct{}) {
	margin, drained := l.s.m.opts.stopMargin(), time.Now().Add(drain)
	stopsWithin := func(d time.Duration) bool {
		select {
		case <-l.stopped:
		case <-done:
		case <-time.After(d):
			return false
		}
		return true
	}
	for l.protectedFor() > 0 {
		left := time.Until(drained)
		if left <= 0 {
			l.vacateForExit(drain)
		}
		if stopsWithin(min(left, l.protectedFor(), margin/4)) { // poll, because with a deputy the deadline can also move earlier
			return
		}
	}
	if !stopsWithin(margin / 2) {
		l.exit(slog.LevelError, "the lease expired", margin/4)
	}
}

// stopMargin returns how long after Term.Until the work may take to stop.
func (o Options) stopMargin() time.Duration {
	if o.PeerListen != "" {
		return min(o.Margin, o.PeerTimeout/10)
	}
	return o.Margin
}

// protectedFor returns how much longer an ended term's work can run without overlapping the next leader's work, not counting the margin.
// The result is zero for a lost term, unless the leader was deposed, because a successor waits for a deposed leader.
func (l *Leadership) protectedFor() time.Duration {
	if cause := l.Cause(); errors.Is(cause, ErrLost) && !errors.Is(cause, ErrDeposed) {
		return 0
	}
	return time.Until(l.Until())
}

// vacateForExit deposes this member's own term, so that the successor waits only for exitVacancy, and then exits the process. If the commit
// fails, the successor waits for the lease to expire.
func (l *Leadership) vacateForExit(drain time.Duration) {
	m, why := l.s.m, fmt.Sprintf("the work has not stopped within %v", drain)
	l.recordedEnd.Store(nil) // the history must keep the term's own cause, and not this depose
	vacancy := min(exitVacancy, l.s.lease.TTL)
	seat := store.Entry{
		Key: keyspace.SeatKey(l.c.election), Modified: l.token, Lease: l.s.lease.ID,
		Value: keyspace.Encode(keyspace.NewSeat(keyspace.SessionID(l.s.lease.ID), m.opts.ID, m.opts.Endpoint, vacancy)),
	}
	tx := protocol.Depose(l.c.election, &seat, vacancy, keyspace.Order{By: m.opts.ID, Why: why + ", so its process exits"})
	tx = protocol.RequireCopy(tx, &store.Entry{Key: keyspace.TermKey(keyspace.SessionID(l.s.lease.ID), l.c.election), Modified: l.token})
	m.within(min(vacancy/2, l.protectedFor()), func(ctx context.Context) { _, _ = m.st.Commit(ctx, tx) })
	l.exit(slog.LevelWarn, why, min(vacancy, m.opts.stopMargin())/4) // only a warning, because some programs end every term this way
}

// exit logs the reason and exits the process. It logs directly, because a slow callback may be blocking the notification queue.
func (l *Leadership) exit(level slog.Level, why string, limit time.Duration) {
	l.s.m.within(limit, func(ctx context.Context) {
		l.s.m.opts.Logger.Log(ctx, level, "the process exits, because its work is still running after its term ended",
			"election", l.c.election, "member", l.Member(), "token", l.token, "cause", l.Cause(), "reason", why)
	})
	os.Exit(1)
}

// within runs f and waits for at most limit, even if f ignores its context. The goroutine may leak, but the process is about to exit.
func (m *Member) within(limit time.Duration, f func(context.Context)) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	go func() {
		defer cancel()
		_ = catchAndLog(m.logPanic, func() { f(ctx) }) // only log a panic, because the process is about to exit
	}()
	<-ctx.Done()
}

// guardCampaign enforces CampaignOptions.ExitIfLate for a term that is returned by Campaign or TryCampaign.
func (l *Leadership) guardCampaign() {
	m := l.s.m
	m.mu.Lock()
	defer m.mu.Unlock()
	if l.c.opts.ExitIfLate && !m.closing {
		m.wg.Go(func() {
			<-l.ctx.Done() // cannot block Close, because Close ends every term
			l.exitIfLate(DefaultDrainTimeout, m.ctx.Done())
		})
	}
}
