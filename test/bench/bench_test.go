package bench

import (
	"cmp"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

const manual = "../../docs/benchmarks.md"

var (
	pageFlag       = flag.String("page", "", "measure in full, and write the tables to this file")
	onlyFlag       = flag.String("only", "", "the name of the only table to measure")
	samplesFlag    = flag.Int("samples", 0, "another number of hand-overs")
	candidatesFlag = flag.Int("candidates", 0, "another size of an election in the comparisons")
)

func TestMain(m *testing.M) { os.Exit(testenv.Main(m, len(parts))) }

func TestTables(t *testing.T) {
	testenv.Slow(t)
	b, page := &bench{plan: full}, *pageFlag
	if page == "" {
		b.plan, page = short, filepath.Join(t.TempDir(), "benchmarks.md")
		text, err := os.ReadFile(manual)
		testenv.Check(t, err)
		testenv.Check(t, os.WriteFile(page, text, 0o600))
	} else {
		t.Setenv(testenv.RequireEnv, "all") // a table must not lose rows
	}
	b.samples, b.candidates = cmp.Or(*samplesFlag, b.samples), cmp.Or(*candidatesFlag, b.candidates)
	chosen := slices.DeleteFunc(slices.Clone(parts), func(p part) bool { return *onlyFlag != "" && p.name != *onlyFlag })
	if len(chosen) == 0 {
		t.Fatalf("there is no table %q: the markers in %s have the names", *onlyFlag, manual)
	}
	b.tenure = build(t, "../..", "./cmd/tenure")
	origin := origin(t)
	var writing sync.Mutex
	var running sync.WaitGroup
	for _, p := range chosen {
		running.Go(func() {
			t.Run(p.name, func(t *testing.T) {
				text := p.measure(b, t).markdown(origin)
				t.Log("\n" + text)
				if t.Failed() {
					return // the page keeps the old table
				}
				writing.Lock()
				defer writing.Unlock()
				testenv.Check(t, rewrite(page, p.name, text))
			})
		})
		if b.timed && !p.patient {
			running.Wait()
		}
	}
	running.Wait()
}
