package mutants

import (
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
)

// targets are the packages with guards, and the packages whose short tests judge them. A word after a folder is part of those tests' names.
var targets = []struct {
	name, folder string
	judges       []string
}{
	{"tenure", ".", []string{".", "test/core"}},
	{"protocol", "internal/election/protocol", []string{"internal/election/protocol", ".", "test/core", "move"}},
	{"pace", "internal/election/pace", []string{"test/core"}},
	{"writeorder", "internal/election/writeorder", []string{"test/core"}},
	{"orders", "internal/election/orders", []string{"test/core"}},
	{"once", "once", []string{"once"}},
	{"shard", "shard", []string{"shard"}},
	{"cluster", "cluster", []string{"cluster"}},
	{"fence", "fence", []string{"fence", "store/sqlitestore Fence"}}, // the root module has no SQL driver
	{"move", "move", []string{"move"}},
}

func TestGuards(t *testing.T) {
	round.Only(t, "simulations")
	all, redundant := findMutants(t), readRedundant(t)
	sources, chosen := withSwitches(t, all), sample(all, round.Size(1, 40), seeds.First())
	t.Logf("seed %d: %d of %d mutants", seeds.First(), len(chosen), len(all))
	surveyed := map[string][]judge{}
	for _, target := range targets {
		t.Run(target.name, func(group *testing.T) {
			var judges []judge
			for _, tests := range target.judges {
				if surveyed[tests] == nil {
					surveyed[tests] = survey(t, tests, sources) // the binary outlives the group
				}
				judges = append(judges, surveyed[tests]...)
			}
			own := slices.DeleteFunc(slices.Clone(chosen), func(m mutant) bool { return path.Dir(m.file) != target.folder })
			tryEach(group, own, judges, redundant)
		})
	}
}

func tryEach(t *testing.T, mutants []mutant, judges []judge, redundant map[string]string) {
	var tried, caught, listed atomic.Int32
	t.Cleanup(func() { t.Logf("%d mutants, %d caught, %d redundant", tried.Load(), caught.Load(), listed.Load()) })
	for _, m := range mutants {
		t.Run(fmt.Sprintf("%s:%d", path.Base(m.file), m.line), func(t *testing.T) {
			t.Parallel()
			tried.Add(1)
			isCaught, detail := try(t.Context(), m, judges)
			switch reason := redundant[m.name]; {
			case isCaught && reason != "":
				t.Errorf("NOT REDUNDANT %s | %s | delete it from redundant.txt", m.name, detail)
			case isCaught:
				caught.Add(1)
				t.Logf("caught %s | %s", m.name, detail)
			case reason != "":
				listed.Add(1)
				t.Logf("redundant %s | %s", m.name, reason)
			default:
				t.Errorf("SURVIVED %s | %s | add a test that shows the harm", m.name, detail)
			}
		})
	}
}

// sample returns at most n mutants, in their order.
func sample(all []mutant, n int, seed uint64) []mutant {
	places := rand.New(rand.NewPCG(seed, 0)).Perm(len(all))
	return slices.DeleteFunc(slices.Clone(all), func(m mutant) bool { return places[m.number] >= n })
}

// readRedundant returns the reasons by the names of the mutants. An indented line has the reason for the names above it.
func readRedundant(t *testing.T) map[string]string {
	reasons := map[string]string{}
	var names []string
	for line := range strings.Lines(read(t, "test/mutants/redundant.txt")) {
		switch text := strings.TrimSpace(line); {
		case text == "" || text[0] == '#':
		case line[0] == text[0]:
			names = append(names, text)
		default:
			for _, name := range names {
				reasons[name] = text
			}
			names = nil
		}
	}
	if len(names) > 0 {
		t.Errorf("redundant.txt has no reason for %q; add an indented line", names)
	}
	return reasons
}

func TestEachRedundantGuardExists(t *testing.T) {
	all := findMutants(t)
	for name := range readRedundant(t) {
		if !slices.ContainsFunc(all, func(m mutant) bool { return m.name == name }) {
			t.Errorf("the source has no guard for %q; update or delete that line of redundant.txt", name)
		}
	}
}
