//go:build unix

package run

import (
	"context"
	"fmt"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/internal/testenv"
)

// The end of a term counts only if it comes before the end of the command.
func TestCommandEndsAndTheTermDoes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name  string
		cause error
		again bool
	}{
		{"it lasts", nil, false},
		{"drained", fmt.Errorf("%w by ops", tenure.ErrDrained), true},
		{"transferred", tenure.ErrTransferred, true},
		{"lost", tenure.ErrSessionExpired, true},
		{"deposed", tenure.ErrDeposed, true},
		{"ended by a signal", context.Canceled, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := newTestRunner(t)
			ctx, cancel := context.WithCancelCause(t.Context())
			defer cancel(nil)
			if c.cause != nil {
				cancel(c.cause)
			}
			term := &endedTerm{ctx: ctx, held: c.cause == nil}
			if err := r.ended(guard.Exit{Code: 3}, term); err != nil {
				t.Fatal(err)
			}
			if again := r.term.exit == nil; again != c.again {
				t.Errorf("campaigns again: %v, want %v", again, c.again)
			}
			if !term.resigned {
				t.Error("what ends the term from now on would still count")
			}
		})
	}
}

// endedTerm is a term whose command was killed.
type endedTerm struct {
	tenure.Term
	ctx      context.Context
	held     bool
	resigned bool
}

func (t *endedTerm) Context() context.Context { return t.ctx }

func (t *endedTerm) Held() bool { return t.held }

func (t *endedTerm) Cause() error { return context.Cause(t.ctx) }

func (t *endedTerm) Resign(context.Context) error {
	t.resigned = true
	return nil
}

// newTestRunner returns a runner that needs no store.
func newTestRunner(t *testing.T) *runner {
	_, p, err := member.Start(t.Context(), &member.Flags{Flags: &cli.Flags{}, Quiet: true, System: member.System{Guards: &host{}}}, member.Config{})
	testenv.Check(t, err)
	r := &runner{Process: p, wait: &waitLimit{}, foreground: p.NewForeground()}
	t.Cleanup(p.Close)
	t.Cleanup(r.foreground.Close)
	return r
}
