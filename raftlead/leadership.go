package raftlead

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/late"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/host/clock"
)

// Leadership is one term during which this server leads. It implements tenure.Term.
type Leadership struct {
	e      *Elector
	at     Transition      // the transition that began the term
	gone   <-chan struct{} // closed at the next transition
	token  tenure.Token
	ctx    context.Context
	cancel context.CancelCauseFunc
	over   func() // called once another campaign may begin; a no-op under Lead
	led    bool   // the term was started by Lead, which hands over once work returns

	nested  late.Nested
	ended   atomic.Bool
	settled chan struct{}  // closed once the term has ended and the fields "lost" and "to" are set
	lost    bool           // the term was lost, not given up
	to      *raft.ServerID // the requested successor, or nil for any server
	from    *node          // where handOver starts reading; cleared so that later nodes can be freed

	began    protocol.Instant
	alone    atomic.Bool // there is no deadline: this server is the only voter, or has no witness
	deadline clock.Deadline

	proofs sync.Mutex
	proved protocol.Instant
	proven chan struct{} // closed and replaced whenever the field proved advances
}

var _ tenure.Term = (*Leadership)(nil)

func newLeadership(ctx context.Context, e *Elector, at *node, token tenure.Token, led bool, over func()) *Leadership {
	l := &Leadership{e: e, at: at.Transition, gone: at.gone, from: at, token: token, led: led, over: sync.OnceFunc(over), proven: make(chan struct{})}
	if !led { // Campaign's context bounds only the wait, not the term
		ctx = context.WithoutCancel(ctx)
	}
	l.ctx, l.cancel = context.WithCancelCause(l.nested.Context(ctx))
	l.settled = make(chan struct{})
	l.proved.Mono = -1 // earlier than any real reading; a Witness's clock starts at 0
	l.alone.Store(e.witness == nil)
	return l
}

// Context implements tenure.Term.
func (l *Leadership) Context() context.Context { return l.ctx }

// Token implements tenure.Term. It returns the log index of the term's barrier. The token increases with each raft term, and also between
// two terms within one raft term. Every entry that this server proposes during the term has a higher index.
func (l *Leadership) Token() tenure.Token { return l.token }

// RaftTerm returns the raft term. Include it in each command that you pass to raft.Apply. If it differs from raft.Log.Term when the command
// is applied, the command is stale and the FSM must reject it. See the package documentation.
func (l *Leadership) RaftTerm() uint64 { return l.at.Term }

// Cause implements tenure.Term. Once the term has ended, it returns [ErrSteppedDown], [ErrShutdown], [ErrClosed], tenure.ErrUnproven,
// tenure.ErrTransferred, tenure.ErrResigned, or the cause of the context passed to Lead.
func (l *Leadership) Cause() error { return context.Cause(l.ctx) }

// Held implements tenure.Term. It reads the clock, and does not allocate as long as the term is held.
func (l *Leadership) Held() bool {
	switch {
	case l.ended.Load():
		return false
	case l.e.watch.now.Load().Seq != l.at.Seq:
		l.lose(l.e.lost())
		return false
	case l.ctx.Err() != nil: // the context passed to Lead has ended
		l.giveUp(l.Cause(), nil)
		return false
	case !l.alone.Load() && !l.deadline.Ahead(l.e.witness.clock.Now()):
		l.lose(tenure.ErrUnproven)
		return false
	}
	return true
}

// Until implements tenure.Term. If this server is the only voter, or there is no Witness, it returns the time one Lease from now.
func (l *Leadership) Until() time.Time {
	t := time.Now()
	if l.alone.Load() {
		return t.Add(l.e.lease())
	}
	return t.Add(l.deadline.Left(l.e.witness.clock.Instant(t)))
}

// prove records that a quorum has acknowledged messages sent at the given time, and extends the deadline to one Lease after that.
func (l *Leadership) prove(at protocol.Instant) {
	l.proofs.Lock()
	defer l.proofs.Unlock()
	l.proveLocked(at)
}

func (l *Leadership) proveLocked(at protocol.Instant) {
	if at.Mono <= l.proved.Mono {
		return
	}
	l.proved = at
	l.deadline.Set(at.Add(l.e.lease()))
	close(l.proven)
	l.proven = make(chan struct{})
}

// endOnLoss ends the term when this server loses the raft leadership or the deadline passes.
func (l *Leadership) endOnLoss() {
	timer := time.NewTimer(time.Until(l.Until()))
	defer timer.Stop()
	for l.Held() {
		select {
		case <-l.gone:
		case <-timer.C:
		case <-l.ctx.Done():
		}
		timer.Reset(time.Until(l.Until()))
	}
	<-l.ctx.Done() // the term has ended, so this returns promptly
	l.e.present.CompareAndSwap(l, nil)
	l.e.opts.Logger.Log(l.ctx, warn.LevelOfEnd(l.Cause()), "term ended", "server", l.e.id, "raft_term", l.at.Term, "token", l.token, "cause", l.Cause())
}

// lose ends the term as lost, unless it has already ended. It cancels the context only after making Held false and calling l.over, so that
// a caller who sees the cancellation can campaign again immediately.
func (l *Leadership) lose(cause error) {
	if l.ended.Swap(true) {
		return
	}
	l.lost, l.from = true, nil
	l.over()
	l.cancel(cause)
	close(l.settled)
}

// giveUp ends the term voluntarily, and records the requested successor for the hand-over. A nil successor means any server. giveUp returns
// false if the term had already ended.
func (l *Leadership) giveUp(cause error, to *raft.ServerID) bool {
	if l.ended.Swap(true) {
		return false
	}
	l.to = to
	l.cancel(cause)
	close(l.settled)
	return true
}

// Verify confirms that this server is still the leader. It returns nil if a quorum followed this server at some point after the call began.
// Call it before a read that must see the latest state.
//
// Errors: the cause of the term's end, and the error of ctx.
func (l *Leadership) Verify(ctx context.Context) error {
	if err := l.verify(ctx); err != nil {
		return fail("verify", err)
	}
	return nil
}

func (l *Leadership) verify(ctx context.Context) error {
	asked := l.e.clockNow()
	if !l.Held() {
		<-l.ctx.Done()
		return l.Cause()
	}
	// VerifyLeader's result is not proof enough (see Witness), but calling it makes raft send heartbeats immediately. It fails if raft has
	// stepped down or shut down. In that case the term is about to end, so wait for that and return the term's cause.
	_, err := l.e.ask(ctx, l.ctx.Done(), l.e.r.VerifyLeader)
	for {
		l.proofs.Lock()
		proved, proven := l.proved, l.proven
		l.proofs.Unlock()
		switch {
		case !l.Held():
			<-l.ctx.Done()
			return l.Cause()
		case ctx.Err() != nil:
			return ctx.Err()
		case err == nil && (l.alone.Load() || proved.Mono > asked.Mono):
			return nil
		}
		select {
		case <-proven:
		case <-l.ctx.Done():
		case <-ctx.Done():
		}
	}
}

// Resign implements tenure.Term. It ends the term with tenure.ErrResigned and transfers the leadership to another server. Under Lead,
// Resign returns immediately, and the transfer happens after the function has returned. Otherwise Resign waits until another server leads.
// If the cluster has no other voter, Resign returns nil and this server remains the raft leader.
//
// Errors: [ErrNotTransferred], [ErrShutdown], [ErrClosed], and the error of ctx.
func (l *Leadership) Resign(ctx context.Context) error {
	if !l.Held() || !l.giveUp(tenure.ErrResigned, nil) {
		return nil
	}
	if err := l.release(ctx); err != nil {
		return fail("resign", err)
	}
	return nil
}

// TransferTo is like Resign, but names the voter that should lead next. The term ends with tenure.ErrTransferred. Under Lead, TransferTo
// returns immediately, and Lead begins another term if this server is still the raft leader after the attempt. A transfer to this server
// itself does nothing.
//
// Errors:
//   - tenure.ErrNotCandidate if the server is not a voter or has not replied for a Lease, or if a transfer to it has already timed out in
//     this raft term. The term continues.
//   - The cause of the term's end, if the term has already ended.
//   - tenure.ErrWentElsewhere if a different server was elected.
//   - [ErrNotTransferred]. A new Campaign then begins another term, unless raft elects another server after all.
//   - [ErrShutdown], [ErrClosed], and the error of ctx.
func (l *Leadership) TransferTo(ctx context.Context, id raft.ServerID) error {
	if err := l.transferTo(ctx, id); err != nil {
		return fail("transfer", err)
	}
	return nil
}

func (l *Leadership) transferTo(ctx context.Context, id raft.ServerID) error {
	if !l.Held() {
		<-l.ctx.Done()
		return l.Cause()
	}
	if id == l.e.id {
		return nil
	}
	if err := l.e.canLead(l, id); err != nil {
		return err
	}
	if !l.giveUp(fmt.Errorf("%w to %s", tenure.ErrTransferred, id), &id) {
		<-l.ctx.Done()
		return l.Cause()
	}
	return l.release(ctx)
}

// release transfers the leadership. It does nothing under Lead, which does the transfer after its function has returned.
func (l *Leadership) release(ctx context.Context) error {
	if l.led {
		return nil
	}
	defer l.over()
	return l.handOver(ctx)
}

// handOver transfers the leadership. It must be called at most once.
func (l *Leadership) handOver(ctx context.Context) error {
	from := l.from
	l.from = nil
	return l.e.handOver(ctx, from, l.to)
}
