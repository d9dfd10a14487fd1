package storetest_test

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/store/storetest"
)

// Cases write only under the prefix. The one exception is the empty key, which every store
// refuses.
func TestCasesKeepToThePrefix(t *testing.T) {
	t.Parallel()
	synctest.Test(t, casesKeepToThePrefix)
}

func casesKeepToThePrefix(t *testing.T) {
	const prefix = "scratch/"
	base := memstore.New()
	h := harness(base)
	h.Prefix = prefix
	var mu sync.Mutex
	written := 0
	h.Open = func(context.Context) (store.Store, error) {
		b := newBroken(base)
		b.commit = func(ctx context.Context, tx store.Tx) (store.Result, error) {
			mu.Lock()
			defer mu.Unlock()
			for _, op := range tx.Then {
				if written++; !strings.HasPrefix(op.Key, prefix) && op.Key != "" {
					t.Errorf("wrote %q", op.Key)
				}
			}
			return b.Store.Commit(ctx, tx)
		}
		return b, nil
	}
	for _, c := range storetest.Cases() {
		if err := c.Run(t.Context(), h); err != nil {
			t.Errorf("%s: %v", c.Name, err)
		}
	}
	if written == 0 {
		t.Error("nothing was written")
	}
}

// A store whose replies no check expects must make the checks fail, but not end the program.
func TestAnAnswerOfNothingEndsNoProgram(t *testing.T) {
	t.Parallel()
	for _, c := range storetest.Cases() {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				base := memstore.New()
				h := harness(base)
				h.Open = func(context.Context) (store.Store, error) {
					b := newBroken(base)
					b.commit = func(ctx context.Context, tx store.Tx) (store.Result, error) {
						tx.Then = nil // report success, but write nothing
						return b.Store.Commit(ctx, tx)
					}
					return b, nil
				}
				_ = named(t, c.Name).Run(t.Context(), h) // any result is allowed, except a panic
			})
		})
	}
}
