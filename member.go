package tenure

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/absence"
	"github.com/tenure-go/tenure/internal/errclass"
	"github.com/tenure-go/tenure/internal/failover"
	"github.com/tenure-go/tenure/internal/handlestate"
	"github.com/tenure-go/tenure/internal/inbox"
	"github.com/tenure-go/tenure/internal/lostorder"
	"github.com/tenure-go/tenure/internal/process"
	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/internal/refusal"
	"github.com/tenure-go/tenure/internal/requestcode"
	"github.com/tenure-go/tenure/internal/retry"
	"github.com/tenure-go/tenure/internal/warn"
	"github.com/tenure-go/tenure/store"
)

const (
	revokeTimeout = 5 * time.Second
	reopenMin     = 50 * time.Millisecond // between attempts to remake a session
	reopenMax     = time.Second           // jitter adds up to half of this
)

// Member is a process that may lead: it has an identity and a session. It renews the session,
// and makes a new one when it is lost. All elections of a member share the session, its
// renewals and its few watches. All methods may be called from many goroutines.
type Member struct {
	st       store.Store
	opts     Options
	instance string
	notes    *inbox.Inbox[func()]
	failures *warn.Failures
	absence  *absence.Detector
	history  *historian    // nil: Options.History is not set
	moves    *moveMarks    // set before the first session
	lock     *process.Lock // nil: Options.LockFile is not set, or cannot be used
	peers    *peers        // nil: Options.PeerListen is not set, or the store rules peers out

	unchecked map[string]lostorder.Order // of ended sessions, by key; the one session that runs owns it

	mu         sync.Mutex
	session    *session      // nil while it is being remade
	former     []*session    // ended, but their leases may still be alive and hold seats
	changed    chan struct{} // closed and replaced with each change of session
	candidates map[string]*candidacy
	flaps      map[string]*flaps // by election
	unhealthy  error             // why the member must not lead any election; nil: it may
	closing    bool
	err        error // why the member can have no more sessions

	ctx       context.Context // until Close has drained every candidacy
	cancel    context.CancelFunc
	serving   context.Context // while the member is the deputy of others
	retire    context.CancelFunc
	parting   context.Context // of the last requests: until Close finds that the store is away
	part      context.CancelFunc
	abandoned chan struct{} // closed when Close stops waiting for functions that overran
	live      sync.WaitGroup
	closed    chan struct{} // Close has ended
	closeErr  error
}

// Join makes this process a member over st, and returns when the member has a session. The
// caller closes st, after the member. If an earlier start with the same ID still has a session,
// most often because its process has just crashed, Join waits until that session has ended: for
// its TTL and a little more. It ends the session at once if that process is certainly dead: see
// [Options.OutlivesProcess] and [Options.LockFile]. After a failover or a restore without running
// members, Join can also take a TTL.
//
// Errors: [ErrInvalid] for options; [ErrDuplicateMember] if the other process is alive;
// [store.ErrUnsupported] if the store lacks a capability that elections need; [ErrCorrupt];
// [ErrRefused]; and those of the store and of ctx. [ErrDuplicateMember] can be wrong if the store
// has prolonged the old session, as etcd does when it elects a leader. Then try again.
func Join(ctx context.Context, st store.Store, opts Options) (*Member, error) {
	m, err := join(ctx, st, opts)
	if opts.RefusalLimit > 0 && errclass.Of(err).NeedsPerson && !errors.Is(err, ErrInvalid) {
		return nil, &Error{Op: "join", Err: &refusal.Error{Cause: err}}
	}
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil { // of a request, not of ctx
		err = fmt.Errorf("%w: no answer in time: %w", store.ErrUnavailable, err)
	}
	if err != nil {
		return nil, &Error{Op: "join", Err: err}
	}
	return m, nil
}

func join(ctx context.Context, st store.Store, opts Options) (*Member, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if st == nil {
		return nil, invalid("nil store; open one first")
	}
	if err := checkStore(st); err != nil {
		return nil, err
	}
	opts, err := opts.withDefaults(st.Capabilities())
	if err != nil {
		return nil, err
	}
	m := &Member{
		st:         st,
		opts:       opts,
		instance:   nonce(),
		failures:   warn.NewFailures(opts.Logger, opts.TTL),
		notes:      inbox.New[func()](),
		unchecked:  map[string]lostorder.Order{},
		candidates: map[string]*candidacy{},
		flaps:      map[string]*flaps{},
		changed:    make(chan struct{}),
		abandoned:  make(chan struct{}),
		closed:     make(chan struct{}),
	}
	if opts.RefusalLimit > 0 {
		m.opts.Trace = MultiTrace(m.refusalTrace(), opts.Trace)
	}
	m.opts.Trace = MultiTrace(m.outageTrace(), m.waitTrace(), m.opts.Trace)
	if opts.History {
		m.history = newHistorian(m)
	}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.serving, m.retire = context.WithCancel(m.ctx)
	m.parting, m.part = context.WithCancel(context.Background())
	m.absence = absence.New(m.probe)
	ended := make(chan struct{})
	m.live.Go(func() { m.notes.Each(ended, m.notify) })
	var s *session
	ctx, waits := failover.Notice(ctx, st)
	if err = m.openPeers(ctx); err == nil {
		if s, err = m.firstSession(ctx); endOverdueWait(ctx, st, err) {
			s, err = m.firstSession(ctx)
		}
	}
	if err != nil {
		m.cancel()
		close(ended)
		m.live.Wait()
		return nil, err
	}
	m.began(s) // before Join returns: the member is healthy from then on
	if text := store.Warning(st); text != "" {
		m.note(func() { m.opts.Logger.Warn("the store needs attention", "member", m.opts.ID, "warning", text) })
	}
	over := make(chan struct{})
	m.live.Go(func() {
		defer close(over)
		defer store.OnTrouble(st, m.leaseNotEnded)()
		m.run(s)
	})
	m.live.Go(func() {
		defer close(ended)
		m.history.run(over)
	})
	if check := m.opts.Health; check != nil {
		m.live.Go(func() { m.watchHealth(m.ctx, "", check, m.setUnhealthy) })
	}
	if waits().Overdue(m.ownWait()) { // see endOverdueWait; a session can begin during the wait
		_, _ = store.AwaitOverdue(ctx, st) // after a failure, a campaign observes the timer
	}
	return m, nil
}

// endOverdueWait reports whether it has ended a lease, if err is the wait after a failover or a restore. Without running members, that
// wait ends only if one handle observes it for a TTL, and a program may close its store each time that Join fails.
func endOverdueWait(ctx context.Context, st store.Store, err error) bool {
	if !errors.Is(err, store.ErrWentBack) && !errors.Is(err, handlestate.ErrFailedOver) {
		return false
	}
	dead, err := store.AwaitOverdue(ctx, st)
	return err == nil && len(dead) > 0
}

// ID returns the member's ID.
func (m *Member) ID() string { return m.opts.ID }

// Healthy returns nil while the member's session is alive. It is for health probes, and reads
// local state only. Errors: [ErrClosed], [ErrDuplicateMember], [ErrRefused], and [ErrSessionExpired]
// until a lost session is replaced. Over PostgreSQL the error is a [store.ErrUnavailable] while the
// member waits for a seat that a dead leader's transaction has locked, and may not end that
// transaction.
func (m *Member) Healthy() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case m.closing:
		return ErrClosed
	case m.err != nil:
		return m.err
	case m.session == nil || !m.session.alive(m.session.clock.Now()):
		return ErrSessionExpired
	}
	return m.blocked()
}

// setUnhealthy records why the member must not lead any election; nil: it may.
func (m *Member) setUnhealthy(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	news := (m.unhealthy == nil) != (err == nil)
	m.unhealthy = err
	for _, c := range m.candidates {
		if news && !c.dismissed {
			m.amendCampaign(c)
		}
	}
}

// warn reports that a term may end soon.
func (m *Member) warn(l *Leadership, left time.Duration) {
	info := l.info()
	m.note(func() {
		m.opts.Logger.Warn("the term may end soon", "election", info.Election, "member", info.Member, "token", info.Token, "left", left)
		if f := m.opts.Trace.Warning; f != nil {
			f(info, left)
		}
	})
}

// run keeps the member in a session until Close.
func (m *Member) run(s *session) {
	for s != nil {
		done := make(chan struct{})
		m.live.Go(func() {
			defer close(done)
			s.run()
		})
		select {
		case <-done:
			m.lost(s)
			if s = m.reopen(); s != nil {
				m.began(s)
			}
		case <-m.ctx.Done():
			close(s.stop)
			<-done
			m.sessionOver(s, ErrClosed)
			// If a function is still running, do not revoke: let the lease expire.
			if m.closeErr == nil {
				m.revoke(m.parting, s.lease.ID)
			} else {
				s.keepLease()
			}
			m.end(ErrClosed)
			return
		}
	}
	<-m.ctx.Done()
}

// end ends every present and later candidacy with err. If a function still runs, Lead ends its
// candidacy later.
func (m *Member) end(err error) {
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

// began makes s the session of all candidacies.
func (m *Member) began(s *session) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.session = s
	m.sessionChanged()
	m.clearUp()
	for _, c := range m.candidates {
		if c.waiting() {
			s.inbox.Put(m.campaignEvent(c))
		}
	}
	info := s.info()
	m.note(func() {
		m.opts.Logger.Info("session started", "member", m.opts.ID, "session", info.ID, "ttl", info.TTL)
		if info.TTL > m.opts.TTL {
			m.opts.Logger.Info("the store granted a longer TTL than asked for", "asked", m.opts.TTL, "granted", info.TTL)
		}
		if f := m.opts.Trace.SessionStarted; f != nil {
			f(info)
		}
	})
}

// lost handles the end of a session, after its terms have ended.
func (m *Member) lost(s *session) {
	m.mu.Lock()
	m.session = nil
	switch {
	case errors.Is(s.cause, store.ErrLeaseNotFound):
	case s.leftAtWork():
		m.revokeLate(s)
	default:
		m.former = append(m.former, s)
	}
	for _, c := range m.candidates {
		if c.leaving() || (c.term != nil && !c.attended) {
			m.finish(c, nil) // its keys go with the lease
		}
	}
	m.clearUp()
	m.mu.Unlock()
	m.note(func() {
		m.opts.Logger.Warn("session lost", "member", m.opts.ID, "session", s.info().ID, "cause", s.cause)
		if f := m.opts.Trace.SessionLost; f != nil {
			f(s.info(), s.cause)
		}
	})
}

// leftAtWork reports whether a session had a term of Campaign. The member does not know when
// the work of such a term ends, so the seat must end with the lease.
func (s *session) leftAtWork() bool {
	for _, l := range s.terms {
		if !l.c.attended {
			return true
		}
	}
	return false
}

// clearUp revokes the leases of former sessions when no function depends on them any more.
// After an outage a store gives every lease its whole TTL again. Until then, the seats on these
// leases would stay taken without a leader. Member.mu is held.
func (m *Member) clearUp() {
	if m.closing { // it would come too late
		return
	}
	m.former = slices.DeleteFunc(m.former, func(s *session) bool {
		for _, c := range m.candidates {
			if c.term != nil && c.term.s == s {
				return false // its function still runs
			}
		}
		s.resign()
		if m.session == nil {
			return false // the request would fail
		}
		m.live.Go(func() { m.revoke(m.parting, s.lease.ID) })
		return true
	})
}

// reopen makes a new session, however long that takes. It returns nil if the member is closed,
// if it has given up, or if another process has its ID by now.
func (m *Member) reopen() *session {
	pauses := retry.Backoff{Min: reopenMin, Max: reopenMax, Jitter: retry.Around}
	for !errors.Is(m.Healthy(), ErrRefused) {
		s, err := m.openSession(m.ctx)
		switch {
		case err == nil:
			return s
		case m.ctx.Err() != nil:
			return nil
		case errors.Is(err, ErrDuplicateMember), errors.Is(err, store.ErrClosed):
			m.end(err)
			return nil
		}
		m.trouble("", requestcode.OpenSession, err)
		if !retry.Sleep(m.ctx, pauses.Next()) {
			return nil
		}
	}
	return nil
}

// Close ends the member, in this order: terms end with [ErrClosed]; the functions given to Lead
// return, within their drain times; each seat is handed over; the session is revoked. Close
// returns when nothing of the member runs any more. If a function overruns its drain time,
// Close stops waiting and returns [ErrDrainTimeout]. The seat of that function then ends with the
// lease, after the TTL. The deputy of a silent member first ends that member's lease, within two
// peer timeouts.
//
// If the store is away, Close returns within 2 s, and the member's keys end with its lease. It waits
// longer only for a function, and for the hand-over of a seat that no deputy would free.
//
// Do not call Close from a function given to Lead, or from a Trace. A second call waits for the
// first and returns the same.
func (m *Member) Close() error {
	m.mu.Lock()
	first := !m.closing
	if m.closing = true; first {
		m.sessionChanged()
	}
	m.mu.Unlock()
	if first {
		m.closeErr = m.drain()
		m.cancel()
		m.absence.Do(context.Background(), func(ctx context.Context) {
			defer context.AfterFunc(ctx, m.part)()
			m.live.Wait()
		})
		m.releaseLock()
		close(m.closed)
	}
	<-m.closed
	return m.closeErr
}

// drain ends every candidacy, and waits until they have ended.
func (m *Member) drain() error {
	open, seated := m.dismissAll()
	patience := absence.Patience // to withdraw, which revoking the lease does, too
	if seated {
		patience = 0
		for _, c := range open {
			patience = max(patience, c.drain+m.opts.joinTimeout()) // to stop and to hand over
		}
	} else {
		m.retire() // first, because the process may be killed soon
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for i, c := range open {
		if !m.absence.Wait(ctx, c.done, func() bool { return m.mayLeave(open[i:]...) }) {
			break
		}
	}
	if !m.working(open) {
		return nil // at worst the store is slow; revoking the lease ends all seats at once
	}
	close(m.abandoned)
	return &Error{Op: "close", Err: ErrDrainTimeout}
}

// working reports whether the function of one of these candidacies still runs.
func (m *Member) working(open []*candidacy) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.ContainsFunc(open, func(c *candidacy) bool { return c.atWork() && !c.finished })
}

// note queues f for the member's notifier. It calls the queued functions in order, on a
// goroutine of its own, so they delay nothing else.
func (m *Member) note(f func()) { m.notes.Put(f) }

// logWarning queues a warning for the Logger.
func (m *Member) logWarning(message string, args ...any) {
	m.note(func() { m.opts.Logger.Warn(message, append(args, "member", m.opts.ID)...) })
}

// notify calls a queued function.
func (m *Member) notify(f func()) {
	if err := guarded(f); err != nil {
		m.panicked(err)
	}
}

// panicked reports a panic of a Trace callback or of the log handler. It reports to both,
// because the other one may still work.
func (m *Member) panicked(err error) {
	_ = guarded(func() { m.opts.Logger.Error("a callback panicked", "member", m.opts.ID, "error", err) })
	if f := m.opts.Trace.Trouble; f != nil {
		_ = guarded(func() { f("", requestcode.Callback, err) })
	}
}

func (m *Member) trouble(election, request string, err error) {
	if errors.Is(err, store.ErrLeaseNotFound) {
		return // a result, not a failure; SessionLost reports the end of this member's lease
	}
	m.note(func() {
		if failover.DelayOf(err) == nil { // waitTrace logs a wait once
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
	m.noteBlocked(err)
	m.note(func() { m.opts.Logger.Warn("a dead lease could not be ended", "member", m.opts.ID, "error", err) })
	m.trouble("", requestcode.EndDeadLease, err)
}

func (m *Member) roundDone(info RoundInfo) {
	if info.Err == nil {
		m.absence.Answered(info.Took)
	}
	if f := m.opts.Trace.Round; f != nil {
		m.note(func() { f(info) })
	}
}

func (m *Member) duplicateWait(owner protocol.Member, atMost time.Duration) {
	m.note(func() {
		m.opts.Logger.Warn("the member id has another owner; waiting for its session to end",
			"member", owner.ID, "endpoint", owner.Endpoint, "at_most", atMost)
		if f := m.opts.Trace.DuplicateWait; f != nil {
			f(owner.ID, owner.Endpoint, atMost)
		}
	})
}
