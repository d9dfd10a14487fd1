package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// field has the candidates of one election.
type field interface {
	// handOver makes the leader step down and queue again. It returns the time from the end of the
	// leader's work until another candidate leads.
	handOver(ctx context.Context) (time.Duration, error)
	// crash cuts off the leader's session, so that its lease is no longer renewed. It returns the time
	// until another candidate leads.
	crash(ctx context.Context) (time.Duration, error)
	close() error
}

// won names a new leader, and when it was elected.
type won struct {
	who int
	at  time.Time
}

// line is the common part of all fields. Each candidate runs a loop: it campaigns, reports that it
// has won, and waits until it has to step down.
type line struct {
	elected chan won
	leave   []chan chan time.Time // by candidate; it answers with the time when its work has ended
	failed  chan error
	leader  int
}

func newLine(n int) *line {
	l := &line{elected: make(chan won), failed: make(chan error, n)}
	for range n {
		l.leave = append(l.leave, make(chan chan time.Time))
	}
	return l
}

// patience limits every wait for a leader. It exceeds the longest TTL.
const patience = 3 * time.Minute

func (l *line) next(ctx context.Context) (won, error) {
	select {
	case w := <-l.elected:
		l.leader = w.who
		return w, nil
	case err := <-l.failed:
		return won{}, err
	case <-time.After(patience):
		return won{}, fmt.Errorf("nobody leads after %v", patience)
	case <-ctx.Done():
		return won{}, ctx.Err()
	}
}

func (l *line) handOver(ctx context.Context) (time.Duration, error) {
	ended := make(chan time.Time, 1)
	select {
	case l.leave[l.leader] <- ended:
	case err := <-l.failed:
		return 0, err
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	w, err := l.next(ctx)
	if err != nil {
		return 0, err
	}
	return w.at.Sub(<-ended), nil
}

// replaced waits for the leader that follows a crashed one.
func (l *line) replaced(ctx context.Context, crashed time.Time) (time.Duration, error) {
	w, err := l.next(ctx)
	return w.at.Sub(crashed), err
}

// hold reports that a candidate leads, and waits until the candidate has to step down.
func (l *line) hold(ctx context.Context, who int) (ended chan time.Time, err error) {
	select {
	case l.elected <- won{who, time.Now()}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	select {
	case ended = <-l.leave[who]:
		return ended, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// fail reports the error that ended a candidate's loop.
func (l *line) fail(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		l.failed <- err
	}
}

// drain waits for a time, for example until a leader's work has ended.
func drain(ctx context.Context, d time.Duration) {
	if d == 0 {
		return
	}
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// closeAll calls all closers, the last one first.
func closeAll(closers []func() error) error {
	var errs []error
	for _, f := range slices.Backward(closers) {
		errs = append(errs, f())
	}
	return errors.Join(errs...)
}
