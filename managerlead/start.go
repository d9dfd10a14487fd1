package managerlead

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/late"
)

// elected is a manager that works only while it holds its seat. How Start cleans up depends on why it returns:
//
//	the replica has never led              seat.leave
//	the replica can never lead             stop the manager if it has started, then seat.leave
//	all runnables have returned            seat.leave, which hands over
//	the manager did not wait for them      seat.abandon
//	leadership is lost, at any time        cancel all runnables, then seat.abandon
type elected struct {
	manager.Manager
	seat    *seat
	waits   bool               // GracefulShutdownTimeout is not 0
	halt    context.CancelFunc // cancels all runnables immediately
	started atomic.Bool
	stopped chan struct{} // closed when the manager has stopped, unless its runnables overran GracefulShutdownTimeout

	endCheck func() // stops the permission check, and waits for it to return
}

// haltable returns a BaseContext whose contexts are all canceled when halt is called.
func haltable(base manager.BaseContextFunc) (_ manager.BaseContextFunc, halt context.CancelFunc) {
	if base == nil {
		base = context.Background
	}
	halted, halt := context.WithCancel(context.Background())
	return func() context.Context {
		ctx, cancel := context.WithCancel(base())
		context.AfterFunc(halted, cancel)
		return ctx
	}, halt
}

// Start implements manager.Manager. If leadership is lost, it returns immediately, even though runnables may still be running, and the
// process must exit. For a hand-over, it first stops all runnables.
func (e *elected) Start(ctx context.Context) error {
	if e.started.Swap(true) {
		return errors.New("manager already started")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var check sync.WaitGroup
	check.Go(func() { e.seat.checkRights(ctx) })
	e.endCheck = func() { cancel(); check.Wait() }
	select { // wait for the first check before the manager starts answering probes
	case err := <-e.seat.refused:
		return e.finish(err)
	case <-e.seat.rights.tried:
	case <-time.After(checkWait):
	case <-ctx.Done():
	}
	ended := make(chan error, 1)
	go func() {
		err := e.Manager.Start(ctx)
		if !e.waits || !errors.Is(err, context.DeadlineExceeded) {
			close(e.stopped)
		}
		ended <- err
	}()
	select {
	case err := <-ended:
		return e.finish(err)
	case err := <-e.seat.refused:
		cancel()
		return errors.Join(err, e.finish(<-ended))
	case <-e.seat.lost:
	}
	cancel()
	if e.seat.onlyLease {
		return e.lose(context.Cause(e.seat.work))
	}
	cause := cmp.Or(e.seat.term.Cause(), context.Cause(e.seat.work))
	if !errors.Is(cause, tenure.ErrYielded) {
		return e.lose(cause)
	}
	// The term's context has already ended for the hand-over, so watch its deadline to detect a loss while the runnables stop.
	margin := e.seat.margin()
	for {
		left := time.Until(e.seat.term.Until()) - margin
		if left <= 0 {
			return e.lose(fmt.Errorf("%w, during a hand-over: %w", tenure.ErrUnproven, cause))
		}
		select {
		case err := <-ended:
			return errors.Join(fmt.Errorf("leader election lost: %w", cause), e.finish(err))
		case <-time.After(min(left, margin)): // poll, because the deadline can also move earlier
		}
	}
}

// finish gives up leadership after the manager has returned err.
func (e *elected) finish(err error) error {
	e.endCheck()
	s := e.seat
	defer s.events.pending.Wait()
	if s.work == nil || e.waits && !errors.Is(err, context.DeadlineExceeded) {
		return errors.Join(err, s.leave())
	}
	e.halt()
	until := time.Now().Add(s.old.RenewDeadline)
	if s.term != nil {
		until = s.term.Until()
	}
	e.exitIfLate(abandonedTerm{err, until})
	err = errors.Join(err, s.unlabel())
	s.events.pending.Wait() // flush Events first: seconds after this member goes silent, a peer ends its lease
	s.abandon()
	return err
}

// lose handles lost leadership. Like controller-runtime, it skips the graceful shutdown, and does not wait for runnables or requests.
func (e *elected) lose(cause error) error {
	e.halt()
	e.exitIfLate(abandonedTerm{cause: cause})
	abandoned := make(chan struct{})
	go func() { // like the runnables, this goroutine may run until the process exits
		defer close(abandoned)
		e.seat.abandon()
	}()
	select {
	case <-abandoned:
	case <-time.After(e.seat.margin() / 10): // closing a dead connection can block until after the successor has started
	}
	return fmt.Errorf("leader election lost: %w", cause)
}

// exitIfLate ends the process if the manager has not stopped when another replica is about to lead. Most programs exit by themselves as
// soon as Start returns.
func (e *elected) exitIfLate(t abandonedTerm) {
	s := e.seat
	if s.member.NeverExit {
		return
	}
	go late.Work{ // like the runnables, this goroutine may run until the process exits
		Margin: s.margin(), Exit: late.StopTime(s.margin()),
		Term: t, Done: e.stopped, Running: late.Elsewhere,
		Logger: s.member.Logger, Member: s.member.ID, Args: []any{"election", s.election},
	}.Await()
}

// abandonedTerm is a leadership that is no longer renewed.
type abandonedTerm struct {
	cause error
	until time.Time
}

func (t abandonedTerm) Cause() error     { return t.cause }
func (t abandonedTerm) Until() time.Time { return t.until }
