package core_test

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/suites/latewrites"
	"github.com/tenure-go/tenure/internal/testenv"
	testround "github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/tenuretest"
)

// If others end leases and delete seats, there may be more than one holder. All other rules must
// hold, and a member that has lost its seat must notice at once.
func TestShellUnderInterference(t *testing.T) {
	testround.Also(t, "simulations")
	t.Parallel()
	total := newTally()
	schedules := seeds.Count(testround.Size(60, 200))
	t.Run("schedules", func(t *testing.T) {
		seeds.Each(t, schedules, func(t *testing.T, seed uint64) {
			t.Parallel()
			found := runShell(t, seed, shellKind{interfere: true})
			found.report(t)
			total.add(found.tally)
		})
	})
	if schedules < 50 {
		return
	}
	t.Logf("%v", total)
	for _, what := range []string{"interference", "session lost", "ended: tenure: seat taken away"} {
		if total.counts[what] == 0 {
			t.Errorf("no %s", what)
		}
	}
}

// TestShellNegativeControls breaks the store in ways that the assumptions exclude, and expects that
// the history shows it.
func TestShellNegativeControls(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	tests := map[string]struct {
		wrap  func(store.Store) store.Store
		rules []tenuretest.Rule // some schedule must break one of these first
	}{
		"leases end at two thirds of their TTL": {
			func(st store.Store) store.Store { return hasty{st} },
			[]tenuretest.Rule{tenuretest.OneHolder},
		},
		"a commit is said to have taken effect, and has not": {
			// The false reply may concern a write, a free seat, the seat of a leader, or the seat of a
			// member that drains.
			func(st store.Store) store.Store { return &liar{Store: st} },
			[]tenuretest.Rule{tenuretest.FencedWrites, tenuretest.TokensRise, tenuretest.OneHolder, tenuretest.DrainFirst},
		},
		"a guard is not looked at": {
			func(st store.Store) store.Store { return careless{st} },
			[]tenuretest.Rule{tenuretest.FencedWrites},
		},
		"a seat is given away without a look at it": {
			func(st store.Store) store.Store { return generous{st} },
			[]tenuretest.Rule{tenuretest.OneHolder, tenuretest.DrainFirst},
		},
		"a watch leaves changes out": {
			func(st store.Store) store.Store { return &forgetful{Store: st} },
			[]tenuretest.Rule{tenuretest.ObserversAgree},
		},
	}
	const enough = 1500 // a hasty taker meets a held seat in about one schedule of 200
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for seed := uint64(1); seed <= enough; seed++ {
				found := runShell(t, seed, shellKind{wrap: tt.wrap})
				var v *tenuretest.Violation
				if !errors.As(found.err, &v) {
					continue
				}
				if slices.Contains(tt.rules, v.Rule) {
					t.Logf("seed %d: %s: %s", seed, v.Rule, v.Text)
					return
				}
				// One fault can break several rules at one instant. The scheduler decides which comes first.
				t.Logf("seed %d: another rule came first: %s: %s", seed, v.Rule, v.Text)
			}
			t.Errorf("none of %q was broken in %d schedules", tt.rules, enough)
		})
	}
}

// hasty grants shorter leases than it reports.
type hasty struct{ store.Store }

func (h hasty) Grant(ctx context.Context, ttl time.Duration) (store.Lease, error) {
	l, err := h.Store.Grant(ctx, ttl*2/3)
	l.TTL = ttl
	return l, err
}

func (h hasty) Renew(ctx context.Context, id store.LeaseID) (time.Duration, error) {
	d, err := h.Store.Renew(ctx, id)
	return d * 3 / 2, err
}

// liar does not make every seventh commit, but reports its success.
type liar struct {
	store.Store
	commits atomic.Int64
}

func (l *liar) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	if l.commits.Add(1)%7 != 0 {
		return l.Store.Commit(ctx, tx)
	}
	now, err := l.List(ctx, store.Query{})
	return store.Result{Committed: err == nil, Revision: now.Revision + 1}, err
}

// careless ignores the guards of writes of data.
type careless struct{ store.Store }

func (c careless) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	if len(tx.Then) > 0 && strings.HasPrefix(tx.Then[0].Key, "data/") {
		tx.If = nil
	}
	return c.Store.Commit(ctx, tx)
}

// generous lets members take a seat that is taken.
type generous struct{ store.Store }

func (g generous) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	var conds []store.Cond
	for _, c := range tx.If {
		if c.Kind != store.CondAbsent || !strings.HasPrefix(c.Key, "leaders/") {
			conds = append(conds, c)
		}
	}
	tx.If = conds
	return g.Store.Commit(ctx, tx)
}

// forgetful leaves every fifth change out of its watches.
type forgetful struct {
	store.Store
	changes atomic.Int64
}

func (f *forgetful) Watch(ctx context.Context, prefix string, after store.Revision) iter.Seq2[store.Changes, error] {
	return func(yield func(store.Changes, error) bool) {
		for c, err := range f.Store.Watch(ctx, prefix, after) {
			if err == nil && len(c.Events) > 0 && f.changes.Add(1)%5 == 0 {
				continue
			}
			if !yield(c, err) {
				return
			}
		}
	}
}

func TestShellFindsAWriteThatOverwritesALaterOne(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	for seed := uint64(1); seed <= 500; seed++ {
		found := runShell(t, seed, shellKind{wrap: func(st store.Store) store.Store { return unordered{st} }})
		if slices.ContainsFunc(found.problems, func(p string) bool { return strings.Contains(p, shellOverwritten) }) {
			t.Logf("seed %d: %q", seed, found.problems)
			return
		}
	}
	t.Error("no schedule shows the fault")
}

// unordered ignores the condition that orders the writes of a term.
type unordered struct{ store.Store }

func (u unordered) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	return u.Store.Commit(ctx, latewrites.Unordered(tx))
}
