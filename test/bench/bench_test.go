package bench

import (
	"cmp"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/measured"
)

const manual = "../../docs/benchmarks.md"

// tablesAtOnce limits the load of the short mode. With all tables at once, the servers on two slow cores miss their timeouts.
const tablesAtOnce = 4

var (
	pageFlag       = flag.String("page", "", "measure in full, and write the tables to this file")
	onlyFlag       = flag.String("only", "", "the names of the only tables to measure, with commas between them")
	samplesFlag    = flag.Int("samples", 0, "another number of hand-overs")
	candidatesFlag = flag.Int("candidates", 0, "another size of an election in the comparisons")
	commandFlag    = flag.String("command", "", "measure this tenure, such as an earlier one, instead of building the command")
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
	chosen := parts
	if *onlyFlag != "" {
		names := strings.Split(*onlyFlag, ",")
		chosen = slices.DeleteFunc(slices.Clone(parts), func(p part) bool { return !slices.Contains(names, p.name) })
		if len(chosen) != len(names) {
			t.Fatalf("invalid -only %q: the markers in %s have the names of the tables", *onlyFlag, manual)
		}
	}
	b.tenure = *commandFlag
	if b.tenure == "" && slices.ContainsFunc(chosen, part.needsCommand) {
		b.tenure = b.buildCommand(t)
	}
	var footer string // of each table
	if *onlyFlag != "" {
		footer = fromOtherRun(measured.Origin(t))
	} else {
		old, err := os.ReadFile(page)
		testenv.Check(t, err)
		text, err := beginRun(string(old), measured.Origin(t), parts)
		testenv.Check(t, err)
		testenv.Check(t, os.WriteFile(page, []byte(text), 0o644))
	}
	var writing sync.Mutex
	var running sync.WaitGroup
	slots := make(chan struct{}, tablesAtOnce)
	for _, p := range chosen {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			t.Run(p.name, func(t *testing.T) {
				text := p.measure(b, t).markdown() + footer
				t.Log("\n" + text)
				if t.Failed() {
					return // the page keeps the old table
				}
				writing.Lock()
				defer writing.Unlock()
				testenv.Check(t, measured.Rewrite(page, p.name, text))
			})
		})
		if b.timed && !p.patient {
			running.Wait()
		}
	}
	running.Wait()
}
