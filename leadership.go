package tenure

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/election/late"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/host/clock"
	"github.com/tenure-go/tenure/internal/storectx/leasetime"
	"github.com/tenure-go/tenure/store"
)

// Token is the fencing token of a term. Every term of an election has a higher token than the terms before
// it, even after resignations, crashes, restarts and compactions. If the store loses data, tokens can fall;
// see docs/guarantees.md.
type Token = store.Revision

// Term is one period during which this process leads an election. It begins once, and ends once, with a cause. Its methods are safe for
// concurrent use.
type Term interface {
	// Context is canceled when the term ends, with Cause as its cause. It carries the values of the context that started the campaign. In a
	// function given to Lead, it also has the deadline of Lead's context, and reports that context's error if it ends the term.
	Context() context.Context
	// Held reports whether this process leads now. Once false, it stays false. The process could be paused between calling Held and acting
	// on the result, so also pass the token to every system that can check one.
	Held() bool
	// Token returns the term's fencing token.
	Token() Token
	// Until returns the time before which no other member can be elected, even if this process freezes or loses its connection to the store
	// now. Renewals move that time forward. After a clean end, the guarantee holds until the member gives the seat up, which Lead does when
	// the function has returned. It depends on the assumptions in docs/guarantees.md, for example that no other client deletes the seat.
	Until() time.Time
	// Cause returns why the term ended, or nil if it has not. The cause is ErrResigned, ErrClosed, the cause of the context given to Lead,
	// an error that matches ErrLost or ErrYielded, or the error from a failed campaign condition (see CampaignOptions.If).
	Cause() error
	// Resign ends the term. In a function given to Lead it returns immediately, and leadership is handed over when the function has
	// returned. Otherwise it waits for the hand-over, or until ctx ends. If ctx ends first, the hand-over continues in the background.
	//
	// If the term has already ended, Resign returns nil. If a term from Campaign ends with an ErrYielded, no successor is elected until you
	// call Resign to signal that the work has stopped.
	Resign(ctx context.Context) error
}

// Leadership is the Term of a Member. It adds methods that use the election's store.
type Leadership struct {
	s        *session
	c        *candidacy
	token    Token
	began    time.Time
	ctx      context.Context
	cancel   context.CancelCauseFunc
	note     *memberapi.Note // lets the function control the term's history entry; if nil, the term is always recorded
	evidence clock.Deadline  // when the store's last confirmation of our leadership expires
	lapsed   atomic.Bool     // set permanently once Held has seen a deadline pass
	ended    atomic.Bool
	released atomic.Bool               // the term's work has stopped
	running  atomic.Pointer[late.Call] // the user's function that runs in this term, if any
	nested   late.Nested
	hangs    late.Signal // see memberapi.EndHungTerm
	// stopped is closed when the function given to Lead has returned, or when the caller of Campaign has resigned.
	stopped  chan struct{}
	stopOnce sync.Once

	recordedEnd atomic.Pointer[termEvent] // the end that was sent to the history; cleared once the work has stopped
	failure     atomic.Pointer[error]     // the function's error, if that ended the term; kept for the history
}

var _ Term = (*Leadership)(nil)

func newLeadership(s *session, c *candidacy, token Token, until protocol.Instant) *Leadership {
	l := &Leadership{s: s, c: c, token: token, began: time.Now(), stopped: make(chan struct{})}
	parent := c.ctx
	if !c.managed { // Campaign's context limits only the wait, not the term
		parent = context.WithoutCancel(parent)
	}
	ctx, note := memberapi.WithNote(parent, func() { s.m.history.began(l) })
	l.note = note
	l.ctx, l.cancel = context.WithCancelCause(leasetime.With(l.nested.Context(ctx), token, l.leaseUntil))
	l.evidence.Set(until)
	return l
}

// Election returns the name of the election.
func (l *Leadership) Election() string { return l.c.election }

// Member returns the ID of the member that holds the term.
func (l *Leadership) Member() string { return l.s.m.opts.ID }

// Context implements Term.
func (l *Leadership) Context() context.Context { return l.ctx }

// Token implements Term.
func (l *Leadership) Token() Token { return l.token }

// Cause implements Term.
func (l *Leadership) Cause() error { return context.Cause(l.ctx) }

// Held implements Term. It reads the clock, sends no request and allocates nothing.
func (l *Leadership) Held() bool {
	if l.ended.Load() || l.ctx.Err() != nil { // canceling Lead's context cancels l.ctx before l.ended is set
		return false
	}
	now := l.s.clock.Now()
	if l.s.alive(now) && l.evidence.Ahead(now) && !l.lapsed.Load() {
		return true
	}
	l.lapse()
	return false
}

// lapse permanently marks the term's deadline as missed, so that a reply still in flight cannot revive the term.
func (l *Leadership) lapse() {
	if l.lapsed.CompareAndSwap(false, true) {
		l.s.inbox.Put(protocol.Lapsed{Election: l.c.election, Token: l.token})
	}
}

// Until implements Term.
func (l *Leadership) Until() time.Time {
	t := time.Now()
	now := l.s.clock.Instant(t)
	return t.Add(l.s.capToShortDeadline(now, min(l.s.trust.Left(now), l.evidence.Left(now))))
}

// leaseUntil is like Until, but ignores the shorter deadline that applies with peers. It is the deadline for requests to the store, which
// need no stricter limit because the store fences them itself.
func (l *Leadership) leaseUntil() time.Time {
	t := time.Now()
	now := l.s.clock.Instant(t)
	return t.Add(min(l.s.trust.Left(now), l.evidence.Left(now)))
}

// end makes Held return false, and then cancels the context. Only the first cause counts.
func (l *Leadership) end(cause error) {
	l.ended.Store(true)
	l.cancel(cause)
}

// resign ends the term immediately, and informs the protocol. No successor is elected until l.drained is called.
//
// The Resign event must be queued before the context is canceled. Otherwise the function could return so quickly that its Stopped event
// would reach the protocol first.
func (l *Leadership) resign(cause error) { l.resignTo(cause, protocol.Nominee{}) }

func (l *Leadership) resignTo(cause error, to protocol.Nominee) {
	l.ended.Store(true)
	l.s.inbox.Put(protocol.Resign{Election: l.c.election, Token: l.token, Cause: cause, To: to})
	l.cancel(cause)
}

// drained tells the protocol that the work has stopped, so that leadership can be handed over.
func (l *Leadership) drained() {
	if !l.released.Swap(true) { // a deferred Resign may come long after the work has stopped
		l.s.m.history.stopped(l)
	}
	l.markStopped()
	l.s.inbox.Put(protocol.Stopped{Election: l.c.election, Token: l.token})
}

func (l *Leadership) markStopped() {
	l.running.Store(nil)
	l.stopOnce.Do(func() { close(l.stopped) })
}

// Resign implements Term.
func (l *Leadership) Resign(ctx context.Context) error {
	if err := l.leave(ctx, ErrResigned, protocol.Nominee{}); err != nil {
		return l.fail("resign", err)
	}
	return nil
}

func (l *Leadership) leave(ctx context.Context, cause error, to protocol.Nominee) error {
	l.resignTo(cause, to)
	if l.c.managed {
		return nil
	}
	l.drained()
	select {
	case <-l.c.done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// TransferTo is like Resign, but names the successor. The successor must be a candidate in this election, in the state "waiting" or "aside"
// (see [Candidate]). The term ends with [ErrTransferred], and the seat goes to the named member when the function has returned. If that
// member has left by then, the seat goes to the first candidate in the queue. In a function given to Lead, TransferTo returns immediately,
// and this member stays a candidate. Otherwise it waits for the outcome. A transfer to this member itself does nothing.
//
// Errors: [ErrNotCandidate] and [ErrPaused], after which the term continues; [ErrWentElsewhere]; the term's Cause if it has already ended;
// and errors from the store or ctx.
func (l *Leadership) TransferTo(ctx context.Context, member string) error {
	if err := l.transferTo(ctx, member); err != nil {
		return l.fail("transfer", err)
	}
	return nil
}

func (l *Leadership) transferTo(ctx context.Context, member string) error {
	switch {
	case !l.Held():
		return l.lossCause()
	case member == l.Member():
		return nil
	}
	view := NewView(l.s.m.st, l.c.election)
	look, err := view.lookFor(ctx, member)
	if err != nil {
		return err
	}
	_, to, err := look.nominee(member)
	if err != nil {
		return err
	}
	if err := l.leave(ctx, fmt.Errorf("%w to %s", ErrTransferred, member), to); err != nil || l.c.managed {
		return err
	}
	_, err = view.transferred(ctx, l.token, member)
	return err
}

// Verify asks the store whether the term is current. It returns nil if the term was current at some moment during the call. An error that
// matches [ErrLost] or the term's Cause means that it is not. Any other error comes from the store.
//
// Some stores show a write before it is replicated (store.Capabilities.VisibleEarly). While such a store fails over, the old primary may
// still answer, so a nil result proves no more than Held does. Only a successful Commit that writes a key proves that the term is current.
func (l *Leadership) Verify(ctx context.Context) error {
	if !l.Held() {
		return l.fail("verify", l.lossCause())
	}
	ctx, cancel := context.WithDeadline(ctx, l.leaseUntil())
	defer cancel()
	sent := l.s.clock.Now()
	seat := keyspace.SeatKey(l.c.election)
	listing, err := l.s.m.st.List(ctx, store.Keys(seat))
	if err != nil {
		return l.fail("verify", err)
	}
	entry := listing.Entry(seat)
	if err := l.proved(sent, listing.Revision, isAt(entry, l.token), entry); err != nil {
		return l.fail("verify", err)
	}
	return nil
}

// proved tells the protocol what a reply from the store showed about the leader record. If the record no longer belongs to this term,
// proved ends the term and returns the cause.
func (l *Leadership) proved(sent protocol.Instant, rev store.Revision, current bool, seat *store.Entry) error {
	l.s.inbox.Put(protocol.Proof{Election: l.c.election, Token: l.token, Sent: sent, Revision: rev, Current: current, Seat: seat})
	if !current {
		cause := protocol.LossOf(seat, l.token)
		l.end(cause)
		return cause
	}
	return nil
}

// lossCause returns why the term is not held. If a deadline has passed but the session has not ended the term yet, it returns ErrLost.
func (l *Leadership) lossCause() error {
	if l.ended.Load() {
		<-l.ctx.Done() // wait for the imminent cancellation, whose cause may be a clean one
	}
	if cause := l.Cause(); cause != nil {
		return cause
	}
	return ErrLost
}

func (l *Leadership) fail(op string, err error) error {
	return &Error{Op: op, Election: l.c.election, Err: err}
}

func isAt(e *store.Entry, token Token) bool { return e != nil && e.Modified == token }

// Leading returns the term in which this member leads an election now. A handler can use it to
// check whether it may work. It returns false if the member does not lead.
func (m *Member) Leading(election string) (*Leadership, bool) {
	m.mu.Lock()
	c := m.candidates[election]
	var l *Leadership
	if c != nil {
		l = c.term
	}
	m.mu.Unlock()
	if l == nil || !l.Held() {
		return nil, false
	}
	return l, true
}
