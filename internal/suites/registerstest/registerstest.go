// Package registerstest runs every conformance suite against an implementation of regstore.Registers. The suites cover the registers
// themselves, the store built on them, elections, and clusters.
//
// Only tests import this package, and it does not import package testing.
package registerstest

import (
	"context"
	"crypto/rand"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/suites/clustertest"
	"github.com/tenure-go/tenure/internal/suites/leftout"
	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
	"github.com/tenure-go/tenure/store/regstore/registertest"
	"github.com/tenure-go/tenure/store/storetest"
)

// T is the part of *testing.T that Run needs.
type T[Self any] interface {
	leftout.T
	testenv.Reporter
	Cleanup(f func())
	Context() context.Context
	Fatal(args ...any)
	Parallel()
	Run(name string, f func(Self)) bool
}

// Store is the interface that the driver's store must implement.
type Store interface {
	store.Store
	Compact(ctx context.Context) error
}

// Run runs all suites as parallel subtests, using clusters as the cluster cases. The functions registers and open return the registers or
// the store with the given name. Names consist of letters, digits and "-".
func Run[Test T[Test], S Store](t Test, clusters []clustertest.Case, registers func(ctx context.Context, name string) (regstore.Registers, error), open func(ctx context.Context, name string) (S, error)) {
	run := func(name string, check func(t Test) error) {
		t.Run(name, func(t Test) {
			t.Parallel()
			leftout.OverRegisters.Check(t, strings.TrimPrefix(name, "store/"), check(t))
		})
	}
	// opener returns a function that opens the named store and closes it when t ends.
	opener := func(t Test, name string) func() store.Store {
		return func() store.Store {
			t.Helper()
			s, err := open(t.Context(), name)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() {
				if err := s.Close(); err != nil {
					t.Error(err)
				}
			})
			return s
		}
	}
	for _, c := range registertest.Cases() {
		run("registers/"+c.Name, func(t Test) error {
			return c.Run(t.Context(), func(ctx context.Context) (regstore.Registers, error) { return registers(ctx, "registers") })
		})
	}
	run("registers/refresh-book", func(t Test) error {
		return refreshBook(t.Context(), func(ctx context.Context) (regstore.Registers, error) { return registers(ctx, named("refresh")) })
	})
	for _, c := range storetest.Cases() {
		run("store/"+c.Name, func(t Test) error {
			return c.Run(t.Context(), storetest.Harness{
				Open: func(ctx context.Context) (store.Store, error) {
					s, err := open(ctx, named("store/"+c.Name))
					if err != nil {
						return nil, err
					}
					return s, nil
				},
				Compact: func(ctx context.Context, st store.Store) error { return st.(Store).Compact(ctx) },
			})
		})
	}
	run("clock", func(t Test) error { return operatetest.TellsTime(t.Context(), opener(t, "clock")()) })
	run("elections", func(t Test) error {
		return operatetest.Run(t.Context(), opener(t, named(rand.Text())), 4*time.Second) // the history check needs an empty store
	})
	for _, c := range clusters {
		run("clusters/"+c.Name, func(t Test) error {
			return c.Run(t.Context(), t, clustertest.Harness{TTL: clustertest.TTL, Open: opener(t, named("clusters/"+c.Name))})
		})
	}
}

// named converts text to a store name that every driver accepts.
func named(text string) string { return strings.ToLower(strings.ReplaceAll(text, "/", "-")) }
