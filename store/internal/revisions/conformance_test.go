package revisions_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/store/storetest"
)

// The store keeps the whole contract, before and after a loss.
func TestConformance(t *testing.T) {
	for name, prepare := range map[string]func(context.Context, *memstore.Store) error{
		"new":   func(context.Context, *memstore.Store) error { return nil },
		"after": loseAll,
		"raised": func(ctx context.Context, mem *memstore.Store) error {
			st := revisions.New(mem.Open(), false)
			return errors.Join(store.Raise(ctx, st, 1000), st.Close())
		},
	} {
		for i, c := range storetest.Cases() {
			t.Run(name+"/"+c.Name, func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					mem := memstore.New()
					if err := prepare(t.Context(), mem); err != nil {
						t.Fatal(err)
					}
					h := storetest.Harness{
						Open:    func(context.Context) (store.Store, error) { return revisions.New(mem.Open(), false), nil },
						Compact: func(context.Context, store.Store) error { mem.Compact(1 << 40); return nil },
					}
					// Cases of one call wait for each other, which a bubble does not allow.
					if err := storetest.Cases()[i].Run(t.Context(), h); err != nil {
						t.Error(err)
					}
				})
			})
		}
	}
}

// loseAll empties a store while a handle remembers its revisions, so that the store has a base
// afterwards.
func loseAll(ctx context.Context, mem *memstore.Store) error {
	empty := mem.Backup()
	st := revisions.New(mem.Open(), false)
	if _, err := st.Commit(ctx, store.Tx{Then: []store.Op{store.Put("a", nil, store.NoLease)}}); err != nil {
		return err
	}
	empty()
	if _, err := st.List(ctx, store.Keys("a")); !errors.Is(err, store.ErrUnavailable) {
		return errors.New("the loss was not noticed")
	}
	return st.Close()
}
