package regstore_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/suites/leftout"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
	"github.com/tenure-go/tenure/store/storetest"
)

func open(m regstore.Registers) *regstore.Store {
	return regstore.New(m, regstore.Options{Name: "registers", PowerLoss: "everything", MinTTL: 100 * time.Millisecond})
}

// unwritable are the registers of a user who may only read.
type unwritable struct{ regstore.Registers }

func (unwritable) Swap(context.Context, string, regstore.Version, []byte) (regstore.Version, error) {
	return "", store.ErrDenied
}

func TestConformance(t *testing.T) {
	t.Parallel()
	for i, c := range storetest.Cases() {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			var err error
			synctest.Test(t, func(t *testing.T) {
				m := regstore.NewMemory()
				h := storetest.Harness{
					Open:         func(context.Context) (store.Store, error) { return open(m), nil },
					OpenReadOnly: func(context.Context) (store.Store, error) { return open(unwritable{m}), nil },
					Compact:      func(ctx context.Context, st store.Store) error { return st.(*regstore.Store).Compact(ctx) },
				}
				// Cases of one call wait for each other, which a bubble does not allow.
				err = storetest.Cases()[i].Run(t.Context(), h)
			})
			leftout.OverRegisters.Check(t, c.Name, err)
		})
	}
}

func TestTheValueOfAnotherProgramIsNoOutageAtTheStart(t *testing.T) {
	t.Parallel()
	m := regstore.NewMemory()
	if _, err := m.Swap(t.Context(), regstore.Book, "", []byte("{}")); err != nil {
		t.Fatal(err)
	}
	st := open(m)
	defer func() { _ = st.Close() }()
	if err := st.Reach(t.Context()); !errors.Is(err, store.ErrInvalid) || errors.Is(err, store.ErrUnavailable) {
		t.Errorf("got %v, want store.ErrInvalid alone", err)
	}
}
