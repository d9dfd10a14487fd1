package shard_test

import (
	"testing"
	"testing/synctest"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
)

// TestSchedulesOfFaults runs members through random faults in virtual time, and checks each simRule.
func TestSchedulesOfFaults(t *testing.T) {
	round.Also(t, "simulations")
	t.Parallel()
	schedules, terms := seeds.Count(round.Size(10, 80)), 0
	seeds.Each(t, schedules, func(t *testing.T, seed uint64) {
		synctest.Test(t, func(t *testing.T) {
			w := newSimWorld(seed, simFlaw{})
			w.run()
			terms += len(w.terms)
			for rule, text := range w.broken {
				t.Errorf("%s: %s", rule, text)
			}
			if t.Failed() || seeds.Replaying() {
				t.Logf("\n%v", &w.simLedger)
			}
		})
	})
	t.Logf("%d schedules, %d faults, %d terms", schedules, schedules*simSteps, terms)
}

// TestTheSimulationFindsMistakes shows that each check finds a flaw of the store or of the program.
func TestTheSimulationFindsMistakes(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	for name, c := range map[string]struct {
		flaw   simFlaw
		kind   simKind
		faults []string
		rule   simRule
	}{
		"leases end early":              {simFlaw{shortLeases: simTTL / 2}, simFull, []string{"partition"}, simOneHolder},
		"a term on an unconfirmed seat": {simFlaw{hidesReplicas: true}, simReplicated, []string{"lost-commits"}, simOneHolder},
		"revisions go back":             {simFlaw{goesBack: true}, simFull, []string{"lost-commits", "stop"}, simTokens},
		"writes are not guarded":        {simFlaw{unguarded: true}, simFull, []string{"late-requests", "resign"}, simFenced},
		"writes are not ordered":        {simFlaw{unordered: true}, simFull, []string{"late-writes"}, simOrdered},
		"work outlasts its function":    {simFlaw{worksOn: simTTL / 4}, simFull, []string{"new-spec"}, simDrain},
		"a member takes too few":        {simFlaw{max: 1}, simFull, []string{"resign"}, simProgress},
		"members leave without a word":  {simFlaw{cutAtEnd: true}, simFull, []string{"resign"}, simNothing},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(500) {
				w := newSimWorld(seed, c.flaw, c.faults...)
				w.kind = c.kind
				synctest.Test(t, func(*testing.T) { w.run() })
				if text := w.broken[c.rule]; text != "" {
					t.Logf("seed %d: %s: %s", seed, c.rule, text)
					return
				}
			}
			t.Errorf("no schedule breaks the rule %q", c.rule)
		})
	}
}
