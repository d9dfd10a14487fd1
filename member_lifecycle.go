package tenure

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/host/clock"
	"github.com/tenure-go/tenure/internal/storectx/flight"
	"github.com/tenure-go/tenure/internal/storectx/handlestate"
	"github.com/tenure-go/tenure/store"
)

// This file manages the lifecycle of a member's sessions, in chronological order:
//
//  1. Join opens the first session.
//  2. The session runs.
//  3. If it is lost, the member frees its seats as soon as their work has stopped.
//  4. Meanwhile the member opens the next session, and continues with step 2.
//  5. Close ends the last session.
//
// See also member_id.go for claiming the ID from an earlier process, and session_loop.go for heartbeats and elections.

const (
	revokeTimeout = 5 * time.Second
	reopenMin     = 50 * time.Millisecond // initial backoff between attempts to open a session
	reopenMax     = time.Second           // longest backoff; jitter adds up to half of this
	// throttledMax replaces reopenMax while the server answers 429. A session needs several requests in a row. If all members tried each
	// second, they would use up the server's limit, so that few attempts finish and the leaders' heartbeats are rejected too.
	throttledMax = 20 * time.Second
)

// Step 1: the first session.

// start opens the first session, and starts the member's goroutines. If it fails, it leaves no goroutine running.
func (m *Member) start(ctx context.Context, ahead store.Query) error {
	stopNotifier := make(chan struct{})
	m.wg.Go(func() { m.notifications.Each(stopNotifier, m.runNotification) })

	ctx, waits := failover.Notice(ctx, m.st)
	var s *session
	err := m.openPeers(ctx)
	if err == nil {
		s, err = m.openFirstSession(ctx, ahead)
		if endOverdueWait(ctx, m.st, err) {
			s, err = m.openFirstSession(ctx, ahead)
		}
	}
	if err != nil {
		m.cancel()
		close(stopNotifier)
		m.wg.Wait()
		return err
	}

	m.sessionStarted(s) // done synchronously, so that the member is healthy when Join returns
	if text := store.Warning(m.st); text != "" {
		m.notify(func() { m.reportWarningAtJoin(text) })
	}
	sessionsDone := make(chan struct{})
	m.wg.Go(func() {
		defer close(sessionsDone)
		defer store.OnTrouble(m.st, m.leaseNotEnded)()
		m.runSessions(s)
	})
	m.wg.Go(func() {
		defer close(stopNotifier)
		m.history.run(sessionsDone)
	})
	if check := m.opts.Health; check != nil {
		m.wg.Go(func() { m.watchHealth(m.ctx, "", m.firstHealth.record(m.limited(check)), m.setUnhealthy) })
	}

	// After a failover, the store waits for former leaders to stop, and opening a session can succeed during that wait. The wait ends only
	// if some process observes it; see endOverdueWait.
	if waits().Overdue(m.failoverWait()) {
		_, _ = store.AwaitOverdue(ctx, m.st) // if this fails, a later campaign observes the wait
	}
	return nil
}

// endOverdueWait handles a Join that failed because the store is waiting for former leaders to stop, after a failover or a restore. It
// observes that wait, and reports whether a lease ended meanwhile, in which case a retry may succeed.
//
// Join cannot leave this to its caller. If no members are running, the wait ends only when one open store handle has observed it for a
// whole TTL, and a program may close its store each time Join fails.
func endOverdueWait(ctx context.Context, st store.Store, err error) bool {
	if !errors.Is(err, store.ErrWentBack) && !errors.Is(err, handlestate.ErrFailedOver) {
		return false
	}
	dead, err := store.AwaitOverdue(ctx, st)
	return err == nil && len(dead) > 0
}

// openFirstSession opens the member's first session. With Options.LockFile, it first ends the session of the previous process that used the
// file, if that process is dead. The order of the steps matters:
//
//   - The predecessor's signature stays in the file until the store has answered, so that if Join fails, the next attempt still has the
//     proof.
//   - The member signs the file before it registers, so that no session can hold a seat without its process being named in the file.
func (m *Member) openFirstSession(ctx context.Context, ahead store.Query) (s *session, err error) {
	if err := m.takeLock(ctx); err != nil {
		return nil, err
	}
	if m.lock == nil {
		return m.openSession(ctx, ahead)
	}
	defer func() {
		if err != nil {
			m.lock.Unlock()
		}
	}()
	if err := m.endPredecessor(ctx, m.lock); err != nil {
		return nil, err
	}
	m.signLock()
	return m.openSession(ctx, ahead)
}

// openSession opens a session. An ID is usually free, so the member does not ask first: the commit that registers it reveals an owner. It
// takes at most two TTLs before any wait for that owner, and two after it. A watchdog relies on that limit, because the member shows no
// sign of life in the meantime.
func (m *Member) openSession(ctx context.Context, ahead store.Query) (*session, error) {
	ctx = handlestate.Joining(ctx)
	s, err := m.grantAndRegister(ctx, ahead)
	taken, ok := errors.AsType[duplicateError](err)
	if !ok {
		return s, err
	}
	if err := m.awaitID(ctx, taken.owner); err != nil {
		return nil, err
	}
	return m.grantAndRegister(ctx, ahead)
}

// grantAndRegister gets a lease from the store and registers it as the owner of the member's ID. For the first session, it also
// sets m.moves and m.ahead.
func (m *Member) grantAndRegister(ctx context.Context, ahead store.Query) (*session, error) {
	c := clock.New()
	sent := c.Now()
	lease, read, err := m.grant(ctx, ahead)
	if err != nil {
		return nil, err
	}
	ctx, handle := handlestate.Ask(ctx, keyspace.MemberKey(m.opts.ID))
	reg, sent, err := m.registerRenewing(ctx, lease, c, sent)
	if err != nil {
		failedRegistrations.add(registration{m.instance, keyspace.SessionID(lease.ID)})
		if errors.Is(ctx.Err(), context.Canceled) { // the caller has given up, so don't wait for an unreachable store
			m.absence.Do(m.cleanupCtx, func(ctx context.Context) { m.revoke(ctx, lease.ID) })
		} else {
			m.revoke(m.cleanupCtx, lease.ID)
		}
		return nil, err
	}
	if m.moves == nil {
		m.moves = handlestate.Value[moveMarks](handle)
		if !reg.refused {
			m.ahead = read
		}
	}
	return newSession(m, lease, reg.writer, c, sent), nil
}

// grant gets a lease, and reads ahead in the same round trip. The read is nil if it has failed. It is made even if the caller needs nothing,
// because only a read shows Member.start that the store is waiting for former leaders to stop.
func (m *Member) grant(ctx context.Context, ahead store.Query) (lease store.Lease, read *memberapi.Read, err error) {
	ctx, cancel := context.WithTimeout(ctx, m.opts.joinTimeout())
	defer cancel()
	var limit *time.Timer // nothing renews the lease while we wait for a slow read
	sent := time.Now()
	err = flight.Do(ctx, func(ctx context.Context) (err error) {
		lease, err = m.st.Grant(ctx, m.opts.TTL)
		took := time.Since(sent)
		limit = time.AfterFunc(max(m.opts.round(m.opts.TTL)-took, took/4), cancel)
		return err
	}, func(ctx context.Context) {
		if l, err := m.st.List(ctx, ahead); err == nil {
			read = &memberapi.Read{Query: ahead, Listing: l, Sent: sent}
		}
	})
	limit.Stop()
	return lease, read, err
}

// registerRenewing registers the member, and meanwhile renews the lease whenever half of its time has passed, at most once per heartbeat.
// Without the renewals, a session on a slow store could expire before its first heartbeat is answered. Earlier ones would only delay the
// registration. It returns the time at which the last successful renewal was sent. If no renewal succeeded, it returns the argument sent.
//
// Only one renewal is in flight at a time. If registration fails, that renewal is canceled. Otherwise it is awaited, because the session
// needs the extra time.
func (m *Member) registerRenewing(ctx context.Context, lease store.Lease, c clock.Clock, sent protocol.Instant) (registered, protocol.Instant, error) {
	ctx, cancel := context.WithTimeout(ctx, m.opts.joinTimeout())
	defer cancel()
	registering, answered := context.WithCancel(ctx)
	var renewals sync.WaitGroup
	renewals.Go(func() {
		round, half := m.opts.round(lease.TTL), protocol.Trust(lease.TTL, m.opts.Drift, m.opts.Margin)/2
		last := sent
		wait := func() time.Duration { return max(round-lateness(c.Now(), last), half-lateness(c.Now(), sent)) }
		// After a slow grant, the first renewal is needed however quickly the registration is answered.
		for due := wait() <= 0; due || retry.Sleep(registering, wait()) && registering.Err() == nil; due = false {
			last = c.Now()
			// Ignore errors here. If the failure persists, the first heartbeat reports it.
			if ttl, err := m.st.Renew(ctx, lease.ID); err == nil && ttl >= lease.TTL {
				sent = last
			}
		}
	})
	reg, err := m.register(ctx, lease)
	answered()
	if err != nil {
		cancel()
	}
	renewals.Wait()
	return reg, sent, err
}

// Step 2: the session runs.

// sessionStarted makes s the current session, and lets all waiting candidacies campaign in it.
func (m *Member) sessionStarted(s *session) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.session = s
	m.unstopped.SetSession(m.opts.ID, s.lease.ID)
	m.sessionChanged()
	m.revokeLostLeases()
	for _, c := range m.candidates {
		if c.waiting() {
			s.inbox.Put(m.campaignEvent(c))
		}
	}
	info := s.info()
	m.notify(func() {
		m.opts.Logger.Info("session started", "member", m.opts.ID, "session", info.ID, "ttl", info.TTL)
		if info.TTL > m.opts.TTL {
			m.opts.Logger.Info("the store granted a longer TTL than requested", "asked", m.opts.TTL, "granted", info.TTL)
		}
		if f := m.opts.Trace.SessionStarted; f != nil {
			f(info)
		}
	})
}

// runSessions runs s, and replaces each lost session with a new one, until Close.
func (m *Member) runSessions(s *session) {
	for s != nil {
		done := make(chan struct{})
		m.wg.Go(func() {
			defer close(done)
			s.run()
		})
		select {
		case <-done:
			m.sessionLost(s)
			s = m.openNextSession()
			if s != nil {
				m.sessionStarted(s)
			}
		case <-m.ctx.Done():
			close(s.stop)
			<-done
			m.closeSession(s)
			m.endCandidacies(ErrClosed)
			return
		}
	}
	<-m.ctx.Done()
}

// Step 3: the session is lost.

// sessionLost handles the end of a session, after its terms have ended.
func (m *Member) sessionLost(s *session) {
	m.mu.Lock()
	m.session = nil
	m.unstopped.SetSession(m.opts.ID, store.NoLease)
	switch {
	case errors.Is(s.cause, store.ErrLeaseNotFound): // the lease is already gone, so there is nothing to revoke
	case s.hasUnmanagedTerm():
		m.revokeAfterPeerTimeout(s)
	default:
		m.lostSessions = append(m.lostSessions, s)
	}
	for _, c := range m.candidates {
		endsWithTerm := c.term != nil && !c.managed // Campaign has only one term, whereas Lead campaigns again
		if c.leaving() || endsWithTerm {
			m.finish(c, nil) // its keys are deleted with the lease
		}
	}
	m.revokeLostLeases()
	m.mu.Unlock()
	args := s.withLastError(s.cause, "member", m.opts.ID, "session", s.info().ID, "cause", s.cause)
	if why := warn.Frozen(time.Now().Add(s.trust.Left(s.clock.Now()))); why != "" && !s.beganLate {
		args = append(args, "why", why)
	}
	m.notify(func() {
		m.opts.Logger.Warn("session lost", args...)
		if f := m.opts.Trace.SessionLost; f != nil {
			f(s.info(), s.cause)
		}
	})
}

// hasUnmanagedTerm reports whether the session had a term that was started by Campaign. The member cannot tell when the work of such a term
// stops, so it must not let a successor take over early.
func (s *session) hasUnmanagedTerm() bool {
	for _, l := range s.terms {
		if !l.c.managed {
			return true
		}
	}
	return false
}

// revokeAfterPeerTimeout handles a lost session that had a term from Campaign. We cannot tell when such a term's work stops, so without
// peers the lease is left to expire. With peers, all work must stop within one peer timeout, so the member revokes the lease after that
// time. The member cannot leave this to a deputy, because it may have no deputy.
func (m *Member) revokeAfterPeerTimeout(s *session) {
	if s.holder == nil {
		return
	}
	m.wg.Go(func() {
		if retry.Sleep(m.ctx, m.opts.PeerTimeout) {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.lostSessions = append(m.lostSessions, s)
			m.revokeLostLeases()
		}
	})
}

// revokeLostLeases revokes the leases of lost sessions whose work has stopped. Member.mu is held.
//
// These leases would expire eventually. But after an outage, a store restarts every lease's TTL, and their elections would have no working
// leader for that long.
func (m *Member) revokeLostLeases() {
	if m.closing { // too late to start a request, because Close is shutting the member down
		return
	}
	m.lostSessions = slices.DeleteFunc(m.lostSessions, func(s *session) bool {
		if m.hasWorkIn(s) {
			return false
		}
		s.askDeputyToRevoke()
		if m.session == nil {
			return false // the store is probably unreachable; sessionStarted calls this again
		}
		m.wg.Go(func() { m.revoke(m.cleanupCtx, s.lease.ID) })
		return true
	})
}

// hasWorkIn reports whether the function of any term from session s is still running. Member.mu is held.
func (m *Member) hasWorkIn(s *session) bool {
	for _, c := range m.candidates {
		if c.term != nil && c.term.s == s {
			return true
		}
	}
	return false
}

// askDeputyToRevoke asks the last deputy to end the lease of a lost session whose work has stopped. Member.mu is held.
func (s *session) askDeputyToRevoke() {
	if s.holder == nil || s.resigned {
		return
	}
	s.resigned = true
	m, send := s.m, s.holder.Resignation()
	m.wg.Go(func() {
		m.peers.endpoint.Send(send)
		for i := 1; i < resignations && retry.Sleep(m.ctx, m.opts.PeerTimeout/2); i++ {
			m.peers.endpoint.Send(send)
		}
	})
}

// Step 4: the next session.

// openNextSession opens a new session, retrying for as long as it takes. It returns nil if the member is closed, if it has given up, or if
// another process has taken its ID.
func (m *Member) openNextSession() *session {
	backoff := retry.Backoff{Min: reopenMin, Max: reopenMax, Jitter: retry.Around}
	throttled := retry.Backoff{Min: reopenMax, Max: throttledMax, Jitter: retry.Around}
	for !errors.Is(m.Healthy(), ErrRefused) {
		s, err := m.openSession(m.ctx, store.Query{})
		switch {
		case err == nil:
			return s
		case m.ctx.Err() != nil:
			return nil
		case errors.Is(err, ErrDuplicateMember), errors.Is(err, store.ErrClosed):
			m.endCandidacies(err)
			return nil
		}
		m.trouble("", warn.RequestOpenSession, err)
		delay := backoff.Next()
		if retry.Throttled(err) {
			delay = throttled.Next()
		}
		retryAfter, _ := retry.Busy(err)
		if !retry.Sleep(m.ctx, max(delay, retryAfter)) {
			return nil
		}
	}
	return nil
}

// Step 5: shutdown. Close has already ended the candidacies.

// closeSession ends the member's last session, after its loop has stopped.
func (m *Member) closeSession(s *session) {
	m.sessionOver(s, ErrClosed)
	if m.closeErr != nil { // a function is still running, so nobody may take over until the lease expires
		s.keepLease()
		return
	}
	m.revoke(m.cleanupCtx, s.lease.ID)
}

// keepLease dismisses the deputy of a closed session whose work is still running, so that the deputy does not revoke the lease early.
func (s *session) keepLease() {
	if s.holder != nil {
		s.m.peers.request(context.Background(), s.holder.Dismissal())
	}
}

// revoke ends a lease whose keys are no longer needed. It tries only once, because the lease will expire anyway.
func (m *Member) revoke(ctx context.Context, id store.LeaseID) {
	ctx, cancel := context.WithTimeout(ctx, m.cleanupTimeout())
	defer cancel()
	if err := m.st.Revoke(retry.Final(ctx), id); err != nil {
		if errors.Is(err, context.Canceled) {
			err = fmt.Errorf("%w: no answer", store.ErrUnavailable)
		}
		m.trouble("", warn.RequestRevoke, err)
	}
}

// cleanupTimeout returns the timeout for a member's final requests, after all its terms have been handed over.
func (m *Member) cleanupTimeout() time.Duration { return min(m.opts.TTL, revokeTimeout) }

// endCandidacies ends all current candidacies with err, and makes future ones fail with it. If a function is still running, Lead ends that
// candidacy later.
func (m *Member) endCandidacies(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.err = err
	m.sessionChanged()
	for _, c := range m.candidates {
		if c.term == nil || m.closing {
			m.finish(c, err)
		}
	}
}
