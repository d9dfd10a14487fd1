package regstore_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/storectx/flight"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/regstore"
)

// promoted is registers on a new primary, until a handle has recorded the failover.
type promoted struct {
	*regstore.Memory
	recorded bool
}

func (p *promoted) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	if p.recorded {
		return p.Memory.Swap(ctx, name, old, value)
	}
	return "", &revisions.PromotedError{SwapBook: func(ctx context.Context, old string, book []byte) error {
		_, err := p.Memory.Swap(ctx, regstore.Book, regstore.Version(old), book)
		p.recorded = err == nil
		return err
	}}
}

func TestAProgramThatOpensTheStoreForEachTryLeadsAfterALoss(t *testing.T) {
	t.Parallel()
	const ttl = 6 * time.Second
	join := func(ctx context.Context, st store.Store) error {
		m, err := tenure.Join(ctx, st, tenure.Options{TTL: ttl})
		if err != nil {
			return err
		}
		defer func() { _ = m.Close() }()
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		return m.TryLead(ctx, "web", func(context.Context, tenure.Term) error { return nil }, tenure.LeadOptions{})
	}
	for name, lose := range map[string]func(*testing.T, *regstore.Memory, store.Store) regstore.Registers{
		"failover": func(_ *testing.T, m *regstore.Memory, _ store.Store) regstore.Registers { return &promoted{Memory: m} },
		"emptied": func(t *testing.T, m *regstore.Memory, witness store.Store) regstore.Registers {
			_, version, err := m.Load(t.Context(), regstore.Book)
			testenv.Check(t, err)
			_, err = m.Swap(t.Context(), regstore.Book, version, nil)
			testenv.Check(t, err)
			_, _ = witness.List(t.Context(), store.Keys("any")) // fails, and begins the wait
			return m
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := regstore.NewMemory()
				witness := open(m)
				testenv.Check(t, join(t.Context(), witness))
				registers := lose(t, m, witness)
				testenv.Check(t, witness.Close())

				began := time.Now()
				ctx, cancel := context.WithTimeout(t.Context(), 4*ttl)
				defer cancel()
				testenv.Check(t, store.Await(ctx, func(ctx context.Context) error {
					st := open(registers)
					defer func() { _ = st.Close() }()
					return join(ctx, st)
				}, nil))
				if took := time.Since(began); took < ttl {
					t.Errorf("led after %v, while an earlier leader may act for %v", took, ttl)
				}
			})
		})
	}
}

func TestTriesAloneOutlastAFailoverBesideALongerTTL(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		try := func(r regstore.Registers, election string, ttl time.Duration) error {
			st := open(r)
			defer func() { _ = st.Close() }()
			m, err := tenure.Join(t.Context(), st, tenure.Options{TTL: ttl})
			testenv.Check(t, err)
			defer func() { _ = m.Close() }()
			return m.TryLead(t.Context(), election, func(context.Context, tenure.Term) error { return nil }, tenure.LeadOptions{})
		}
		next := &promoted{Memory: regstore.NewMemory()}
		testenv.Check(t, try(next.Memory, "migration", time.Hour))
		if err := try(next, "web", tenure.DefaultTTL); !errors.Is(err, store.ErrUnavailable) {
			t.Fatalf("during the wait: %v", err)
		}
		time.Sleep(time.Minute) // virtual
		testenv.Check(t, try(next, "web", tenure.DefaultTTL))
	})
}

// slowLoads are registers whose reads take a second.
type slowLoads struct{ *regstore.Memory }

func (r slowLoads) Load(ctx context.Context, name string) ([]byte, regstore.Version, error) {
	time.Sleep(time.Second) // virtual
	return r.Memory.Load(ctx, name)
}

func TestAReadWithAGrantNeedsNoRequest(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := open(slowLoads{regstore.NewMemory()})
		defer func() { _ = st.Close() }()
		_, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("key", nil, store.NoLease)}})
		testenv.Check(t, err)
		began := time.Now()
		testenv.Check(t, flight.Do(t.Context(), func(ctx context.Context) error {
			_, err := st.Grant(ctx, time.Minute)
			return err
		}, func(ctx context.Context) {
			if l, err := st.List(ctx, store.Keys("key")); len(l.Entries) != 1 || time.Since(began) > 0 {
				t.Errorf("got %v and %v after %v, want the key immediately", l, err, time.Since(began))
			}
		}))
	})
}
