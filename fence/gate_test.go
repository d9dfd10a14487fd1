package fence_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/fence"
	"github.com/tenure-go/tenure/fence/internal/paused"
	"github.com/tenure-go/tenure/internal/testenv"
)

func nightly(token tenure.Token) fence.Term { return fence.Term{Election: "nightly", Token: token} }

// When a newer leader's request comes, those of older leaders end first. Those of the same leader run together.
func TestGateRunsOneLeaderAtATime(t *testing.T) {
	t.Parallel()
	marks := fence.FileMarks(paused.Folder(t))
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t, marks, fence.GateOptions{})
		running, ended, finish := make(chan tenure.Token, 9), make(chan error, 9), make(chan struct{})
		do := func(token tenure.Token) {
			go func() {
				ended <- g.Do(t.Context(), nightly(token), func(ctx context.Context) error {
					running <- token
					<-ctx.Done()
					<-finish // it takes its time
					return context.Cause(ctx)
				})
			}()
			synctest.Wait()
		}
		do(3)
		do(3)
		if len(running) != 2 {
			t.Errorf("%d requests of one leader run, want 2", len(running))
		}
		do(5) // waits
		do(7) // takes its place
		if len(running) != 2 {
			t.Errorf("%d requests run, want those of the first leader", len(running))
		}
		if err := <-ended; !errors.Is(err, fence.ErrStale) || !strings.Contains(err.Error(), "token 5") {
			t.Errorf("the second leader: %v", err)
		}
		close(finish)
		for range 2 {
			if err := <-ended; !errors.Is(err, fence.ErrStale) {
				t.Errorf("a request of the first leader: %v", err)
			}
		}
		synctest.Wait()
		if len(running) != 3 {
			t.Error("the third leader does not run")
		}
		if err := g.Do(t.Context(), nightly(6), nil); !errors.Is(err, fence.ErrStale) {
			t.Errorf("an older leader: %v", err)
		}
	})
}

func TestARequestDoesNotWaitForeverForAnOlderOne(t *testing.T) {
	t.Parallel()
	marks := fence.FileMarks(paused.Folder(t))
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t, marks, fence.GateOptions{})
		hangs, done := make(chan struct{}), make(chan struct{})
		go func() {
			defer close(done)
			_ = g.Do(t.Context(), nightly(3), func(context.Context) error { <-hangs; return nil })
		}()
		synctest.Wait()
		late := errors.New("too late")
		for token := range tenure.Token(3) {
			ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, late)
			defer cancel()
			err := g.Do(ctx, nightly(4+token), func(context.Context) error { t.Error("two leaders at a time"); return nil })
			if !errors.Is(err, late) || !strings.Contains(err.Error(), "token 3") {
				t.Errorf("got %v", err)
			}
		}
		close(hangs)
		<-done
		if err := g.Do(t.Context(), nightly(6), func(context.Context) error { return late }); !errors.Is(err, late) {
			t.Errorf("when the old request has returned: %v", err)
		}
	})
}

// after calls a function when a mark was raised.
type after struct {
	fence.Marks
	f func(fence.Term)
}

func (a after) Raise(ctx context.Context, t fence.Term) error {
	err := a.Marks.Raise(ctx, t)
	a.f(t)
	return err
}

// A request is paused when it has raised its last mark, and another one passes it.
func TestGateRefusesARequestOnlyIfANewerOneHasOvertakenIt(t *testing.T) {
	t.Parallel()
	slow := fence.Term{Election: "orders/1", Token: 12, Epoch: 10}
	for other, want := range map[fence.Term]error{
		slow: nil,
		{Election: "orders/1", Token: 13, Epoch: 10}: fence.ErrStale,
		{Election: "orders/0", Token: 13, Epoch: 10}: nil,
		{Election: "orders/0", Token: 21, Epoch: 20}: fence.ErrStale,
	} {
		var g *fence.Gate
		overtaken := false
		g = groupGate(t, after{ownMarks{}, func(mark fence.Term) {
			if mark.Election == "orders/" && !overtaken {
				overtaken = true
				testenv.Check(t, g.Do(t.Context(), other, nothing))
			}
		}})
		if err := g.Do(t.Context(), slow, nothing); !errors.Is(err, want) {
			t.Errorf("%v after %v: got %v, want %v", slow, other, err, want)
		}
	}
}

func TestAPanicLeavesTheGate(t *testing.T) {
	t.Parallel()
	g := newGate(t, fence.FileMarks(paused.Folder(t)), fence.GateOptions{})
	func() {
		defer func() { _ = recover() }()
		_ = g.Do(t.Context(), nightly(3), func(context.Context) error { panic("x") })
	}()
	if err := g.Do(t.Context(), nightly(5), func(context.Context) error { return nil }); err != nil {
		t.Error(err)
	}
}

func TestNewGateRefusesOptionsThatLetAllIn(t *testing.T) {
	t.Parallel()
	marks := fence.FileMarks(paused.Folder(t))
	for _, c := range []struct {
		marks     fence.Marks
		elections []string
		says      string
	}{
		{nil, []string{"nightly"}, "marks"},
		{marks, nil, "elections"},
		{marks, []string{"nightly", ""}, "empty"},
		{marks, []string{strings.Repeat("x", tenure.MaxName+1)}, "1024"},
	} {
		if _, err := fence.NewGate(c.marks, fence.GateOptions{Elections: c.elections}); !errors.Is(err, tenure.ErrInvalid) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%q: %v", c.elections, err)
		}
	}
}
