package tenure

import (
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/panics"
	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// This file passes a member's events to Options.Logger and Options.Trace. They include problems with the store: outages, waits after a
// failover, the store's own warnings, refused requests, and dead leases that the store cannot end.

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

// troubleTrace returns a trace that logs store outages, new store warnings, and waits after a failover. One heartbeat can reveal all three.
// To log them in that order, outages and waits each get their own watcher. Recoveries are logged as warnings too, so that any log that
// shows a problem also shows its end.
func (m *Member) troubleTrace() *Trace {
	log, id := m.opts.Logger, m.opts.ID
	storeOutages := traceOf(&warn.Watcher{
		StoreOutageBegan: func(text string, err error) {
			log.Warn(warn.OutageBegan, "member", id, "state", text, "error", err)
		},
		StoreOutageEnded: func(text string) {
			m.failures.OutageEnded()
			log.Warn(warn.OutageOver, "member", id, "state", text)
		},
	})
	var storeWarning warn.StoreWarning
	warnings := &Trace{
		SessionStarted: func(SessionInfo) {
			m.failures.Answered(id)
			m.followWarning(&storeWarning, store.Warning(m.st))
		},
		Round: func(r RoundInfo) {
			if r.Err == nil {
				m.failures.Answered(id)
				m.followWarning(&storeWarning, store.Warning(m.st))
				m.reportNewWarning(store.Warning(m.st))
			}
		},
	}
	waits := traceOf(&warn.Watcher{
		WaitBegan: func(election string, d *failover.Delay) { warn.LogWait(log, id, election, d) },
		WaitEnded: func(lasted time.Duration) { log.Warn(warn.WaitOver, "member", id, "after", lasted) },
		LostCommits: func(err error) {
			log.Error("the store has lost commits: restored from a backup, or emptied?", "member", id, "error", failover.WithEnd(err))
		},
	})
	return MultiTrace(storeOutages, warnings, waits, m.endsTrace())
}

// traceOf returns a trace that forwards a member's events to w.
func traceOf(w *warn.Watcher) *Trace {
	return &Trace{
		SessionStarted: func(s SessionInfo) { w.SessionStarted(s.Heartbeat) },
		Round:          func(r RoundInfo) { w.Round(r.Err, r.Until) },
		Elected:        func(t TermInfo) { w.Elected(t.Election) },
		Trouble:        func(election, _ string, err error) { w.Failed(election, err) },
	}
}

// withoutStore returns how long the member's session has gone without a renewal, or 0 if that is too short to count as an outage.
func (m *Member) withoutStore() time.Duration {
	m.mu.Lock()
	s := m.session
	m.mu.Unlock()
	if s == nil {
		return 0
	}
	since := protocol.Trust(s.lease.TTL, m.opts.Drift, m.opts.Margin) - s.trust.Left(s.clock.Now())
	return warn.StoreOutage(since, m.opts.round(s.lease.TTL))
}

// failoverWait returns how long a newly opened store may have to wait for former leaders to stop after a failover, for an election with
// this member's TTL.
func (m *Member) failoverWait() time.Duration {
	ttl := max(m.opts.TTL, shortTTL)
	return ttl + ttl/10
}

// maxKnownWarnings limits Member.knownWarnings.
const maxKnownWarnings = 16

// reportWarningAtJoin reports the store's warning at the end of Join. A warning that already existed before Join is only logged, not passed
// to Trace.Trouble, because the caller could have read it with store.Warning.
func (m *Member) reportWarningAtJoin(text string) {
	if m.knowsWarning(text) {
		m.logStoreWarning(text)
	} else {
		m.reportNewWarning(text)
	}
}

// reportNewWarning passes the store's warning to the log and to Trace.Trouble, unless that warning was already reported. Call it only on
// the member's notifier goroutine.
func (m *Member) reportNewWarning(text string) {
	if m.knowsWarning(text) {
		return
	}
	m.knownWarnings = append(m.knownWarnings, text)
	if len(m.knownWarnings) > maxKnownWarnings {
		m.knownWarnings = m.knownWarnings[1:]
	}
	m.logStoreWarning(text)
	m.trouble("", warn.RequestCheckSettings, errors.New(text))
}

// followWarning logs when the store's warning clears, and when it comes back.
func (m *Member) followWarning(a *warn.StoreWarning, text string) {
	switch ended, back := a.Note(text); {
	case ended:
		m.opts.Logger.Warn("the store no longer needs attention", "member", m.opts.ID)
	case back:
		m.logStoreWarning(text)
	}
}

// knowsWarning reports whether text is empty or contained in an earlier warning. A warning can list several problems, and when one of them
// is fixed, the remaining text says nothing new.
func (m *Member) knowsWarning(text string) bool {
	return slices.ContainsFunc(m.knownWarnings, func(earlier string) bool { return strings.Contains(earlier, text) })
}

func (m *Member) logStoreWarning(text string) {
	m.opts.Logger.Warn("the store needs attention", "member", m.opts.ID, "warning", text)
}

// endangers reports whether a request deserves a warning if it keeps failing. A request that is needed for leading always does. Other
// requests do only if the error needs operator action. For example, a broken watch is not worth a warning, because a healthy server may
// close idle connections.
func endangers(request string, err error) bool {
	if !warn.OptionalRequest(request) {
		return true
	}
	fromStore := request != warn.RequestHealthCheck // a health check's error may come from any other system
	return fromStore && errclass.Of(err).NeedsPerson
}

// refusalTrace returns the trace that enforces Options.RefusalLimit. It tracks two streaks of refused requests, one for the session and one
// for elections. A new session or a successful heartbeat resets the first. Winning an election resets both.
func (m *Member) refusalTrace() *Trace {
	session := warn.NewRefusals(m.opts.RefusalLimit, m.opts.TTL)
	elections := session
	return &Trace{ // no locking needed, because callbacks never run concurrently
		SessionStarted: func(SessionInfo) { session.Reset() },
		Round: func(round RoundInfo) {
			if round.Err == nil {
				session.Reset()
			}
		},
		Elected: func(TermInfo) {
			session.Reset()
			elections.Reset()
		},
		Trouble: func(election, request string, err error) {
			blocksTakeover := request == warn.RequestEndDeadLease
			if warn.OptionalRequest(request) && !blocksTakeover {
				return
			}
			streak := &session
			if election != "" || blocksTakeover {
				streak = &elections
			}
			if err := streak.Add(request, err); err != nil {
				m.giveUp(err)
			}
		},
	}
}

// giveUp permanently stops a member that the store keeps refusing. It does nothing while the member has a term, and is called again after
// the next refusal.
func (m *Member) giveUp(err error) {
	m.mu.Lock()
	ends := m.running()
	for _, c := range m.candidates {
		ends = ends && c.term == nil
	}
	if !ends {
		m.mu.Unlock()
		return
	}
	m.err = err
	m.sessionChanged()
	for _, c := range m.candidates {
		c.err = err
		m.cancelCandidacy(c) // so that leadership handed to us meanwhile is passed on
		m.finish(c, err)     // don't wait, because the store may never confirm the withdrawal
	}
	s := m.session
	m.mu.Unlock()
	if s != nil {
		m.sessionOver(s, err)
	}
	m.notify(func() { m.opts.Logger.Error("the member has ended", "member", m.opts.ID, "error", err) })
}

// blockedLeaseError reports that the store cannot end a dead process's lease without operator action, for example because the process left
// a transaction open that we have no permission to terminate. The error makes a member unhealthy only if that lease holds a key that the
// member is waiting for; see awaitedBy.
type blockedLeaseError interface {
	error
	// Blocks reports whether the failure persists and the lease holds a key for which matches returns true. It reads only local state.
	Blocks(matches func(key string) bool) bool
}

// recordBlocked saves err in every candidacy that it blocks, if err is a blockedLeaseError.
func (m *Member) recordBlocked(err error) {
	lease, ok := errors.AsType[blockedLeaseError](err)
	if !ok {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.candidates {
		if lease.Blocks(m.awaitedBy(c)) {
			c.blocked = lease
		}
	}
}

// blocked returns the failure that blocks a candidacy now, or nil. Member.mu is held.
func (m *Member) blocked() error {
	for _, c := range m.candidates {
		if c.blocked != nil && c.blocked.Blocks(m.awaitedBy(c)) {
			return &Error{Op: "campaign", Election: c.election, Err: c.blocked}
		}
	}
	return nil
}

// awaitedBy returns a predicate for the keys that can block a candidacy: its election's leader record, and the keys of the shard group with
// the same name. Member.mu is held.
func (m *Member) awaitedBy(c *candidacy) func(key string) bool {
	seat, group := store.Path(m.st, keyspace.SeatKey(c.election)), store.Path(m.st, keyspace.DataPrefix+keyspace.GroupOf(c.election))
	return func(key string) bool {
		awaitedSeat := key == seat && c.waiting()
		return awaitedSeat || strings.HasPrefix(key, group)
	}
}

// lostTermMemory is how long after a lost term a new one is still logged as a recovery ("leads again").
const lostTermMemory = time.Hour

// troubleEnds logs when a problem that the member warned about is resolved. It logs at warning level too, so that any log that shows the
// problem also shows the recovery. Only the member's notifier goroutine uses it.
type troubleEnds struct {
	m *Member

	sessionLost time.Time            // when the session was lost, or zero unless the member is rejoining
	idTaken     time.Time            // when the member began waiting for its ID to become free, or zero
	lost        map[string]time.Time // by election: when the last term ended, if that was logged as a warning
	endangered  map[string]bool      // elections with an unresolved "the term may end soon" warning
	noDeputy    bool
}

func (m *Member) endsTrace() *Trace {
	e := &troubleEnds{m: m, lost: map[string]time.Time{}, endangered: map[string]bool{}}
	return &Trace{
		SessionLost: func(SessionInfo, error) { e.sessionLost = time.Now() },
		DuplicateWait: func(string, string, time.Duration) {
			if e.idTaken.IsZero() {
				e.idTaken = time.Now()
			}
		},
		SessionStarted: e.sessionStarted,
		Warning:        func(t TermInfo, _ time.Duration) { e.endangered[t.Election] = true },
		Round:          e.round,
		Ended:          e.ended,
		Elected:        e.elected,
		Trouble:        func(_, request string, _ error) { e.noDeputy = e.noDeputy || request == warn.RequestFindDeputy },
		Peer:           e.peer,
	}
}

func (e *troubleEnds) log(message string, args ...any) {
	e.m.opts.Logger.Warn(message, append([]any{"member", e.m.opts.ID}, args...)...)
}

func (e *troubleEnds) sessionStarted(SessionInfo) {
	switch {
	case !e.sessionLost.IsZero():
		e.log("joined again", "without_session", warn.Rounded(time.Since(e.sessionLost)))
	case !e.idTaken.IsZero():
		e.log("the member id is free; joined", "after", warn.Rounded(time.Since(e.idTaken)))
	}
	e.sessionLost, e.idTaken = time.Time{}, time.Time{}
}

func (e *troubleEnds) round(r RoundInfo) {
	if r.Err != nil {
		return
	}
	for election := range e.endangered {
		e.log(warn.TermRenewed, "election", election)
	}
	clear(e.endangered)
}

func (e *troubleEnds) ended(t TermInfo, cause error) {
	delete(e.endangered, t.Election)
	if warn.LevelOfEnd(cause) >= slog.LevelWarn {
		maps.DeleteFunc(e.lost, func(_ string, at time.Time) bool { return time.Since(at) > lostTermMemory })
		e.lost[t.Election] = time.Now()
	}
}

func (e *troubleEnds) elected(t TermInfo) {
	if at, lost := e.lost[t.Election]; lost && time.Since(at) <= lostTermMemory {
		e.log(warn.LeadsAgain, "election", t.Election, "token", t.Token, "without_term", warn.Rounded(time.Since(at)))
	}
	delete(e.lost, t.Election)
}

func (e *troubleEnds) peer(p PeerInfo) {
	if e.noDeputy && p.Deputy != "" && !e.m.st.Capabilities().Forgetful { // if the store can lose commits, this deputy won't last
		e.noDeputy = false
		e.log("has a deputy again", "deputy", p.Deputy)
	}
}
