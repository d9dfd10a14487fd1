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

// published lists the pages that have measured tables.
var published = []string{manual, details}

const (
	manual  = "../../docs/benchmarks.md"
	details = "README.md"
)

// tablesAtOnce limits the load of the short mode. With all tables at once, the servers on two slow cores miss their timeouts.
const tablesAtOnce = 4

var (
	pagesFlag      []string
	onlyFlag       = flag.String("only", "", "the names of the only tables to measure, with commas between them")
	samplesFlag    = flag.Int("samples", 0, "another number of hand-overs")
	candidatesFlag = flag.Int("candidates", 0, "another size of an election in the comparisons")
	commandFlag    = flag.String("command", "", "measure this tenure, such as an earlier one, instead of building the command")
)

func TestMain(m *testing.M) {
	flag.Func("page", "measure in full, and write to this `file` the tables that it has markers for; repeat it for each page", func(path string) error {
		pagesFlag = append(pagesFlag, path)
		return nil
	})
	os.Exit(testenv.Main(m, len(parts)))
}

// copyPages returns the paths of temporary copies of the published pages.
func copyPages(t *testing.T) []string {
	var copies []string
	for _, page := range published {
		text, err := os.ReadFile(page)
		testenv.Check(t, err)
		path := filepath.Join(t.TempDir(), filepath.Base(page))
		testenv.Check(t, os.WriteFile(path, text, 0o600))
		copies = append(copies, path)
	}
	return copies
}

func TestTables(t *testing.T) {
	testenv.Slow(t)
	b, pages := &bench{plan: full}, pagesFlag
	if len(pages) == 0 {
		b.plan, pages = short, copyPages(t)
	} else {
		t.Setenv(testenv.RequireEnv, "all") // a table must not lose rows
	}
	b.samples, b.candidates = cmp.Or(*samplesFlag, b.samples), cmp.Or(*candidatesFlag, b.candidates)
	chosen := parts
	if *onlyFlag != "" {
		names := strings.Split(*onlyFlag, ",")
		chosen = slices.DeleteFunc(slices.Clone(parts), func(p part) bool { return !slices.Contains(names, p.name) })
		if len(chosen) != len(names) {
			t.Fatalf("invalid -only %q: the markers in %s have the names of the tables", *onlyFlag, strings.Join(published, " and "))
		}
	}
	pageOf, err := locate(pages, chosen)
	testenv.Check(t, err)
	b.tenure = *commandFlag
	if b.tenure == "" && slices.ContainsFunc(chosen, part.needsCommand) {
		b.tenure = b.buildCommand(t)
	}
	var footer string // of each table
	if *onlyFlag != "" {
		footer = fromOtherRun(measured.Origin(t))
	} else {
		testenv.Check(t, beginPages(pages, measured.Origin(t), pageOf))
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
				testenv.Check(t, measured.Rewrite(pageOf[p.name], p.name, text))
			})
		})
		if b.timed && !p.patient {
			running.Wait()
		}
	}
	running.Wait()
}
