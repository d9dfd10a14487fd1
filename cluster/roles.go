package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/panics"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/memberapi"
)

// maxBackoff is the longest delay after a routine fails, unless the Tick is longer.
const maxBackoff = time.Minute

// roles tracks a node's role in its cluster, and runs the routine for that role. The role changes in this order:
//
//	unknown --> follower --> leader --> unknown --> ...
//
// A node becomes a follower when it sees another leader, and stays one until it is elected. It
// is the leader from the beginning of its term until its routine has returned.
type roles struct {
	r         *run
	ctx       context.Context // parent of all routines' contexts
	cancel    context.CancelCauseFunc
	abandoned chan struct{} // closed when roles.drain gives up waiting for a routine
	wg        sync.WaitGroup

	mu    sync.Mutex
	role  Role
	leave context.CancelCauseFunc // cancels the current role's routine
	seen  string                  // ID of the current leader; empty if nobody leads
	token tenure.Token            // token of the newest term seen
}

func newRoles(r *run) *roles {
	s := &roles{r: r, abandoned: make(chan struct{}), leave: func(error) {}}
	s.ctx, s.cancel = context.WithCancelCause(context.Background())
	return s
}

func (s *roles) present() Role {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.role
}

func (s *roles) leader() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.seen
}

// sees records the current leader, or "" if there is no leader. If another node leads and this node has no role yet, it becomes a follower.
func (s *roles) sees(leader string, token tenure.Token) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.seen = leader
	s.token = max(s.token, token)
	if leader != "" && leader != s.r.n.id && s.role == Unknown {
		s.follow()
	}
}

// leadElected is lead for the term of a member. If Close gives up on the routine, leadElected still waits for it, so that the member sees
// the work run, and ends the process in time.
func (s *roles) leadElected(ctx context.Context, t tenure.Term) error {
	routine := s.r.n.opts.Leader
	if routine == nil {
		return s.lead(ctx, t, nil)
	}
	running := make(chan struct{}, 1)
	defer func() { running <- struct{}{} }()
	return s.lead(ctx, t, func(ctx context.Context, t tenure.Term) error {
		select {
		case running <- struct{}{}:
		default: // Close has given up before the routine began
			return nil
		}
		defer func() { <-running }()
		defer memberapi.SessionOf(t).Runs(routine)()
		return routine(ctx, t)
	})
}

// lead runs the leader's routine, which may be nil, for one term.
func (s *roles) lead(ctx context.Context, t tenure.Term, routine func(context.Context, tenure.Term) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	s.begin(t, cancel)
	defer s.end(t)
	if routine == nil {
		<-ctx.Done()
		return nil
	}
	return s.tick(ctx, Leader, func(ctx context.Context) error {
		if !t.Held() {
			// This process was frozen, so another node may be leading. Wait for ctx, which is about to end.
			<-ctx.Done()
			return nil
		}
		return routine(ctx, t)
	})
}

func (s *roles) begin(t tenure.Term, leave context.CancelCauseFunc) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leave(ErrElected)
	s.leave = leave
	s.token = max(s.token, t.Token())
	s.become(Leader)
}

func (s *roles) end(t tenure.Term) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.token > t.Token() && s.seen != "" && s.seen != s.r.n.id {
		s.follow()
		return
	}
	s.become(Unknown)
}

// follow makes the node a follower, and starts the follower's routine. s.mu must be held.
func (s *roles) follow() {
	s.become(Follower)
	routine := s.r.n.opts.Follower
	if routine == nil || s.ctx.Err() != nil {
		return
	}
	ctx, cancel := context.WithCancelCause(s.ctx)
	s.leave = cancel
	s.wg.Go(func() {
		defer cancel(nil)
		s.tickOn(ctx, Follower, routine)
	})
}

// alone sets the role directly, for a standalone node that never leads.
func (s *roles) alone(role Role) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.become(role)
}

// become changes the role. s.mu must be held.
func (s *roles) become(role Role) {
	if s.role != role {
		s.role = role
		s.r.notes.role(role)
	}
}

// tick calls routine once per Tick until ctx ends. It returns an error if the routine of the node's previous role is still running after
// DrainTimeout, because the node can't do its new role's work until that routine returns.
func (s *roles) tick(ctx context.Context, role Role, routine func(context.Context) error) error {
	tick := s.r.n.opts.Tick
	timer := time.NewTimer(0)
	defer timer.Stop()
	pauses := retry.Backoff{Min: max(tick, 2*tick), Max: max(tick, maxBackoff), Jitter: retry.Below} // 2*tick can overflow
	for {
		select {
		case <-timer.C:
		case <-ctx.Done():
			return nil
		}
		if mine, err := s.turn(ctx); err != nil || !mine {
			return err
		}
		start := time.Now()
		err := s.call(ctx, role, routine)
		took := time.Since(start)
		if ctx.Err() != nil && (errors.Is(err, ctx.Err()) || errors.Is(err, context.Cause(ctx))) {
			err = nil // not a failure: the routine stopped because ctx ended
		}
		s.r.notes.routine(RoutineInfo{Role: role, Took: took, Over: max(took-tick, 0), Err: err})
		pause := tick
		if err == nil {
			pauses.Reset()
		} else {
			pause = pauses.Next()
		}
		timer.Reset(max(pause-took, 0))
	}
}

// tickOn is like tick, but keeps trying after an error. It is for the follower's routine, whose work no other node could take over.
func (s *roles) tickOn(ctx context.Context, role Role, routine func(context.Context) error) {
	for ctx.Err() == nil {
		_ = s.tick(ctx, role, routine) // fails only if another routine overran, which was already reported
	}
}

// turn waits until none of this node's routines is running, and takes the node.turn semaphore. It returns false if ctx ends first, and an
// error if the wait exceeds DrainTimeout.
func (s *roles) turn(ctx context.Context) (bool, error) {
	limit := s.r.n.opts.DrainTimeout
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-s.r.n.turn:
	case <-ctx.Done():
		return false, nil
	case <-timer.C:
		return false, fmt.Errorf("%w: the routine of the node's former role is still running %v after the role ended", tenure.ErrDrainTimeout, limit)
	}
	if ctx.Err() != nil {
		s.r.n.turn <- struct{}{}
		return false, nil
	}
	return true, nil
}

// call runs routine and waits for it to return, unless roles.drain gives up waiting. The caller must hold the node.turn semaphore, which is
// released only when the routine returns.
func (s *roles) call(ctx context.Context, role Role, routine func(context.Context) error) error {
	result := make(chan error, 1)
	go panics.Report[tenure.PanicError](func() error { return routine(ctx) }, s.r.notes.panicLog(role), func(err error) {
		result <- err
		s.r.n.turn <- struct{}{}
	})
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
	}
	limit := s.r.n.opts.DrainTimeout
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case err := <-result:
		return err
	case <-timer.C:
	case <-s.abandoned:
	}
	s.r.notes.overrun(role, limit)
	select {
	case err := <-result:
		s.r.notes.returned(role)
		return err
	case <-s.abandoned:
		return tenure.ErrDrainTimeout
	}
}

// drain cancels all routines and waits up to DrainTimeout for them. The function release must give up leadership and wait for the leader's
// routine.
func (s *roles) drain(release func() error) error {
	overdue := time.NewTimer(s.r.n.opts.DrainTimeout)
	defer overdue.Stop()
	s.mu.Lock()
	s.leave(ErrStopped)
	s.cancel(ErrStopped) // prevents a new follower routine from starting
	s.mu.Unlock()
	err := release()
	drained := make(chan struct{})
	go func() {
		s.wg.Wait()
		close(drained)
	}()
	if err == nil {
		select {
		case <-drained:
			return nil
		case <-overdue.C:
			err = tenure.ErrDrainTimeout
		}
	}
	close(s.abandoned)
	<-drained
	return err
}
