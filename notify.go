package tenure

import (
	"errors"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/panics"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// This file passes a member's events to Options.Logger and Options.Trace.

// notify queues f for the notifier, a goroutine that calls queued functions in order. That way, slow loggers and callbacks delay nothing
// else.
func (m *Member) notify(f func()) { m.notifications.Put(f) }

// logWarning queues a warning for the Logger.
func (m *Member) logWarning(message string, args ...any) {
	m.notify(func() { m.opts.Logger.Warn(message, append(args, "member", m.opts.ID)...) })
}

// panicLog returns a log that queues a panic's stack for the Logger, with args as attributes.
func (m *Member) panicLog(args ...any) panics.Log {
	return func(err error, stack []byte) {
		m.notify(func() { warn.Panic(m.opts.Logger, err, stack, append([]any{"member", m.opts.ID}, args...)...) })
	}
}

// logPanic logs a panic's stack immediately. It is for the notifier itself, and for callers that cannot wait for it.
func (m *Member) logPanic(err error, stack []byte) {
	warn.Panic(m.opts.Logger, err, stack, "member", m.opts.ID)
}

// runNotification calls a queued function.
func (m *Member) runNotification(f func()) {
	if m.relay != nil {
		m.relay(func() { m.runCallback(f) })
	} else {
		m.runCallback(f)
	}
}

// runCallback calls f, and reports it if f panics.
func (m *Member) runCallback(f func()) {
	if err := catchAndLog(m.logPanic, f); err != nil {
		m.panicked(err)
	}
}

// panicked reports a panic of a Trace callback or of the log handler. It reports to both,
// because the other one may still work.
func (m *Member) panicked(err error) {
	_ = catchPanic(func() { m.opts.Logger.Error("a callback panicked", "member", m.opts.ID, "error", err) })
	if f := m.opts.Trace.Trouble; f != nil {
		_ = catchAndLog(m.logPanic, func() { f("", warn.RequestCallback, err) })
	}
}

// trouble reports a failed request to the Logger and to Trace.Trouble. election is empty if the request concerns the whole session.
func (m *Member) trouble(election, request string, err error) {
	if errors.Is(err, store.ErrLeaseNotFound) {
		return // an expected result; the end of our own lease is reported as SessionLost
	}
	if errors.Is(err, store.ErrCompacted) {
		return // routine after a failover; the watch restarts with a new listing
	}
	m.notify(func() {
		if failover.DelayOf(err) == nil { // waits after a failover are logged only once, by troubleTrace
			m.opts.Logger.Debug("request failed", "member", m.opts.ID, "election", election, "request", request, "error", err)
			if endangers(request, err) {
				m.failures.Add(m.opts.ID, request, err)
			}
		}
		if f := m.opts.Trace.Trouble; f != nil {
			f(election, request, err)
		}
	})
}

// leaseNotEnded reports that the store has failed to end the lease of a dead process.
func (m *Member) leaseNotEnded(err error) {
	m.recordBlocked(err)
	m.notify(func() { m.opts.Logger.Warn("cannot end a dead lease", "member", m.opts.ID, "error", err) })
	m.trouble("", warn.RequestEndDeadLease, err)
}

// orderRestored reports that the store's handle has written back a pause or a drain that the store had lost.
func (m *Member) orderRestored(key string) {
	m.notify(func() {
		election, warning := warn.RestoredOrder(m.opts.Logger, m.opts.ID, key)
		m.trouble(election, warn.RequestKeepOrder, warning)
	})
}

// roundDone reports the result of a heartbeat.
func (m *Member) roundDone(info RoundInfo) {
	if info.Err == nil {
		m.absence.Answered(info.Took)
	}
	if f := m.opts.Trace.Round; f != nil {
		m.notify(func() { f(info) })
	}
}

// duplicateWait reports that the member is waiting for another session to release its ID.
func (m *Member) duplicateWait(owner keyspace.Member, atMost time.Duration) {
	m.notify(func() {
		m.opts.Logger.Warn("the member id has another owner; waiting for its session to end",
			"member", owner.ID, "endpoint", owner.Endpoint, "at_most", atMost)
		if f := m.opts.Trace.DuplicateWait; f != nil {
			f(owner.ID, owner.Endpoint, atMost)
		}
	})
}

// warnOfExpiry reports that a term may end soon.
func (m *Member) warnOfExpiry(l *Leadership, left time.Duration) {
	info := l.info()
	m.notify(func() {
		m.opts.Logger.Warn(warn.TermEndangered, "election", info.Election, "member", info.Member, "token", info.Token, "left", left)
		if f := m.opts.Trace.Warning; f != nil {
			f(info, left)
		}
	})
}
