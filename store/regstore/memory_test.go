package regstore_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/store/regstore"
)

// A test gives two hosts different clocks by running them in two bubbles.
func TestMemoryOutlivesABubbleThatHasWaited(t *testing.T) {
	t.Parallel()
	m := regstore.NewMemory()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := m.Changed(ctx, "r", ""); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the wait has ended with %v", err)
		}
	})
	synctest.Test(t, func(t *testing.T) {
		if _, err := m.Swap(t.Context(), "r", "", []byte("value")); err != nil {
			t.Error(err)
		}
	})
}
