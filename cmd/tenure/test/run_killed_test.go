//go:build unix

package test

import (
	"context"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

func TestTheGuardOfAKilledLeaderHandsOverInOneCommit(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	w := newWorld(t)
	args := append([]string{"n", "--ttl", "1h"}, forever...)
	a := w.lead("a", args...)
	b := w.member("b", args...)
	// On a machine that stalls, a guard gives up the hand-over and only ends the session.
	for _, id := range []string{"c", "d", "e", "f"} {
		freed, token := false, a.token()
		a.signal(syscall.SIGKILL)
		b.stdout.await(b, "works")
		w.look(func(st store.Store) error {
			ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
			defer cancel()
			for ch, err := range st.Watch(ctx, "leaders/n", token) {
				if err != nil {
					return err
				}
				if len(ch.Events) > 0 {
					freed = ch.Events[0].Deleted
					break
				}
			}
			return nil
		})
		if !freed {
			b.signal(syscall.SIGTERM)
			b.expect(128 + 15)
			w.expectEmpty()
			return
		}
		a, b = b, w.member(id, args...)
	}
	t.Error("the seat was free between all terms")
}
