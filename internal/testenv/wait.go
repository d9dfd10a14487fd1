package testenv

import (
	"context"
	"testing"
	"time"
)

// Patience limits a wait, in case the event never happens. No test depends on its length: a step
// that takes milliseconds on an idle machine may take many seconds on a busy one.
const Patience = 2 * time.Minute

// Poll calls check until it returns true or an error, ctx ends, or Patience is over. It is for
// conditions that have no event to wait for. The pause between two calls grows from 1 to 16 ms.
func Poll(ctx context.Context, check func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	for pause := time.Millisecond; ; pause = min(2*pause, 16*time.Millisecond) {
		if done, err := check(); done || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}
	}
}

// Eventually fails the test unless ok returns true within Patience. It also works in a cleanup.
func Eventually(tb testing.TB, what string, ok func() bool) {
	tb.Helper()
	if Poll(context.WithoutCancel(tb.Context()), func() (bool, error) { return ok(), nil }) != nil {
		tb.Fatalf("not within %v: %s", Patience, what)
	}
}
