package tenure

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/inbox"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/concurrency/workers"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/pace"
	"github.com/tenure-go/tenure/internal/election/peer"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/election/writeorder"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/host/clock"
	"github.com/tenure-go/tenure/store"
)

// seatWatchers is how many candidates at the front of the queue watch the leader record. One would normally be enough. The others cover the
// case where the leader and the first candidate crash together.
const seatWatchers = 3

// session drives one protocol.Session, which is a state machine that does no I/O. It owns the goroutine that feeds events to the state
// machine, and performs the resulting watches and store requests.
type session struct {
	m          *Member
	lease      store.Lease
	writer     *writeorder.Writer
	clock      clock.Clock
	core       *protocol.Session
	inbox      *inbox.Inbox[protocol.Event]
	trust      clock.Deadline // the last renewal guarantees the lease until this deadline
	beganLate  bool           // joining was so slow that s.trust had already expired at the start
	joinTook   time.Duration  // from the grant or renewal that s.trust first counted from, until the session began
	successors successors

	holder    *peer.Holder // nil if the member has no peers; only s.run calls its Step
	peerInbox *inbox.Inbox[peer.Event]
	short     clock.Deadline // the shorter deadline that applies with peers; see PeerInfo.Until
	hasDeputy atomic.Bool
	resigned  bool // the deputy was asked to revoke the lease; protected by Member.mu

	// Only the goroutine that executes s.run uses these fields.
	deputy  string
	lastErr error // why the last heartbeat failed; nil if it succeeded
	terms   map[string]*Leadership
	rounds  map[uint64]roundStart         // heartbeats in flight, by ID
	due     protocol.Instant              // when the next heartbeat is due
	seats   []string                      // watched prefixes of leader records; see watchSeats
	watches map[string]context.CancelFunc // cancels each watch, by prefix

	ctx    context.Context // parent of all requests and watches
	cancel context.CancelFunc
	stop   chan struct{} // closed to stop s.run without waiting for protocol.Over
	wg     sync.WaitGroup
	cause  error // why the session ended; valid once s.run has returned

	commits *workers.Pool[protocol.Commit]
	looks   *workers.Pool[queuedLook]

	commitLimit, readLimit retry.Limit
	renewals, proofs       pace.Step // a heartbeat's renewal and its read
	untraced               bool      // s.trust was extended, but Trace.Round has not reported that yet

	// Protected by Member.mu.
	handle *Session // what Member.Session returns, or nil until it is first called
	over   bool
}

// roundStart is when a heartbeat began, and how late that was.
type roundStart struct {
	at   time.Time
	late time.Duration
}

// newSession creates the session for a newly granted lease. sent is the time just before the request that granted or last renewed it.
func newSession(m *Member, lease store.Lease, writer *writeorder.Writer, c clock.Clock, sent protocol.Instant) *session {
	s := &session{
		m:          m,
		lease:      lease,
		writer:     writer,
		clock:      c,
		inbox:      inbox.New[protocol.Event](),
		terms:      map[string]*Leadership{},
		rounds:     map[uint64]roundStart{},
		watches:    map[string]context.CancelFunc{},
		stop:       make(chan struct{}),
		renewals:   pace.Step{Interval: m.opts.round(lease.TTL)},
		proofs:     pace.Step{Interval: m.opts.round(lease.TTL)},
		successors: successors{leases: map[store.LeaseID]*successor{}},

		peerInbox: inbox.New[peer.Event](),
	}
	s.commits = &workers.Pool[protocol.Commit]{Limit: maxCommits, Batch: 1, Work: s.commit}
	s.looks = &workers.Pool[queuedLook]{Limit: maxReads, Batch: maxLooksPerRead, Work: s.look}
	s.ctx, s.cancel = context.WithCancel(failover.Observe(failover.OnRestore(context.Background(), m.orderRestored), s.sawWait))
	// The grant is as good as a renewal, and an immediate heartbeat would delay the first campaign on a store with one connection. But a
	// deputy's appointment and the repair of a forgotten move both wait for a heartbeat.
	marks, firstRound := m.moves.all(), m.opts.round(lease.TTL)
	if m.peers != nil || len(marks) > 0 {
		firstRound = 0
	}
	s.joinTook = lateness(c.Now(), sent)
	s.due = c.Now().Add(max(firstRound-s.joinTook, 0))
	s.core = protocol.NewSession(protocol.Config{
		Member:   m.opts.ID,
		Endpoint: m.opts.Endpoint,
		Session:  keyspace.SessionID(lease.ID),
		Lease:    lease.ID,
		TTL:      lease.TTL,
		Granted:  sent,
		Drift:    m.opts.Drift,
		Margin:   m.opts.Margin,
		Round:    m.opts.round(lease.TTL),
		Grace:    graceOf(lease.TTL),
		Near:     seatWatchers,
		Watches:  seatWatches(m.st.Capabilities()),
		Longest:  MaxTTL,

		FirstRound:   firstRound,
		VisibleEarly: m.st.Capabilities().VisibleEarly,
	})
	s.trust.Set(s.core.Deadline())
	s.beganLate = s.trust.Left(c.Now()) <= 0
	s.startHolder()
	for election, mark := range marks {
		s.inbox.Put(protocol.Moved{Election: election, Mark: mark})
	}
	return s
}

func (s *session) info() SessionInfo {
	return SessionInfo{ID: keyspace.SessionID(s.lease.ID), TTL: s.lease.TTL, Heartbeat: s.m.opts.round(s.lease.TTL), Lease: s.lease.ID}
}

// run drives the protocol until the session ends or s.stop is closed. It returns once every request and watch has finished.
func (s *session) run() {
	if now := s.clock.Now(); now.Before(s.due) { // a trace must not have to wait for a heartbeat to learn the deadline
		s.m.roundDone(RoundInfo{Took: s.joinTook, Until: time.Now().Add(s.trust.Left(now))})
	}
	s.loop()
	if p := s.m.peers; p != nil {
		p.holder.Store(nil)
	}
	for _, l := range s.terms {
		l.removeLocal()
	}
	s.commits.Drop()
	s.looks.Drop()
	s.cancel()
	s.writer.Close()
	s.wg.Wait()
}

func (s *session) loop() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	// Even a session without elections needs a watch, through which its store learns of new leases to time. But the watch's requests would
	// delay a first campaign, which needs as many round trips as joining did.
	firstWatch := time.After(s.joinTook)
	for {
		select {
		case <-firstWatch:
			if s.seats == nil {
				s.watchSeats(protocol.WatchSeats{})
			}
		case <-s.stop:
			return
		case <-s.inbox.Ready():
		case <-s.peerInbox.Ready():
		case <-timer.C:
			s.inbox.Put(protocol.Tick{})
		}
		for _, ev := range s.withHolder(s.inbox.TakeAll()) {
			for _, action := range s.core.Step(s.clock.Now(), ev) {
				if over, ok := action.(protocol.Over); ok {
					s.cause = over.Cause
					s.traceLastRound()
					s.m.sessionOver(s, over.Cause)
					return
				}
				s.do(action)
			}
		}
		now := s.clock.Now()
		next := s.core.Next(now)
		if s.holder != nil {
			next = min(next, s.holder.Next(now))
		}
		timer.Reset(next)
	}
}

// do carries out one action that the protocol has requested. It never blocks.
func (s *session) do(action protocol.Action) {
	switch a := action.(type) {
	case protocol.Round:
		s.roundBegan(a.ID)
		s.wg.Go(s.newHeartbeat(a).send)
	case protocol.Commit:
		s.commits.Put(a, s.wg.Go)
	case protocol.Look:
		l := s.terms[a.Election]
		s.looks.Put(queuedLook{Look: a, final: l != nil && l.ended.Load()}, s.wg.Go)
	case protocol.Fetch:
		s.wg.Go(func() { s.fetch(a) })
	case protocol.WatchSeats:
		s.watchSeats(a)
	case protocol.WatchOrders:
		s.watchOrders(a)
	case protocol.WatchLine:
		s.watchLine(a)
	case protocol.Remember:
		s.m.moves.put(a.Election, a.Mark)
	case protocol.MarkRestored:
		s.m.markRestored(a.Election)
	case protocol.Trusted:
		s.trust.Set(a.Until)
		s.untraced = true
	case protocol.RoundDone:
		s.lastErr = a.Err
		s.roundDone(a)
	case protocol.Begin:
		s.begin(a)
	case protocol.Extend:
		if l := s.terms[a.Election]; l != nil {
			l.evidence.Set(a.Until)
		}
	case protocol.Warn:
		if l := s.terms[a.Election]; l != nil {
			s.m.warnOfExpiry(l, a.Left)
		}
	case protocol.End:
		s.end(a)
	case protocol.Deposed:
		if l := s.terms[a.Election]; l != nil {
			s.m.history.deposed(l, a.Cause)
		}
	case protocol.Done:
		delete(s.terms, a.Election)
		s.m.candidacyDone(a.Election, a.Err)
	case protocol.Trouble:
		if !pace.IsRoutine(a.Err) {
			s.m.trouble(a.Election, string(a.Move), a.Err)
		}
	}
}

func (s *session) begin(a protocol.Begin) {
	c := s.m.candidacy(a.Election)
	if c == nil { // the candidacy was withdrawn, so hand leadership over
		s.inbox.Put(protocol.Resign{Election: a.Election, Token: a.Token, Cause: ErrResigned})
		s.inbox.Put(protocol.Stopped{Election: a.Election, Token: a.Token})
		return
	}
	l := newLeadership(s, c, a.Token, a.Until)
	s.terms[a.Election] = l
	l.addLocal()
	if a.Named {
		s.m.forgetFlaps(a.Election)
	}
	s.m.elected(c, l)
}

func (s *session) end(a protocol.End) {
	l := s.terms[a.Election]
	if l == nil {
		return
	}
	l.end(a.Cause)
	l.removeLocal()
	s.m.termEnded(l)
	switch {
	case l.c.managed: // Lead reports when its work has stopped
	case l.c.opts.ExitIfLate: // the caller's Resign reports that the work has stopped, or the process exits
	case errors.Is(l.Cause(), ErrYielded): // hand over only after the caller's Resign, and warn if that is late
		s.wg.Go(l.lateWork(l.stopped, s.ctx.Done()).Await)
	default:
		l.drained()
	}
}

// roundBegan records the start of a heartbeat. Nothing in the session loop takes long, so a late heartbeat means that the whole process or
// its host was paused.
func (s *session) roundBegan(id uint64) {
	t := time.Now()
	now := s.clock.Instant(t)
	s.rounds[id] = roundStart{t, lateness(now, s.due)}
	s.due = now.Add(s.m.opts.round(s.lease.TTL))
}

func (s *session) roundDone(a protocol.RoundDone) {
	r := s.rounds[a.ID]
	delete(s.rounds, a.ID)
	switch {
	case a.Err == nil:
		s.checkSuccessors()
	case !pace.IsRoutine(a.Err):
	case s.untraced: // a short wait is no failure, and the trace must see the new deadline
		a.Err = nil
	default:
		return
	}
	s.untraced = false
	now := time.Now()
	s.m.roundDone(RoundInfo{
		Took:  now.Sub(r.at),
		Late:  r.late,
		Until: now.Add(s.trust.Left(s.clock.Instant(now))),
		Err:   a.Err,
	})
}

// withLastError adds the last heartbeat's error to the attributes of a log line, if the cause is that the store did not confirm a session
// or a term in time. It must not be called concurrently with s.run.
func (s *session) withLastError(cause error, args ...any) []any {
	if s.lastErr != nil && warn.Expired(cause) {
		return append(args, "last_error", s.lastErr)
	}
	return args
}

// traceLastRound runs when the session ends. If a heartbeat in flight has already extended the deadline, it reports the oldest such
// heartbeat as failed, so that Trace.Round still sees the final deadline.
func (s *session) traceLastRound() {
	if ids := slices.Sorted(maps.Keys(s.rounds)); s.untraced && len(ids) > 0 {
		s.roundDone(protocol.RoundDone{ID: ids[0], Err: s.cause})
	}
}

// lateness returns how long ago the due time passed, by the monotonic clock or the wall clock, whichever shows more. The result is never
// negative.
func lateness(now, due protocol.Instant) time.Duration {
	return time.Duration(max(now.Mono-due.Mono, now.Wall-due.Wall, 0))
}

// sawWait tells the protocol that the store is waiting for former leaders to stop after a failover. With peers, the event goes to the
// peer.Holder first, which forwards it once that is safe (rule F9 in internal/election/failover).
func (s *session) sawWait(w failover.Wait) {
	switch {
	case w.Timer == store.NoLease:
	case s.holder != nil:
		s.tellHolder(peer.FailedOver{Timer: w.Timer})
	default:
		s.inbox.Put(protocol.FailedOver{Timer: w.Timer})
	}
}
